"""`thalweg apply --prune` removes nothing that is needed, and what it keeps starts no new instances."""

import copy
import os
import random

from harness import SEED, wait_for
from projects import OWN, Case, Folder, call, decisions, message, model, start_server, user_task

YEARLY = {"cron": "@yearly", "timeZone": "UTC"}


def bundle(name, step=None):
    return {f"{name}.bundle.yaml": {"name": name, "steps": [step or {"id": "one", "set": 1}]}}


def start(name, definition):
    return f'<startEvent id="{name}">{definition}</startEvent>'


def webhook(path):
    settings = {"inbound.type": "io.camunda:webhook:1", "inbound.context": path, "inbound.method": "any"}
    settings |= {"inbound.shouldValidateHmac": "disabled", "inbound.auth.type": "NONE"}
    lines = "".join(f'<zeebe:property name="{name}" value="{value}"/>' for name, value in settings.items())
    return f"<extensionElements><zeebe:properties>{lines}</zeebe:properties></extensionElements>"


class Project(Folder):
    def __init__(self, case, name):
        super().__init__(case.addCleanup, name=name)
        self.case, self.name = case, name

    def commit(self, files, *options):
        """Makes the folder hold exactly these files, and prunes."""
        self.write(dict.fromkeys(path.name for path in self.path.iterdir()))
        self.write({"thalweg.yaml": {"name": self.name}} | files)
        return self.case.apply(self, "--prune", *options)


class PruningCase(Case):
    options = ("--camunda-connectors",)

    def running(self):
        return self.api.search("/v2/process-instances", state="ACTIVE")

    def started_by(self, *request):
        """The processes of which a request starts an instance."""
        known = {item["processInstanceKey"] for item in self.running()}
        self.api.call(*request)
        return sorted(item["processDefinitionId"] for item in self.running() if item["processInstanceKey"] not in known)


