// The console as a person uses it, from the first look to a restore, in Chromium.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { connect } from "node:net";
import "./words.mjs";
import "./api.mjs";
import "./scripts.mjs";
import "./charts.mjs";
import "./aggregates.mjs";
import "./planner.mjs";
import "./help_desk.mjs";
import "./series.mjs";
import "./influxql.mjs";
import "./forms.mjs";
import "./imports.mjs";
import "./inputs.mjs";
import "./alerts.mjs";
import "./overview.mjs";
import "./start.mjs";
import "./sites.mjs";
import "./login.mjs";
import "./customers.mjs";
import "./manual.mjs";
import "./guide.mjs";
import "./proxy.mjs";
import "./recovery.mjs";
import { base, browser, complaints, cql, must, open, runAll, same, test } from "./browser.mjs";
import { goTo } from "./nodes.mjs";

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const space = "compat_console";
const hostile = "<img src=x onerror=\"document.title='caught'\">\u202Egnp.exe\n=HYPERLINK(\"//evil\")";
const joined = "👩‍👩‍👧 می‌خواهم"; // with joiners that belong there
const notes = [hostile, joined];
const literal = (text) => `'${text.replace(/'/g, "''")}'`;

await cql(`DROP KEYSPACE IF EXISTS ${space}`);
await cql(`CREATE KEYSPACE ${space} WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}`);
await cql(`CREATE TABLE ${space}.readings (device text, at int, value double, note text, PRIMARY KEY (device, at))`);
await fetch(`${base}/api/v1/snapshots`, { method: "DELETE", body: JSON.stringify({ name: "vor-dem-Ubel" }) });
for (let at = 0; at < 120; at++)
  await cql(`INSERT INTO ${space}.readings (device, at, value, note) VALUES ('kiln-3', ${at}, ${at / 4}, ${literal(notes[at] || "")})`);

async function run(page, text) {
  await page.getByRole("textbox", { name: "CQL" }).fill(text);
  await page.keyboard.press("Control+Enter");
  await page.locator(".result:not([aria-busy])").waitFor();
}

test("Health says how the node is in one sentence, and its charts move", async () => {
  const page = await open("/#/health");
  await page.getByRole("heading", { level: 1 }).waitFor();
  const chart = page.locator(".chart .line").first();
  await chart.waitFor({ state: "attached" }); // a flat line has no height, and counts as hidden
  const before = await chart.getAttribute("d");
  // After five idle minutes the line is flat from end to end, and only a request changes it.
  await cql(`SELECT * FROM ${space}.readings LIMIT 1`);
  await page.waitForFunction((old) => document.querySelector(".chart .line").getAttribute("d") !== old, before);
  must((await page.locator(".checks dd").count()) >= 3, "the checks say too little");
});

test("The charts tell rates, times to answer, errors and flash, for five minutes as for a week", async () => {
  await cql("SELECT * FROM nowhere.at_all").catch(() => {});
  const page = await open("/#/health");
  const reading = (title) => page.locator(".chart", { has: page.getByRole("heading", { name: title, exact: true }) }).locator(".reading");
  for (const title of ["Requests", "Latency", "Errors", "Memory", "Disk", "Flash written"]) await reading(title).waitFor();
  await page.locator(".chart", { hasText: "Errors" }).locator(".line.wrong").first().waitFor({ state: "attached" });
  must(/B in the last day/.test(await reading("Flash written").textContent()), await reading("Flash written").textContent());
  must(/^[1-9][\d,]* in 5 minutes/.test(await reading("Errors").textContent()), await reading("Errors").textContent());
  must(/p50.*p99/.test(await reading("Latency").textContent()), "the lines have no legend");
  must((await page.locator(".chart").first().locator(".times text").count()) >= 2, "there is no time axis");
  for (const span of ["1 hour", "1 day", "7 days", "5 minutes"]) {
    await page.getByText(span, { exact: true }).click();
    await page.locator(".time", { hasText: "to now" }).waitFor();
  }
});

