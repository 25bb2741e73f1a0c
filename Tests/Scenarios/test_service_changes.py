"""Service nodes together with health probes, warnings, data types, changes and roles."""

import json
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from ceremonies import Ceremonies
from harness import wait_for
from services import ServiceCase, chain, mapping, marker, node, own, provider, rule, tag, task, three

PRICED = {
    "providers": [
        provider("Free", "x", 9),
        provider("Dear", "x", 1, price=90, attributes={"vegan": True}),
        provider("Cheap", "x", price=10),
    ]
}


def setUpModule():
    options = ["--webhook-allow-network", "127.0.0.1"]
    ServiceCase.thalweg = Ceremonies(unittest.addModuleCleanup, nodes=1, options=options)


class Case(ServiceCase):
    def refusal(self, *arguments):
        result = self.thalweg.cli(*arguments, check=False)
        self.assertNotEqual(result.returncode, 0, result.stdout)
        return result.stdout + result.stderr


class Selection(Case):
    def ranking(self, service, text=None, **variables):
        request = {"service": service, "variables": variables} | ({"rule": text} if text else {})
        candidates = self.call("/thalweg/v1/services/selection", request)["candidates"]
        return [one["provider"] for one in candidates if one["verdict"] in ("CHOSEN", "STANDBY")]

    def test_an_attribute_that_a_provider_lacks_is_null_and_sorts_last(self):
        self.deploy(priced=PRICED)
        self.assertEqual(self.ranking("priced", "services[vegan = true]", vegan=True), ["Dear"])
        by_price = "sort({}, function(a, b) a.price < b.price)"
        self.assertEqual(self.ranking("priced", by_price.format("services")), ["Cheap", "Dear", "Free"])
        self.assertEqual(self.ranking("priced", by_price.format("services[vegan = null]")), ["Cheap", "Free"])

    def test_a_provider_is_passed_over_while_its_probe_fails(self):
        statuses = {"/a": 200}

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response_only(statuses[self.path])
                self.send_header("Content-Length", "0")
                self.end_headers()

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        first = provider("A", "probed", 1, health=f"http://127.0.0.1:{server.server_port}/a")
        health = {"interval": "100ms", "timeout": "1m"}
        description = {"health": health, "providers": [first, provider("B", "probed")]}
        self.deploy(chain("probed", node("ask", description="probed")), probed=description)
        self.assertEqual(self.ranking("probed"), ["A", "B"])
        statuses["/a"] = 503
        # The instances go to different groups, each of which must learn of it.
        wait_for("the verdict", lambda: all(self.outcomes(self.start("probed"))[0][0] == "B" for _ in range(4)))
        listing = self.thalweg.cli("services", "list", "probed")
        self.assertRegex(listing.stdout, r"A .*unhealthy")
        self.assertIn("503", listing.stderr)
        statuses["/a"] = 200
        wait_for("the recovery", lambda: self.ranking("probed") == ["A", "B"])
        self.deploy(probed={"providers": [provider("B", "probed")]})

    def test_a_probe_that_cannot_work_is_refused(self):
        for health, text in [
            ("/live", "applies to no provider"),
            ({"url": "ftp://x"}, "HTTP URL"),
            ({"urll": "x"}, "url"),
        ]:
            status, result = self.try_deploy({"bad.service.yaml": json.dumps(three("x") | {"health": health})})
            self.assertEqual(status, 400)
            self.assertIn(text, result["detail"])

    def test_a_call_collects_only_its_own_outputs(self):
        loop = marker(outputCollection="all", outputElement="=[who, amount]")
        selection = own("selection", own("out", source="=selected.provider", target="who"), onEmpty="skip")
        ask = node("ask", selection, beside=own("activation", mode="by_providers"), marker=loop, description="apart")
        self.deploy(chain("apart", ask), apart=three("apart") | {"outputs": {"amount": {"required": False}}})
        key = self.start("apart", amount=1)
        jobs = {job["customHeaders"]["provider"]: job for job in (self.job(key, "apart") for _ in range(3))}
        self.complete(jobs["B"], amount=90)
        self.complete(jobs["A"])
        self.fail_job(jobs["C"])
        self.assertEqual(self.ended(key)["all"], [["A", None], ["B", 90], ["C", None]])

    def test_an_instance_keeps_the_type_versions_of_a_service(self):
        description = three("typed") | {"inputs": {"age": {"schema": "age"}}}
        model = chain("typed", task("wait", "typed-wait"), node("ask", description="typed"))
        self.deploy(model, files={"age.schema.json": '{"type": "integer"}'}, typed=description)
        key = self.start("typed", age=12)
        (self.thalweg.root / "age.schema.json").write_text(stricter := '{"type": "integer", "minimum": 18}')
        self.assertRegex(self.thalweg.cli("types", "impact", "age.schema.json", check=False).stdout, r"service +typed")
        self.deploy(files={"age.schema.json": stricter})
        later = self.start("typed", age=12)
        for instance in (key, later):
            self.complete(self.job(instance, "typed-wait"))
        self.assertEqual(self.job(key, "typed")["variables"], {"age": 12})
        self.incident(later, "INVALID_INPUT")