class Pruning(PruningCase):
    options = ("--camunda-connectors", "--groups", "2", "--webhook-allow-network", "127.0.0.1")

    def test_a_kept_process_is_started_by_no_event_until_it_returns(self):
        def order(name):
            condition = "<conditionalEventDefinition><condition>=x = 1</condition></conditionalEventDefinition>"
            timer = "<timerEventDefinition><timeCycle>R/P100D</timeCycle></timerEventDefinition>"
            starts = [
                start("hook", webhook("orders")),
                start("message", '<messageEventDefinition messageRef="m_placed"/>'),
                start("signal", '<signalEventDefinition signalRef="s"/>'),
                start("condition", condition),
                start("timer", timer),
            ]
            paths = "hook ship end, message ship, signal ship, condition ship, timer ship"
            return {"order.bpmn": model(name, paths, *starts, roots=message("placed", "") + '<signal id="s" name="s"/>')}

        def listeners():
            found = [self.started_by("POST", "/inbound/orders", {})]
            # Several keys, so that both groups get one.
            for _ in range(4):
                body = {"name": "placed", "correlationKey": str(next(keys))}
                found.append(self.started_by("POST", "/v2/messages/correlation", body))
            found.append(self.started_by("POST", "/v2/conditionals/evaluation", {"variables": {"x": 1}}))
            for path in ("/v2/signal-subscriptions", f"{OWN}/timers"):
                listening = [f"/v2/process-definitions/{item['processDefinitionKey']}" for item in self.api.search(path)]
                found.append([self.api.call("GET", one)["processDefinitionId"] for one in listening])
            return found

        keys = iter(range(100))
        project = Project(self, "shop")
        project.commit(order("old"))
        self.assertEqual(self.started_by("POST", "/inbound/orders", {}), ["old"])
        self.assertEqual(project.commit(order("new")), ["create resource order.bpmn", "keep process old"])
        self.assertEqual((listeners(), self.differs(project, "--prune")), ([["new"]] * 8, 0))
        status, problem = self.api.send("POST", "/v2/process-instances", {"processDefinitionId": "old"})
        self.assertEqual((status, "is retired" in problem["detail"]), (404, True))
        self.assertRegex(self.thalweg.cli("processes", "show", "old").stdout, r"(?m)^ *1 .* retired ")
        startable = {item["processDefinitionId"] for item in self.api.search(f"{OWN}/inbox/processes")}
        self.assertEqual(startable & {"old", "new"}, {"new"})
        self.assertEqual(project.commit(order("old")), ["keep process new", "update resource order.bpmn"])
        self.assertEqual(listeners(), [["old"]] * 8)
        self.assertRegex(self.thalweg.cli("processes", "show", "old").stdout, r"(?m)^ *2 .* deployed ")
        project.commit({})
        self.assertEqual(self.api.send("POST", "/inbound/orders", {})[0], 404)

    def test_a_running_instance_keeps_what_it_will_start_by_a_signal(self):
        signal, roots = '<signalEventDefinition signalRef="s"/>', '<signal id="s" name="sold"/>'
        seller = {"a.bpmn": model("seller", "start sell end", user_task("sell"), f'<endEvent id="end">{signal}</endEvent>', roots=roots)}

        def listener(name):
            return {"b.bpmn": model(name, "heard end", start("heard", signal), roots=roots)}

        project = Project(self, "sales")
        project.commit(seller | listener("first-name"))
        key = self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "seller"})["processInstanceKey"]
        # A successor takes the signal over.
        project.commit(seller | listener("invoicing"))
        self.assertEqual(self.api.search("/v2/signal-subscriptions", signalName="sold")[1:], [])
        self.assertIn("keep process invoicing", project.commit({}))
        (waiting,) = self.api.search("/v2/user-tasks", processInstanceKey=key)
        self.api.call("POST", f"/v2/user-tasks/{waiting['userTaskKey']}/completion", {})
        wait_for("the start", lambda: self.api.search("/v2/process-instances", processDefinitionId="invoicing", state="COMPLETED"))
        self.assertEqual(project.commit({}), ["delete process invoicing", "delete process seller"])

    def test_a_prune_is_refused_while_messages_wait(self):
        def journal(name):
            by_message = start("noted", '<messageEventDefinition messageRef="m_noted"/>')
            return {f"{name}.bpmn": model(name, "noted book end", by_message, user_task("book"), roots=message("noted", ""))}

        def book():
            (task,) = self.api.search("/v2/user-tasks", processDefinitionId="journal1", state="CREATED")
            self.api.call("POST", f"/v2/user-tasks/{task['userTaskKey']}/completion", {})

        project = Project(self, "journals")
        project.commit(journal("journal1"))
        for _ in range(2):
            self.api.call("POST", "/v2/messages/publication", {"name": "noted", "correlationKey": "a", "timeToLive": 600_000})
        project.commit(journal("journal1") | journal("journal2"))
        with self.assertRaisesRegex(AssertionError, "wait for their turn: 1. It has no successor"):
            project.commit(journal("journal2"))
        book()
        self.assertEqual(project.commit(journal("journal2")), ["keep process journal1"])
        book()
        project.commit({})

    def refusal(self, *arguments):
        result = self.thalweg.cli(*arguments, check=False)
        self.assertEqual(result.returncode, 1, result.stdout)
        return result.stderr

    def cancel(self, name):
        for item in self.api.search("/v2/process-instances", processDefinitionId=name, state="ACTIVE"):
            self.api.call("POST", f"/v2/process-instances/{item['processInstanceKey']}/cancellation", {})

    def test_a_split_is_refused_while_messages_wait(self):
        def by(name, *messages):
            starts = [start(one, f'<messageEventDefinition messageRef="m_{one}"/>') for one in messages]
            paths = ", ".join(f"{one} post" for one in messages)
            return {f"{name}.bpmn": model(name, paths, *starts, roots="".join(message(one, "") for one in messages))}

        project = Project(self, "split")
        project.commit(by("both", "bill", "credit"))
        for name in ("bill", "credit", "credit"):
            self.api.call("POST", "/v2/messages/publication", {"name": name, "correlationKey": "s", "timeToLive": 600_000})
        parts = by("both", "bill") | by("credits", "credit")
        project.write(parts)
        for command in (["apply", project], ["apply", project, "--dry-run"], ["deploy", *(project.path / name for name in parts)]):
            self.assertIn("'credit' that wait for their turn: 2", self.refusal(*command))
        self.assertEqual((self.versions("both"), self.versions("credits")), ([1], []))
        # A rename in one step hands them over.
        project.commit(by("renamed", "bill", "credit"), "--dry-run")
        project.commit(parts, "--accept", "lost-messages")
        self.cancel("both")

    def test_messages_that_came_early_hold_up_a_split(self):
        invoice, roots = '<messageEventDefinition messageRef="m_early"/>', message("early")
        project = Project(self, "early")
        project.commit({"a.bpmn": model("whole", "start wait end", f'<intermediateCatchEvent id="wait">{invoice}</intermediateCatchEvent>', roots=roots)})
        self.api.call("POST", "/v2/messages/publication", {"name": "early", "correlationKey": "e", "timeToLive": 600_000})
        project.write({"a.bpmn": model("whole", "start end"), "b.bpmn": model("part", "got end", start("got", invoice), roots=roots)})
        self.assertIn("has not yet taken 1", self.refusal("apply", project))
        self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "whole", "variables": {"key": "e"}, "awaitCompletion": True})
        self.apply(project)

    def test_no_command_gives_two_processes_one_webhook(self):
        def hooked(name, path):
            return {f"{name}.bpmn": model(name, "hook end", start("hook", webhook(path)))}

        project = Project(self, "hooks")
        project.commit(hooked("left", "shared"))
        project.write(hooked("right", "shared"))
        for command in (["apply", project], ["deploy", project.path / "right.bpmn"]):
            self.assertIn("'left' and 'right' would both have the webhook 'shared'", self.refusal(*command))
        project.commit(hooked("left", "own") | hooked("right", "shared"))
        (moved,) = self.api.search("/v2/process-definitions", processDefinitionId="left", version=2)
        self.assertIn("--accept shared-webhook", self.refusal("delete", moved["processDefinitionKey"]))
        project.commit(hooked("left", "shared") | hooked("right", "shared"), "--accept", "shared-webhook")
        self.assertIn("[shared-webhook]", str(self.result["warnings"]))

    def test_a_version_is_not_deleted_before_its_callers_have_passed(self):
        def deploy(step):
            bound = call("inner", "leaf").replace("processId", 'bindingType="deployment" processId')
            files = {"top.bpmn": model("top", "start ahead outer behind", call("outer", "middle")), "middle.bpmn": model("middle", "start inner", bound)}
            return self.api.deploy(files | {"leaf.bpmn": model("leaf", f"start {step}")})["deployments"][2]["processDefinition"]["processDefinitionKey"]

        first = deploy("end")
        key = self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "top"})["processInstanceKey"]
        self.assertIn(f"still needed by 1 running instance of 'top' version 1 ({key})", self.refusal("delete", first))
        (job,) = self.api.search("/v2/jobs", processInstanceKey=key)
        self.api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})
        deploy("end_2")
        self.thalweg.cli("delete", first)
        self.assertRegex(self.thalweg.cli("processes", "show", "leaf").stdout, r"(?m)^ *2 .*deployed.*\n *1 .*deleted")
        self.cancel("top")

    def test_a_private_version_keeps_its_process_only_while_it_runs(self):
        project = Project(self, "private")
        project.commit({"a.bpmn": model("special", "start one end")})
        for _ in range(2):
            key = self.api.call("POST", "/v2/process-instances", {"processDefinitionId": "special"})["processInstanceKey"]
            self.thalweg.cli("change", key, "--insert", "two", "--after", "one", "--reason", "a")
        self.assertEqual(project.commit({}), ["keep process special"])
        self.assertIn("it has running instances", str(self.result["changes"]))
        self.cancel("special")
        self.assertEqual(project.commit({}), ["delete process special"])

    def test_a_rename_that_can_lose_events_is_warned_of(self):
        by_message = start("posted", '<messageEventDefinition messageRef="m_posted"/>')
        signal, roots = '<signalEventDefinition signalRef="s"/>', message("posted", "") + '<signal id="s" name="again"/>'

        def books(name):
            return {f"{name}.bpmn": model(name, "posted book end", by_message, roots=roots)}

        def first_run(project, files):
            project.commit(files)
            self.api.call("POST", "/v2/messages/correlation", {"name": "posted", "correlationKey": project.name})

        late = Project(self, "late")
        first_run(late, books("ledger1"))
        late.commit(books("ledger1") | books("ledger2"))
        late.commit(books("ledger2"))
        self.assertNotIn("successor", str(self.result.get("warnings")))
        late.commit({})

        partial = Project(self, "partial")
        parts = by_message, start("heard", signal), f'<endEvent id="end">{signal}</endEvent>'
        first_run(partial, {"ledger3.bpmn": model("ledger3", "posted book end, heard book", *parts, roots=roots)})
        partial.commit(books("ledger4"))
        self.assertIn("but a running instance may send the signal again", str(self.result["warnings"]))
        partial.commit({})

    def test_what_stays_keeps_what_it_names(self):
        library, user = Project(self, "library"), Project(self, "user")
        shared = bundle("called") | bundle("timed") | bundle("unused") | {"a.dmn": decisions("rates", rate=1)}
        shared |= {"address.schema.json": {"type": "object"}}
        settings = {"connections": {"bank": {"type": "plain"}}, "calendars": {"days": {"workdays": ["MON"]}}}
        library.commit(shared | {"s.yaml": settings | {"variables": {"fee": 1}}})
        steps = [
            {"id": "unused", "call": "called", "with": {"fee": "=camunda.vars.env.fee"}},
            {"id": "b", "decide": {"decision": "rate"}},
            {"id": "c", "http": {"connection": "bank", "url": "/a"}},
        ]
        user.commit(
            {
                "user.bundle.yaml": {"name": "user", "steps": steps},
                "customer.schema.json": {"$ref": "address"},
                "s.yaml": {"schedules": {"yearly": {"processDefinitionId": "timed", "calendar": "days", **YEARLY}}},
            }
        )
        changes = library.commit({})
        self.assertEqual(([line for line in changes if "keep" not in line], len(changes)), (["delete process unused"], 8))
        user.commit({})
        self.assertEqual([line.split()[0] for line in library.commit({})], ["delete"] * 7)

    def test_projects_are_told_of_each_other(self):
        first, second = Project(self, "first"), Project(self, "second")
        first.commit(bundle("moved") | bundle("taken"))
        self.assertEqual(second.commit(bundle("moved")), [])
        self.assertRegex(self.result["warnings"][0], "project first has these too.*process moved")
        self.assertEqual((first.commit(bundle("taken")), self.versions("moved")), (["keep process moved"], [1]))
        self.assertEqual(second.commit(bundle("taken"), "--adopt"), ["delete process moved"])
        self.assertEqual((self.result["warnings"], second.commit({})), ([], ["delete process taken"]))

    def test_folders_of_one_name_are_one_project_only_in_one_repository(self):
        def clone(url, files):
            config = {".git/config": f'[core]\n\tbare = false\n[remote "origin"]\n\turl = {url}\n'}
            folder = Folder(self.addCleanup, config | {f"resources/{name}": text for name, text in files.items()})
            return self.apply(folder.path / "resources", "--prune")

        clone("https://ci:secret@git.example/acme/payroll.git", bundle("pay") | bundle("bonus"))
        self.assertEqual(clone("https://git.example/acme/sales.git", bundle("sell")), ["create resource sell.bundle.yaml"])
        self.assertIn("at acme/payroll/resources has the same name", self.result["warnings"][0])
        self.assertEqual(clone("git@git.example:acme/payroll", bundle("pay")), ["delete process bonus"])

    def test_unread_events_are_discarded_only_on_request(self):
        project = Project(self, "readers")
        idle = {"types": ["never"], "webhook": {"url": self.api.url, "headers": {"X-Shop": "a"}}}
        project.commit({"s.yaml": {"subscriptions": {"behind": {"types": ["paid"]}, "idle": idle}}})
        self.assertEqual(self.differs(project), 0)
        self.api.call("POST", f"{OWN}/events", {"type": "paid", "data": {}})

        def lag(name):
            return self.api.call("GET", f"{OWN}/subscriptions/{name}")["lagSeconds"]

        wait_for("only one to lag", lambda: lag("behind") and lag("idle") == 0)
        self.assertEqual(project.commit({}), ["delete subscription idle", "keep subscription behind"])
        self.assertEqual(project.commit({}, "--discard-unread"), ["delete subscription behind"])

    def test_a_kept_trigger_starts_its_queued_runs_and_takes_no_more(self):
        def runs():
            return sorted(run["state"] for run in self.thalweg.runs("slow"))

        project = Project(self, "queue")
        trigger = {"processDefinitionId": "slow", "message": {"name": "go"}, "overlap": "queue-all"}
        project.commit(bundle("slow", {"job": "slow"}) | {"s.yaml": {"schedules": {"slow": trigger}}})
        for _ in range(2):
            self.api.call("POST", "/v2/messages/publication", {"name": "go"})
        wait_for("a queued run", lambda: runs() == ["QUEUED", "RUNNING"])
        self.assertEqual(project.commit({}), ["keep process slow", "keep schedule slow"])
        self.assertEqual(self.api.call("GET", f"{OWN}/schedules/slow")["state"], "FINISHED")
        self.assertEqual(self.differs(project, "--prune"), 0)
        for _ in range(2):
            request = {"type": "slow", "timeout": 600_000, "maxJobsToActivate": 1, "requestTimeout": -1}
            jobs = wait_for("a job", lambda: self.api.call("POST", "/v2/jobs/activation", request)["jobs"])  # noqa: B023
            self.api.call("POST", f"/v2/jobs/{jobs[0]['jobKey']}/completion", {})
        self.assertEqual(project.commit({}), ["delete process slow", "delete schedule slow"])

    def test_a_replaced_decision_is_repaired(self):
        project, files = Project(self, "prices"), {"prices.dmn": decisions("prices", discount=5)}
        project.commit(files)
        self.api.deploy({"drawn.dmn": decisions("drawn", discount=50)})
        self.assertEqual(project.commit(files), ["update resource prices.dmn"])
        answer = self.api.call("POST", "/v2/decision-definitions/evaluation", {"decisionDefinitionId": "discount"})
        self.assertEqual((answer["output"], self.differs(project, "--prune")), ("5", 0))


