"""What InfluxDB's clients ask before they write. The requests of devices and home automation are imitated from their sources."""

import json
from urllib.parse import urlencode

from influxdb_client import BucketRetentionRules, InfluxDBClient
from influxdb_client.rest import ApiException
from kit import Reply, Server, basic
from suite import done, test


def influxql(node: Server, method: str, statement: str, headers: dict[str, str] | None = None) -> Reply:
    return node.request(method, "/query?" + urlencode({"q": statement}), headers=headers)


def databases(node: Server, method: str = "GET", headers: dict[str, str] | None = None) -> list[str]:
    return [name for name, in influxql(node, method, "SHOW DATABASES;", headers).has(200).json()["results"][0]["series"][0]["values"]]


@test
def devices_start() -> None:
    """Tasmota, the Arduino client and openHAB pass their checks without a login, and `u` and `p` count before a header."""
    with Server(passwords=True) as node:
        assert node.request("GET", "/ping?verbose=true", headers={}).has(200).json()["version"].startswith("1.")
        node.request("GET", "/ping?verbose=false", headers={}).has(204)
        assert node.request("GET", "/health", headers={}).has(200).json()["status"] == "pass"
        assert node.request("GET", "/ready", headers={}).has(200).json()["status"] == "ready"
        node.write("m v=0 0").has(204)
        node.rows("CREATE ROLE plug WITH LOGIN = true AND PASSWORD = 'secret'; GRANT MODIFY ON KEYSPACE plant TO plug")
        node.write("m v=1 1", "db=plant&u=plug&p=secret", {"Authorization": "Token secret"}).has(204)
        node.write("other v=1 1", "db=plant&u=plug&p=secret").has(403, "plug")
        node.write("m v=2 2", "db=plant&u=root&p=root", basic("plug", "secret")).has(204)
        node.write("m v=3 3", "db=plant&u=plug&p=wrong", {"Authorization": "Token wrong"}).has(401)
        assert node.values("SELECT v FROM plant.m") == [(0.0,), (1.0,), (2.0,)]


@test
def version_1_clients_start() -> None:
    """ioBroker finds or creates its database, a GET creates nothing, and other statements say what to do."""
    with Server() as node:
        assert "iobroker" not in databases(node) and "system" not in databases(node)
        influxql(node, "GET", 'create database "iobroker"').has(405, "POST")
        influxql(node, "GET", 'SHOW RETENTION POLICIES ON "iobroker"').has(200, "database not found")
        influxql(node, "POST", 'create database "iobroker"').has(200)
        influxql(node, "GET", 'create database "iobroker"').has(200)
        influxql(node, "POST", "CREATE DATABASE home WITH NAME autogen").has(200)
        assert {"home", "iobroker"} <= set(databases(node)) and databases(node, "POST") == databases(node)
        policies = influxql(node, "GET", 'SHOW RETENTION POLICIES ON "iobroker"').has(200).json()["results"][0]["series"][0]
        assert dict(zip(policies["columns"], policies["values"][0], strict=True)).items() >= {"duration": "0s", "default": True}.items()
        influxql(node, "GET", 'ALTER RETENTION POLICY "autogen" ON "iobroker" DURATION 60s').has(405, "retention with CQL")
        influxql(node, "GET", "DELETE FROM m").has(405, "POST")
        influxql(node, "POST", "CREATE DATABASE brief WITH DURATION 1y").has(400, "such as 30d")
        assert "brief" not in databases(node)


@test
def version_2_clients_start() -> None:
    """InfluxDB's Python client takes the steps of ioBroker's start, and sets retention unless that shortens it."""
    with Server() as node, InfluxDBClient(f"http://{node.host}:{node.http_port}", "unused", org="my home") as client:
        assert client.ready().status == "ready" and client.health().status == "pass"
        organization, = client.organizations_api().find_organizations(org="my home")
        buckets = client.buckets_api()
        assert organization.name == "my home" and buckets.find_bucket_by_name("io-broker") is None
        created = buckets.create_bucket(bucket_name="io-broker")
        assert buckets.create_bucket(bucket_name="io-broker").id == buckets.find_bucket_by_name("io-broker").id == created.id
        assert buckets.find_bucket_by_id(created.id).retention_rules == []
        assert created.id in [bucket.id for bucket in buckets.find_buckets_iter(org_id=organization.id)]
        node.request("POST", "/api/v2/write?bucket=io-broker", 'lamp,from=hue value=1,a"b=2').has(204)
        for function, names in (("tagKeys", ["from"]), ("fieldKeys", ['a"b', "value"])):
            tables = client.query_api().query(f'import "influxdata/influxdb/schema" schema.{function}(bucket: "io-broker")')
            assert [record.get_value() for record in tables[0]] == names
        created.retention_rules = [BucketRetentionRules(every_seconds=3600)]
        for refused, advice in ((lambda: buckets.update_bucket(created), "ALTER KEYSPACE"),
                                (lambda: buckets.create_bucket(bucket_name="io-broker", retention_rules=created.retention_rules), "shorten"),
                                (lambda: client.query_api().query("buckets()"), "read with CQL")):
            try:
                refused()
                raise AssertionError("the request succeeded")
            except ApiException as error:
                assert error.status == 400 and advice in error.message, error
        brief = buckets.create_bucket(bucket_name="brief", retention_rules=created.retention_rules)
        brief.retention_rules[0].every_seconds *= 2
        assert buckets.update_bucket(brief).retention_rules[0].every_seconds == 7200
        for body in ("", "[]", '{"name": 1}', '{"name": "a", "retentionRules": [{"everySeconds": "1"}]}'):
            node.request("POST", "/api/v2/buckets", body).has(400)


@test
def listings_follow_permissions() -> None:
    """A role sees only the databases and buckets in which it has a permission, and creates none without one."""
    with Server(passwords=True) as node:
        for database in ("plant", "one_table", "hidden"):
            node.write("m v=1 1", f"db={database}").has(204)
        node.rows("CREATE ROLE plug WITH LOGIN = true; GRANT MODIFY ON KEYSPACE plant TO plug; GRANT MODIFY ON one_table.m TO plug")
        token = {"Authorization": "Token " + done(node.command("token", "create", "plug", "--role", "plug")).out.strip()}
        assert databases(node, headers=token) == ["one_table", "plant"]
        assert [bucket["name"] for bucket in node.request("GET", "/api/v2/buckets", headers=token).json()["buckets"]] == ["one_table", "plant"]
        hidden = node.request("GET", "/api/v2/buckets?name=hidden").json()["buckets"][0]["id"]
        node.request("GET", f"/api/v2/buckets/{hidden}", headers=token).has(404)
        node.request("POST", "/api/v2/query", 'import "influxdata/influxdb/schema"\nschema.fieldKeys(bucket: "hidden")', token).has(404)
        node.request("POST", "/api/v2/buckets", json.dumps({"name": "new"}), token).has(403)
        for path in ("/query?q=SHOW+DATABASES", "/api/v2/orgs", "/api/v2/buckets"):
            node.request("GET", path, headers={}).has(401)


@test
def refused_table_gets_no_keyspace() -> None:
    """A write that may create no table leaves no empty keyspace behind."""
    with Server("--ingest-tables-max", 0) as node:
        node.write("m v=1").has(400, "--ingest-tables-max")
        assert "plant" not in databases(node)
