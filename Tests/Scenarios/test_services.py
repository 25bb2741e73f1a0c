"""The service repository, discovery, failover and bad input, on one node."""

import json
import unittest

from harness import start_thalweg, wait_for
from services import ServiceCase, catching, chain, marker, node, own, provider, rule, tag, three

DECISION = """<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="picks" name="picks" namespace="urn:test">
<decision id="pick" name="pick"><decisionTable hitPolicy="COLLECT">
<input><inputExpression><text>guests</text></inputExpression></input><output name="provider"/>
<rule><inputEntry><text>&lt; 100</text></inputEntry><outputEntry><text>"small"</text></outputEntry></rule>
<rule><inputEntry><text>-</text></inputEntry><outputEntry><text>"large"</text></outputEntry></rule>
</decisionTable></decision></definitions>"""


def setUpModule():
    ServiceCase.thalweg = start_thalweg(unittest.addModuleCleanup, runner=False)


def halls(job):
    return {
        "providers": [
            provider("small", job, 1, price=10, attributes={"seats": 99, "cities": ["Bonn", "Ulm"]}),
            provider("large", job, 5, price=90, attributes={"seats": 500, "cities": ["Bonn"]}),
        ]
    }


class RepositoryTests(ServiceCase):
    def listed(self, name):
        return [json.loads(line) for line in self.thalweg.cli("services", "list", name, "--json").stdout.splitlines()]

    def test_versions_listing_and_deletion(self):
        """E2, E19, E37."""
        first = self.deploy(versioned=halls("v"))["deployments"][0]["resource"]
        self.assertEqual(self.deploy(versioned=halls("v"))["deployments"][0]["resource"], first)
        second = self.deploy(versioned=three("v"))["deployments"][0]["resource"]
        self.assertEqual([(item["version"], len(item["providers"])) for item in self.listed("versioned")], [(2, 3)])

        self.call(f"/v2/resources/{second['resourceKey']}/deletion", {})

        self.assertRegex(self.thalweg.cli("services").stdout, r"versioned +versioned +1 +large +5 +90 +healthy +job v")
        self.call(f"/v2/resources/{first['resourceKey']}/deletion", {})
        self.assertEqual(self.listed("versioned"), [])

    def test_the_listing_has_pages_and_names_the_files(self):
        self.deploy(paged_a=halls("p"), paged_b=halls("p"))
        asked = {"prefix": "paged", "limit": 1}
        first = self.call("/thalweg/v1/services/listing", asked)
        second = self.call("/thalweg/v1/services/listing", asked | {"after": first["next"]})
        self.assertEqual(([len(first["items"]), len(second["items"])], second["next"]), ([1, 1], None))
        file = self.thalweg.api.call("GET", f"/v2/resources/{second['items'][0]['resourceKey']}")
        self.assertEqual(file["resourceId"], second["items"][0]["description"])

    def test_a_rule_is_tried_without_running_anything(self):
        """E41."""
        parts = own("requirement", name="most", value="=budget"), rule("services[price <= most]")
        self.deploy(
            chain("tried", node("hall", *parts, description="tried")), tried=halls("t"), files={"picks.dmn": DECISION}
        )

        def select(*arguments, **variables):
            return self.thalweg.cli("services", "select", *arguments, "--variables", json.dumps(variables), check=False)

        self.assertIn("large: 2 providers qualify, according to the repository; its priority 5", select("tried").stdout)
        self.assertIn("small: The only", select("--process", "tried", "--node", "hall", budget=20).stdout)
        self.assertIn("small: 2 providers", select("tried", "--decision", "pick", guests=5).stdout)
        for text, expected in [("services[seats > gests]", "gests"), ("services[", "BAD_RULE"), ("7", "BAD_RULE")]:
            refused = select("tried", "--rule", text)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(expected, refused.stderr)
        self.assertEqual(self.search("/v2/jobs", type="t"), [])

    def test_a_kubernetes_manifest_stays_a_plain_file(self):
        deployed = self.deploy(files={"shop.service.yaml": "apiVersion: v1\nkind: Service\n"})
        self.assertEqual(deployed["deployments"][0]["resource"]["resourceId"], "shop.service.yaml")
        self.assertEqual(self.listed("shop"), [])

    def test_a_thousand_providers(self):
        many = [
            provider(f"p{number}", "many", number % 7, price=number, attributes={"seats": number})
            for number in range(1000)
        ]
        self.deploy(
            chain("many", node("n", rule("services[seats >= 990]"), description="many")), many={"providers": many}
        )
        (binding,) = self.bindings(self.start("many"))
        self.assertEqual((binding["provider"], len(binding["candidates"])), ("p993", 20))

        def selected(text):
            return self.call("/thalweg/v1/services/selection", {"service": "many", "rule": text})

        # In parentheses, a rule always sees all providers.
        for condition in [
            "seats >= 990",
            "seats > 100",
            "priority = 0",
            "-1",
            "500",
            'provider in ["p7", "]"]',
            "false",
        ]:
            early, whole = selected(f"services[{condition}]"), selected(f"(services[{condition}])")
            self.assertEqual(early["provider"], whole["provider"], condition)
            self.assertEqual(early["candidates"][:10], whole["candidates"][:10], condition)
        self.assertRegex(selected("services[seats > 100]")["reason"], "^At least ")

    def test_bad_descriptions_are_refused(self):
        for content, expected in [
            ("providers: [", "bad.service.yaml:"),
            ("", "keys with values"),
            ("provider: []", "Did you mean 'providers'?"),
            ("inputs: {a: strng}", "'inputs.a'"),
            ("providers: [{name: a}]", "one of 'job', 'http' and 'process'"),
            ("providers: [{name: a, job: a}, {name: a, job: b}]", "each provider once"),
            ("providers: [{name: a, job: a, priority: high}]", "a whole number in 'providers[1].priority'"),
            ("providers: [{name: a, job: 'thalweg:shell'}]", "job type of a worker"),
            ("providers: [{name: a, http: 'ftp://a'}]", "http://"),
            ("providers: [{name: a, job: a, attributes: {price: 1}}]", "a name of your own"),
            ("providers: [{name: a, job: a}]\nmappings: [{inputs: {b: c}}]", "an input of the service"),
        ]:
            with self.subTest(content):
                status, problem = self.try_deploy({"bad.service.yaml": content})
                self.assertEqual(status, 400)
                self.assertIn(expected, problem["detail"])
        (self.thalweg.root / "bad.service.yaml").write_text("provider: []")
        self.assertIn("Did you mean", self.thalweg.cli("lint", "bad.service.yaml", check=False).stdout)

    def test_bad_nodes_are_refused(self):
        """E9."""
        for element, expected in [
            (node("n", rule("services[price <"), description="a"), "thalweg:rule"),
            (node("n", rule("//a", language="xql"), description="a"), "Name the worker"),
            (node("n"), "Name the service"),
            (node("n", own("access", read="a b-c"), description="a"), "names of variables"),
            (node("n", own("deadline", due="soon"), description="a"), "The deadline must be"),
            (node("n", own("deadline", due="1m", onExpire="error:"), description="a"), "'error:CODE'"),
            (node("n", own("acess"), description="a"), "Use one of: access"),
            (node("n", beside=own("genericNode", pool="p")), "'selectionVar'"),
            (node("n", description="a", beside=own("activation", mode="by_variable")), "multi-instance marker"),
            (
                tag("userTask", tag("extensionElements", own("serviceNode", description="a")), id="n"),
                "is not allowed on a user task",
            ),
        ]:
            with self.subTest(expected):
                status, problem = self.try_deploy({"bad.bpmn": chain("bad", element)})
                self.assertEqual(status, 400)
                self.assertIn(expected, problem["detail"])


