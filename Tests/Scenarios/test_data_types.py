"""Data types in processes, bundles, collections and forms."""

import json

from data_types import BAD, EXAMPLES, GOOD, MISFIT, PERSON, WAIT, TypesCase, element, job, model
from harness import long, wait_for
from webdav import basic

ADULT = PERSON | {"properties": PERSON["properties"] | {"age": {"type": "integer", "minimum": 18}}}
CHILD = {"name": "Bo", "age": 5}
WRITES = '<dataOutputAssociation id="{}"><targetRef>data</targetRef></dataOutputAssociation>'
TASK = element("userTask", "<zeebe:userTask/>", WRITES.format("written"))


def message(name):
    subscription = "<extensionElements><zeebe:subscription correlationKey='=\"k\"'/></extensionElements>"
    return (
        f'<message id="{name}-id" name="{name}">{subscription}</message>',
        f'<messageEventDefinition messageRef="{name}-id"/>',
    )


class Bindings(TypesCase):
    options, runner = ("--groups", "2"), True

    def incident(self, instance):
        found = wait_for(
            "an incident", lambda: self.api.search("/v2/incidents", processInstanceKey=instance, state="ACTIVE")
        )
        self.assertIn(MISFIT, found[0]["errorMessage"])
        return found[0]

    def resolve(self, incident):
        self.api.call("POST", f"/v2/incidents/{incident['incidentKey']}/resolution")

    def take_job(self, type):
        body = {"type": type, "timeout": 600_000, "maxJobsToActivate": 1}
        return wait_for("a job", lambda: self.api.call("POST", "/v2/jobs/activation", body)["jobs"])[0]["jobKey"]

    def test_clients_are_refused(self):
        self.deploy(model("clients", job("clients"), TASK))
        self.assert_refused(self.try_start("clients", person=BAD), "'person'", "person@1", MISFIT)
        instance = self.start("clients", person=GOOD, other=BAD)
        self.assert_refused(self.try_set(instance, other=1, person=BAD), MISFIT)
        self.assertEqual(self.variable(instance, "other"), BAD)
        completion = f"/v2/jobs/{self.take_job('clients')}/completion"
        self.assert_refused(self.api.send("POST", completion, {"variables": {"person": BAD}}), MISFIT)
        self.api.call("POST", completion, {"variables": {"person": CHILD}})
        task = self.api.search("/v2/user-tasks", processInstanceKey=instance)[0]
        completion = f"/v2/user-tasks/{task['userTaskKey']}/completion"
        self.assert_refused(self.api.send("POST", completion, {"variables": {"person": BAD}}), MISFIT)
        # A local variable of the same name is another variable.
        self.assertEqual(self.try_set(task["elementInstanceKey"], local=True, person=1)[0], 204)
        self.assertEqual(self.variable(instance), CHILD)

    def test_mappings_and_scripts_raise_incidents(self):
        mappings = '<zeebe:output source="=n + 1" target="n"/><zeebe:output source="=age" target="person.age"/>'
        script = element("scriptTask", '<zeebe:script expression="=next" resultVariable="person"/>')
        self.deploy(model("mapped", job("mapped", mappings), script, WAIT))
        instance = self.start("mapped", person=GOOD, n=0, age=-1, next=BAD)
        self.api.call("POST", f"/v2/jobs/{self.take_job('mapped')}/completion", {})
        incident = self.incident(instance)
        self.assertEqual((incident["errorType"], self.variable(instance)), ("IO_MAPPING_ERROR", GOOD))
        self.try_set(instance, age=37)
        self.resolve(incident)
        incident = self.incident(instance)
        self.assertEqual(
            (incident["elementId"], self.variable(instance)["age"], self.variable(instance, "n")), ("step1", 37, 1)
        )
        self.try_set(instance, next=CHILD)
        self.resolve(incident)
        self.assertEqual(self.variable(instance), CHILD)

    def test_a_message_that_does_not_fit_waits_at_its_event(self):
        def repair(instance):
            incident = self.incident(instance)
            self.assertEqual((self.variable(instance), self.variable(instance, "note")), (None, 1))
            self.resolve(incident)
            incident = self.incident(instance)
            self.assertEqual(self.try_set(incident["elementInstanceKey"], person=GOOD)[0], 204)
            self.resolve(incident)
            self.assertEqual(self.variable(instance), GOOD)
            self.assertEqual(self.api.search("/v2/incidents", processInstanceKey=instance, state="ACTIVE"), [])

        for name in ("caught", "boundary", "starting"):
            root, event = message(name)
            if name == "caught":
                self.deploy(
                    model(name, f'<intermediateCatchEvent id="{{}}">{event}</intermediateCatchEvent>', WAIT, roots=root)
                )
            elif name == "boundary":
                border = f'<boundaryEvent id="b" attachedToRef="step0">{event}</boundaryEvent>'
                self.deploy(model(name, WAIT, roots=root, extra=border))
            else:
                self.deploy(model(name, WAIT, roots=root, start=event))
            if name != "starting":
                self.start(name)
            body = {"name": name, "correlationKey": "k", "timeToLive": 600_000, "variables": {"person": BAD, "note": 1}}
            self.api.call("POST", "/v2/messages/publication", body)
            found = wait_for(
                "the instance", lambda name=name: self.api.search("/v2/process-instances", processDefinitionId=name)
            )
            with self.subTest(name):
                repair(found[0]["processInstanceKey"])

    def test_calls_are_checked_in_both_directions(self):
        call = element("callActivity", '<zeebe:calledElement processId="=callee"/>')
        script = element("scriptTask", '<zeebe:script expression="=next" resultVariable="person"/>')
        self.deploy(model("typed-caller", call, WAIT), model("loose-callee", script, type="xsd:anyType"))
        self.deploy(model("loose-caller", call, type="xsd:anyType"), model("typed-callee", WAIT))
        instance = self.start("typed-caller", callee="loose-callee", person=GOOD, next=BAD)
        self.incident(instance)
        self.assertEqual(self.variable(instance), GOOD)
        self.incident(self.start("loose-caller", callee="typed-callee", person=BAD))

    def test_lists_and_sub_processes(self):
        loop = """<multiInstanceLoopCharacteristics><extensionElements>
            <zeebe:loopCharacteristics inputCollection="=others" inputElement="each"/>
            </extensionElements></multiInstanceLoopCharacteristics>"""
        inside = '<dataObject id="one" name="each" itemSubjectRef="item"/><startEvent id="inner"/>'
        people = '<dataObject id="many" name="people" itemSubjectRef="item" isCollection="true"/>'
        self.deploy(model("lists", f'<subProcess id="{{}}">{loop}{inside}</subProcess>', extra=people))
        self.assert_refused(self.try_start("lists", people=[GOOD, BAD]), "/1" + MISFIT)
        self.assert_refused(self.try_start("lists", people=GOOD), "must be an array")
        self.incident(self.start("lists", people=[GOOD], others=[GOOD, BAD], each=1))

    def test_running_instances_keep_their_version(self):
        self.deploy(model("latest", WAIT, type="member"), model("pinned", WAIT, type="member@1"), member=PERSON)
        earlier = [self.start("latest") for _ in range(4)]
        key = self.deploy(member=ADULT)["deployments"][0]["resource"]["resourceKey"]
        later = [self.start("latest") for _ in range(4)]
        self.assert_refused(self.try_start("latest", person=CHILD), "member@2")
        self.start("pinned", person=CHILD)
        for _ in range(2):
            self.assertEqual([self.try_set(each, person=CHILD)[0] for each in earlier + later], [204] * 4 + [400] * 4)
            self.api.send("POST", f"/v2/resources/{key}/deletion")
        self.start("latest", person=CHILD)

    def test_types_forms_and_called_processes_change_together(self):
        def deploy(*fields, required=()):
            schema = {"additionalProperties": False, "properties": {name: {"type": "string"} for name in fields}, "required": list(required)}
            form = {"id": "entry", "components": [{"type": "textfield", "key": f"person.{name}"} for name in fields]}
            task = element("userTask", '<zeebe:userTask/><zeebe:formDefinition formId="entry"/>')
            files = {
                "buyer.schema.json": json.dumps(schema),
                "entry.form": json.dumps(form),
                "buying.bpmn": model("buying", job("prepare"), task, element("callActivity", '<zeebe:calledElement processId="booking"/>'), type="buyer"),
                "booking.bpmn": model("booking", type="buyer", roots=f"<!-- {fields} -->"),
            }
            return [warning["message"] for warning in self.api.deploy(files).get("warnings", []) if "[kept-type]" in warning["message"]]

        def task_of(instance):
            for found in self.api.search("/v2/jobs", processInstanceKey=instance, state="CREATED"):
                self.api.call("POST", f"/v2/jobs/{found['jobKey']}/completion", {})
            return self.api.search("/v2/user-tasks", processInstanceKey=instance)[0]["userTaskKey"]

        def finish(instance, **person):
            """The versions of its form and of the process that it has called."""
            path = f"/v2/user-tasks/{task_of(instance)}"
            form = self.api.call("GET", path + "/form")["version"]
            self.api.call("POST", path + "/completion", {"variables": {"person": person}})
            (called,) = self.api.search("/v2/process-instances", parentProcessInstanceKey=instance, state="COMPLETED")
            return form, called["processDefinitionVersion"]

        deploy("name")
        widened, kept, early, late = [self.start("buying", person={"name": "Ada"}) for _ in range(4)]
        self.assertEqual(deploy("name", "town"), [])
        self.assertEqual(finish(widened, name="Ada", town="Ulm"), (2, 2))
        (warning,) = deploy("name", "town", "code", required=["code"])
        self.assertIn("3 running instances of 'buying' version 1", warning)
        (booking,) = self.api.search("/v2/process-definitions", processDefinitionId="booking", version=2)
        self.assertIn("still needed by 3", self.thalweg.cli("delete", booking["processDefinitionKey"], check=False).stderr)
        self.assertEqual(finish(kept, name="Ada", town="Ulm"), (2, 2))
        task_of(late)
        for outcome in ("2 migrated", "0 migrated"):
            rule = 'IF (true) THEN MIGRATE TO "buying"'
            self.assertIn(outcome, self.thalweg.cli("migrate", "--process", "buying", "--rule", rule, "--reason", "a").stdout)
        self.assertEqual([finish(instance, code="K7") for instance in (early, late)], [(3, 3)] * 2)

    def test_a_new_property_of_an_open_object_refuses_no_running_instance(self):
        self.deploy(model("open", WAIT, type="visitor"), visitor=PERSON)
        instance = self.start("open")
        self.deploy(visitor=PERSON | {"properties": PERSON["properties"] | {"town": {"type": "string"}}})
        self.assertEqual(self.try_set(instance, person=GOOD | {"town": 5})[0], 204)
        self.assert_refused(self.try_set(instance, person=BAD), "visitor@2")

    def test_the_list_has_pages(self):
        self.deploy(pageA=PERSON, pageB=PERSON, pageC=PERSON)
        self.deploy(pageB=ADULT)
        path = "/thalweg/v1/types?prefix=page&limit=2"
        first = self.api.call("GET", path)
        self.assertEqual([(item["name"], item["version"]) for item in first["items"]], [("pageA", 1), ("pageB", 2)])
        second = self.api.call("GET", f"{path}&after={first['next']}")
        self.assertEqual(([item["name"] for item in second["items"]], second["next"]), (["pageC"], None))

    def test_unknown_types(self):
        self.assert_refused(self.try_deploy(model("unknown", type="person@9")), "'person@9' is not deployed")
        self.assertNotIn("warnings", self.deploy(model("foreign", type="xsd:string")))
        (self.thalweg.root / "early.bpmn").write_text(model("early", WAIT, type="late", start=WRITES.format("entered")))
        self.assertIn("'late' is not deployed", self.thalweg.cli("deploy", "early.bpmn").stderr)
        instance = self.start("early", person=1)
        definition = self.api.search("/v2/process-definitions", processDefinitionId="early")[0]
        form = f"/v2/process-definitions/{definition['processDefinitionKey']}/form"
        self.assertEqual((definition["hasStartForm"], self.api.send("GET", form)[0]), (False, 204))
        self.deploy(late=PERSON)
        self.assertEqual(self.api.call("GET", form)["formId"], "late")
        self.assertEqual((self.try_set(instance, person=2)[0], self.try_start("early", person=2)[0]), (204, 400))
        (self.thalweg.root / "typo.bundle.yaml").write_text("name: typo\ninputs: {a: strng}\nsteps: [job: a]")
        refusal = self.thalweg.cli("deploy", "typo.bundle.yaml", check=False).stderr
        self.assertIn("Did you mean 'string'?", refusal)
        self.assertIn("'strng' is not deployed", refusal)

    def test_inputs_of_bundles(self):
        bundle = "name: greet\ninputs: {who: person, also: {type: person@1, required: false}}\n"
        bundle += "steps: [{id: name, set: =who.name}]\noutputs: {name: =name}"
        self.assertEqual(
            self.thalweg.run_bundle(bundle, "--input", "who=" + json.dumps(GOOD))["outputs"], {"name": "Ada"}
        )
        self.assert_refused(self.try_start("greet", who=GOOD, also=BAD), "'also'", MISFIT)
        self.assert_refused(self.try_start("greet"), "a value of the type person")
        self.start("greet", who=GOOD, also=None)
        key = self.deploy(gone={})["deployments"][0]["resource"]["resourceKey"]
        self.api.deploy({"orphan.bundle.yaml": "name: orphan\ninputs: {a: gone}\nsteps: [job: a]"})
        self.thalweg.cli("delete", key)
        self.assert_refused(self.try_start("orphan", a=1), "'gone' is not deployed")

    def test_rows_of_transform(self):
        def run(source, **more):
            step = {"id": "t", "transform": {"from": source, "type": "person"} | more}
            step["onError"] = [{"id": "failure", "set": "=error"}]
            bundle = {"name": "rows", "steps": [step], "outputs": {"t": "=t", "failure": "=failure"}}
            return self.thalweg.run_bundle(json.dumps(bundle))["outputs"]

        result = run({"text": "name,age\nAda,36\nBo,-1\nCy,\n,4\n007,x\n", "format": "csv"}, onError="skip")["t"]
        self.assertEqual(result["rows"], [GOOD, {"name": "Cy", "age": None}, {"name": "", "age": 4}])
        self.assertEqual((result["skipped"], result["typeVersion"]), (2, 1))
        failure = run({"rows": [GOOD, BAD]})["failure"]
        self.assertEqual(failure["code"], "BAD_ROW")
        self.assertIn(f"row 2: It does not fit the type person@1: {MISFIT}", failure["message"])
        self.assertIn("/age must be an integer", run({"rows": [{"name": "Ada", "age": "36"}]})["failure"]["message"])

    def test_a_typed_collection_is_a_shared_record_store(self):
        self.assertIn(
            "not deployed", self.thalweg.cli("objects", "configure", "a", "--type", "nil", check=False).stderr
        )
        self.thalweg.cli("objects", "configure", "people", "--type", "person")
        self.assertEqual(self.api.call("GET", "/thalweg/v1/collections/people")["type"], "person")
        path = "/thalweg/v1/objects/people/ada"
        self.assert_refused(self.api.send("PUT", path, BAD), "'people/ada'", MISFIT)
        self.assert_refused(self.api.send("PUT", path, b"Ada", "text/plain"), "has a type")
        self.api.call("PUT", path, GOOD)
        bundle = """
            name: birthday
            steps:
              - {id: read, object: {action: get, collection: people, name: ada}}
              - object:
                  {action: put, collection: people, name: ada, ifMatch: =read.objectKey,
                   value: '=context put(read.value, "age", read.value.age + 1)'}
              - object: {action: put, collection: people, name: ada, ifMatch: =read.objectKey, value: =read.value}
                onError: [{id: stale, set: =error.code}]
              - object: {action: put, collection: people, name: ada, value: {name: Ada, age: -1}}
                onError: [{id: misfit, set: =error.message}]
            outputs: {stale: =stale, misfit: =misfit}
            """
        outputs = self.thalweg.run_bundle(bundle)["outputs"]
        self.assertEqual(outputs["stale"], "CONFLICT")
        self.assertIn(MISFIT, outputs["misfit"])
        self.assertEqual(self.api.call("GET", path), GOOD | {"age": 37})

    def impact(self, name, schema, *options):
        (self.thalweg.root / f"{name}.schema.json").write_text(json.dumps(schema))
        return self.thalweg.cli("types", "impact", f"{name}.schema.json", *options, check=False)

    def test_impact(self):
        self.deploy(
            model("visit", TASK, type="guest"),
            model("old-visit", WAIT, type="guest@1"),
            guest=PERSON,
            party={"items": {"$ref": "guest"}},
        )
        self.api.deploy({"guests.bundle.yaml": "name: guests\nsteps: [transform: {from: {rows: [1]}, type: guest}]"})
        for collection, type, value in [("guests", "guest", CHILD), ("parties", "party", [GOOD, CHILD])]:
            self.api.call("PUT", f"/thalweg/v1/collections/{collection}", {"type": type})
            self.api.call("PUT", f"/thalweg/v1/objects/{collection}/a", value)
        for name, type in [("arrivals", "gu*"), ("leavers", "guest.left")]:
            self.api.call("PUT", f"/thalweg/v1/subscriptions/{name}", {"types": [type]})
        young, ended = self.start("visit", person=CHILD), self.start("visit", person=CHILD)
        self.api.call("POST", f"/v2/process-instances/{ended}/cancellation")
        self.start("visit", person=GOOD)
        self.start("old-visit", person=CHILD)

        result = self.impact("guest", ADULT, "--json")
        report = json.loads(result.stdout)
        self.assertEqual((result.returncode, report["compatible"], report["currentVersion"]), (1, False, 1))
        self.assertEqual([(each["pointer"], each["rule"]) for each in report["changes"]], [("/age", "minimum")])
        users = "type party, process visit, form visit, process old-visit, transform guests, collection guests, collection parties"
        users += ", subscription arrivals"
        self.assertCountEqual([f"{each['kind']} {each['id']}" for each in report["users"]], users.split(", "))
        misfits = [
            (m.get("processInstanceKey") or m["collection"], m["errors"][0]["pointer"]) for m in report["misfits"]
        ]
        self.assertCountEqual(misfits, [(young, "/age"), ("guests", "/age"), ("parties", "/1/age")])
        self.assertEqual(report["keptBy"], [{"processDefinitionId": "visit", "version": 1, "instances": 2}])
        self.assertEqual((report["checkedValues"], report["misfitCount"]), (4, 3))
        self.assertIn(
            f"variable person of instance {young}: /age must be at least 18", self.impact("guest", ADULT).stdout
        )
        result = self.impact(
            "guest", {"type": "object", "properties": PERSON["properties"] | {"note": {"type": "string"}}}
        )
        self.assertEqual((result.returncode, result.stdout.splitlines()[0]), (0, "Compatible with guest@1."))
        self.assertEqual(self.validate("guest", CHILD)["version"], 1)
        edit = {"operation": "INSERT", "elementId": "extra", "after": "step0"}
        self.api.call("POST", f"/thalweg/v1/process-instances/{young}/changes", {"reason": "a", "edits": [edit]})
        report = json.loads(self.impact("guest", ADULT, "--json").stdout)
        self.assertIn(young, [misfit.get("processInstanceKey") for misfit in report["misfits"]])

    def test_compatibility(self):
        text, closed = {"type": "string"}, {"additionalProperties": False}
        tree = {"properties": {"next": {"$ref": "#"}}}
        # The second of each pair accepts more than the first, which the rule says.
        pairs = [
            ({"type": "integer"}, {"type": ["number", "null"]}, "type"),
            ({"enum": [1]}, {"enum": [1, 2]}, "enum"),
            ({"exclusiveMinimum": 0}, {"minimum": 0}, "exclusiveMinimum"),
            ({"multipleOf": 0.5}, {"multipleOf": 0.25}, "multipleOf"),
            (text | {"maxLength": 3}, text | {"maxLength": 4, "maximum": 1}, "maxLength"),
            (text | {"pattern": "a"}, text, "pattern"),
            ({"required": ["a", "b"]}, {"required": ["b"]}, "required"),
            (closed, closed | {"properties": {"a": text}}, "false"),
            ({"unevaluatedProperties": False}, {"unevaluatedProperties": False, "properties": {"a": text}}, "false"),
            ({"items": text}, {"items": {"anyOf": [text, {"type": "null"}]}}, "type"),
            (tree | {"maxProperties": 1}, tree, "maxProperties"),
            ({"not": text}, {}, "not"),
        ]
        self.deploy(**{f"pair{n}-{side}": pair[side] for n, pair in enumerate(pairs) for side in (0, 1)})

        def rules(name, schema):
            report = self.api.call("POST", f"/thalweg/v1/types/{name}/impact", {"schema": schema})
            return [each["rule"] for each in report["changes"]]

        for n, (narrow, wide, rule) in enumerate(pairs):
            with self.subTest(narrow):
                self.assertEqual(rules(f"pair{n}-0", narrow) + rules(f"pair{n}-0", wide), [])
                self.assertEqual(set(rules(f"pair{n}-1", narrow)), {rule})

    def test_the_example_runs_on_generated_forms(self):
        self.assertRegex(self.thalweg.cli("deploy", *sorted(EXAMPLES.glob("*.json")), *EXAMPLES.glob("*.bpmn")).stdout, r"type +customer +1")
        self.assertIn("customer", self.thalweg.cli("types").stdout)
        self.assertEqual(json.loads(self.thalweg.cli("types", "show", "customer").stdout)["title"], "Customer")
        result = self.thalweg.cli("types", "validate", "customer", "-", input=json.dumps(BAD), check=False)
        self.assertEqual((result.returncode, result.stdout.strip()), (1, MISFIT))
        definition = self.api.search("/v2/process-definitions", processDefinitionId="onboarding")[0]
        self.assertTrue(definition["hasStartForm"])
        form = self.api.call("GET", f"/v2/process-definitions/{definition['processDefinitionKey']}/form")
        fields = [(each["label"], each["type"]) for each in json.loads(form["schema"])["components"][0]["components"]]
        expected = [("Name", "textfield"), ("Email", "textfield"), ("Age", "number"), ("Tier", "select")]
        self.assertEqual(fields, [*expected, ("Address", "group")])

        start = f"/thalweg/v1/inbox/processes/{definition['processDefinitionKey']}/instances"
        self.assert_refused(self.api.send("POST", start, {"values": {}}), "'customer.name': This field is required")
        values = {"customer": {"name": "Ada", "address": {"postalCode": "12345"}}}
        self.assert_refused(self.api.send("POST", start, {"values": values}), "/address must have the property 'city'")
        instance = self.api.call("POST", start, {"values": {"customer": {"name": "Ada"}}})["processInstanceKey"]
        self.assertEqual(self.variable(instance, "customer"), {"name": "Ada"})

        self.deploy(customer={"type": "string"})
        task = self.api.search("/v2/user-tasks", processInstanceKey=instance)[0]["userTaskKey"]
        self.assertEqual(self.api.call("GET", f"/v2/user-tasks/{task}/form")["schema"], form["schema"])
        self.api.call("POST", f"/thalweg/v1/inbox/tasks/{task}/completion", {"values": {"customer": {"age": "36"}}})
        self.assertEqual(self.variable(instance, "customer"), GOOD)

    def test_forms_for_lists_and_other_values(self):
        properties = {
            "lines": {"type": "array", "items": {"$ref": "person"}},
            "tags": {"type": "array", "items": {"type": "string"}, "title": "=1 + {{a}}"},
            "days": {"type": "array", "items": {"enum": [1, 2]}},
            "due": {"type": ["string", "null"], "format": "date"},
            "isUrgent": {"type": "boolean"},
            "parent": {"$ref": "#"},
        }
        self.deploy(model("rich", TASK, type="rich"), rich={"properties": properties, "required": ["due", "lines"]})
        instance = self.start("rich", person={"due": None, "lines": [GOOD], "tags": ["a"], "extra": 1})
        task = f"/thalweg/v1/inbox/tasks/{self.api.search('/v2/user-tasks', processInstanceKey=instance)[0]['userTaskKey']}"
        shown = self.api.call("POST", task + "/form", {})["components"][0]["components"]
        self.assertEqual(
            [each["type"] for each in shown],
            ["dynamiclist", "textarea", "checklist", "datetime", "checkbox", "textarea"],
        )
        self.assertEqual((shown[1]["value"], shown[1]["label"].replace("\u2060", "")), ('["a"]', "=1 + {{a}}"))
        self.assertEqual(shown[4]["label"], "Is urgent")
        values = {"lines": [{"$row": 0}, {"name": "Bo"}], "tags": '["a", "b"]', "days": [2]}
        self.api.call("POST", task + "/completion", {"values": {"person": values}})
        expected = {"due": None, "lines": [GOOD, {"name": "Bo"}], "tags": ["a", "b"], "days": [2], "isUrgent": False}
        self.assertEqual(self.variable(instance), expected | {"extra": 1})

    def test_a_generated_form_keeps_what_is_left_alone(self):
        text = {"type": ["string", "null"]}
        inner = {"type": "object", "properties": {"a": text, "b": {"type": "boolean"}}}
        properties = {"empty": text, "none": text, "lines": text, "changed": text, "any": {}, "inner": inner}
        properties |= {"rows": {"type": "array", "items": inner}, "few": {"type": "array", "items": inner}}
        self.deploy(model("kept", TASK, type="kept"), kept={"properties": properties})
        value = {"empty": "", "none": None, "lines": "a\nb", "changed": "a", "any": "", "inner": {"b": False}}
        value |= {"rows": [{"a": "x"}, {"a": "", "b": True}], "few": []}
        instance = self.start("kept", person=value)
        task = self.api.search("/v2/user-tasks", processInstanceKey=instance)[0]["userTaskKey"]

        values = {"person": {"changed": "b", "rows": [{"$row": 1}]}}
        self.api.call("POST", f"/thalweg/v1/inbox/tasks/{task}/completion", {"values": values})

        self.assertEqual(self.variable(instance), value | {"changed": "b", "rows": value["rows"][1:]})

    def test_forms_for_data_outputs_read_only_data_and_bundles(self):
        inside = '<ioSpecification><dataOutput id="out" name="vote" itemSubjectRef="vote-item"/></ioSpecification>'
        inside += '<dataInputAssociation id="read"><sourceRef>data</sourceRef></dataInputAssociation>'
        properties = {"score": {"type": "integer", "default": 3}, "by": {"type": "string", "readOnly": True}}
        roots = '<itemDefinition id="vote-item" structureRef="vote"/>'
        task = element("userTask", "<zeebe:userTask/>", inside)
        self.deploy(model("voting", task, roots=roots), vote={"properties": properties})
        instance = self.start("voting", person=GOOD)
        key = self.api.search("/v2/user-tasks", processInstanceKey=instance)[0]["userTaskKey"]
        response = self.api.send("POST", f"/v2/user-tasks/{key}/completion", {"variables": {"vote": {"score": "a"}}})
        self.assert_refused(response, "/score must be an integer")
        values = {"vote": {"by": "me"}, "person": CHILD}
        self.api.call("POST", f"/thalweg/v1/inbox/tasks/{key}/completion", {"values": values})
        self.assertEqual((self.variable(instance, "vote"), self.variable(instance)), ({"score": 3}, GOOD))

        self.api.deploy({"ballot.bundle.yaml": "name: ballot\ninputs: {vote: vote}\nsteps: [job: never-taken]"})
        key = self.api.search("/v2/process-definitions", processDefinitionId="ballot")[0]["processDefinitionKey"]
        started = self.api.call("POST", f"/thalweg/v1/inbox/processes/{key}/instances", {})
        self.assertEqual(self.variable(started["processInstanceKey"], "vote"), {"score": 3})

    def test_the_copy_in_a_region_has_the_type_of_its_variable(self):
        region = '<region xmlns="urn:thalweg:bpmn:1" isolation="snapshot"/>'
        flows = (
            '<sequenceFlow id="f1" sourceRef="in" targetRef="a"/><sequenceFlow id="f2" sourceRef="a" targetRef="b"/>'
        )
        inside = f'<startEvent id="in"/>{job("first").format("a")}{job("second").format("b")}{flows}'
        self.deploy(model("isolated", element("transaction", region, inside)))
        self.start("isolated", person=GOOD)
        self.api.call("POST", f"/v2/jobs/{self.take_job('first')}/completion", {"variables": {"person": CHILD}})
        completion = f"/v2/jobs/{self.take_job('second')}/completion"
        self.assert_refused(self.api.send("POST", completion, {"variables": {"person": BAD}}), MISFIT)


