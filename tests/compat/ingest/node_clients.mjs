// node_clients.mjs CLIENT URL TOKEN START: one Node.js client makes its start-up calls and writes four readings, half a minute apart.
// Any error that the client reports ends the program with a failure. node_clients.py checks the rows.
import assert from "node:assert/strict";
import { once } from "node:events";

const [name, url, token, start] = process.argv.slice(2);
const readings = [20, 21, 22.5, 23.5].map((temp, index) => ({ temp, time: new Date(Number(start) + index * 30_000) }));

/**
 * @param {4 | 5} protocolVersion
 * @returns {Promise<void>}
 */
async function mqttJs(protocolVersion) {
  const { connectAsync } = await import("mqtt");
  const topic = `plant/${name}`;
  const will = { topic, payload: '{"temp": -1}', qos: 1, retain: true, properties: { willDelayInterval: 0 } };
  const client = await connectAsync(url, { protocolVersion, username: "writer", password: token, will, reconnectPeriod: 0 }, false);
  client.on("error", assert.ifError);
  client.on("message", () => assert.fail("a message was delivered"));
  const [granted] = await client.subscribeAsync("plant/#", { qos: 1 });
  assert.ok(granted.qos <= 1, `the subscription got the code ${granted.qos}`);
  for (const [index, reading] of readings.entries()) await client.publishAsync(topic, JSON.stringify(reading), { qos: Math.min(index, 2) });
  await client.unsubscribeAsync("plant/#");
  client.stream.destroy(); // Without a DISCONNECT packet, a broker would publish the will.
  await once(client, "close");
}

/** @returns {Promise<void>} */
async function influx() {
  const { InfluxDB } = await import("influx");
  const { hostname, port } = new URL(url);
  const client = new InfluxDB({ host: hostname, port: Number(port), username: "writer", password: token, database: "plant" });
  assert.ok((await client.ping(60_000))[0].online);
  assert.ok(!(await client.getDatabaseNames()).includes("plant"));
  await client.createDatabase("plant");
  assert.ok((await client.getDatabaseNames()).includes("plant"));
  await client.createRetentionPolicy("month", { duration: "30d", replication: 1, isDefault: true });
  assert.equal((await client.showRetentionPolicies()).find((policy) => policy.default).duration, "720h0m0s");
  await client.writeMeasurement("boiler", readings.map(({ temp, time }) => ({ tags: { site: "north" }, fields: { temp }, timestamp: time })));
  const rows = await client.query("SELECT temp FROM boiler WHERE site = $site", { placeholders: { site: "north" } });
  assert.deepEqual(rows.map(({ temp, time }) => ({ temp, time: new Date(time) })), readings);
  const [means, none] = await client.query(["SELECT mean(temp) FROM month.boiler GROUP BY site", "SELECT * FROM missing"]);
  assert.deepEqual([means.group({ site: "north" })[0].mean, none.length], [21.75, 0]);
  assert.deepEqual([await client.getMeasurements(), await client.getSeries()], [["boiler"], ["boiler,site=north"]]);
  await assert.rejects(client.query("SELECT nothing(temp) FROM boiler"), /undefined function/);
}

/** @returns {Promise<void>} */
async function influxdbClient() {
  const { InfluxDB, Point } = await import("@influxdata/influxdb-client");
  const { BucketsAPI, HealthAPI, OrgsAPI, PingAPI } = await import("@influxdata/influxdb-client-apis");
  const client = new InfluxDB({ url, token, timeout: 60_000 });
  await new PingAPI(client).getPing();
  assert.equal((await new HealthAPI(client).getHealth()).status, "pass");
  const orgID = (await new OrgsAPI(client).getOrgs({ org: "home" })).orgs[0].id;
  const buckets = new BucketsAPI(client);
  assert.deepEqual((await buckets.getBuckets({ orgID, name: "plant" })).buckets, []);
  await buckets.postBuckets({ body: { orgID, name: "plant", retentionRules: [{ type: "expire", everySeconds: 30 * 86400 }] } });
  const writer = client.getWriteApi("home", "plant").useDefaultTags({ site: "north" });
  writer.writePoints(readings.map(({ temp, time }) => new Point("boiler").floatField("temp", temp).timestamp(time)));
  await writer.close();
}

await { mqtt311: () => mqttJs(4), mqtt5: () => mqttJs(5), influx, "influxdb-client": influxdbClient }[name]();
