// Charts follow the node's description of a table, correct its readings and save reports.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { base, cql, open, same, test } from "./browser.mjs";
import { call, inspect, onDarkPhone, press, query, submit, until, withNodes } from "./nodes.mjs";
import { cellFor } from "./web/correction.js";
import { day, hour } from "./web/scales.js";

/** @typedef {import("playwright-core").Page} Page */

const space = "compat_console",
  start = Date.UTC(2025, 0, 1);
const address = (/** @type {string} */ view, /** @type {unknown[]} */ ...parts) => `${base}/#/${view}/${encodeURIComponent(JSON.stringify([space, ...parts]))}`;
const settled = (/** @type {Page} */ page) => page.locator(".chart-state", { hasText: "Last reading" }).waitFor();
const pointsDrawn = async (/** @type {Page} */ page) => (await page.locator(".canvas .trace").first().getAttribute("d")).split(/[ML]/).length - 1;

test("The schema describes each table's readings, and continues from a name", async () => {
  await cql(`CREATE TABLE ${space}.described (id int, month int, at timestamp, n int, v boolean, "v::float" double, PRIMARY KEY ((id, month), at, n))`);
  const [{ table, series }] = (await call(base, `/api/v1/schema?from=${space}.described`)).tables;
  same([table, series.key, series.buckets, series.time, series.undecided], ["described", ["id"], ["month"], "at", ["n"]]);
  same(series.fields, [{ name: "v", column: "v", numbers: ["v::float", "v"], others: [] }]);
});

test("A hub's chart joins overlapping buckets and all columns of a field, and keeps channels apart", async () => {
  await cql(`CREATE TABLE ${space}.sharded (site text, shard int, at timestamp, channel int, v text, "v::boolean" boolean, "v::float" double,
    PRIMARY KEY ((site, shard), at, channel)) WITH series = {'key': 'site, channel'}`);
  const rows = Array.from({ length: 1200 }, (_, n) => [n % 3, start + n * hour, 1, ...(n < 1190 ? [true, null] : [null, n])]);
  await query(`INSERT INTO ${space}.sharded (site, shard, at, channel, "v::boolean", "v::float") VALUES ('north', ?, ?, ?, ?, ?)`, { values_list: [...rows, [0, start, 2, null, -5]] });
  const page = await open(address("tables", "sharded"));
  await page.getByRole("row", { name: /north \/ 2 -5/ }).waitFor();
  await page.getByRole("row", { name: /north \/ 1 1,199/ }).getByRole("link").click();
  for (const [name, points] of [["All", 600], ["1 d", 25]]) {
    await page.getByRole("radio", { name, exact: true }).check();
    await settled(page);
    same([name, await pointsDrawn(page)], [name, points]);
  }
  await press(page, "Query");
  await press(page, "Run");
  await page.getByText("The chart has all 25 rows").waitFor();
  await page.getByRole("textbox", { name: "CQL" }).fill(`SELECT * FROM ${space}.sharded`);
  await press(page, /^Run/);
  await page.getByText("The chart has all 1,201 rows").waitFor();
  same([await page.locator(".line-keys bdi").allTextContents(), await pointsDrawn(page)], [["north / 1", "north / 2"], 1200]);
});

test("A roll-up stands in for a field of several columns in buckets, and is itself one line for each aggregate", async () => {
  await cql(`CREATE TABLE ${space}.varied (id int, week int, at timestamp, v boolean, "v::float" double, PRIMARY KEY ((id, week), at))`);
  const values_list = [[0, start - 20 * day, true, null], ...Array.from({ length: 1200 }, (_, n) => [3, start + n * 1000, ...(n % 2 ? [null, 5] : [false, null])])];
  await query(`INSERT INTO ${space}.varied (id, week, at, v, "v::float") VALUES (1, ?, ?, ?, ?)`, { values_list });
  await call(base, "/api/v1/rollups", { keyspace: space, table: "varied", every_seconds: 3600, keep: ["avg", "min", "max"] });
  await until("the roll-up is filled", async () => (await call(base, "/api/v1/rollups")).rollups.some((one) => one.state === "up to date" && one.written_windows === 2));
  const page = await open(address("chart", "varied", [["1"]], []));
  await page.getByRole("radio", { name: "30 d" }).check();
  await page.getByText("come from the roll-up varied_3600s").waitFor();
  await settled(page);
  await page.locator(".canvas").press("ArrowLeft");
  same([await pointsDrawn(page), await page.locator(".at-cursor > :not(.silence)").allTextContents()], [2, ["2.5", "0 to 5"]]);
  await page.goto(address("tables", "varied_3600s"));
  await page.getByRole("row", { name: /1 2\.5/ }).waitFor();
  same((await page.getByLabel("Column", { exact: true }).locator("option").allTextContents()).sort(), ["samples", "v_avg", "v_max", "v_min"]);
  await fetch(`${base}/api/v1/rollups`, { method: "DELETE", body: JSON.stringify({ keyspace: space, table: "varied_3600s" }) });
});

