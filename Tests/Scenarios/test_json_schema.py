"""Deploying JSON Schemas as types, and validating values with them."""

import json
import os
import random
from pathlib import Path

from data_types import BAD, EXAMPLES, GOOD, PERSON, TypesCase
from harness import LONG, PROJECT, SEED

SUITE = Path(os.environ.get("THALWEG_SHARED", PROJECT.parent / "shared")) / "testdata/json-schema/tests/draft2020-12"
DRAFT_7 = "http://json-schema.org/draft-07/schema#"
# The groups outside of refRemote.json and vocabulary.json that need a document of the suite's own server.
REMOTE = {
    "strict-tree schema, guards against misspelled properties",
    "tests for implementation dynamic anchor and reference link",
    "$ref and $dynamicAnchor are independent of order - $defs first",
    "$ref and $dynamicAnchor are independent of order - $ref first",
    "$ref to $dynamicRef finds detached $dynamicAnchor",
}


def keeping_digits(path):
    """The groups of a file, and a function that writes a part of them with its numbers as they were spelled."""
    groups = json.loads(path.read_text(), parse_float=lambda text: f"<number {text}>")

    def text(value):
        parts = json.dumps(value).split('"<number ')
        return parts[0] + "".join(part.replace('>"', "", 1) for part in parts[1:])

    return groups, text


