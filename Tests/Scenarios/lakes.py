"""What the tests of the lake share: other programs' view of it, and some load."""

import json
import os
import shutil
import subprocess
import unittest
from pathlib import Path

from event_stream import activate, start
from harness import PYTHON, wait_for

LAKE = "/thalweg/v1/lake"
TABLES = ["instances", "elements", "jobs", "tasks", "incidents", "variables", "decisions", "events"]


class Reader:
    """Calls the functions of lake_reader.py in one process, since importing the readers takes a while."""

    def __init__(self, add_cleanup):
        if not PYTHON.exists():
            raise unittest.SkipTest("The lake's readers are not installed; run scripts/setup --tests")
        command = [PYTHON, Path(__file__).with_name("lake_reader.py")]
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment
        )
        add_cleanup(self.process.communicate)
        add_cleanup(self.process.kill)

    def __call__(self, function, *arguments):
        print(json.dumps([function, *arguments], default=str), file=self.process.stdin, flush=True)
        answer = json.loads(self.process.stdout.readline())
        if "error" in answer:
            raise AssertionError(answer["error"])
        return answer["value"]


def flush(api):
    api.call("POST", f"{LAKE}/flush", {})


def failure(api):
    """Waits until the writer reports one."""
    return wait_for("a failure", lambda: api.call("GET", LAKE)["failure"])


def verify(api, **request):
    return api.call("POST", f"{LAKE}/verification", request)


def copy_lake(api, lake, copy):
    """Compacts first, so that the writer has nothing left to do meanwhile."""
    api.call("POST", f"{LAKE}/compaction", {})
    shutil.copytree(lake, copy)


def table_status(api, name):
    return next(table for table in api.call("GET", LAKE)["tables"] if table["name"] == name)


def has_alarm(api):
    alarms = api.call("GET", "/thalweg/v1/alarms")["items"]
    return any("lake-stalled" in alarm["id"] and alarm["present"] for alarm in alarms)


def finish(api, process, count=1, **request):
    """Runs instances of a model from `one_task` to their end, and returns their keys."""
    keys = [int(start(api, process, **request)) for _ in range(count)]
    while count:
        for job in activate(api, process, worker="ada"):
            api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})
            count -= 1
    return keys


def instant(process):
    """A model that ends as it starts, so that a client is told of the end by the same response."""
    return {
        f"{process}.bpmn": f"""<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:test">
          <process id="{process}" isExecutable="true">
            <startEvent id="start"/><sequenceFlow id="flow" sourceRef="start" targetRef="end"/><endEvent id="end"/>
          </process>
        </definitions>"""
    }


# Ways to damage a lake. `copy` is the lake as it was three commits of `instances` earlier.


def lose_table(lake, copy):
    shutil.rmtree(lake / "instances")


def put_table_back(lake, copy):
    lose_table(lake, copy)
    shutil.copytree(copy / "instances", lake / "instances")


def lose_end_of_log(lake, copy):
    for entry in sorted(lake.glob("instances/_delta_log/*.json"))[-3:]:
        entry.unlink()


def garble_log(lake, copy):
    shutil.rmtree(lake / "instances/_snapshots", ignore_errors=True)
    max(lake.glob("instances/_delta_log/*.json")).write_text("{")


def lose_day(lake, copy):
    shutil.rmtree(min(lake.glob("instances/day=*")))


def truncate_files(lake, copy):
    for file in lake.glob("instances/day=*/*.parquet"):
        file.write_bytes(file.read_bytes()[:-20])


def put_journal_back(lake, copy):
    lose_journal(lake, copy)
    shutil.copytree(copy / "_journal", lake / "_journal")


def lose_journal(lake, copy):
    shutil.rmtree(lake / "_journal")


HARMS = [lose_table, put_table_back, lose_end_of_log, garble_log, lose_day, truncate_files, put_journal_back, lose_journal]
