"""Generated models run with failing providers, aborts, changes and migrations, and the providers' ledger must agree."""

import collections
import os
import random
import unittest

from bookings import VARIABLES, Booking, Generator, Ledger
from event_stream import latest
from harness import LONG, SEED, start_thalweg, wait_for

OWN = "/thalweg/v1"
# THALWEG_BOOKING_SEEDS=7,19 repeats those seeds.
CHOSEN = [int(seed) for seed in os.environ.get("THALWEG_BOOKING_SEEDS", "").split(",") if seed]
SEEDS = CHOSEN or (range(SEED * 1000, SEED * 1000 + 300) if LONG else range(12))
# After this many steps nothing fails any more, so that every run ends.
TROUBLED_STEPS = 60


class Run:
    """Plays the providers and the operator of one instance."""

    def __init__(self, api, seed, counts):
        self.api, self.random, self.counts = api, random.Random(seed), counts
        self.model, self.ledger = Generator(self.random, f"s{seed}"), Ledger()
        self.jobs, self.steps, self.is_canceled = [], 0, False
        # The booking of each job whose answer was refused. Its provider corrects the number instead of booking again.
        self.refused = {}
        api.deploy(self.model.files)
        start = {"processDefinitionId": self.model.root, "variables": VARIABLES}
        self.key = api.call("POST", "/v2/process-instances", start)["processInstanceKey"]

    def chance(self, share):
        return self.steps < TROUBLED_STEPS and self.random.random() < share

    def post(self, path, body, *also):
        status, result = self.api.send("POST", path, body)
        assert status < 300 or status in also, (path, body, status, result)
        return status

    def finish(self):
        """An instance that has neither work nor an incident, and does not end, is stuck: the wait times out."""
        while wait_for(f"work or the end of {self.key}", self.progress) != "ended":
            self.steps += 1
            assert self.steps < 3_000, "The instance does not end"
        return self.ledger.faults(self.is_canceled)

    def progress(self):
        request = {"type": self.model.name, "timeout": 600_000, "maxJobsToActivate": 100, "requestTimeout": -1}
        self.jobs += self.api.call("POST", "/v2/jobs/activation", request)["jobs"]
        if self.jobs:
            if self.chance(0.2):
                self.operate()
            else:
                self.work(self.jobs.pop(self.random.randrange(len(self.jobs))))
            return "worked"
        incidents = [
            one for one in self.api.search("/v2/incidents", state="ACTIVE") if one["rootProcessInstanceKey"] == self.key
        ]
        if incidents:
            self.resolve(self.random.choice(incidents))
            return "resolved"
        return self.api.call("GET", f"/v2/process-instances/{self.key}")["endDate"] and "ended"

    # Providers

    def work(self, job):
        role, variables, path = job["elementId"].split("_")[0], job["variables"], f"/v2/jobs/{job['jobKey']}"
        self.ledger.check_call(role, variables)
        if role in ("call", "held", "plain", "undo") and self.chance(0.2):
            self.post(f"{path}/failure", {"retries": 0, "errorMessage": "out of order"}, 404)
        elif role in ("gate", "exit") and self.chance(0.4):
            self.post(f"{path}/error", {"errorCode": "DECLINED" if role == "gate" else "LEAVE"}, 404)
        elif role in ("call", "held", "plain"):
            self.book(job, may_be_invalid=role == "call")
        # A handler's job is never taken back, or its booking would stand.
        elif self.post(f"{path}/completion", {}, *([] if role == "undo" else [404])) == 404:
            return
        elif role == "undo":
            self.counts["undone"] += 1
            self.ledger.undo(variables)
        elif role == "confirm":
            self.ledger.confirmed.add(variables["sealed"])
        elif role == "report":
            self.ledger.report(variables["results"])

    def book(self, job, may_be_invalid):
        serial, is_invalid = next(self.ledger.numbers), may_be_invalid and self.chance(0.15)
        number, note = f"{'X' if is_invalid else 'B'}-{serial}", self.random.choice([None, f"note {serial}"])
        answer = {"booking": number} | ({"note": note} if note else {})
        status = self.post(f"/v2/jobs/{job['jobKey']}/completion", {"variables": answer}, 400, 404)
        if status == 404:
            return
        assert (status == 400) == is_invalid, (job, answer, status)
        self.counts["refused" if is_invalid else "booked"] += 1
        self.ledger.bookings[number] = Booking(job["variables"]["ticket"], job["variables"]["path"], note)
        if is_invalid and job["elementId"] in self.model.failovers:
            self.ledger.bookings[number].is_given_up = True
        elif is_invalid:
            self.refused[job["jobKey"]] = (job, number)

    # The operator

    def resolve(self, incident):
        causes = ("out of order", "SERVICE_FAILED", "INVALID_OUTPUT")
        assert any(cause in incident["errorMessage"] for cause in causes), incident
        self.counts["incidents"] += 1
        if incident["jobKey"]:
            self.api.call("PATCH", f"/v2/jobs/{incident['jobKey']}", {"changeset": {"retries": 1}})
        self.post(f"/v2/incidents/{incident['incidentKey']}/resolution", {})
        if incident["jobKey"] in self.refused:
            job, number = self.refused.pop(incident["jobKey"])
            booking = self.ledger.bookings["B" + number[1:]] = self.ledger.bookings.pop(number)
            answer = {"booking": "B" + number[1:]} | ({"note": booking.note} if booking.note else {})
            self.post(f"/v2/jobs/{job['jobKey']}/completion", {"variables": answer})

    def operate(self):
        action = self.random.choice([self.abort, self.insert, self.migrate, self.rebind] * 3 + [self.cancel])
        path, is_paused = f"/v2/process-instances/{self.key}", self.random.random() < 0.2
        is_paused = is_paused and self.post(f"{path}/suspension", {}, 404, 409) < 300
        if action():
            self.counts[action.__name__] += 1
        if is_paused:
            self.post(f"{path}/resumption", {}, 404, 409)

    def abort(self):
        regions = self.api.search(f"{OWN}/regions", state="OPEN")
        return (
            regions and self.post(f"{OWN}/regions/{self.random.choice(regions)['regionKey']}/abort", {}, 404, 409) < 300
        )

    def insert(self):
        if not self.model.tasks:
            return False
        edit = {"operation": "INSERT", "elementId": self.model.id("notice"), "service": f"{self.model.name}_notice"}
        change = {"reason": "test", "edits": [edit | {"after": self.random.choice(self.model.tasks)}]}
        return self.post(f"{OWN}/process-instances/{self.key}/changes", change, 404, 409) < 300

    def migrate(self):
        request = {"processDefinitionId": self.model.root, "reason": "test"}
        request["rules"] = [f'IF (amount > 100) THEN MIGRATE TO "{self.model.twin}"']
        key = self.api.call("POST", f"{OWN}/migrations", request)["batchOperationKey"]
        wait_for("the migration", lambda: self.api.call("GET", f"/v2/batch-operations/{key}")["endDate"])
        return self.api.call("GET", f"{OWN}/migrations/{key}")["migrated"]

    def rebind(self):
        bindings = [one for one in self.api.search(f"{OWN}/service-bindings", state="BOUND") if one["protocol"]]
        if not bindings:
            return False
        binding = self.random.choice(bindings)
        path = f"{OWN}/process-instances/{binding['processInstanceKey']}/rebinding"
        if self.post(path, {"elementId": binding["elementInstanceKey"]}, 400, 404, 409) >= 300:
            return False
        for job, number in self.refused.values():
            if job["elementInstanceKey"] == binding["elementInstanceKey"]:
                self.ledger.bookings[number].is_given_up = True
        return True

    def cancel(self):
        if self.steps < 8 or self.is_canceled:
            return False
        self.is_canceled = self.post(f"{OWN}/process-instances/{self.key}/termination", {"compensate": True}, 404) < 300
        return self.is_canceled


class GeneratedBookings(unittest.TestCase):
    def test_each_booking_stands_or_is_undone_once_with_its_own_data(self):
        api, counts = start_thalweg(self.addCleanup, runner=False).api, collections.Counter()
        latest(api)
        for seed in SEEDS:
            with self.subTest(seed=seed):
                run = Run(api, seed, counts)
                try:
                    self.assertEqual(run.finish(), {})
                finally:
                    api.send("POST", f"/v2/process-instances/{run.key}/cancellation", {})
        if not CHOSEN:
            wanted = {"booked", "undone", "refused", "incidents", "abort", "insert", "migrate", "rebind", "cancel"}
            self.assertEqual(wanted - set(counts), set(), counts)
