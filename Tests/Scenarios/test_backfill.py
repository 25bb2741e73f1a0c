"""A backfill of more times than a schedule remembers."""

import unittest

from harness import start_thalweg, wait_for


class Backfill(unittest.TestCase):
    def test_no_completed_time_runs_again(self):
        thalweg = start_thalweg(self.addCleanup, runner=False)
        thalweg.run_bundle("name: report\nsteps: [{id: done, set: 1}]\n")
        times = {"cron": "0 0 * * *", "timeZone": "UTC", "endsAt": "2021-01-01", "keepRuns": 3}
        thalweg.apply_schedules(daily={"processDefinitionId": "report"} | times)

        def backfill(first, last):
            span = ["--from", f"2020-01-{first:02}", "--until", f"2020-01-{last:02}"]
            result = thalweg.cli("schedules", "backfill", "daily", *span, check=False)
            wait_for("the runs", lambda: all(run["state"] == "COMPLETED" for run in thalweg.runs("daily")))
            return result.stdout + result.stderr

        self.assertIn("2 queued", backfill(20, 21))
        self.assertIn("5 queued", backfill(1, 5))

        self.assertIn("0 queued, 5 already run", backfill(1, 5))
        self.assertIn("1 queued, 2 already run", backfill(20, 22))
        self.assertIn("14 queued, 8 already run", backfill(1, 22))
        days = [run["businessId"] for run in thalweg.api.search("/v2/process-instances") if run.get("businessId")]
        self.assertEqual((len(days), len(set(days))), (22, 22))
