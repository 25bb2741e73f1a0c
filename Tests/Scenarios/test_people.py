"""What people own and may do, with a local account, in the directory, and at an identity provider."""

import json
import signal
import threading
import unittest
import urllib.request
import uuid
from contextlib import suppress
from itertools import count

from ceremonies import flows, process
from directories import BASE, PASSWORD, OpenLDAP, create_administrator, group, logged_in, person
from harness import PROJECT, TIMEOUT_SECONDS, Api, start_thalweg, wait_for
from providers import StandIn
from servers import OPENER
from subscribers import ALLOW_LOOPBACK, Receiver

OWN, ME = "/thalweg/v1", "/v2/authentication/me"
NUMBERS = count()
TASK = (
    '<userTask id="task"><extensionElements><zeebe:userTask/>'
    '<zeebe:assignmentDefinition assignee="=assignee" candidateUsers="=users" candidateGroups="=groups"/>'
    "</extensionElements></userTask>"
)
RULES = (
    '<thalweg:authorization><thalweg:authorizedStateModifiers who="*" variables="others" when="= actor() != assignee"/>'
    '<thalweg:authorizedStateModifiers who="*" variables="own" when="= list contains([assignee], actor()) and '
    # Long lists are searched in another way.
    '(some me in [actor()] satisfies count((for i in 1..20 return {n: assignee})[item.n = me]) = 20)"/>'
    '<thalweg:authorizedStateModifiers who="*" allow="terminate" when="= actor() != assignee"/>'
    "</thalweg:authorization>"
)


def setUpModule():
    global DIRECTORY, PROVIDER, THALWEG, ADMIN
    DIRECTORY, PROVIDER = OpenLDAP(unittest.addModuleCleanup), StandIn(unittest.addModuleCleanup)
    options = ["--auth", "--multi-tenancy", *ALLOW_LOOPBACK, *PROVIDER.options("email"), "--ldap-memory-milliseconds", "500"]
    options += [*DIRECTORY.options(f"ldap://127.0.0.1:{DIRECTORY.port}"), "--ldap-ca-file", str(DIRECTORY.certificate)]
    THALWEG = start_thalweg(unittest.addModuleCleanup, options=options, runner=False)
    ADMIN = create_administrator(THALWEG)
    models = {"sign.bpmn": process("sign", TASK + flows("start", "task", "end"), RULES)}
    ADMIN.deploy(models | {"react.bpmn": process("react", flows("start", "end"))})