test("An answer that comes late leaves no gap in the charts: the page asks for what it missed", async () => {
  const page = await open("/#/health");
  await page.locator(".chart").first().waitFor();
  await page.route("**/api/v1/history*", async (route) => {
    const answer = await route.fetch(),
      json = await answer.json();
    await route.fulfill({ response: answer, json: { ...json, until_ms: json.until_ms + 30000 } });
  });
  await page.waitForRequest(/history\?step=1&last=300/);
});

test("What the node finds is said in its own words, on every page", async () => {
  const page = await open("/#/health", { before: (p) => p.route("**/api/v1/health", async (route) => {
    const answer = await route.fetch();
    const finding = { level: "bad", code: "disk_full", title: "The disk is full.", since_ms: Date.now() - 60000, means: "m.", todo: "Run `ringlet <b>x</b>` now.", action: null };
    await route.fulfill({ response: answer, json: { ...(await answer.json()), healthy: false, findings: [finding] } });
  }) });
  await page.getByRole("heading", { level: 1, name: "The disk is full." }).waitFor();
  same([await page.locator(".todo").textContent(), await page.locator(".todo code").textContent()], ["Run ringlet <b>x</b> now.", "ringlet <b>x</b>"]);
  await page.goto(`${base}/#/tables`);
  await page.locator(".strip", { hasText: "The disk is full." }).waitFor();
  must((await page.title()).startsWith("The disk is full."), await page.title());
});

test("On a gateway an update is chosen and sent in pieces, and installed then", async () => {
  const sent = [];
  const page = await open("/#/access", { before: (p) => p.route("**/api/v1/firmware**", async (route) => {
    const { pathname, search } = new URL(route.request().url());
    const body = route.request().postDataBuffer();
    if (body) sent.push([pathname + search, body.length]);
    const json = { version: "0.1.0", board: "press", slot: "a", spare: "none", doing: sent.length === 3 ? "about to begin" : "", trouble: "", network: {} };
    await route.fulfill({ json });
  }) });
  await page.getByText("Version 0.1.0 for press runs in slot a.").waitFor();
  await page.getByRole("button", { name: "Install an update…" }).click();
  await page.getByLabel("Update file").setInputFiles({ name: "x.update", mimeType: "application/octet-stream", buffer: Buffer.alloc(600000) });
  await page.getByRole("button", { name: "Install", exact: true }).click();
  await page.getByText("about to begin").waitFor();
  same(sent, [["/api/v1/firmware/update?at=0", 524288], ["/api/v1/firmware/update?at=524288", 75712], ["/api/v1/firmware", 20]]);
});

test("What flows on to another cluster is told with what waits and what was lost, and can be paused", async () => {
  const sent = [];
  const page = await open("/#/flows", { before: (p) => p.route("**/api/v1/uplinks", async (route) => {
    if (route.request().method() === "POST") sent.push(route.request().postDataJSON());
    const uplink = { name: "cloud", state: sent.length > 0 ? "paused" : "waiting", trouble: "no route to host", to: [{ host: "db.example.com", port: 9042 }],
      tables: [{ keyspace: "k", table: "t" }], sent_rows: 12, waiting_rows: 3, waiting_bytes: 2048, keep_bytes: 1 << 30, refused_rows: 0,
      lost_rows: 5, lost_from_ms: Date.now() - 1e9, lost_to_ms: Date.now() - 9e8 };
    await route.fulfill({ json: { uplinks: [uplink] } });
  }) });
  await page.getByRole("heading", { name: "cloud: waiting" }).waitFor();
  await page.getByText("no route to host").waitFor();
  await page.getByText("5 rows written").waitFor();
  await page.getByRole("button", { name: "Pause" }).click();
  await page.getByRole("heading", { name: "cloud: paused" }).waitFor();
  same(sent, [{ name: "cloud", paused: true }]);
});

