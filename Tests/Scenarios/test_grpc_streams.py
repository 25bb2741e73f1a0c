"""Job streams: back-pressure, workers that go away, and shutdown. Jobs have a timeout of an hour here."""

import json
import re
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import TIMEOUT_SECONDS, long, start_thalweg, wait_for
from zeebe_clients import BareClient, Gateway, grpc, grpc_port, one_task

WINDOW = 4


class StreamCase(unittest.TestCase):
    window = WINDOW

    @classmethod
    def setUpClass(cls):
        options = ["--grpc-port", "0", "--grpc-stream-jobs", str(cls.window)]
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False, options=options)
        cls.port = grpc_port(cls.thalweg)

    def setUp(self):
        self.kind = self._testMethodName
        self.thalweg.api.deploy({"a.bpmn": one_task(self.kind)})
        self.gateway, self.worker = self.connect(), self.connect()

    def connect(self, client=Gateway, **options):
        connection = client(self.port, **options)
        self.addCleanup(connection.close)
        return connection

    def start(self, count, **variables):
        return [self.gateway.start(self.kind, **variables) for _ in range(count)]

    def held_by(self, worker):
        jobs = self.thalweg.api.search("/v2/jobs", type=self.kind, worker=worker)
        return [job for job in jobs if job["deadline"] and not job["endTime"]]

    def take(self, count):
        """Waits until another worker has got so many jobs."""
        jobs = []
        while len(jobs) < count:
            jobs += self.gateway.activate(self.kind, count, worker="other")
        return jobs


class Streams(StreamCase):
    def test_old_and_new_jobs_are_pushed(self):
        [old] = self.start(1, n=1, other=0)
        stream = self.worker.stream(self.kind, fetchVariable=["n"])
        job = next(stream)
        self.assertEqual((job.processInstanceKey, json.loads(job.variables)), (old, {"n": 1}))
        self.worker.call("FailJob", jobKey=job.key, retries=1)
        self.assertEqual(next(stream).key, job.key)
        self.assertEqual(self.start(1), [next(stream).processInstanceKey])

    def test_a_faulty_request_fails_at_once(self):
        with self.assertRaises(grpc.RpcError) as raised:
            next(self.worker.stream(self.kind, timeout=0))
        self.assertEqual(raised.exception.code().name, "INVALID_ARGUMENT")

    def test_a_full_stream_goes_on_however_its_jobs_end(self):
        instances = self.start(WINDOW + 5)
        stream = self.worker.stream(self.kind)
        jobs = [next(stream) for _ in range(WINDOW)]
        for end in [
            lambda job: self.worker.call("CompleteJob", jobKey=job.key),
            lambda job: self.gateway.call("FailJob", jobKey=job.key, retries=1, retryBackOff=3_600_000),
            lambda job: self.thalweg.api.call("POST", f"/v2/jobs/{job.key}/completion"),
            lambda job: self.gateway.call("CancelProcessInstance", processInstanceKey=job.processInstanceKey),
        ]:
            self.assertEqual(len(self.held_by("tester")), WINDOW)
            end(jobs.pop(0))
            jobs.append(next(stream))
        self.assertEqual([job.processInstanceKey for job in self.take(1)], instances[-1:])

    def test_a_client_that_does_not_read_gets_no_more_and_its_jobs_come_back_when_it_goes(self):
        self.start(1)
        client = self.connect(BareClient, window=0)
        client.stream_jobs(self.kind)
        [stuck] = wait_for("the first job", lambda: self.held_by("bare"))
        self.assertEqual(self.start(1), [job.processInstanceKey for job in self.take(1)])
        client.close()
        self.assertEqual([(str(job.key), job.retries) for job in self.take(1)], [(stuck["jobKey"], 3)])

    def test_the_unfinished_jobs_of_a_lost_connection_come_back(self):
        self.start(WINDOW + 1)
        stream = self.worker.stream(self.kind)
        pushed = [next(stream).key for _ in range(WINDOW)]
        [polled] = self.worker.activate(self.kind)
        # This one has gone to another worker since, who must keep it.
        self.gateway.call("UpdateJobTimeout", jobKey=pushed.pop(), timeout=0)
        self.take(1)
        self.worker.close()
        self.assertCountEqual([job.key for job in self.take(WINDOW)], [*pushed, polled.key])
        self.assertEqual(self.gateway.activate(self.kind, wait=200), [])

    def test_a_worker_that_ends_its_stream_keeps_its_jobs(self):
        self.start(1)
        stream = self.worker.stream(self.kind)
        job = next(stream)
        stream.cancel()
        self.assertEqual(self.gateway.activate(self.kind, wait=200), [])
        self.worker.call("CompleteJob", jobKey=job.key)
        self.assertEqual(self.start(1), [job.processInstanceKey for job in self.take(1)])

    @long
    def test_a_silent_worker_loses_its_jobs_and_an_idle_one_does_not(self):
        self.start(1)
        stream = self.worker.stream(self.kind)
        kept = next(stream)
        self.start(WINDOW - 1)
        wait_for("a full stream", lambda: len(self.held_by("tester")) == WINDOW)
        [lost] = self.start(1)
        self.connect(BareClient).stream_jobs(self.kind)
        wait_for("the job", lambda: self.held_by("bare"))
        self.assertEqual([job.processInstanceKey for job in self.take(1)], [lost])
        self.assertIn(str(kept.key), [job["jobKey"] for job in self.held_by("tester")])

    @long
    def test_idle_and_dead_workers_take_bounded_memory(self):
        def megabytes():
            status = Path(f"/proc/{self.thalweg.processes[1].pid}/status").read_text()
            return int(re.search(r"VmRSS:\s+(\d+)", status)[1]) / 1024

        sizes = [megabytes()]
        for _ in range(3):
            workers = [Gateway(self.port) for _ in range(1_000)]
            # The stream has begun when the call behind it is answered.
            streams = [(worker.stream(self.kind, deadline=None), worker.call("Topology"))[0] for worker in workers]
            sizes.append(megabytes())
            self.assertFalse(any(stream.done() for stream in streams))
            for worker in workers:
                worker.close()
            self.assertEqual(self.start(1), [job.processInstanceKey for job in self.take(1)])
        self.assertLess(max(sizes) - sizes[0], 300, sizes)
        self.assertLess(sizes[-1] - sizes[1], 50, sizes)


