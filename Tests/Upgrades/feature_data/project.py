"""A project that was applied. The fixture has its folder too."""

import json
from unittest import TestCase

from servers import Api, Installation, Json
from workload import OWN

from feature_data.cases import create, take
from feature_data.copies import result

FOLDER = "files/project"
SCHEDULE = {"processDefinitionId": "packing", "cron": "0 6 1 * *", "timeZone": "UTC", "startsAt": "2099-01-01T00:00"}
KEPT = {
    "thalweg.yaml": {"name": "depot", "values": {"packers": 1}, "environments": {"production": {"packers": 8}}},
    "packing.bundle.yaml": {"name": "packing", "steps": [{"job": "pack", "with": {"box": "=camunda.vars.env.box"}}]},
    "settings.yaml": {
        "connections": {"depot": {"settings": {"url": "https://depot.invalid", "auth": "bearer"}, "secrets": ["token"]}},
        "jobTypes": {"pack": {"concurrency": "${packers}"}},
        "variables": {"box": "groß"},
    },
}
PRUNED = {
    "labelling.bundle.yaml": {"name": "labelling", "steps": [{"job": "label"}]},
    "monthly.yaml": {"schedules": {"monthly": SCHEDULE}},
}


def apply(site: Installation, api: Api, *options: str) -> None:
    site.environment["THALWEG_TOKEN"] = api.token
    site.run("apply", FOLDER, "--env", "production", "--url", api.url, *options)


def names(api: Api) -> set[str]:
    processes = {item["processDefinitionId"] for item in api.search("/v2/process-definitions", state="ACTIVE")}
    return processes | {item["name"] for kind in ("schedules", "connections") for item in api.search(f"{OWN}/{kind}")}


def record(site: Installation, api: Api) -> None:
    (site.root / FOLDER).mkdir(parents=True)
    files: dict[str, Json] = KEPT | PRUNED
    for name, content in files.items():
        (site.root / FOLDER / name).write_text(json.dumps(content))
    site.environment["THALWEG_SECRET_DEPOT_TOKEN"] = "of-the-project"
    apply(site, api)


def finish(test: TestCase, site: Installation, api: Api) -> None:
    """Nothing counts as changed, and pruning still knows what the project made."""
    apply(site, api, "--prune", "--check")
    key = create(api, "packing")
    job = take(api, key, "pack")
    test.assertEqual(job["variables"]["box"], "groß")
    api.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})
    result(api, key)

    before = names(api)
    for name in PRUNED:
        (site.root / FOLDER / name).unlink()
    apply(site, api, "--prune")
    test.assertEqual(before - names(api), {"labelling", "monthly"})