class Ownership:
    """Each test has a team, which is a group with roles, and a name that is free."""

    def setUp(self):
        number = next(NUMBERS)
        self.team, self.name = f"team{number}", f"Mia{number}@example.com"
        ADMIN.call("POST", "/v2/groups", {"groupId": self.team, "name": self.team})
        ADMIN.call("PUT", f"/v2/tenants/%3Cdefault%3E/groups/{self.team}")

    def give(self, *roles, method="PUT"):
        for role in roles:
            ADMIN.call(method, f"/v2/roles/{role}/groups/{self.team}")

    def task(self, assignee="nobody", users=(), groups=()):
        variables = {"assignee": assignee, "users": users, "groups": groups}
        started = ADMIN.call("POST", "/v2/process-instances", {"processDefinitionId": "sign", "variables": variables})
        return ADMIN.search("/v2/user-tasks", processInstanceKey=started["processInstanceKey"])[0]

    def acquire(self, api):
        """Returns a function that says which of the things somebody has."""
        draft, subscription = f"{OWN}/inbox/tasks/{self.task()['userTaskKey']}/draft", f"{OWN}/subscriptions/{self.team}"
        api.call("PUT", draft, {"values": {"remark": "private"}})
        api.call("PUT", subscription, {"types": [self.team]})
        return lambda other: (
            other.call("GET", draft)["values"] is not None,
            other.send("POST", f"{subscription}/pull", {})[0] == 200,
        )

    def may_set(self, api, task, variable):
        path = f"/v2/element-instances/{task['processInstanceKey']}/variables"
        return {204: True, 403: False}[api.send("PUT", path, {"variables": {variable: 1}})[0]]

    def trigger(self, api):
        api.call("PUT", f"{OWN}/schedules/{self.team}", {"processDefinitionId": "react", "event": {"type": self.team}})
        return f"schedule:{self.team}"

    def publish(self):
        ADMIN.call("POST", f"{OWN}/events", {"type": self.team})

    def wait_for_failure(self, subscription, words):
        path = f"{OWN}/subscriptions/{subscription}"
        wait_for(words, lambda: words in (ADMIN.call("GET", path)["failure"] or ""))

    def test_neither_a_colleague_nor_a_namesake_has_what_somebody_owns(self):
        self.give("developer")
        first = self.join(self.name)
        has = self.acquire(first)
        self.assertEqual([has(first), has(self.join(f"other.{self.name}"))], [(True, True), (False, False)])
        self.leave(self.name)
        self.assertEqual(has(self.join(self.name, password="the password of the second")), (False, False))

    def test_task_mail_ends_with_the_right_to_the_task(self):
        bundle = "thalweg-task-mail.bundle.yaml"
        ADMIN.deploy({bundle: (PROJECT / "docs/examples/mail" / bundle).read_text()})
        self.give("task-worker")
        api, path = self.join(self.name), f"{OWN}/inbox/mail"
        address = api.call("GET", path)["address"] or self.name
        api.call("PUT", path, {"newTasks": True, "address": address})
        self.addCleanup(api.call, "PUT", path, {})
        self.addCleanup(ADMIN.call, "PUT", path, {})
        witness = {"newTasks": True, "address": "root@example.com"}

        def is_told():
            """Storing a wish begins a round at once. The second round begins only when the first has ended."""
            keys = []
            for groups in [[self.team], []]:
                ADMIN.call("PUT", path, witness)
                keys.append(self.task("", ["root"], groups)["userTaskKey"])
                ADMIN.call("PUT", path, witness)
                wait_for("the witness's mail", lambda: mails(keys[-1]))
            return len(mails(keys[0])) > 1

        def mails(key):
            return ADMIN.search("/v2/variables", name="newTasks", value={"$like": f"*{key}*"})

        self.assertTrue(is_told())
        self.give("task-worker", method="DELETE")
        self.assertFalse(is_told())
        self.give("task-worker")
        self.assertTrue(is_told())
        self.leave_team()
        # A node remembers the directory's answer for a moment.
        wait_for("the end of the mail", lambda: not is_told())

    def complete_a_task(self, api, name):
        api.call("GET", ME)
        key = self.task(name)["userTaskKey"]
        api.call("POST", f"/v2/user-tasks/{key}/completion", {})
        return key

    def completed(self, api):
        """The inbox must agree with a search for all that somebody may see."""
        inbox = api.call("POST", f"{OWN}/inbox/tasks/search?submitted=true", {})["items"]
        found = [api.search("/v2/user-tasks", state="COMPLETED"), inbox]
        keys = [sorted(task["userTaskKey"] for task in tasks) for tasks in found]
        self.assertEqual(keys[0], keys[1])
        return keys[0]

    def test_a_namesake_has_only_their_own_completed_tasks(self):
        self.give("task-worker")
        earlier = self.complete_a_task(self.join(self.name), self.name)
        self.leave(self.name)
        second = self.join(self.name, password="the password of the second")
        own = self.complete_a_task(second, self.name)
        self.assertEqual(self.completed(second), [own])
        self.assertEqual([second.send("GET", f"/v2/user-tasks/{key}")[0] for key in (earlier, own)], [403, 200])

    def test_a_namesake_has_only_the_open_tasks_that_were_given_to_them(self):
        self.give("task-worker")
        self.join(self.name).call("GET", ME)
        tasks = [self.task(self.name), self.task(users=[self.name]), self.task(self.name), self.task(users=[self.name])]
        assigned, offered, reassigned, reoffered = (task["userTaskKey"] for task in tasks)
        self.leave(self.name)
        second = self.join(self.name, password="the password of the second")
        self.assertEqual(second.search("/v2/user-tasks"), [])

        ADMIN.call("POST", f"/v2/user-tasks/{reassigned}/assignment", {"assignee": self.name, "allowOverride": True})
        ADMIN.call("PATCH", f"/v2/user-tasks/{reoffered}", {"changeset": {"candidateUsers": [self.name]}})
        found = {task["userTaskKey"] for task in second.search("/v2/user-tasks")}
        self.assertEqual(found, {reassigned, reoffered})
        keys = [assigned, offered, reassigned, reoffered]
        statuses = [second.send("POST", f"/v2/user-tasks/{key}/completion", {})[0] for key in keys]
        self.assertEqual(statuses, [403, 403, 204, 204])

    def test_a_link_ends_with_its_maker(self):
        self.give("developer")
        ADMIN.call("PUT", f"{OWN}/objects/documents/{self.team}", 1)
        link = Api(self.join(self.name).call("POST", f"/v2/documents/{self.team}/links", {})["url"])
        self.assertEqual(link.send("GET", "")[0], 200)
        self.leave(self.name)
        wait_for("the end of the link", lambda: link.send("GET", "")[0] == 404)

    def test_a_trigger_waits_while_its_owner_has_no_permissions(self):
        self.give("developer")
        subscription = self.trigger(self.join(self.name))
        self.give("developer", method="DELETE")
        self.publish()
        self.wait_for_failure(subscription, "no permissions")
        self.assertEqual(THALWEG.runs(self.team), [])
        self.give("developer")
        wait_for("the run", lambda: THALWEG.runs(self.team))
        self.leave(self.name)
        self.publish()
        self.wait_for_failure(subscription, "was deleted")

    def test_a_name_that_assigns_a_task_is_the_actor_of_a_rule(self):
        self.give("operator")
        api = self.join(self.name)
        for name in [*self.spellings(), "somebody"]:
            task, is_own = self.task(name), name != "somebody"
            self.assertEqual([self.may_set(api, task, one) for one in ("own", "others")], [is_own, not is_own], name)
        wait_for("the audit entry", lambda: ADMIN.search("/v2/audit-logs", actorId=self.prefix + self.name))

    def test_a_batch_operation_does_not_get_around_a_rule(self):
        self.give("operator")
        keys = [self.task(name)["processInstanceKey"] for name in (self.spellings()[-1], "somebody")]
        body = {"filter": {"processInstanceKey": {"$in": keys}}}
        key = self.join(self.name).call("POST", "/v2/process-instances/cancellation", body)["batchOperationKey"]
        wait_for("the end", lambda: ADMIN.call("GET", f"/v2/batch-operations/{key}")["endDate"])
        states = [ADMIN.call("GET", f"/v2/process-instances/{key}")["state"] for key in keys]
        self.assertEqual(states, ["ACTIVE", "TERMINATED"])

    def test_a_task_reaches_every_spelling_of_a_name(self):
        self.give("task-worker")
        api = self.join(self.name)
        assigned = [self.task(name)["userTaskKey"] for name in self.spellings()]
        offered = [self.task(users=["x", name])["userTaskKey"] for name in self.spellings()]
        self.task(f"x{self.name}", users=[f"{self.name}x"])

        def found(**conditions):
            return sorted(task["userTaskKey"] for task in api.search("/v2/user-tasks", **conditions))

        self.assertEqual(found(), sorted(assigned + offered))
        self.assertEqual([found(assignee=self.name), found(candidateUser=self.name)], [assigned, offered])
        # Open tasks are found through an index, and a pattern makes a search read only what is saved.
        self.assertEqual(found(assignee=self.name, state="CREATED", tenantId={"$like": "*"}), assigned)
        self.assertEqual(found(assignee=self.name, state="CREATED"), assigned)
        api.call("POST", f"{OWN}/inbox/tasks/{assigned[-1]}/completion", {})


