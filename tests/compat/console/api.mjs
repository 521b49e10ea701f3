// The requests behind the page, as a script makes them.
import { base, cql, must, same, test } from "./browser.mjs";

const ask = async (path, { method = "GET", body, headers } = {}) => {
  const answer = await fetch(base + path, { method, headers, body: body === undefined ? undefined : JSON.stringify(body) });
  return { status: answer.status, headers: answer.headers, ...(await answer.json().catch(() => ({}))) };
};
const query = (text, more) => ask("/api/v1/query", { method: "POST", body: { text, ...more } });

test("A statement answers each value as text, so that no number loses its digits", async () => {
  await cql("CREATE TABLE compat_console.kinds (id int PRIMARY KEY, big bigint, exact decimal, raw blob, many list<int>, day date, gone text)");
  await cql("INSERT INTO compat_console.kinds (id, big, exact, raw, many, day) VALUES (1, 9007199254740993, 1.10, 0xcafe, [1, 2], '2026-12-17')");
  const { columns, rows } = await cql("SELECT id, big, exact, raw, many, day, gone FROM compat_console.kinds");
  same(columns[4], { name: "many", type: "list<int>" });
  same(rows, [["1", "9007199254740993", "1.10", "0xcafe", "[1, 2]", "2026-12-17", null]]);
});

test("Pages follow each other by their state, and an answer's size is bounded", async () => {
  const first = await query("SELECT column_name FROM system_schema.columns", { page_size: 10 });
  same(first.rows.length, 10);
  const second = await query("SELECT column_name FROM system_schema.columns", { page_size: 10, page_state: first.page_state });
  must(second.rows.length === 10 && JSON.stringify(second.rows) !== JSON.stringify(first.rows), "the second page is the first");
  same((await query("SELECT * FROM system.local", { page_size: 1001 })).status, 400);
  for (const page_state of ["zz", "ffffffffff"]) same((await query("SELECT * FROM system.local", { page_state })).status, 400);
});

test("An error says in which line and column it is, and what was wrong with the request", async () => {
  const { status, line, column } = await query("SELECT *\n FORM x");
  same([status, line, column], [400, 2, 1]);
  same((await query("SELECT * FROM system.local", { consistency: "MOST" })).status, 400);
  same((await ask("/api/v1/query", { method: "POST", body: [] })).status, 400);
});

test("A table that is there already is a conflict, not a failure of the node", async () => {
  const make = () => query("CREATE TABLE compat_console.twice (id int PRIMARY KEY)");
  same([(await make()).status, (await make()).status], [200, 409]);
});

test("A pasted statement may have a megabyte, and no more", async () => {
  same((await query(`SELECT key FROM system.local -- ${"x".repeat(900000)}`)).status, 200);
  same((await query(`-- ${"x".repeat(1100000)}`).catch(() => ({ status: 413 }))).status, 413);
});

test("Another page may not change anything, and a name that could be pointed here is refused", async () => {
  const flush = (headers) => ask("/api/v1/flush", { method: "POST", body: { keyspace: "compat_console" }, headers });
  same((await flush({ Origin: "http://127.0.0.1:1" })).status, 403);
  same((await flush({ "Sec-Fetch-Site": "cross-site" })).status, 403);
  same((await flush({ Origin: base })).status, 200);
});

test("How the node is can be asked with a login and without, and by charts", async () => {
  const health = await ask("/api/v1/health");
  must(health.healthy && health.checks.length >= 4 && health.findings.every((f) => f.level !== "bad"), JSON.stringify(health));
  for (const finding of health.findings) same(finding.manual, `troubleshooting.md#${finding.code}`);
  const probe = await fetch(`${base}/healthz`);
  same([probe.status, await probe.json()], [200, { healthy: true }]);
  same((await fetch(`${base}/readyz`)).status, 200);
  const { step_seconds, series, flash_days } = await ask("/api/v1/history?step=1&last=3");
  must(step_seconds === 1 && series.requests.length <= 3 && flash_days.at(-1).total > 0, "the history lacks something");
  same((await ask("/api/v1/history?step=7")).status, 400);
});

test("Tables are sorted, found and cut by the node", async () => {
  const all = await ask("/api/v1/tables");
  same(all.found, all.tables.length);
  const some = await ask("/api/v1/tables?find=CONSOLE.r&sort=rows&count=1");
  must(some.tables.length === 1 && some.tables[0].table.startsWith("r"), JSON.stringify(some));
  same((await ask("/api/v1/tables?sort=beauty")).status, 400);
});

test("A snapshot says what deleting it would free", async () => {
  await cql("CREATE TABLE compat_console.freed (id int PRIMARY KEY, v text)");
  await cql(`INSERT INTO compat_console.freed (id, v) VALUES (1, '${"v".repeat(5000)}')`);
  const scope = { keyspace: "compat_console", table: "freed" };
  await ask("/api/v1/snapshots", { method: "POST", body: { name: "freed", ...scope } });
  const freed = async () => (await ask("/api/v1/snapshots")).snapshots.find((s) => s.name === "freed").alone_bytes;
  same(await freed(), 0);
  await ask("/api/v1/snapshots", { method: "POST", body: { auto_hours: 0 } });
  await cql("TRUNCATE compat_console.freed");
  must((await freed()) > 0, "nothing would be freed");
  await ask("/api/v1/snapshots", { method: "POST", body: { auto_hours: 24 } });
  await ask("/api/v1/snapshots", { method: "DELETE", body: { name: "freed" } });
});