test("A roll-up is told with how far it is, and with what is in its way", async () => {
  const rollup = { keyspace: "k", table: "t", into: "t_60s", every_seconds: 60, state: "waiting", written_windows: 7, open_windows: 2, trouble: "there is no table k.t" };
  const page = await open("/#/flows", { before: (p) => p.route("**/api/v1/rollups", (route) => route.fulfill({ json: { rollups: [rollup] } })) });
  await page.getByRole("heading", { name: "k.t_60s: waiting" }).waitFor();
  await page.getByText("7 windows written").waitFor();
  await page.getByText("there is no table k.t").waitFor();
});

test("A gateway's network is changed from the page, and kept by who reaches it then", async () => {
  const orders = [];
  const page = await open("/#/access", { before: (p) => p.route("**/api/v1/firmware", async (route) => {
    if (route.request().method() === "POST") orders.push(route.request().postDataJSON());
    const network = { name: "press-7", address: "", router: "", dns: "", time: "" }, onTrial = orders.length === 1;
    const json = { version: "0.1.0", board: "press", slot: "a", spare: "none", doing: onTrial ? "trying" : "", trouble: "", network, network_on_trial: onTrial };
    await route.fulfill({ json });
  }) });
  await page.getByRole("button", { name: "Change network settings…" }).click();
  same(await page.getByLabel("Host name").inputValue(), "press-7");
  await page.getByLabel("IP address").fill(" 192.168.1.20/24");
  await page.getByRole("button", { name: "Apply" }).click();
  await page.getByRole("button", { name: "Confirm the new network settings" }).click();
  await page.getByRole("button", { name: "Change network settings…" }).waitFor();
  same(orders, [{ action: "network", network: { name: "press-7", address: "192.168.1.20/24", router: "", dns: "", time: "" } }, { action: "keep" }]);
});

test("Nothing loads from elsewhere, and what was loaded once is kept", async () => {
  const answer = await fetch(base + "/");
  const policy = answer.headers.get("content-security-policy");
  must(policy.includes("default-src 'none'") && policy.includes("frame-ancestors 'none'"), policy);
  same(answer.headers.get("cache-control"), "no-cache");
  const script = /src="([^"]+console.js)"/.exec(await answer.text())[1];
  const kept = await fetch(`${base}/${script}`);
  must(kept.headers.get("cache-control").includes("immutable"), "scripts are asked for again");
  same(kept.headers.get("x-content-type-options"), "nosniff");
});

test("A statement typed with the help of completion answers rows, and says where the time went", async () => {
  const page = await open("/#/query");
  const pad = page.getByRole("textbox", { name: "CQL" });
  await pad.fill("");
  await pad.pressSequentially(`SELECT * FROM ${space}.re`);
  await page.getByRole("option", { name: `${space}.readings` }).waitFor();
  await pad.press("Tab");
  same(await pad.inputValue(), `SELECT * FROM ${space}.readings`);
  same(await page.getByLabel("Trace").isChecked(), false);
  await page.getByLabel("Trace").check();
  await pad.press("Control+Enter");
  await page.getByText("The first 100 rows", { exact: true }).waitFor();
  await page.getByRole("button", { name: "More rows" }).click();
  await page.getByText("120 rows").waitFor();
  await page.getByRole("tab", { name: "Trace" }).click();
  must((await page.locator(".waterfall tbody tr").count()) > 1, "the trace is empty");
  const [file] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Save for OpenTelemetry" }).click()]);
  const [span] = JSON.parse(readFileSync(await file.path(), "utf8")).resourceSpans[0].scopeSpans[0].spans;
  must(/^[0-9a-f]{32}$/.test(span.traceId) && span.events.length > 1, JSON.stringify(span));
});

test("An error is marked where it is", async () => {
  const page = await open("/#/query");
  await run(page, "SELECT *\nFORM nothing");
  await page.getByRole("alert").filter({ hasText: "FORM" }).waitFor();
  same(await page.locator(".editor .wrong").textContent(), "FORM");
  await run(page, `SELECT at,\n vale FROM ${space}.readings`);
  await page.getByRole("alert").filter({ hasText: "vale" }).waitFor();
  same(await page.locator(".editor .wrong").textContent(), "vale");
});

