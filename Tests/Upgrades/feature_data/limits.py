"""Job limits that are reached: one job runs, and others wait for its place."""

from unittest import TestCase

import models
import workload
from servers import Api, Json, includes, wait_for
from workload import OWN

from feature_data.cases import create, take

LIMITS = f"{OWN}/job-limits"


def is_held(api: Api, job: str) -> bool:
    return [limit["name"] for limit in api.call("GET", f"{OWN}/jobs/{job}/limits")["items"]] == ["weigh"]


def record(api: Api) -> Json:
    # A rate's span is 31 days at most. This one is never reached, so the fixture's age makes no difference.
    api.call("PUT", f"{LIMITS}/job-types/weigh", {"concurrency": 1, "rate": "100/31d"})
    # The job of `call-out` already waits for a runner with this connection.
    api.call("PUT", f"{LIMITS}/connections/partner", {"concurrency": 1})
    api.deploy({"weighing.bpmn": models.bpmn("weighing", models.chain(models.job(kind="weigh")))})
    running = take(api, create(api, "weighing"), "weigh")["jobKey"]
    waiting = [api.search("/v2/jobs", processInstanceKey=create(api, "weighing"))[0]["jobKey"] for _ in range(2)]
    wait_for("the limit to be reached", lambda: all(is_held(api, job) for job in waiting))

    def settled() -> list[Json] | None:
        items = api.call("GET", LIMITS)["items"]
        counts = {item["name"]: (item["running"], item["waiting"]) for item in items}
        return items if (counts["weigh"], counts["partner"]) == ((1, 2), (0, 1)) else None

    return {"running": running, "waiting": waiting, "limits": wait_for("the limits' counts", settled)}


def finish(test: TestCase, api: Api, notes: Json) -> None:
    """Must precede the runner, which takes the job that waits for the connection."""
    # A start stops being recent as the fixture ages.
    limits = [{name: value for name, value in item.items() if name != "recentStarts"} for item in notes["limits"]]
    wait_for(f"the limits {limits}", lambda: includes(api.call("GET", LIMITS)["items"], limits))
    running, waiting = notes["running"], set(notes["waiting"])
    while waiting:
        test.assertEqual(workload.activate(api, "weigh"), [])
        wait_for("the other jobs to be held", lambda: all(is_held(api, job) for job in waiting))
        api.call("POST", f"/v2/jobs/{running}/completion", {})
        (job,) = wait_for("the next job", lambda: workload.activate(api, "weigh"))
        running = job["jobKey"]
        waiting.remove(running)
    api.call("POST", f"/v2/jobs/{running}/completion", {})