class Outsiders(Ownership):
    def spellings(self):
        return [self.name, self.prefix + self.name, self.name.upper(), self.name.lower()]

    def test_a_renamed_person_keeps_their_things_until_the_name_is_taken(self):
        self.give("developer", "operator")
        has, task = self.acquire(self.join(self.name)), self.task(self.name)
        renamed = self.rename(self.name, f"new.{self.name}")
        self.assertEqual((has(renamed), self.may_set(renamed, task, "others")), ((True, True), False))
        self.assertEqual(len(renamed.search("/v2/user-tasks", assignee=f"new.{self.name}")), 1)
        self.assertEqual(ADMIN.call("GET", f"{OWN}/people/new.{self.name}")["formerNames"], [self.name])
        self.assertEqual(has(self.join(self.name, password="the password of the second")), (False, False))
        self.assertEqual((has(renamed), self.may_set(renamed, task, "own")), ((True, True), False))

    def test_a_renamed_person_completes_their_tasks_and_keeps_them_from_a_namesake(self):
        self.give("task-worker")
        first = self.complete_a_task(self.join(self.name), self.name)
        renamed = self.rename(self.name, f"new.{self.name}")
        kept = [first, self.complete_a_task(renamed, self.name)]
        kept.append(self.task(self.name)["userTaskKey"])
        namesake = self.join(self.name, password="the password of the second")
        own = self.complete_a_task(namesake, self.name)
        renamed.call("POST", f"{OWN}/inbox/tasks/{kept[-1]}/completion", {})
        self.assertEqual([self.completed(renamed), self.completed(namesake)], [sorted(kept), [own]])

    def test_a_renamed_requester_keeps_the_request_and_stays_excluded(self):
        self.give("developer", "operator")
        task = '<userTask id="task"><extensionElements><thalweg:exclude requester="true"/></extensionElements></userTask>'
        ADMIN.deploy({"ask.bpmn": process("ask", task + flows("start", "task", "end"))})
        key = self.join(self.name).call("POST", "/v2/process-instances", {"processDefinitionId": "ask"})["processInstanceKey"]
        renamed = self.rename(self.name, f"new.{self.name}")
        renamed.call("GET", ME)
        namesake = self.join(self.name, password="the password of the second")
        self.assertEqual([len(api.search(f"{OWN}/inbox/requests")) for api in (namesake, renamed)], [0, 1])
        path = f"/v2/user-tasks/{ADMIN.search('/v2/user-tasks', processInstanceKey=key)[0]['userTaskKey']}/completion"
        self.assertEqual([api.send("POST", path, {})[0] for api in (renamed, namesake)], [403, 204])

    def test_batch_operations_stay_with_their_author(self):
        def start(api):
            body = {"filter": {"processDefinitionId": "none"}}
            return api.call("POST", "/v2/process-instances/cancellation", body)["batchOperationKey"]

        self.give("operator")
        earlier = start(self.join(self.name))
        renamed = self.rename(self.name, f"new.{self.name}")
        renamed.call("GET", f"/v2/batch-operations/{earlier}")
        namesake = self.join(self.name, password="the password of the second")
        own = start(namesake)
        for api, key, other in [(renamed, earlier, own), (namesake, own, earlier)]:
            self.assertEqual([one["batchOperationKey"] for one in api.search("/v2/batch-operations")], [key])
            self.assertEqual(api.send("GET", f"/v2/batch-operations/{other}")[0], 404)
            self.assertEqual(api.send("POST", f"/v2/batch-operations/{other}/cancellation", {})[0], 404)
            self.assertEqual(api.search(f"{OWN}/migrations"), [])