class Warnings(Case):
    def warnings(self, model, **descriptions):
        """Those of a deployment, which `lint` must give too."""
        files = {f"{name}.service.yaml": json.dumps(content) for name, content in descriptions.items()}
        files["model.bpmn"] = model
        for name, content in files.items():
            (self.thalweg.root / name).write_text(content)
        deployed = [warning["message"] for warning in self.deploy(files=files).get("warnings", [])]
        self.assertEqual(self.thalweg.cli("lint", *files).stderr.splitlines(), deployed)
        return deployed

    def test_a_requirement_that_no_rule_reads(self):
        wishes = [own("requirement", name=name, value="=1") for name in ("limit", "unused", "vegan")]
        ask = node("ask", *wishes, rule("services[price < limit and vegan = true]"), description="w1")
        unused, hidden = self.warnings(chain("w1", ask), w1=PRICED)
        self.assertIn("'ask': The requirement 'unused' is ignored, because the rule does not read it", unused)
        self.assertIn("'vegan' is ignored, because in the rule's filter that name means the provider's", hidden)
        self.assertEqual(self.warnings(chain("w1", node("ask", *wishes, description="w1")), w1=PRICED), [])

    def test_a_mapping_that_matches_no_node(self):
        entries = [{"process": "w2", "node": name, "inputs": {"a": "b"}} for name in ("ask", "aks")]
        ask = node("ask", mapping({"b": "a"}, description="other"), description="w2")
        own_mapping, entry = self.warnings(
            chain("w2", ask), w2=three("x") | {"inputs": {"a": "any"}, "mappings": entries}
        )
        self.assertIn("is for the description 'other', which the node cannot choose", own_mapping)
        self.assertIn("the node 'aks' of the process 'w2' matches no node: the nodes that call 'w2' are 'ask'", entry)
        renamed = self.deploy(chain("w2", node("renamed", description="w2")))["warnings"]
        self.assertIn("the node 'ask' of the process 'w2' matches no node", renamed[0]["message"])


class Changes(Case):
    def change(self, key, *options):
        return self.thalweg.cli("change", key, *options, "--reason", "test").stdout

    def test_an_inserted_service_node_calls_the_provider_that_is_assigned_to_it(self):
        self.deploy(chain("n1", task("first", "n1-first")), n1=three("n1"))
        key = self.start("n1")
        self.change(
            key, "--insert", "band", "--after", "first", "--service", "n1", "--rule", 'services[provider != "A"]'
        )
        self.assertIn("The providers are: 'A', 'B', 'C'", self.refusal("rebind", key, "band", "--provider", "D"))
        self.thalweg.cli("rebind", key, "band", "--provider", "C")
        self.change(key, "--insert", "last", "--after", "band")
        self.complete(self.job(key, "n1-first"))
        self.fail_job(self.job(key, "n1"))
        self.assertEqual(self.outcomes(key), [("C", "FAILED"), ("B", "BOUND")])

    def test_an_assigned_provider_that_does_not_qualify_is_an_incident(self):
        ask = node("ask", rule('services[provider != "C"]'), description="n2")
        self.deploy(chain("n2", task("first", "n2-first"), ask), n2=three("n2"))
        key = self.start("n2")
        self.thalweg.cli("rebind", key, "ask", "--provider", "C")
        self.complete(self.job(key, "n2-first"))
        self.assertIn("An operator assigned 'C'", self.incident(key, "NO_SERVICE")["errorMessage"])
        self.thalweg.cli("rebind", key, "ask", "--provider", "B")
        self.assertEqual(self.outcomes(key)[-1], ("B", "BOUND"))

    def test_a_change_is_refused_only_if_a_required_input_has_no_possible_source(self):
        services = {
            "quote": three("quote") | {"outputs": {"price": "number"}},
            "pay": three("pay") | {"inputs": {"price": "number"}},
        }
        steps = node("first", description="idle"), node("quote", description="quote"), node("pay", description="pay")
        self.deploy(chain("n3", *steps), idle=three("idle"), **services)
        key = self.start("n3")
        self.assertIn(
            "VAR_MISSING(pay): 'pay' needs 'price'", self.refusal("change", key, "--remove", "quote", "--dry-run")
        )
        early = "--insert", "deposit", "--after", "first", "--service", "pay"
        self.assertIn("VAR_MISSING(deposit)", self.refusal("change", key, *early, "--dry-run"))
        self.assertNotIn("VAR_MISSING", self.change(key, "--insert", "tip", "--after", "pay", "--service", "pay"))
        self.assertIn("warning   VAR_MISSING(pay)", self.change(key, "--replace", "quote", "--user-task"))
        self.set_variables(key, price=1)
        self.assertNotIn("VAR_MISSING", self.change(key, "--remove", "quote"))

    def test_a_node_keeps_its_mapping_in_another_process_and_under_another_id(self):
        entries = [{"process": "n4", "node": "pay", "inputs": {"amount": "approved"}}]
        description = three("n4") | {"inputs": {"amount": "number"}, "mappings": entries}
        first, inline = task("first", "n4-first"), mapping({"approved": "amount"})
        self.deploy(chain("n4", first, node("pay", description="n4")), n4=description)
        self.deploy(chain("n4-inline", first, node("pay", inline, description="n4")))
        (target,) = self.deploy(chain("n4-next", first, node("settle", description="n4")))["deployments"]
        for source in ("n4", "n4-inline"):
            key = self.start(source, amount=900, approved=300)
            self.change(key, "--to", target["processDefinition"]["processDefinitionKey"], "--map", "pay:settle")
            self.change(key, "--insert", "last", "--after", "settle")
            self.complete(self.job(key, "n4-first"))
            self.assertEqual(self.job(key, "n4")["variables"], {"amount": 300})

    def test_a_replaced_node_keeps_its_access_lists(self):
        rent = node("rent", own("access", read="guests"), description="n5")
        self.deploy(chain("n5", task("first", "n5-first"), rent), n5=three("n5"))
        key = self.start("n5", guests=8, budget=100)
        self.assertIn("ACCESS_LISTS(rent)", self.change(key, "--replace", "rent", "--user-task", "--dry-run"))
        self.change(key, "--replace", "rent", "--job-type", "n5-phone")
        self.complete(self.job(key, "n5-first"))
        self.assertEqual(self.job(key, "n5-phone")["variables"], {"guests": 8})

    def test_a_run_takes_a_changed_bundle(self):
        text = "name: n6\nsteps:\n  - {id: first, job: n6-first}\n"
        self.deploy(files={"n6.bundle.yaml": text})
        key = self.start("n6")
        (self.thalweg.root / "n6.bundle.yaml").write_text(text + "  - {id: second, job: n6-second}\n")
        self.change(key, "--model", "n6.bundle.yaml")
        self.complete(self.job(key, "n6-first"))
        self.complete(self.job(key, "n6-second"))
        self.ended(key)