test("On a phone, what completes a long line stays within the page", async () => {
  const page = await open("/#/query", { width: 360, height: 740 });
  const pad = page.getByRole("textbox", { name: "CQL" });
  await pad.fill("");
  await pad.pressSequentially("SELECT keyspace_name, table_name FROM system_vir");
  await page.getByRole("option").first().waitFor();
  const { x, width } = await page.getByRole("listbox").boundingBox();
  must(x >= 0 && x + width <= 360, `it reaches from ${x} to ${x + width}`);
  same(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0);
});

test("Every table can be found from everywhere, the node's own telemetry too", async () => {
  const page = await open("/#/log");
  await page.locator(".log li").first().waitFor();
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search" }).fill("telemetry.lat");
  await page.getByRole("option", { name: "telemetry.latest" }).click();
  await page.getByRole("heading", { name: "telemetry.latest" }).waitFor();
});

test("A link brings a text into the editor, and nothing runs before the reader starts it", async () => {
  const page = await open("/#/query");
  await page.getByRole("textbox", { name: "CQL" }).fill("SELECT my_own_text");
  const asked = [];
  page.on("request", (request) => request.method() !== "GET" && asked.push(request.postData()));
  const text = `CREATE TABLE ${space}.by_a_link (id int PRIMARY KEY)`;
  await page.goto(`${base}/#/query/${encodeURIComponent(text)}`);
  await page.getByText("This text came from a link.").waitFor();
  same(await page.getByRole("textbox", { name: "CQL" }).inputValue(), text);
  await page.waitForResponse("**/api/v1/history*"); // the page has had the time to do more
  same(asked, []);
  await page.goto(`${base}/#/health`);
  await page.goto(`${base}/#/query`);
  same(await page.getByRole("textbox", { name: "CQL" }).inputValue(), "SELECT my_own_text");
  await page.goto(`${base}/#/query/${encodeURIComponent(text)}`);
  await page.getByText("This text came from a link.").waitFor();
  await page.getByRole("button", { name: "Run" }).click();
  await page.getByText("Done in").waitFor();
});

test("What was typed is there again, but no password", async () => {
  const page = await open("/#/query");
  const pad = page.getByRole("textbox", { name: "CQL" });
  for (const [typed, found] of [["SELECT draft", "SELECT draft"], ["ALTER ROLE nobody WITH PASSWORD = 'not to be seen'", "-- The latest"]]) {
    await pad.fill(typed);
    await page.keyboard.press("Control+Enter");
    await page.getByRole("alert").first().waitFor();
    await page.goto(`${base}/#/tables`);
    await page.getByRole("heading", { name: "Tables" }).waitFor();
    await page.goto(`${base}/#/query`);
    must((await pad.inputValue()).startsWith(found), await pad.inputValue());
  }
  must(!(await page.evaluate(() => JSON.stringify(localStorage))).includes("seen"), "the browser keeps a password");
});

test("Each tab has its own draft, and the history tells how many rows there were", async () => {
  await cql(`CREATE TABLE ${space}.hundred (id int PRIMARY KEY)`);
  for (let id = 0; id < 100; id++) await cql(`INSERT INTO ${space}.hundred (id) VALUES (${id})`);
  const context = await browser.newContext(),
    tabs = [await open("/#/query", { context }), await open("/#/query", { context })];
  const pad = (tab) => tab.getByRole("textbox", { name: "CQL" });
  for (const [i, tab] of tabs.entries()) await pad(tab).fill(`SELECT tab_${i}`);
  await goTo(tabs[0], "System", "Log");
  await goTo(tabs[0], "Data", "Query");
  same(await pad(tabs[0]).inputValue(), "SELECT tab_0");
  same(await pad(await open("/#/query", { context })).inputValue(), "SELECT tab_1");
  await run(tabs[0], `SELECT * FROM ${space}.hundred`);
  await tabs[0].locator(".past small", { hasText: ", 100 rows" }).waitFor();
});

