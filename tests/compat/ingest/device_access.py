"""Device tokens, and the subnet that may use them without TLS."""

import contextlib
import http.client
import json
import ssl

from kit import ADMIN, PATIENCE, Publisher, Reply, Server, basic
from private_network import ADDRESS, in_private_network
from suite import Folder, done, refused, ringlet, test

POINT = "boiler v=1"
# Everything that needs a login and that a device token may do.
ALLOWED = [("POST", "/write?db=plant", POINT), ("POST", "/api/v2/write?bucket=plant", POINT), ("POST", "/api/v3/write_lp?db=plant", POINT),
           ("GET", "/query?q=SHOW+DATABASES", None), ("GET", "/query?q=SHOW+RETENTION+POLICIES+ON+plant", None),
           ("POST", "/query", "q=CREATE+DATABASE+plant"), ("GET", "/api/v2/orgs", None), ("GET", "/api/v2/buckets", None),
           ("POST", "/api/v2/buckets", '{"name": "plant"}'),
           ("POST", "/api/v2/query", 'import "influxdata/influxdb/schema" schema.tagKeys(bucket: "plant")')]
BEYOND_PROBES = [("GET", "/query?db=plant&q=SELECT+*+FROM+boiler", None), ("POST", "/query", "q=DROP+DATABASE+plant"),
                 ("POST", "/query", "q=CREATE+DATABASE+plant+WITH+DURATION+1h"), ("POST", "/query", "q=CREATE+DATABASE+plant+WITH+NAME+other"),
                 ("POST", "/query", "q=CREATE+RETENTION+POLICY+p+ON+plant+DURATION+1h+REPLICATION+1+DEFAULT"),
                 ("POST", "/api/v2/buckets", '{"name": "plant", "retentionRules": [{"everySeconds": 60}]}'),
                 ("POST", "/api/v2/query", 'from(bucket: "plant")')]


def new_token(node, name, *flags, role="admin"):
    return done(node.command("token", "create", name, "--role", role, *flags)).out.strip()


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def other_requests(routes):
    allowed = {(method, path.partition("?")[0]) for method, path, _ in ALLOWED} | {("GET", "/api/v2/buckets/")}
    others = [(route["method"], route["path"] + "x" * route["path"].endswith("/"), None)
              for route in routes if (route["method"], route["path"]) not in allowed]
    assert len(others) > 70
    return others + BEYOND_PROBES


def connects(node, login, **options):
    with Publisher(node, login=login, **options) as client:
        return not client.connack.is_failure


def over_tls(node, method, path, body=None, headers=None):
    context = ssl.create_default_context(cafile=node.ca)
    with contextlib.closing(http.client.HTTPSConnection(node.host, node.http_port, timeout=PATIENCE, context=context)) as connection:
        connection.request(method, path, body, headers or basic(*ADMIN))
        return Reply(connection.getresponse())


@test
def device_token():
    """Even an administrator's device token only adds points and sends probes: every other route, the console's login and CQL reject it"""
    with Server(passwords=True) as node:
        token = new_token(node, "pump", "--device")
        for request in ALLOWED:
            assert node.request(*request, bearer(token)).status in (200, 201, 204), request
        node.write(POINT, f"db=plant&u=x&p={token}", {}).has(204)
        routes = node.request("GET", "/api/v1/reference").json()["routes"]
        for request in other_requests([route for route in routes if route["access"] != "public"]):
            for headers in (bearer(token), basic("admin", token)):
                node.request(*request, headers).has(403, "a device token can only add points")
        node.request("POST", "/api/v1/session", json.dumps({"name": "admin", "password": token}), {}).has(401)
        refused(ringlet("cql", node.host, node.cql_port, "-e", "SELECT * FROM plant.boiler", "--user", "admin", "--password", token), "password")

        node.mqtt("add", "plant/{sensor}", "--table", "plant.live")
        with Publisher(node, login=("x", token)) as client:
            client.publish("plant/a", {"new": 1})  # changes the schema, after which the login is checked again
            client.publish("plant/a", {"new": 2})
            assert node.values("SELECT new FROM plant.live") == [(1,), (2,)]
            assert not client.closed.is_set()
            done(node.command("token", "revoke", "pump"))
            assert client.closed.wait(PATIENCE)
        node.write(POINT, headers=bearer(token)).has(401)


