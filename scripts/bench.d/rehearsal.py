"""How long `apply --rehearse` takes for typical instances: ten tasks, a decision, a message and a timer."""

import argparse
import json
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from importlib import import_module
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[2] / "Tests/Scenarios"))
harness, models, projects = (import_module(name) for name in ("harness", "change_models", "projects"))

TASKS = [f"task{number}" for number in range(10)]
RULE = """<businessRuleTask id="rate"><extensionElements><zeebe:calledDecision decisionId="rating" resultVariable="rate"/>
    </extensionElements></businessRuleTask>"""
PAID = '<intermediateCatchEvent id="paid"><messageEventDefinition messageRef="m_paid"/></intermediateCatchEvent>'
# What follows the tasks. A difference is replayed twice, so the second case is the worst.
CASES = {"all take the same path": "xor end", "all differ at their last step": "end_other"}


def files(last: str) -> dict[str, str]:
    pause = f'<intermediateCatchEvent id="pause">{models.timer("PT0.01S")}</intermediateCatchEvent>'
    path = f"start rate paid pause {' '.join(TASKS)} {last}"
    return {
        "typical.bpmn": projects.model("typical", path, RULE, PAID, pause, roots=projects.message("paid")),
        "rating.dmn": projects.decisions("ratings", rating="if amount > 100 then 2 else 1"),
    }


def run_instances(api: Any, count: int) -> None:
    def start(number: int) -> None:
        variables = {"key": str(number), "amount": number}
        api.call("POST", "/v2/process-instances", {"processDefinitionId": "typical", "variables": variables})
        api.call("POST", "/v2/messages/publication", {"name": "paid", "correlationKey": str(number)})

    def complete(job: dict[str, Any]) -> None:
        result = {job["type"]: {"isDone": True, "reference": job["jobKey"]}}
        api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {"variables": result})

    with ThreadPoolExecutor(16) as pool:
        list(pool.map(start, range(count)))
        for task in TASKS:
            left = count
            while left > 0:
                activation = {"type": task, "timeout": 600_000, "maxJobsToActivate": 500, "requestTimeout": 1_000}
                left -= len(list(pool.map(complete, api.call("POST", "/v2/jobs/activation", activation)["jobs"])))


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench rehearsal", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="100 instances instead of 1,000")
    count = 100 if parser.parse_args().quick else 1_000
    with ExitStack() as cleanup:
        thalweg = harness.start_thalweg(cleanup.callback, runner=False)
        folder = projects.Folder(cleanup.callback, files("end"))
        thalweg.cli("apply", folder)
        run_instances(thalweg.api, count)
        print(f"{f'{count:,} instances':32}{'seconds (aim: 10 for 1,000)':>28}")
        for (name, last), result in zip(CASES.items(), ("same", "different"), strict=True):
            folder.write(files(last))
            start = time.monotonic()
            report = json.loads(thalweg.cli("apply", folder, "--rehearse", "--json").stdout)["rehearsal"]
            if report[result] != count:
                sys.exit(f"Expected {count} instances to be {result}, but got {report}")
            print(f"{name:32}{time.monotonic() - start:28.1f}")


if __name__ == "__main__":
    main()