test("A corrected value goes only into columns that can hold it", () => {
  const cells = (/** @type {string} */ typed) => ["double", "float", "tinyint", "boolean"].map((type) => cellFor({ type }, typed) ?? "-").join(" ");
  same(["1.0", "false", "128", "2.5", "1e60", "1,5", ""].map(cells), ["1.0 1.0 1 true", "0 0 0 false", "128 128 - -", "2.5 2.5 - -", "1e60 - - -", "- - - -", "- - - -"]);
});

test("A chart changes a spike, and deletes a reading from all columns of its field and nothing else", async () => {
  const table = `${space}.spiky`,
    spike = start + 601 * hour,
    last = start + 1199 * hour;
  await cql(`CREATE TABLE ${table} (series text, time timestamp, nanos int, temp bigint, "temp::float" double, volt double, PRIMARY KEY (series, time, nanos))`);
  const values_list = Array.from({ length: 1200 }, (_, n) => [start + n * hour, ...Array(2).fill(n === 601 ? 85 : -20 + (n % 2)), n === 601 ? 3 : null]);
  await query(`INSERT INTO ${table} (series, time, nanos, temp, "temp::float", volt) VALUES ('room=it''s', ?, 7, ?, ?, ?) USING TTL 9000`, { values_list });
  const rowAt = async (/** @type {number} */ at, more = "") => (await query(`SELECT temp, "temp::float", volt${more} FROM ${table} WHERE series = 'room=it''s' AND time = ${at}`)).rows;
  const page = await open(address("chart", "spiky", [["room=it's"]], ["temp"]));
  async function openSpike() {
    await settled(page);
    const { width } = await page.locator(".canvas").boundingBox();
    await page.locator(".canvas").click({ position: { x: width / 2, y: 30 } });
    await press(page, "Correct this reading");
  }
  await openSpike();
  same(await page.getByLabel("Value", { exact: true }).inputValue(), "85.0");
  await inspect(page, "correction");
  await page.getByLabel("Value", { exact: true }).fill("40.5");
  await submit(page, "Save");
  const [[whole, fraction, volt, ttl]] = await rowAt(spike, ', ttl("temp::float")');
  same([whole, fraction, volt, ttl > 0], [null, 40.5, 3, true]);
  await openSpike();
  await submit(page, "Delete");
  same(await rowAt(spike), [[null, null, 3]]);

  await page.getByRole("radio", { name: "1 d", exact: true }).check();
  await settled(page);
  for (const key of ["Escape", "ArrowLeft", "Enter"]) await page.locator(".canvas").press(key);
  await page.locator("#notice").evaluate((notice) => notice.replaceChildren());
  await onDarkPhone(page, "selected-point");
  await page.keyboard.press("Enter");
  await submit(page, "Delete");
  same([await rowAt(last), (await query(`SELECT count(*) FROM ${table}`)).rows], [[], [[1199]]]);
});

test("A chart saves a month's report, and no file if the report fails halfway", async () => {
  const body = ["küche", "shop"].flatMap((room, i) => Array.from({ length: 45 }, (_, n) => `billed,room=${room} kwh=${100 + n * (i + 2)} ${start + n * day}`)).join("\n");
  await fetch(`${base}/write?db=${space}&precision=ms`, { method: "POST", body });
  const page = await open(address("chart", "billed", [["room=küche"]], [], { aggregate: "increase" }), { zone: "Europe/Berlin" });
  async function saved() {
    const [file] = await Promise.all([page.waitForEvent("download"), submit(page, "Save CSV")]);
    return [file.suggestedFilename(), readFileSync(await file.path(), "utf8")];
  }
  await settled(page);
  await press(page, "Report…");
  await page.getByLabel("One line per").selectOption("Month");
  await inspect(page, "report");
  same(await saved(), ["billed-kwh-increase-2025-02.csv", "\uFEFFtime (Europe/Berlin),room=küche\n2025-02-01 00:00:00,28\n"]);

  await press(page, "Report…");
  await page.getByLabel("Period").selectOption("Other dates");
  for (const label of ["First day", "Last day"]) await page.getByLabel(label).fill("2025-01-31");
  await page.getByLabel("Series", { exact: true }).selectOption("All of the table");
  await onDarkPhone(page, "report");
  await page.route("**/api/v1/report", (route) => route.fulfill({ body: "time (UTC),a\nERROR: the report is incomplete: no quorum\n" }), { times: 1 });
  await press(page, "Save CSV");
  await page.getByText("was not saved: no quorum").waitFor();
  same((await saved())[1], "\uFEFFtime (Europe/Berlin),room=küche,room=shop\n2025-01-31 00:00:00,2,3\n");
});