class PaceAndShutdown(StreamCase):
    """Until a worker has shown its pace, its window is WINDOW here too."""

    window = 100

    def setUp(self):
        type(self).port = grpc_port(self.thalweg)
        super().setUp()

    def test_the_window_grows_with_completions_over_either_protocol(self):
        self.start(21)
        stream = self.worker.stream(self.kind)
        for job in [next(stream) for _ in range(4)]:
            self.assertLessEqual(len(self.held_by("tester")), 4)
            self.worker.call("CompleteJob", jobKey=job.key)
        for job in [next(stream) for _ in range(4)]:
            self.thalweg.api.call("POST", f"/v2/jobs/{job.key}/completion")
        for _ in range(8):
            next(stream)
        self.assertEqual((len(self.take(5)), len(self.held_by("tester"))), (5, 8))

    def test_every_executed_command_is_answered(self):
        started = []

        def start_until_refused(gateway):
            try:
                while True:
                    started.append(gateway.start(self.kind))
            except grpc.RpcError as error:
                return error.code().name

        with ThreadPoolExecutor(16) as threads:
            ends = threads.map(start_until_refused, [self.gateway, self.worker] * 8)
            try:
                wait_for("some load", lambda: len(started) > 32)
            finally:
                self.thalweg.stop()
        self.thalweg.restart_node(1)
        self.assertEqual(set(ends), {"UNAVAILABLE"})
        stored = self.thalweg.api.search("/v2/process-instances", processDefinitionId=self.kind)
        self.assertCountEqual([int(instance["processInstanceKey"]) for instance in stored], started)

    def test_streams_end_and_workers_keep_their_jobs(self):
        self.start(WINDOW)
        full, waiting = self.worker.stream(self.kind), self.worker.stream("nothing")
        jobs = [next(full) for _ in range(WINDOW)]
        poll = self.worker.poll("nothing")
        # Answered once the calls before it have arrived.
        self.worker.call("Topology")
        self.start(1)
        self.connect(BareClient, window=0).stream_jobs(self.kind)
        wait_for("the stalled stream", lambda: self.held_by("bare"))
        self.thalweg.processes[1].terminate()
        self.assertEqual(self.thalweg.processes[1].wait(TIMEOUT_SECONDS), 0)
        self.assertEqual([call.code().name for call in (full, waiting)], ["UNAVAILABLE"] * 2)
        self.assertEqual(list(poll), [])
        self.thalweg.restart_node(1)
        self.assertCountEqual([int(job["jobKey"]) for job in self.held_by("tester")], [job.key for job in jobs])