class Tenants(TypesCase):
    options = ("--auth", "--multi-tenancy")

    @classmethod
    def prepare(cls):
        password = "correct horse battery staple"
        cls.api.call("POST", "/v2/setup/user", {"username": "root", "password": password})
        cls.thalweg.environment |= {"THALWEG_USER": "root", "THALWEG_PASSWORD": password}
        cls.api.authorization = basic("root", password)

    def test_types_and_values_stay_with_those_who_may_see_them(self):
        cli = self.thalweg.cli
        cli("tenants", "create", "north")
        cli("users", "create", "dora", "--no-password")
        cli("tenants", "add", "north", "--user", "dora")
        cli("permissions", "grant", "--user", "dora", "RESOURCE", "*", "CREATE")
        (self.thalweg.root / "person.schema.json").write_text("{}")
        cli("deploy", "person.schema.json", "--tenant", "north")
        self.api.call("PUT", "/thalweg/v1/collections/people?tenantId=north", {"type": "person"})
        self.api.call("PUT", "/thalweg/v1/objects/people/a?tenantId=north", BAD)
        self.api.authorization = (
            "Bearer " + json.loads(cli("tokens", "create", "--user", "dora", "--json").stdout)["token"]
        )
        path = "/thalweg/v1/types/person"
        self.assertEqual(self.api.send("GET", path)[0], 403)
        self.assertEqual(self.api.call("GET", path + "?tenantId=north")["schema"], {})
        report = self.api.call("POST", path + "/impact?tenantId=north", {"schema": PERSON})
        self.assertEqual((report["misfitCount"], report["misfits"]), (1, []))


@long
class Failover(TypesCase):
    nodes = 3

    def test_a_new_leader_knows_the_version_of_each_instance(self):
        self.deploy(model("kept", WAIT))
        earlier = self.start("kept")
        self.deploy(person=ADULT)
        later = self.start("kept")
        self.thalweg.kill_node(self.thalweg.leader())
        self.api = self.thalweg.api
        for instance, status in [(earlier, 204), (later, 400)]:
            wait_for("an answer", lambda instance=instance: self.try_set(instance, person=GOOD)[0] == 204)
            self.assertEqual(self.try_set(instance, person=CHILD)[0], status)