class DiscoveryTests(ServiceCase):
    def chosen(self, process_id, **variables):
        return self.bindings(self.start(process_id, **variables))[-1]

    def test_rules_requirements_and_decisions(self):
        """E3, E20, E22, E23, E38, E41."""
        parameters = own("in", source="=order.size", target="size"), own("out", source="=selected.price", target="cost")
        selections = {
            "filter": rule("services[seats >= size]", *parameters),
            "sorted": rule("sort(services, function(a, b) a.price < b.price)"),
            "required": own("requirement", name="cities", value="=city"),
            "decided": own("selection", decision="pick"),
            "hidden": own("access", read="other") + rule("services[seats < guests]"),
        }
        models = [chain(name, node("n", part, description="halls")) for name, part in selections.items()]
        self.deploy(*models, halls=halls("hall"), files={"picks.dmn": DECISION})

        binding = self.chosen("filter", order={"size": 100})
        self.assertEqual((binding["provider"], binding["parameters"]), ("large", {"size": 100}))
        self.assertEqual(binding["candidates"][1]["verdict"], "EXCLUDED")
        self.assertEqual(self.variables(binding["processInstanceKey"])["cost"], 90)
        self.assertIn("the rule puts it before 'large'", self.chosen("sorted")["reason"])
        self.assertEqual(
            [self.chosen("required", city=city)["provider"] for city in ("Ulm", "Bonn")], ["small", "large"]
        )
        self.assertEqual([self.chosen("decided", guests=count)["provider"] for count in (5, 500)], ["small", "large"])
        self.assertRegex(self.chosen("hidden", guests=100)["reason"], "^NO_SERVICE: .*guests")

    def test_an_empty_result(self):
        """E4, E8."""
        self.deploy(
            chain("empty", node("n", description="later")),
            chain("skips", node("n", own("selection", onEmpty="skip"), description="never")),
            chain(
                "throws",
                node("n", own("selection", onEmpty="error:NONE"), description="never"),
                more=catching("n", "NONE"),
                codes=["NONE"],
            ),
        )
        self.assertIn("end", self.passed(self.start("skips")))
        self.assertIn("caught", self.passed(self.start("throws")))
        instance = self.start("empty")
        incident = self.incident(instance, "NO_SERVICE")
        self.assertIn("Deploy a .service.yaml file", incident["errorMessage"])

        self.deploy(later=three("later"))
        self.resolve(incident)

        self.complete(self.job(instance, "later"))
        self.ended(instance)

    def test_failover_retries_and_exhaustion(self):
        """E33, E35."""
        self.deploy(
            chain("over", node("n", own("selection", max=2), description="over", retries=2)), over=three("over")
        )
        instance = self.start("over")
        for name in "AABB":
            self.seen.clear()
            job = self.job(instance, "over")
            self.assertEqual(job["customHeaders"], {"service": "over", "provider": name})
            self.fail_job(job)
        incident = self.incident(instance, "SERVICE_FAILED")
        self.assertIn("'B': out of order", incident["errorMessage"])
        self.resolve(incident)
        self.complete(self.job(instance, "over"))
        self.assertEqual(
            self.outcomes(instance), [("A", "FAILED"), ("B", "FAILED"), (None, "UNBOUND"), ("A", "COMPLETED")]
        )
        self.assertRegex(self.thalweg.cli("services", "bindings", instance).stdout, r"n +B +FAILED +out of order")

    def test_deadlines(self):
        """E21."""

        def late(name, handling, due="=due", **more):
            return chain(name, node("n", own("deadline", due=due, onExpire=handling), description="slow"), **more)

        start = tag("startEvent", tag("escalationEventDefinition"), id="told", isInterrupting="false")
        watcher = tag("subProcess", start, id="watch", triggeredByEvent="true")
        self.deploy(
            late("each", "rebind", due="20ms"),
            late("stops", "incident"),
            late("errs", "error:LATE", more=catching("n", "LATE"), codes=["LATE"]),
            late("tells", "escalation:LATE", more=watcher),
            slow=three("slow"),
        )
        each = self.start("each")
        stops, errs, tells = (self.start(name, due="2020-01-01") for name in ("stops", "errs", "tells"))

        self.incident(each, "SERVICE_FAILED")
        self.assertEqual(self.jobs(each), [("slow", "CANCELED")] * 3)
        self.resolve(self.incident(stops, "DEADLINE_EXPIRED"))
        self.complete(self.job(stops, "slow"))
        self.ended(errs)
        self.assertIn("caught", self.passed(errs))
        wait_for("the escalation", lambda: "watch" in self.passed(tells))
        self.complete(self.job(tells, "slow"))
        self.assertEqual(self.outcomes(tells), [("A", "COMPLETED")])

        punctual = self.start("stops", due="P1D")
        self.assertEqual(len(self.search("/thalweg/v1/timers", processInstanceKey=punctual)), 1)
        self.call(f"/v2/process-instances/{punctual}/cancellation", {})
        self.assertEqual(self.search("/thalweg/v1/timers", processInstanceKey=punctual), [])
        self.assertEqual(self.outcomes(punctual), [("A", "CANCELED")])

    def test_a_bound_node_is_suspended_and_migrated(self):
        def version(element_id):
            return chain("moved", node(element_id, own("deadline", due="P1D"), description="moved"))

        self.deploy(version("old"), moved=three("moved"))
        instance = self.start("moved")
        target = self.deploy(version("new"))["deployments"][0]["processDefinition"]["processDefinitionKey"]
        path, renamed = f"/v2/process-instances/{instance}", {"sourceElementId": "old", "targetElementId": "new"}
        self.call(f"{path}/suspension", {})
        self.call(f"{path}/resumption", {})
        self.call(f"{path}/migration", {"targetProcessDefinitionKey": target, "mappingInstructions": [renamed]})

        self.fail_job(self.job(instance, "moved"))

        self.assertEqual(
            [timer["elementId"] for timer in self.search("/thalweg/v1/timers", processInstanceKey=instance)], ["new"]
        )
        self.complete(self.job(instance, "moved"))
        self.assertEqual(self.outcomes(instance), [("A", "FAILED"), ("B", "COMPLETED")])

    def test_a_sticky_node_keeps_the_provider(self):
        nodes = node("first", description="sticky"), node("second", description="sticky", binding="sticky")
        self.deploy(chain("sticky", *nodes), sticky=three("sticky"))
        instance = self.start("sticky")
        self.fail_job(self.job(instance, "sticky"))
        self.complete(self.job(instance, "sticky"))
        self.assertEqual(self.outcomes(instance, elementId="second"), [("B", "BOUND")])

    def test_properties_of_an_element_template(self):
        values = {
            "service": "typed",
            "read": "guests",
            "write": "seat",
            "in.covers": "guests",
            "out.seat": "table",
            "onExpire": "rebind",
            "broker": "",
        }
        properties = tag(
            "zeebe:properties",
            *[tag("zeebe:property", name=f"thalweg:{key}", value=text) for key, text in values.items()],
        )
        element = tag("serviceTask", tag("extensionElements", properties), id="n")
        self.deploy(
            chain("template", element), typed=three("typed", inputs={"covers": "integer"}, outputs={"table": "string"})
        )
        instance = self.start("template", guests=3)
        self.complete(self.job(instance, "typed"), table="4")
        self.assertEqual(self.ended(instance), {"guests": 3, "seat": "4"})

    def test_items_of_a_generic_node_bring_inputs(self):
        """E57, E59."""
        loop = marker(outputCollection="made", outputElement="=item")
        element = node("n", own("access"), beside=own("genericNode", pool="shop", selectionVar="wishes"), marker=loop)
        self.deploy(
            chain("wishes", element),
            cake=three("cake", pools=["shop"], inputs={"size": "integer"}, outputs={"item": "string"}),
        )
        instance = self.start("wishes", wishes=[{"service": "cake", "inputs": {"size": size}} for size in (1, 2)])
        for job in [self.job(instance, "cake") for _ in range(2)]:
            self.complete(job, item=f"cake {job['variables']['size']}")
        self.assertEqual(self.ended(instance)["made"], ["cake 1", "cake 2"])


if __name__ == "__main__":
    unittest.main()
