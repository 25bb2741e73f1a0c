"""Checks the JSON Schema that a server publishes against the bundles of the documentation. Arguments: URL, docs folder."""

import json
import pathlib
import re
import sys
import urllib.request

import jsonschema
import yaml

url, docs = sys.argv[1], pathlib.Path(sys.argv[2])
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
schema = json.load(opener.open(f"{url}/thalweg/v1/bundles/schema.json"))
jsonschema.Draft7Validator.check_schema(schema)
validator = jsonschema.Draft7Validator(schema)

good = [path.read_text() for path in docs.glob("examples/*.bundle.yaml")]
good += re.findall(r"```yaml\n(.*?)```", (docs / "reference/bundles.md").read_text(), re.S)
good += re.findall(r"\.bundle\.yaml <<'END'\n(.*?)END\n", (docs / "getting-started/first-bundle.md").read_text(), re.S)
assert len(good) > 10, len(good)
for text in good:
    validator.validate({"name": "a", **yaml.safe_load(text)})

bad = [
    "[]", "[{}]", "[{shel: a}]", "[{job: a, shell: b}]", "[{job: a, id: a-b}]", "[{call: a, retry: 3}]",
    "[{job: a, retry: {jitter: 2}}]", "[{job: a, timeout: 30}]", "[{each: rows}]", "[{http: {body: 1}}]",
    "[{file: {action: cpy, path: a}}]", "[{parallel: [{job: a, onError: [{wait: soon}]}]}]",
]
for steps in bad:
    assert not validator.is_valid({"name": "a", "steps": yaml.safe_load(steps)}), steps
print("all steps passed")