class LocalTests(Ownership, unittest.TestCase):
    prefix = ""

    def spellings(self):
        return [self.name]

    def join(self, name, password=PASSWORD):
        ADMIN.call("POST", "/v2/users", {"username": name})
        ADMIN.call("PUT", f"/v2/groups/{self.team}/users/{name}")
        return ADMIN.as_user(ADMIN.call("POST", f"{OWN}/tokens", {"username": name})["token"])

    def leave_team(self):
        ADMIN.call("DELETE", f"/v2/groups/{self.team}/users/{self.name}")

    def leave(self, name):
        ADMIN.call("DELETE", f"/v2/users/{name}")


class ProviderTests(Outsiders, unittest.TestCase):
    prefix = "oidc:"

    def join(self, name, password=PASSWORD):
        self.subject = f"{name} {password}"
        return self.rename(None, name)

    def rename(self, _, name, **claims):
        return ADMIN.as_user(PROVIDER.token({"sub": self.subject, "email": name, "groups": [self.team]} | claims))

    def leave_team(self):
        def is_recorded():
            self.rename(None, self.name, groups=[]).call("GET", ME)
            return self.team not in json.dumps(ADMIN.call("GET", f"{OWN}/people/oidc:{self.name}"))

        # Tokens are dated in whole seconds.
        wait_for("a newer token", is_recorded)

    def leave(self, name):
        THALWEG.cli("users", "forget", f"oidc:{name}")

    def test_incomplete_claims_are_refused_with_their_reason(self):
        self.assertEqual(self.join(self.name).call("GET", ME)["groups"], [self.team])
        for claims, reason in [
            ({"email_verified": False}, "not verified"),
            ({"email_verified": "false"}, "not verified"),
            ({"groups": [], "_claim_names": {"groups": "src1"}}, "too many groups"),
            ({"groups": [], "hasgroups": True}, "too many groups"),
        ]:
            status, problem = self.rename(None, self.name, **claims).send("GET", ME)
            self.assertEqual((status, reason in problem["detail"]), (401, True), problem)
            self.assertRegex(THALWEG.log(), f"a login failed.*{reason}.*user={self.name}")

    def test_a_misspelt_leaver_is_not_forgotten(self):
        self.join(self.name).call("GET", ME)
        status, problem = ADMIN.send("DELETE", f"{OWN}/people/{self.name.lower()}")
        self.assertEqual((status, f"Did you mean 'oidc:{self.name}'" in problem["detail"]), (404, True))

    def test_doctor_finds_a_provider_that_fails(self):
        def checks():
            return [finding["check"] for finding in ADMIN.call("GET", f"{OWN}/checkup")["findings"]]

        self.assertNotIn("provider", checks())
        self.addCleanup(PROVIDER.replies.update, dict(PROVIDER.replies))
        PROVIDER.replies["/.well-known/openid-configuration"] = (502, {})
        self.assertIn("provider", checks())