test("The tables show their oldest data, their retention and when the disk is full", async () => {
  await cql(`CREATE TABLE ${space}.limited (id int PRIMARY KEY) WITH retention = {'max_age': '30d'}`);
  await cql(`INSERT INTO ${space}.limited (id) VALUES (1) USING TIMESTAMP ${(Date.now() - 5 * 86400000) * 1000}`);
  const page = await open("/#/tables");
  await page.getByText(/The disk has .* free\. At the recent write rate/).waitFor();
  await page.getByRole("searchbox").fill(`${space}.limited`);
  await page.getByRole("row", { name: /limited.*5 d/ }).getByRole("link").click();
  await page.getByText(/30 d.*kept at most/).waitFor();
  await cql(`CREATE KEYSPACE ${space}_kept WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1} AND retention = {'max_age': '9d'}`);
  await cql(`CREATE TABLE ${space}_kept.limited (id int PRIMARY KEY) WITH retention = {'keyspace': true}`);
  await page.goto(page.url().replace(space, `${space}_kept`));
  await page.reload();
  await page.getByText(/9 d.*kept at most by the keyspace/).waitFor();
  await page.getByRole("button", { name: "Retention" }).click();
  await page.getByText("Saving gives it limits of its own").waitFor();
  await cql(`DROP KEYSPACE ${space}_kept`);
});

// The node waits ten seconds for a body, so these requests begin before all tests.
const stalled = ["/api/v1/query", "/write?db=stalled"].map((path) => {
  const socket = connect(Number(new URL(base).port), new URL(base).hostname);
  socket.write(`POST ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 50\r\n\r\nm`);
  return socket.toArray().then((parts) => parts.join("").split(" ")[1], String);
});
test("A request whose body stalls gets a status, which makes a writer try again", async () => same(await Promise.all(stalled), ["408", "503"]));

test("The first table is made where its keyspace is there already", async () => {
  const page = await open("/#/tables");
  await page.getByRole("link", { name: "Create a table" }).click();
  await page.getByRole("textbox", { name: "CQL" }).press("Control+Enter");
  await page.getByText("Done in").last().waitFor();
  same(await page.getByRole("alert").count(), 0);
});

test("Of several statements each outcome is shown, and where in the whole text one is wrong", async () => {
  const page = await open("/#/query");
  await run(page, `SELECT at FROM ${space}.readings LIMIT 2;\nSELECT note FROM ${space}.readings LIMIT 1;\nSELEC 1;\nSELECT 2`);
  await page.getByText("4 statements: 2 done, 1 failed, 1 not run").waitFor();
  same(await page.getByRole("grid").count(), 2);
  must((await page.getByRole("alert").textContent()).startsWith("line 3:0"), await page.getByRole("alert").textContent());
  same(await page.locator(".editor .wrong").textContent(), "SELEC");
});

test("A table that was made is offered at once", async () => {
  const page = await open("/#/query");
  await run(page, `CREATE TABLE ${space}.made (id int PRIMARY KEY); INSERT INTO ${space}.made (id) VALUES (7); SELECT * FROM ${space}.made`);
  await page.getByRole("gridcell", { name: "7" }).waitFor();
  const pad = page.getByRole("textbox", { name: "CQL" });
  await pad.fill("");
  await pad.pressSequentially(`SELECT * FROM ${space}.ma`);
  await page.getByRole("option", { name: `${space}.made` }).waitFor();
});

test("What would drop a table asks first", async () => {
  const page = await open("/#/query");
  await page.getByRole("textbox", { name: "CQL" }).fill(`DROP TABLE ${space}.made`);
  await page.keyboard.press("Control+Enter");
  await page.getByRole("dialog").getByText("You can restore it under Backups for 24 hours").waitFor();
  await page.getByRole("dialog").getByRole("button", { name: "Close" }).click();
  await cql(`SELECT * FROM ${space}.made`);
});

