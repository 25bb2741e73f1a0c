"""Works on jobs of the type "work" with Camunda's client: pip install camunda-orchestration-sdk

CAMUNDA_REST_ADDRESS names the server. For a login, set THALWEG_TOKEN, or CAMUNDA_AUTH_STRATEGY=BASIC with
CAMUNDA_BASIC_AUTH_USERNAME and CAMUNDA_BASIC_AUTH_PASSWORD. CAMUNDA_MTLS_CA_PATH names your own certificate authority.
With tenants, set CAMUNDA_TENANT_ID.
"""

import asyncio
import os

from camunda_orchestration_sdk import CamundaAsyncClient, WorkerConfig


class Token:
    def get_headers(self):
        return {"Authorization": f"Bearer {os.environ['THALWEG_TOKEN']}"}


async def greet(job) -> dict:
    # What this returns becomes variables of the instance. An exception fails the job, and costs it one retry.
    return {"greeting": f"Hello, {job.variables.to_dict()['name']}"}


async def main():
    async with CamundaAsyncClient(auth_provider=Token() if "THALWEG_TOKEN" in os.environ else None) as client:
        config = WorkerConfig(job_type="work", job_timeout_milliseconds=30_000)
        client.create_job_worker(config=config, callback=greet)
        await client.run_workers()


asyncio.run(main())
