"""Measures what idle schedules cost. It starts a server of its own; no test runs it.

    idle_schedules.py THALWEG [COUNT]

One schedule fires every second. The server's processor time and that schedule's start delay are measured alone, and
then beside COUNT (100,000) schedules that are not due.
"""

import glob
import http.client
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

THALWEG, COUNT = sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 100_000
MODEL = pathlib.Path(__file__).parents[4] / "docs/examples/one-task.bpmn"
SECONDS, SENDERS = 20, 16


def call(connection, method, path, body):
    connection.request(method, "/thalweg/v1" + path, json.dumps(body), {"Content-Type": "application/json"})
    response = connection.getresponse()
    answer = json.load(response)
    assert response.status == 200, answer
    return answer


def processor_seconds(server):
    return sum(int(open(path).read().split()[0]) for path in glob.glob(f"/proc/{server.pid}/task/*/schedstat")) / 1e9


def measure(title, server, address):
    # What came before is saved meanwhile.
    time.sleep(10)
    before = processor_seconds(server)
    time.sleep(SECONDS)
    used = (processor_seconds(server) - before) / SECONDS
    search = {"sort": [{"field": "runKey", "order": "DESC"}], "page": {"limit": SECONDS}}
    runs = call(http.client.HTTPConnection(address), "POST", "/schedule-runs/search", search)["items"]
    times = [[datetime.fromisoformat(run[name]) for name in ["startDate", "scheduledDate"]] for run in runs]
    delays = sorted((start - due).total_seconds() * 1000 for start, due in times)
    memory = int(re.search(r"VmRSS:\s*(\d+)", open(f"/proc/{server.pid}/status").read())[1]) >> 10
    print(f"{title}: {used * 1000:.1f} ms of processor time a second, {memory} MiB resident, ", end="")
    print(f"start delay {delays[len(delays) // 2]:.0f} ms (median), {delays[-1]:.0f} ms (longest)", flush=True)


def create(address, numbers):
    connection = http.client.HTTPConnection(address)
    for number in numbers:
        definition = {"processDefinitionId": "one-task", "cron": "0 3 * * *", "timeZone": "Europe/Berlin"}
        call(connection, "PUT", f"/schedules/idle-{number}", definition | {"startsAt": "2999-01-01"})


with tempfile.TemporaryDirectory() as folder:
    server = subprocess.Popen([THALWEG, "serve", "--data", f"{folder}/data", "--port", "0"], stdout=subprocess.PIPE)
    try:
        address = re.search(r"http://(\S+)", server.stdout.readline().decode())[1]
        subprocess.run([THALWEG, "deploy", MODEL, "--url", f"http://{address}"], check=True, stdout=subprocess.DEVNULL)
        tick = {"processDefinitionId": "one-task", "every": "PT1S", "timeZone": "UTC", "overlap": "cancel-other"}
        call(http.client.HTTPConnection(address), "PUT", "/schedules/tick", tick)
        measure("alone", server, address)
        began = time.monotonic()
        with ThreadPoolExecutor(SENDERS) as pool:
            list(pool.map(lambda first: create(address, range(first, COUNT, SENDERS)), range(SENDERS)))
        print(f"{COUNT} schedules created in {time.monotonic() - began:.0f} s")
        measure(f"beside {COUNT} idle ones", server, address)
    finally:
        server.terminate()
        server.wait()