class Messages(Case):
    def test_each_names_the_real_cause(self):
        self.deploy(
            chain("m1", node("ask", description="m1")),
            chain("m2", node("ask", description="m1", broker="m2")),
            m1=three("m1"),
        )
        key = self.start("m1")
        (self.thalweg.root / "m1.bpmn").write_text(
            chain("m1", node("ask", own("deadline", due="PT1H"), description="m1"))
        )
        self.assertIn("has a deadline or broker", self.refusal("change", key, "--model", "m1.bpmn", "--dry-run"))
        text = self.refusal(
            "migrate", "--process", "m1", "--rule", 'IF (true) THEN MIGRATE TO "nowhere"', "--reason", "x"
        )
        self.assertIn("'nowhere' is not deployed", text)
        self.assertNotIn("not found", text)
        _, result = self.answer(
            self.job(self.start("m2"), "thalweg.broker:m2"), services='<brokerResult xmlns="urn:other"/>'
        )
        self.assertIn("has the namespace 'urn:other', but needs 'urn:thalweg:bpmn:1'", result["detail"])


class Roles(Case):
    def client(self, name, *roles):
        """A user who may work only on the tasks that name them."""
        user = self.thalweg.user(name, *(f"roles/{role}" for role in roles))
        self.api.call("PUT", f"/v2/roles/task-worker/users/{name}")
        for role in ("operator", "developer"):
            self.api.call("DELETE", f"/v2/roles/{role}/users/{name}")
        return user

    def test_a_task_goes_to_the_members_of_its_roles(self):
        assignment = tag("extensionElements", own("assignment", candidateRoles='=["auditor", second]'))
        bundle = "name: r2\nsteps:\n  - {id: review, approval: {roles: [buyer]}}\n"
        self.deploy(chain("r1", tag("userTask", assignment, id="review")), files={"r2.bundle.yaml": bundle})
        buyer, other = self.client("bea", "buyer"), self.client("otto", "seller")
        keys = [self.start("r1", second="buyer"), self.start("r2")]
        wait_for("the roles", lambda: len(buyer.search("/v2/user-tasks")) == 2 and other.search("/v2/user-tasks") == [])
        (task_,) = buyer.search("/v2/user-tasks", candidateRole="auditor")
        self.assertEqual(task_["candidateRoles"], ["auditor", "buyer"])
        path = f"/v2/user-tasks/{task_['userTaskKey']}/completion"
        self.assertEqual(other.send("POST", path, {})[0], 403)
        buyer.call("POST", path, {})
        self.ended(keys[0])