class Repository:
    """Two projects with features. A feature is an order process, and the parts that it needs after it has waited."""

    PROJECTS = ("north", "south")
    NAMES = ("process", "schedule", "form", "child", "variable", "decision", "file")

    def __init__(self, generator):
        self.generator, self.history, self.count = generator, [{}], 0

    @property
    def features(self):
        return self.history[-1]

    def name(self, kind):
        self.count += 1
        return f"{kind}_{self.count}"

    def commit(self, action):
        choose, features = self.generator.choice, copy.deepcopy(self.features)
        if action == "revert":
            features = choose(self.history[-4:-1])
        elif action == "add" or not features:
            places = {part: choose(self.PROJECTS) for part in ("order", "callee", "rules")}
            features[self.name("placed")] = places | {kind: self.name(kind) for kind in self.NAMES}
        elif action == "delete":
            del features[choose(sorted(features))]
        elif action == "move":
            feature, part = features[choose(sorted(features))], choose(("order", "callee", "rules"))
            feature[part] = self.PROJECTS[feature[part] == self.PROJECTS[0]]
        else:
            features[choose(sorted(features))].update({kind: self.name(kind) for kind in self.generator.sample(self.NAMES, 4)})
        self.history.append(features)

    def files(self, project):
        files = {}
        for event, it in self.features.items():
            if it["order"] == project:
                decide = f'<zeebe:calledDecision decisionId="{it["decision"]}" resultVariable="a"/>'
                files[f"{event}.bpmn"] = model(
                    it["process"],
                    "start wait, message wait call decide review end",
                    start("message", f'<messageEventDefinition messageRef="m_{event}"/>'),
                    user_task("wait"),
                    call("call", it["child"]),
                    f'<businessRuleTask id="decide"><extensionElements>{decide}</extensionElements></businessRuleTask>',
                    user_task("review", f'<zeebe:formDefinition formId="{it["form"]}"/>'),
                    roots=message(event, ""),
                )
                files[f"{event}.form"] = {"id": it["form"], "components": []}
                files[f"{event}.yaml"] = {"schedules": {it["schedule"]: {"processDefinitionId": it["process"], **YEARLY}}}
            if it["callee"] == project:
                value = f"camunda.vars.env.{it['variable']}"
                files |= bundle(it["child"], {"id": "one", "set": f"=assert({value}, {value} = 1)"})
                files[f"{event}-values.yaml"] = {"variables": {it["variable"]: 1}}
            if it["rules"] == project:
                files[f"{event}.dmn"] = decisions(it["file"], **{it["decision"]: 1, f"{event}_fixed": 2})
        return files


