"""A backfill of more times than a schedule remembers."""

import unittest

from harness import Thalweg, long, past_release, start_thalweg, temporary_folder, wait_for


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

    @long
    def test_upgrade_from_a_release_that_forgot_times_and_could_not_run_again(self):
        thalweg = Thalweg(temporary_folder(self.addCleanup), runner=False)
        self.addCleanup(thalweg.kill)
        current = thalweg.binary
        thalweg.boot_with(past_release("0.5.0", "--stored"))
        plain = thalweg.run_bundle("name: report\nsteps: [{id: done, set: 1}]\n")["processInstanceKey"]
        times = {"cron": "0 0 * * *", "timeZone": "UTC", "endsAt": "2021-01-01", "keepRuns": 2}
        thalweg.apply_schedules(daily={"processDefinitionId": "report"} | times)

        def backfill(first, last, **more):
            span = {"from": f"2020-01-{first:02}", "until": f"2020-01-{last:02}"}
            reply = thalweg.api.send("POST", "/thalweg/v1/schedules/daily/backfill", span | more)
            wait_for("the runs", lambda: all(run["state"] == "COMPLETED" for run in thalweg.runs("daily")))
            return reply[1]["queued"] if reply[0] == 200 else reply[0]

        def again(key):
            return thalweg.api.send("POST", f"/thalweg/v1/process-instances/{key}/rerun", {})[0]

        self.assertEqual(backfill(3, 6), 4)
        thalweg.stop()
        (thalweg.root / "node1/keep-level").touch()
        thalweg.binary = current
        thalweg.boot()
        self.assertEqual([backfill(1, 6), backfill(5, 7)], [409, 1])
        scheduled = thalweg.runs("daily")[-1]["processInstanceKey"]
        self.assertEqual([again(plain), again(scheduled)], [200, 409])

        thalweg.stop()
        (thalweg.root / "node1/keep-level").unlink()
        thalweg.boot_with(current)
        # The group follows the cluster a moment later, and refuses `force` until then.
        wait_for("the group's level", lambda: backfill(7, 7, force=True) == 0)
        self.assertEqual([backfill(6, 12), backfill(6, 12), backfill(5, 12), backfill(1, 2, force=True)], [5, 0, 409, 2])
        self.assertEqual(again(scheduled), 200)
