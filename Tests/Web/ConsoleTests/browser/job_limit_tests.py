"""An instance's page names the limit that keeps its job waiting."""

from browser import BrowserTest
from playwright.sync_api import expect
from servers import Node, eventually, model

WORK = (
    '<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/><serviceTask id="t">'
    '<extensionElements><z:taskDefinition type="charge"/></extensionElements></serviceTask>'
)


class JobLimitTests(BrowserTest):
    def test_a_waiting_job_names_its_limit(self):
        node = self.enterContext(Node())
        api = node.client
        eventually(lambda: api.status("PUT", "/thalweg/v1/job-limits/job-types/charge", {"concurrency": 1}) == 204)
        api.deploy(model("limited", WORK))
        _, second = api.start("limited"), api.start("limited")
        api.ask("POST", "/v2/jobs/activation", {"type": "charge", "timeout": 600_000, "maxJobsToActivate": 2})
        page = self.open(node, f"instance/{second}")
        expect(page.get_by_text("charge allows 1 jobs at a time: 1 are running, and 1 wait.")).to_be_visible()
