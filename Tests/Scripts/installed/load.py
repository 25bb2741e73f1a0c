"""Steady work for the reference installation. The database shows whether a step was lost or repeated."""

import http.client
import threading
from contextlib import suppress
from itertools import count

from harness import wait_for

STEP = '  - sql: {connection: erp, statement: "insert into load_step values (:run, %d)", parameters: {run: =run}}\n'
BUNDLE = "name: load\ninputs: {run: number}\nsteps:\n" + STEP % 1 + STEP % 2
LONG_JOB = """name: long
steps:
  - {id: wait, sql: {connection: erp, statement: "do $$ begin perform nextval('long_job'), pg_advisory_xact_lock(7); end $$"}}
"""
# Longer than a stopping runner lets a harmless job go on.
BEYOND_GRACE_SECONDS = 11


class LongJob:
    """A statement without `retry` that outlasts its runner's grace. A sequence counts how often it begins."""

    def __init__(self, tenant):
        self.tenant, self.obstacle, self.is_over = tenant, tenant.erp.session(), threading.Event()
        self.thread = threading.Thread(target=self.release)

    def __enter__(self):
        self.obstacle.sql("create sequence long_job; select pg_advisory_lock(7)")
        self.tenant.api.deploy({"long.bundle.yaml": LONG_JOB}, self.tenant.name)
        self.run = self.tenant.start("long")
        wait_for("the long job", self.beginnings)
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        self.thread.join()

    def beginnings(self):
        return int(self.tenant.erp.value("select last_value * is_called::int from long_job"))

    def is_awaited(self):
        """Its node may be restarting."""
        with suppress(OSError, http.client.HTTPException):
            return "long/wait" in str(self.tenant.site.api.send("POST", "/thalweg/v1/runners/search", {})[1])

    def release(self):
        while not self.is_over.wait(0.5) and not self.is_awaited():
            pass
        self.is_over.wait(BEYOND_GRACE_SECONDS)
        self.obstacle.close()

    def check(self, test):
        wait_for("the long job's end", lambda: self.tenant.find("process-instances", self.run, state="COMPLETED"))
        test.assertEqual(self.beginnings(), 1)


class Load:
    def __init__(self, tenant):
        self.tenant, self.runs, self.is_stopped = tenant, {}, threading.Event()
        self.thread = threading.Thread(target=self.work)
        tenant.erp.sql("create table load_step (run integer, step integer)")
        tenant.api.deploy({"load.bundle.yaml": BUNDLE}, tenant.name)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_stopped.set()
        self.thread.join()

    def work(self):
        for attempt in count():
            if self.is_stopped.wait(0.5):
                return
            self.start(attempt % 3 + 1)

    def start(self, machine):
        """A start without a response is repeated with the same key, on the next machine."""
        run = len(self.runs)
        body = {"processDefinitionId": "load", "tenantId": self.tenant.name, "variables": {"run": run}}
        api = self.tenant.site.client(self.tenant.token, machine)
        with suppress(OSError, http.client.HTTPException):
            status, started = api.send("POST", "/v2/process-instances", body, headers={"Idempotency-Key": f"load-{run}"})
            if status == 200:
                self.runs[run] = started["processInstanceKey"]

    def incidents(self):
        return self.tenant.api.search("/v2/incidents", processDefinitionId="load", state="ACTIVE")

    def check(self, test):
        goal = len(self.runs) + 1
        wait_for("a last run", lambda: self.start(1) or len(self.runs) == goal)
        test.assertGreater(len(self.runs), 10)
        api = self.tenant.api

        def has_ended():
            test.assertEqual(self.incidents(), [])
            return not api.search("/v2/process-instances", processDefinitionId="load", state="ACTIVE")

        wait_for("the load", has_ended)
        steps = self.tenant.erp.sql("select run, step from load_step")
        found = sorted((int(run), int(step)) for run, step in steps)
        test.assertEqual(found, [(run, step) for run in sorted(self.runs) for step in (1, 2)])