test("Hostile values are text, in a cell and whole; what a script needs to be written is left alone", async () => {
  const page = await open("/#/query");
  await run(page, `SELECT note FROM ${space}.readings WHERE device = 'kiln-3' AND at = 0`);
  const cell = page.getByRole("gridcell").first();
  must((await cell.textContent()).includes("<img src=x"), await cell.textContent());
  same(await cell.locator(".unseen").allTextContents(), ["U+202E", "\\n"]);
  same(await page.locator("img[src=x]").count(), 0);
  await cell.dblclick();
  await page.getByRole("dialog").locator(".whole").filter({ hasText: "gnp.exe" }).waitFor();
  await page.keyboard.press("Escape");
  await run(page, `SELECT note FROM ${space}.readings WHERE device = 'kiln-3' AND at = 1`);
  same(await page.getByRole("gridcell").first().textContent(), joined);
});

test("All rows are saved, not only those in sight, and as the reader wants them", async () => {
  await cql(`INSERT INTO ${space}.readings (device, at, note) VALUES ('sheet', 1, '=1+1')`);
  const page = await open("/#/query");
  await run(page, `SELECT at, note FROM ${space}.readings`);
  const saved = async (kind) => {
    await page.getByRole("button", { name: "Save…" }).click();
    await page.getByRole("radio", { name: kind }).check();
    const [file] = await Promise.all([page.waitForEvent("download"), page.keyboard.press("Enter")]);
    return readFileSync(await file.path(), "utf8");
  };
  const rows = JSON.parse(await saved("JSON"));
  same([rows.length, rows.find((row) => row.note === "=1+1")], [121, { at: 1, note: "=1+1" }]);
  must((await saved("CSV Exact values")).includes('"=1+1"'), "the text is changed");
  must((await saved("CSV for a spreadsheet")).includes("\"'=1+1\""), "a formula is let through");
});

test("A node that is gone is told with its icon and for how long, and found again", async () => {
  const page = await open("/#/health");
  await page.locator(".chart").first().waitFor();
  const gone = "**/api/**";
  await page.route(gone, (route) => route.abort());
  await page.getByText(/for ([2-9]|\d\d) seconds/).waitFor();
  must(await page.locator(".brand img").evaluate((image) => image.naturalWidth > 0), "the icon is broken");
  await page.unroute(gone);
  await page.getByRole("heading", { name: "The console cannot reach the node." }).waitFor({ state: "detached" });
  complaints.length = 0; // the browser's, about each request
});

test("A table is found, opened, and read page by page", async () => {
  const page = await open("/#/tables");
  await page.getByRole("searchbox").fill("CONSOLE.read");
  await page.locator("a", { hasText: `${space}.readings` }).click();
  await page.getByText("The first 100 rows").waitFor();
  await page.getByRole("button", { name: "More rows" }).click();
  await page.getByText("121 rows", { exact: true }).waitFor();
  await page.getByRole("tab", { name: "Columns" }).click();
  await page.getByRole("row", { name: "device text partition key" }).waitFor();
  await page.getByRole("button", { name: "Definition" }).click();
  await page.getByRole("dialog").waitFor();
  await page.goBack();
  await page.getByRole("heading", { name: "Tables" }).waitFor();
  same(await page.getByRole("dialog").count(), 0);
});