test("A report from the console has several fields, rounded and with decimal commas", async () => {
  const body = [0, 1].map((n) => `rounded,room=a kwh=1.256,water=${n} ${start + (40 + n) * day}`).join("\n");
  await fetch(`${base}/write?db=${space}&precision=ms`, { method: "POST", body });
  const page = await open(address("chart", "rounded", [["room=a"]], [], {}), { zone: "Europe/Berlin" });
  await settled(page);
  await press(page, "Report…");
  await page.getByLabel("One line per").selectOption("Month");
  await page.getByText("More columns").click();
  await page.getByRole("dialog").getByRole("checkbox", { name: "water" }).check();
  await page.getByLabel("Numbers").selectOption("comma");
  await page.getByLabel("Decimal places").selectOption("2");
  await inspect(page, "report-fields");
  const [file] = await Promise.all([page.waitForEvent("download"), submit(page, "Save CSV")]);
  same(readFileSync(await file.path(), "utf8"), "\uFEFFtime (Europe/Berlin);room=a kwh;room=a water\n2025-02-01 00:00:00;1,26;0,5\n");
});

test("The Query view asks before InfluxQL deletes", async () => {
  await fetch(`${base}/write?db=${space}`, { method: "POST", body: "doomed v=1" });
  const page = await open("/#/query");
  await page.getByRole("radio", { name: "InfluxQL" }).check();
  await page.getByLabel("Database").selectOption(space);
  await page.getByRole("textbox", { name: "InfluxQL" }).fill("/* old */ delete FROM doomed");
  await press(page, /^Run/);
  await page.getByRole("dialog").waitFor();
  same((await query(`SELECT v FROM ${space}.doomed`)).rows, [[1]]);
  await Promise.all([page.waitForResponse((response) => /delete/.test(response.request().postData() ?? "")), submit(page, "Delete")]);
  same((await query(`SELECT v FROM ${space}.doomed`)).rows, []);
});

test("A report needs SELECT and a quorum, and only a role with MODIFY is offered corrections", () =>
  withNodes(async ({ folder, start: startNode }) => {
    const password = "long enough";
    writeFileSync(join(folder, "password"), password, { mode: 0o600 });
    const { url, peerPort } = await startNode("127.0.0.1", ["--admin-password-file", join(folder, "password")]);
    /** @type {(role: string, path: string, body?: object) => Promise<Response>} */
    const as = (role, path, body) => fetch(`${url}/api/v1/${path}`, { method: body ? "POST" : "GET", body: JSON.stringify(body), headers: { Authorization: `Basic ${btoa(`${role}:${password}`)}` } });
    const run = async (/** @type {string} */ text) => same([text, (await as("admin", "query", { text, consistency: "ALL" })).status], [text, 200]),
      report = (more = {}) => as("reader", "report", { keyspace: "k", table: "t", month: "2025-01", every: "1mo", ...more });
    const { token } = await (await as("admin", "invitations", {})).json(),
      second = await startNode("127.0.0.2", ["--join", `127.0.0.1:${peerPort}`, "--token", token]);
    await until("the ring has two nodes", async () => (await (await as("admin", "ring")).json()).nodes.filter(({ state }) => state === "up").length === 2);
    await run("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}");
    await run("CREATE TABLE k.t (s int, at timestamp, v int, PRIMARY KEY (s, at))");
    await run(`INSERT INTO k.t (s, at, v) VALUES (1, ${start}, 5)`);
    await run(`CREATE ROLE reader WITH LOGIN = true AND PASSWORD = '${password}'`);
    same((await report()).status, 403);
    await run("GRANT SELECT ON k.t TO reader");
    const whole = "time (UTC),s=1\n2025-01-01 00:00:00,5\n";
    same(await (await report()).text(), whole);
    for (const role of ["reader", "admin"]) same((await (await as(role, "schema?keyspace=k")).json()).tables[0].may_modify, role === "admin");
    await second.kill();
    await until("the quorum is missed", async () => (await (await report({ consistency: "quorum" })).json()).error.includes("--consistency one"));
    same((await (await report()).text()).startsWith(`${whole}WARNING: this report comes from one copy`), true);
    same(await (await report({ consistency: "one" })).text(), whole);
  }));
