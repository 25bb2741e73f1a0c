"""A cluster of two nodes: node 1 at the main site `north`, and node 2 at the standby site `south`."""

from servers import Api, Installation, wait_for

SITES = {1: ["--site", "north"], 2: ["--site", "south"]}


def address(site: Installation, node: int) -> str:
    return "{}:{}".format(*site.members[node])


def found(site: Installation, options: list[str]) -> Api:
    site.node_options = SITES
    site.issue_certificates()
    site.run("cluster", "init", "--data", "node1", "--certs", "certs1", "--members", f"1={address(site, 1)}")
    return site.start_node(1, options)


def join(site: Installation, main: Api, options: list[str]) -> Api:
    site.environment["THALWEG_TOKEN"] = main.token
    folders = ["--data", "node2", "--certs", "certs2"]
    site.run("cluster", "join", "--standby", *folders, "--address", address(site, 2), "--url", main.url)
    api = site.start_node(2, options).as_user(main.token)
    wait_for_roles(main, voter=1, learner=2)
    return api


def wait_for_roles(api: Api, voter: int, learner: int) -> None:
    def attempt() -> bool:
        placement = api.call("GET", "/thalweg/v1/cluster/placement")
        roles = [(group["voters"], group["learners"]) for group in placement["groups"]]
        return bool(roles) and not placement["moves"] and all(pair == ([voter], [learner]) for pair in roles)

    wait_for(f"node {voter} to vote and node {learner} to follow", attempt)