class DirectoryTests(Outsiders, unittest.TestCase):
    """A team contains its people through a department, which is outside the base of groups."""

    prefix = "ldap:"

    def setUp(self):
        super().setUp()
        self.entries, self.department = {}, f"cn=d{self.team},ou=retired,{BASE}"
        department = [("objectClass", "groupOfNames"), ("cn", f"d{self.team}"), ("member", BASE)]
        DIRECTORY.add((self.department, department), group(self.team.upper(), f"cn=d{self.team},ou=retired"))

    def join(self, name, password=PASSWORD):
        entry = person(name, f"Person {next(NUMBERS)}", password=password)
        entry[1].append(("entryUUID", str(uuid.uuid4())))
        self.entries[name] = entry
        DIRECTORY.add(entry)
        DIRECTORY.modify(self.department, "add", "member", entry[0])
        return logged_in(ADMIN.url, name, password)

    def rename(self, name, other):
        """The tool that modifies entries would draw a new id."""
        place, attributes = self.entries[name]
        DIRECTORY.delete(place)
        DIRECTORY.add((place, [(key, other if key == "uid" else value) for key, value in attributes]))
        return logged_in(ADMIN.url, other, PASSWORD)

    def leave_team(self):
        DIRECTORY.modify(self.department, "delete", "member", self.entries[self.name][0])

    def leave(self, name):
        DIRECTORY.delete(self.entries[name][0])

    def session(self):
        body = json.dumps({"username": self.name, "password": PASSWORD}).encode()
        request = urllib.request.Request(f"{ADMIN.url}{OWN}/session", body, {"Content-Type": "application/json"})
        with OPENER.open(request) as response:
            cookie = {"Cookie": response.headers["Set-Cookie"].split(";")[0]}
        return lambda: Api(ADMIN.url).send("GET", ME, headers=cookie)

    def follow(self, api):
        """The lines of a stream, and the thread that ends with it."""
        api.call("PUT", f"{OWN}/subscriptions/{self.team}", {"types": [self.team]})
        url, lines = f"{api.url}{OWN}/subscriptions/{self.team}/events", []
        stream = OPENER.open(urllib.request.Request(url, headers={"Authorization": api.authorization}))

        def read():
            with suppress(Exception), stream:
                for line in stream:
                    lines.append(line.decode())

        thread = threading.Thread(target=read, daemon=True)
        thread.start()
        return lines, thread

    def test_an_outage_ends_nothing_and_a_deletion_everything(self):
        self.give("developer")
        api, receiver = self.join(self.name), Receiver(self.addCleanup)
        api.call("PUT", f"{OWN}/subscriptions/to{self.team}", {"types": [self.team], "webhook": {"url": receiver.url}})
        (lines, stream), me = self.follow(api), self.session()
        DIRECTORY.server.stop(signal.SIGTERM)
        try:
            wait_for("the outage", lambda: api.send("GET", ME)[0] == 503)
            self.publish()
            receiver.wait_for(1)
            wait_for("the event", lambda: any(f'"type":"{self.team}"' in line for line in lines))
            self.assertEqual(me()[1]["roles"], ["developer"])
        finally:
            DIRECTORY.server.start()
        self.leave(self.name)
        wait_for("the end of the session", lambda: me()[0] == 401)
        wait_for("the end of the stream", lambda: self.publish() or stream.join(0.2) or not stream.is_alive())
        self.wait_for_failure(f"to{self.team}", "was deleted")

    def test_a_session_and_a_poll_follow_the_groups(self):
        self.give("worker")
        api, replies = self.join(self.name), []
        me = self.session()
        poll = {"type": "none", "timeout": 1, "maxJobsToActivate": 1, "requestTimeout": 600_000}
        thread = threading.Thread(target=lambda: replies.append(api.send("POST", "/v2/jobs/activation", poll)[0]))
        thread.start()
        self.assertEqual(me()[1]["roles"], ["worker"])
        DIRECTORY.modify(self.department, "delete", "member", self.entries[self.name][0])
        wait_for("the loss of the role", lambda: me()[1]["roles"] == [])
        thread.join(TIMEOUT_SECONDS)
        # On a slow machine the poll may have begun only after the change.
        self.assertIn(replies, ([504], [403]))

    def test_groups_are_the_same_in_any_spelling_and_are_explained(self):
        self.give("task-worker")
        self.join(self.name)
        rule = {"name": "a", "claimName": "memberOf", "claimValue": f"CN={self.team}, OU=Groups,DC=ex\\61mple,DC=com"}
        ADMIN.call("POST", "/v2/mapping-rules", rule | {"mappingRuleId": self.team})
        key, api = self.task(groups=[self.team.title()])["userTaskKey"], logged_in(ADMIN.url, f"CORP\\{self.name}", PASSWORD)
        self.assertEqual(len(api.search("/v2/user-tasks", candidateGroup=self.team)), 1)
        api.call("POST", f"/v2/user-tasks/{key}/completion", {})
        self.assertNotIn(f"d{self.team}", api.call("GET", ME)["groups"])
        lines = THALWEG.cli("users", "explain", self.name.lower()).stdout.splitlines()
        self.assertEqual(lines[0], f"ldap:{self.name} (directory)")
        self.assertIn(f"group {self.team}, from cn={self.team.upper()},ou=groups,{BASE} (through {self.department})", lines)
        self.assertIn(f"role task-worker, from group '{self.team}'", lines)
        self.assertIn(f"mapping rule {self.team}, from the claim 'memberOf' has '{rule['claimValue']}'", lines)

    def test_the_log_says_why_a_login_has_failed(self):
        for name, reason in [("lin", "refused the password"), ("twin", "2 entries match"), ("my-Secret1", "no entry")]:
            status, problem = logged_in(ADMIN.url, name, "wrong").send("GET", ME)
            self.assertEqual((status, problem["detail"]), (401, "The user name or password is wrong"))
            self.assertRegex(THALWEG.log(), f"a login failed.*{reason}.*user={'unknown' if reason == 'no entry' else name}")
        self.assertEqual(logged_in(ADMIN.url, "my-Secret1", "").send("GET", ME)[0], 401)
        self.assertNotIn("my-Secret1", THALWEG.log())
        self.assertIn("2 entries match", ADMIN.send("GET", f"{OWN}/people/twin")[1]["detail"])


class Assignment(unittest.TestCase):
    def test_a_user_of_another_tenant_gets_no_task(self):
        ADMIN.call("POST", "/v2/users", {"username": "outsider", "password": "a long password"})
        path = f"/v2/user-tasks/{Ownership().task()['userTaskKey']}/assignment"
        status, problem = ADMIN.send("POST", path, {"assignee": "outsider"})
        self.assertEqual((status, "not in the task's tenant" in problem["detail"]), (400, True))
        ADMIN.call("PUT", "/v2/tenants/%3Cdefault%3E/users/outsider")
        for name in ["outsider", "somebody who has never logged in"]:
            ADMIN.call("POST", path, {"assignee": name})