test("A snapshot is taken, and a table that was emptied comes back from it", async () => {
  const page = await open("/#/backups");
  await page.getByRole("button", { name: "Take a snapshot" }).click();
  await page.getByLabel("Name").fill("vor dem Übel");
  await page.getByRole("button", { name: "Take snapshot" }).click();
  const line = page.getByRole("listitem").filter({ hasText: "vor-dem-Ubel" });
  await line.waitFor();
  await cql(`TRUNCATE ${space}.readings`);
  await line.getByRole("button", { name: "Restore" }).click();
  await page.getByRole("dialog").getByLabel("Tables", { exact: true }).selectOption(`${space}.readings`);
  await page.getByText("Restore as a new table").click();
  await page.getByRole("dialog").getByRole("button", { name: "Restore" }).click();
  await page.getByText("Restored vor-dem-Ubel: 1 table").waitFor();
  same((await cql(`SELECT count(*) FROM ${space}.readings_restored`)).rows, [["121"]]);
  await line.getByRole("button", { name: "Delete" }).click();
  await page.getByRole("button", { name: "Delete snapshot" }).click();
  await line.waitFor({ state: "detached" });
});

test("What the node kept by itself stands together by table, and only a snapshot of everything is a way back", async () => {
  for (let n = 0; n < 3; n++) {
    await cql(`INSERT INTO ${space}.hundred (id) VALUES (1)`);
    await cql(`TRUNCATE ${space}.hundred`);
  }
  const page = await open("/#/backups", { before: (p) => p.route("**/api/v1/snapshots", async (route) => {
    const answer = await route.fetch(),
      json = await answer.json();
    await route.fulfill({ response: answer, json: { ...json, snapshots: json.snapshots.filter((s) => !s.whole) } });
  }) });
  await page.getByRole("heading", { name: "There is no full snapshot yet." }).waitFor();
  const group = page.getByRole("listitem").filter({ has: page.getByRole("heading", { name: `${space}.hundred, before it was truncated` }) });
  same(await group.count(), 1);
  await group.getByText("2 older snapshots").click();
  same(await group.getByRole("button", { name: "Restore" }).count(), 3);
});

test("Backups says so when a snapshot is not on every node", async () => {
  const nodes = [{ address: "10.0.0.1", state: "whole" }, { address: "10.0.0.2", state: "silent" }];
  const snapshots = [{ name: "down", taken_ms: Date.now(), whole: false, files: 1, bytes: 1, alone_bytes: 0, tables: [], nodes }];
  const page = await open("/#/backups", { before: (p) => p.route("**/api/v1/snapshots", async (route) => {
    await route.fulfill({ json: { ...(await (await route.fetch()).json()), snapshots } });
  }) });
  await page.getByRole("heading", { name: "No full snapshot is confirmed on every node." }).waitFor();
});

test("The keys of the latency chart are squares, which cannot be read as minus signs", async () => {
  const page = await open("/#/health");
  await page.locator(".reading .key").first().waitFor();
  same(await page.evaluate(() => [...document.querySelectorAll(".reading .key")].map((key) => key.offsetWidth / key.offsetHeight)), [1, 1]);
});

test("The log goes on by itself", async () => {
  const page = await open("/#/log");
  await page.locator(".log li").first().waitFor();
  await cql("CREATE TABLE compat_console.told_by_the_log (id int PRIMARY KEY)");
  await page.locator(".log li", { hasText: "told_by_the_log" }).waitFor();
});

test("Every view fits a phone, in the dark, and has nothing that a screen reader cannot tell", async () => {
  for (const [width, height, scheme] of [
    [360, 740, "dark"],
    [1280, 800, "light"],
  ]) {
    const page = await open("/", { width, height, scheme });
    await page.getByRole("heading", { level: 1 }).waitFor();
    await page.evaluate(axe);
    for (const view of ["latest", "health", "alerts", "ring", "tables", "query", "flows", "backups", "access", "log", "manual/tutorial"]) {
      await page.goto(`${base}/#/${view}`);
      await page.waitForFunction((name) => document.body.dataset.at === name, view.split("/")[0]);
      const over = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
      must(over <= 0, `${view} is ${over} px wider than ${width}`);
      const findings = await page.evaluate(async () => {
        const { violations } = await window.axe.run(document, { resultTypes: ["violations"] });
        return violations.map((v) => `${v.id}: ${v.nodes[0].html}`);
      });
      same(findings, []);
    }
  }
});

await runAll();