@test
def restored_device_token():
    """A device token that comes back from a backup writes where its role may, and still cannot do more"""
    with Server(passwords=True) as old, Server(passwords=True) as new:
        old.write(POINT).has(204)
        old.rows("CREATE ROLE sensor WITH LOGIN = true; GRANT ALL ON KEYSPACE plant TO sensor")
        token = new_token(old, "pump", "--device", role="sensor")
        done(old.command("snapshot", "--name", "monday", "--to", old.folder / "usb"))
        done(new.command("restore", "monday", "--from", old.folder / "usb"))
        new.kill()
        new.start()
        assert done(new.command("token", "list")).out.split()[-1] == "device"
        new.write(POINT, headers=bearer(token)).has(204)
        new.write(POINT, "db=other", bearer(token)).has(403)
        new.request("POST", "/api/v1/query", '{"text": "SELECT * FROM plant.boiler"}', bearer(token)).has(403, "device token")


@test
@in_private_network
def device_subnet():
    """The device subnet adds points without TLS, with device tokens alone; other logins, requests and addresses still need TLS"""
    with Server("--device-subnet", "192.0.2.0/29", "--http-listen", ADDRESS, host=ADDRESS, passwords=True) as node:
        refused(ringlet("cql", node.host, node.cql_port, "-e", "SELECT * FROM system.local", *node.login), "TLS")
        node.login += ["--tls-ca", node.ca]
        device, full = new_token(node, "pump", "--device"), new_token(node, "script")
        session = over_tls(node, "POST", "/api/v1/session", json.dumps({"name": ADMIN[0], "password": ADMIN[1]})).has(200)
        cookie = {"Cookie": session.headers["Set-Cookie"].partition(";")[0].removeprefix("__Host-"), "X-Ringlet-Token": session.json()["token"]}
        for request in ALLOWED:
            assert node.request(*request, bearer(device)).status in (200, 201, 204), request
            for headers, status in ((bearer(full), 403), (basic(*ADMIN), 403), (basic("admin", "wrong"), 403), (cookie, 401), ({}, 401)):
                node.request(*request, headers).has(status, "only device tokens")
        probes = ("/ping", "/health", "/ready")
        assert [node.request("GET", path, None, {}).status for path in probes] == [204, 200, 200]
        routes = [route for route in over_tls(node, "GET", "/api/v1/reference").json()["routes"] if route["path"] not in probes]
        for request in [("GET", "/", None), *other_requests(routes)]:
            node.request(*request, bearer(device)).has(308 if request[0] == "GET" else 403, "https://")

        node.mqtt("add", "plant/{sensor}", "--table", "plant.live")
        with Publisher(node, login=("x", device)) as client:
            client.publish("plant/a", "7")
        assert node.values("SELECT value FROM plant.live") == [(7,)]
        assert not any(connects(node, login) for login in (("x", full), ADMIN, None))
        assert connects(node, ("x", full), tls=[node.ca])

        node.kill()
        node.flags[1] = "192.0.2.8/29"
        node.start()
        node.write(POINT, headers=bearer(device)).has(403, "https://")
        over_tls(node, *ALLOWED[0], bearer(device)).has(204)
        assert not connects(node, ("x", device))
        assert connects(node, ("x", device), tls=[node.ca])


@test
def wrong_device_subnet():
    """A node rejects a mistyped device subnet, and one that --insecure-listen would make meaningless"""
    with Folder() as folder:
        for flags, why in ((["192.0.2.0/2"], "beyond its prefix"), (["192.0.2.0/24", "--insecure-listen", "i-accept-the-risk"], "remove one")):
            outcome = ringlet("serve", "--check", "--data", folder, "--device-subnet", *flags)
            assert outcome.code != 0 and why in outcome.err, outcome
