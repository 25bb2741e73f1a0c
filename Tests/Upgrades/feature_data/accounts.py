"""A tenant, users with tokens, and a WebDAV share with a partner's account."""

from unittest import TestCase

import models
from servers import Api, Json, wait_for
from workload import OWN

from feature_data.cases import create

PROPERTY = (
    '<propertyupdate xmlns="DAV:"><set><prop><colour xmlns="urn:acme">grün</colour></prop></set></propertyupdate>'
)
LOCK = '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>'


def listing(api: Api, path: str) -> str:
    status, text = api.send("PROPFIND", f"/dav/{path}", headers={"Depth": "1"})
    assert status == 207, (path, status, text)
    return str(text)


def record(api: Api) -> Json:
    for name in ("mia", "acme"):
        api.call("POST", "/v2/users", {"username": name, "password": f"the long password of {name}"})
    api.call("POST", "/v2/tenants", {"tenantId": "shop", "name": "Shop"})
    api.call("POST", "/v2/groups", {"groupId": "sales", "name": "Sales"})
    for path in ("groups/sales/users/mia", "tenants/shop/groups/sales", "roles/developer/groups/sales"):
        api.call("PUT", f"/v2/{path}")
    for name in ("grace", "acme"):
        api.call("PUT", f"/v2/tenants/%3Cdefault%3E/users/{name}")
    api.call("PUT", f"{OWN}/tenants/shop/quota", {"runningInstances": 1000})
    notes = {
        name: api.call("POST", f"{OWN}/tokens", {"name": "fixture", "username": name})["token"]
        for name in ("grace", "mia", "acme")
    }
    mia = api.as_user(notes["mia"])
    mia.deploy({"sale.bpmn": models.bpmn("sale", models.chain(models.job(kind="sell")))}, "shop")
    mia.call("PUT", f"{OWN}/subscriptions/sales?tenantId=shop", {"types": ["thalweg.instance.*"]})
    notes["sale"] = create(mia, "sale", tenantId="shop")

    grant = {"ownerId": "acme", "ownerType": "USER", "resourceType": "DOCUMENT", "resourceId": "share/acme"}
    api.call("POST", "/v2/authorizations", grant | {"permissionTypes": ["CREATE", "READ"]})
    for folder in ("share", "share/acme", "share/acme/empty"):
        api.call("MKCOL", f"/dav/{folder}")
    api.call("PUT", "/dav/share/private.txt", b"ours", "text/plain")
    acme = api.as_user(notes["acme"])
    acme.call("PUT", "/dav/share/acme/order.txt", b"theirs", "text/plain")
    acme.call("PROPPATCH", "/dav/share/acme/order.txt", PROPERTY.encode(), "application/xml")
    api.call("LOCK", "/dav/share/private.txt", LOCK.encode(), "application/xml")
    return notes


def finish(test: TestCase, api: Api, notes: Json) -> None:
    mia, acme, sale = api.as_user(notes["mia"]), api.as_user(notes["acme"]), notes["sale"]
    test.assertEqual([item["processInstanceKey"] for item in mia.search("/v2/process-instances")], [sale])
    test.assertEqual(api.as_user(notes["grace"]).send("GET", f"/v2/process-instances/{sale}")[0], 404)
    test.assertEqual(api.call("GET", f"{OWN}/tenants/shop/quota")["runningInstances"], 1000)
    (job,) = mia.search("/v2/jobs")
    mia.call("POST", f"/v2/jobs/{job['jobKey']}/completion", {})
    events = mia.call("POST", f"{OWN}/subscriptions/sales/pull?tenantId=shop", {})["events"]
    test.assertEqual(
        [(event["type"], event["subject"]) for event in events],
        [("thalweg.instance.created", sale), ("thalweg.instance.completed", sale)],
    )

    test.assertEqual(acme.call("GET", "/dav/share/acme/order.txt"), "theirs")
    test.assertIn(acme.send("GET", "/dav/share/private.txt")[0], (403, 404))
    for fragment in ("/dav/share/acme/empty/", "grün"):
        test.assertIn(fragment, listing(acme, "share/acme"))
    acme.call("PUT", "/dav/share/acme/empty/second.txt", b"more", "text/plain")


def check_lock_expired(test: TestCase, api: Api) -> None:
    """A lock lasts a day at most, so only its end can be tested at any age of the fixture."""
    wait_for("the lock to end", lambda: api.send("PUT", "/dav/share/private.txt", b"new", "text/plain")[0] < 300)
    test.assertEqual(api.call("GET", "/dav/share/private.txt"), "new")