def description(api):
    """All that decides how a tenant behaves, without keys and versions."""
    latest = api.search("/v2/process-definitions", isLatestVersion=True)
    retired = {item["processDefinitionKey"] for item in api.search(f"{OWN}/retired-definitions")}
    starts = api.search("/v2/message-subscriptions", messageSubscriptionType="START_EVENT")
    files = [item for item in api.search(f"{OWN}/resource-versions") if not item["deletedAt"]]
    return {
        "processes": {item["processDefinitionId"]: item["processDefinitionKey"] in retired for item in latest},
        "starts": sorted((item["messageName"], item["processDefinitionId"]) for item in starts),
        "files": {(item["kind"], item["resourceId"]) for item in files},
        "schedules": {item["name"]: (item["definition"], item["state"]) for item in api.search(f"{OWN}/schedules")},
        "variables": {item["name"]: item["value"] for item in api.search("/v2/cluster-variables")},
    }


class Series(PruningCase):
    def finish_some(self, chance, generator):
        for task in self.api.search("/v2/user-tasks", state="CREATED"):
            if generator.random() < chance:
                self.api.call("POST", f"/v2/user-tasks/{task['userTaskKey']}/completion", {})
        self.assertEqual([item["errorMessage"] for item in self.api.search("/v2/incidents")], [])

    def test_a_series_of_commits_ends_like_its_last_one(self):
        generator = random.Random(SEED)
        repository = Repository(generator)
        projects = [Project(self, name) for name in repository.PROJECTS]
        actions = ["add", "delete", "rename", "rename", "move", "revert"] * int(os.environ.get("THALWEG_SERIES_ROUNDS", "1"))
        generator.shuffle(actions)
        for action in ["add", *actions]:
            repository.commit(action)
            generator.shuffle(projects)
            for project in projects:
                project.commit(repository.files(project.name))
            for event in sorted(set().union(*repository.history)):
                expected = [it["process"] for name, it in repository.features.items() if name == event]
                started = self.started_by("POST", "/v2/messages/publication", {"name": event})
                self.assertEqual(started, expected, f"after {action}, with seed {SEED}")
            self.finish_some(0.3, generator)
        wait_for("the instances to end", lambda: self.finish_some(1, generator) or not self.running())

        # What one project has kept for the other goes in a second round.
        for project in projects + projects[:1]:
            self.apply(project, "--prune")
        new = start_server(self.addCleanup)
        for project in projects:
            new.cli("apply", project)
            self.assertEqual((self.apply(project, "--prune"), self.result["warnings"]), ([], []))
        self.assertEqual(description(self.api), description(new.api), f"with seed {SEED}")