class Schemas(TypesCase):
    def broken_rules(self, name, value):
        return [(error["pointer"], error["rule"]) for error in self.validate(name, value)["errors"]]

    def test_the_official_suite(self):
        if not SUITE.is_dir():
            self.skipTest("optional: needs ../shared/testdata/json-schema")
        count = 0
        for path in sorted(SUITE.glob("*.json")):
            if path.stem in ("refRemote", "vocabulary"):
                continue
            groups, text = keeping_digits(path)
            named = {f"{path.stem}{n}": group for n, group in enumerate(groups) if group["description"] not in REMOTE}
            self.deploy(**{name: text(group["schema"]) for name, group in named.items()})
            for name, group in named.items():
                for case in group["tests"]:
                    count += 1
                    body = text({"value": case["data"]}).encode()
                    answer = self.api.call("POST", f"/thalweg/v1/types/{name}/validation", body)
                    with self.subTest(file=path.name, group=group["description"], case=case["description"]):
                        self.assertEqual(answer["valid"], case["valid"], answer)
        self.assertGreater(count, 1200)

    def test_errors_name_pointers_and_rules(self):
        self.assertEqual(self.validate("person", GOOD), {"valid": True, "version": 1, "errors": []})
        error = {"pointer": "/age", "rule": "minimum", "message": "must be at least 0 (minimum)"}
        self.assertEqual(self.validate("person", BAD)["errors"], [error])
        self.assertEqual(self.broken_rules("person", {"age": 1.5}), [("", "required"), ("/age", "type")])
        self.assertEqual(self.broken_rules("person", None), [("", "type")])
        nullable = {"anyOf": [{"type": "null"}, {"type": "array", "items": {"$ref": "person"}}]}
        self.deploy(team={"properties": {"a/b~": nullable}, "additionalProperties": False})
        found = self.broken_rules("team", {"a/b~": [GOOD, BAD], "c": 1})
        self.assertEqual(found, [("/a~1b~0/1/age", "minimum"), ("/c", "additionalProperties")])
        self.assertEqual(len(self.broken_rules("team", {"a/b~": [BAD] * 500})), 100)
        path = "/thalweg/v1/types/{}/validation"
        self.assert_refused(
            self.api.send("POST", path.format("nobody"), {"value": 1}), "nobody.schema.json", status=404
        )
        self.assert_refused(self.api.send("POST", path.format("person"), {}), "'value'")

    def test_draft_7(self):
        schema = {
            "$schema": DRAFT_7,
            "definitions": {"small": {"$id": "#small", "maximum": 5}},
            "properties": {
                "pair": {"items": [{"type": "string"}, {"$ref": "#small", "minimum": 3}], "additionalItems": False}
            },
            "dependencies": {"a": ["b"], "c": {"required": ["d"]}},
        }
        self.deploy(old=schema)
        self.assertEqual(self.broken_rules("old", {"pair": ["a", 1], "a": 1, "b": 1}), [])
        self.assertEqual(
            self.broken_rules("old", {"pair": ["a", 6, 0]}), [("/pair/1", "maximum"), ("/pair/2", "items")]
        )
        self.assertEqual(self.broken_rules("old", {"a": 1, "c": 1}), [("", "dependentRequired"), ("", "required")])

    def test_patterns_are_those_of_javascript(self):
        cases = [
            (r"^\d+$", "12", "١٢"),
            (r"^[^\s[\]\u0041-\u005A]+$", "abc", "aBc"),
            (r"^a$", "a", "a\n"),
            (r"^\s\S$", "\u00a0a", "aa"),
            (r"^[\p{Lu}\d]\P{Letter}$", "É1", "é1"),
            (r"^\u{1F600}[^]$", "😀\n", "😀"),
            (r"^\p{Script=Greek}+$", "αβ", "ab"),
        ]
        self.deploy(patterns={"properties": {str(n): {"pattern": case[0]} for n, case in enumerate(cases)}})
        self.assertEqual(self.broken_rules("patterns", {str(n): case[1] for n, case in enumerate(cases)}), [])
        self.assertEqual(len(self.broken_rules("patterns", {str(n): case[2] for n, case in enumerate(cases)})), 7)

    def test_bad_schemas_are_refused_with_their_place(self):
        for schema, phrase in [
            ("{", "not valid JSON"),
            ({"properties": {"a": {"type": "text"}}}, "/properties/a/type must be one of object"),
            ({"items": [True]}, "prefixItems"),
            ({"required": True}, "/required must be an array"),
            ({"pattern": "("}, "/pattern is not a valid regular expression"),
            ({"$schema": "http://json-schema.org/draft-04/schema#"}, "not supported"),
            ({"$ref": "nobody"}, "neither in this file nor a deployed type"),
            ({"$ref": "https://example.invalid/person"}, "nothing is fetched"),
            ({"$ref": "#/$defs/a"}, "no subschema is there"),
            ({"$ref": "#"}, "leads back to itself"),
        ]:
            with self.subTest(schema):
                self.assert_refused(self.try_deploy(wrong=schema), "wrong.schema.json", phrase)
        (self.thalweg.root / "lint.schema.json").write_text('{"minimum": "1"}')
        self.assertIn("/minimum must be a number", self.thalweg.cli("lint", "lint.schema.json", check=False).stdout)
        self.thalweg.cli("lint", EXAMPLES / "customer.schema.json")
        (self.thalweg.root / "my type.schema.json").write_text("{")
        self.assertIn("stored as a plain file", self.thalweg.cli("deploy", "my type.schema.json").stderr)
        self.assertEqual(self.api.send("GET", "/thalweg/v1/types/wrong")[0], 404)

    def test_a_version_keeps_the_types_that_it_refers_to(self):
        outer, middle = {"$ref": "middle.schema.json"}, {"items": {"$ref": "inner#/$defs/a"}}
        narrow, wide = ({"$defs": {"a": {"maximum": limit}}} for limit in (1, 9))
        self.assertEqual(self.versions(outer=outer, middle=middle, inner=narrow), [1, 1, 1])
        self.assertEqual(self.versions(outer=outer), [1])
        self.assertEqual(self.versions(inner=wide), [2])
        self.assertFalse(self.validate("outer", [5])["valid"])
        self.assertEqual(self.versions(outer=outer, middle=middle, inner=wide), [2, 2, 2])
        self.assertEqual([self.validate(name, [5])["valid"] for name in ("outer", "outer@1")], [True, False])
        self.deploy(pinned={"$ref": "inner@1#/$defs/a"})
        self.assertFalse(self.validate("pinned", 5)["valid"])
        references = self.api.call("GET", "/thalweg/v1/types/outer@1")["references"]
        self.assertEqual([(each["name"], each["version"]) for each in references], [("middle", 1), ("inner", 1)])

    def test_types_may_refer_to_each_other(self):
        types = {"hen": {"type": "array", "items": {"$ref": "egg"}}, "egg": {"properties": {"a": {"$ref": "hen"}}}}
        self.assertEqual(self.versions(**types) + self.versions(**types), [1] * 4)
        self.deploy(nest={"$id": "https://example.invalid/nest.json", "$ref": "hen.schema.json"})
        self.deploy(tree_top={"$ref": "https://example.invalid/nest.json"})
        self.assertEqual(self.broken_rules("tree_top", 1), [("", "type")])
        self.assertEqual(self.broken_rules("hen", [{"a": [{"a": 1}]}]), [("/0/a/0/a", "type")])

    def test_validation_is_bounded(self):
        doubling = {f"d{n}": {"allOf": [{"$ref": f"#/$defs/d{n + 1}"}] * 2} for n in range(60)} | {"d60": True}
        self.deploy(
            backtracking={"not": {"pattern": "^(a+)+$"}},
            doubling={"$defs": doubling, "$ref": "#/$defs/d0"},
            endless={"anyOf": [{"$ref": "#"}]},
            tree={"type": "array", "items": {"$ref": "#"}},
        )
        for name in ("backtracking", "doubling", "endless"):
            self.assertEqual(self.broken_rules(name, "a" * 60 + "b"), [("", "limit")], name)
        self.assertTrue(self.validate("tree", json.loads("[" * 120 + "]" * 120))["valid"])

    def test_mutated_schemas_are_compiled_or_refused(self):
        generator = random.Random(SEED)
        keywords = (
            "$ref $id $anchor $dynamicRef $dynamicAnchor $defs type enum const pattern items prefixItems contains"
        )
        keywords += " minContains properties patternProperties unevaluatedItems unevaluatedProperties required oneOf"
        keywords += " anyOf allOf not if then multipleOf minimum maxLength dependencies propertyNames uniqueItems"
        leaves = [True, False, 0, -1, 2.5, 1e308, "", "#", "#/not", "#a", "a", "../%", "person", "[\\", "array", ["a"]]

        def value(depth):
            if depth == 0 or generator.random() < 0.3:
                return generator.choice(leaves[:2] if generator.random() < 0.5 else leaves)
            if generator.random() < 0.2:
                return [value(depth - 1) for _ in range(generator.randrange(3))]
            return {key: value(depth - 1) for key in generator.sample(keywords.split(), generator.randint(1, 2))}

        accepted = 0
        for _ in range(3000 if LONG else 150):
            schema = PERSON | {"properties": {"name": value(3)}}
            status, answer = self.api.send("POST", "/thalweg/v1/types/nobody/impact", {"schema": schema})
            self.assertIn(status, (200, 400), (schema, answer))
            if status == 200:
                accepted += 1
                self.api.call("POST", "/thalweg/v1/types/mutant/impact", {"schema": schema})
                self.deploy(mutant=schema)
                self.validate("mutant", {"name": value(3)})
        self.assertGreater(accepted, 20)
