"""Reads the topology of a server with three groups with Camunda's own Python client, unchanged.

Usage: topology_test.py, with CAMUNDA_REST_ADDRESS in the environment. Ends with exit code 0, or with a traceback.
"""

from camunda_orchestration_sdk import CamundaClient, NullLogger

with CamundaClient(logger=NullLogger()) as client:
    topology = client.get_topology()

assert (topology.cluster_size, topology.partitions_count, topology.replication_factor) == (1, 3, 1), topology
partitions = [(p.partition_id, str(p.role), str(p.health)) for p in topology.brokers[0].partitions]
assert partitions == [(number, "leader", "healthy") for number in (1, 2, 3)], topology
