// The query route as a script uses it: bound values, typed rows, lists of writes, and errors that name a field.
import { base, cql, must, same, test } from "./browser.mjs";

const table = "compat_console.scripted";
async function post(body) {
  const answer = await fetch(`${base}/api/v1/query`, { method: "POST", body: typeof body === "string" ? body : JSON.stringify(body) });
  const raw = await answer.text();
  return { status: answer.status, raw, ...JSON.parse(raw) };
}
const insert = `INSERT INTO ${table} (sensor, ts, value) VALUES (?, ?, ?)`;
const create = () => cql(`CREATE TABLE IF NOT EXISTS ${table} (sensor text, ts timestamp, value double, big bigint, tags map<text, int>, PRIMARY KEY (sensor, ts))`);

test("Values are bound by position or by name, stay data, and come back typed with all their digits", async () => {
  await create();
  const sensor = "it's'); DROP TABLE x; --";
  const written = await post(`{"text": "INSERT INTO ${table} (sensor, ts, value, big, tags) VALUES (:s, :at, :v, :big, :tags)",
    "values": {"tags": {"a": 1}, "s": ${JSON.stringify(sensor)}, "at": "2026-01-05T12:00:00Z", "v": null, "big": 9007199254740993}}`);
  same([written.status, written.warnings], [200, []]);
  const read = (format) => post({ text: `SELECT sensor, ts, value, tags, big FROM ${table} WHERE sensor IN ?`, values: [[sensor]], format });
  same((await read("typed")).rows[0].slice(0, 4), [sensor, "2026-01-05T12:00:00.000Z", null, { a: 1 }]);
  must((await read("objects")).raw.includes('"value": null, "tags": {"a": 1}, "big": 9007199254740993}'), (await read("objects")).raw);
  same((await read()).rows[0].slice(3), ["{'a': 1}", "9007199254740993"]);
});

test("A list of writes is stored in order, and its rows are read page by page with bound values", async () => {
  await create();
  const values_list = Array.from({ length: 1500 }, (_, i) => ["paged", 1767600000000 + (i % 30), i]);
  same((await post({ text: insert, values_list })).status, 200);
  const values = [];
  let page_state = null;
  do {
    const page = await post({ text: `SELECT value FROM ${table} WHERE sensor = ?`, values: ["paged"], format: "objects", page_size: 7, page_state });
    values.push(...page.rows.map((row) => row.value));
    page_state = page.page_state;
  } while (page_state);
  same(values, Array.from({ length: 30 }, (_, i) => 1470 + i));
});

test("An error names its field, and a list with a wrong value writes nothing", async () => {
  await create();
  const good = ["checked", 1767600000000, 1];
  for (const [body, field] of [
    [{ query: "SELECT 1" }, "text"],
    [{ text: 1 }, "text"],
    [{ text: insert, values: ["a"] }, "values"],
    [{ text: insert, values: "a" }, "values"],
    [{ text: insert, values: ["a", "yesterday", 1] }, "values[1]"],
    [{ text: insert, values: { sensor: "a", ts: 1 } }, "values.value"],
    [{ text: insert, values: { sensor: "a", ts: 1, value: 1, vlaue: 2 } }, "values.vlaue"],
    [{ text: insert, values_list: [good, ["checked", 1, "warm"]] }, "values_list[1][2]"],
    [{ text: insert, values_list: [["other", 1767600000000, 1], [null, 1, 1]] }, "values_list[1]"],
    [{ text: insert, values: good, values_list: [] }, "values_list"],
    [{ text: `${insert} IF NOT EXISTS`, values_list: [good] }, "values_list"],
    [{ text: insert, values: good, format: "xml" }, "format"],
    [{ text: insert, values: good, page_size: 1.5 }, "page_size"],
    [{ text: insert, values: good, consistency: "MOST" }, "consistency"],
  ]) {
    const refused = await post(body);
    same([refused.status, refused.field, refused.error.includes(`"${field}"`)], [400, field, true]);
  }
  same((await cql(`SELECT * FROM ${table} WHERE sensor = 'checked'`)).rows, []);
  must((await post({ text: insert, values_list: Array(6000).fill(good) })).error.includes("20,000"), "the size of a list has no limit");
  same((await post({ text: "SELECT key FROM system.local", pagesize: 1 })).warnings, ['the unknown field "pagesize" was ignored']);
});

test("A time that looks like seconds since 1970 causes a warning, whether it is bound or written out", async () => {
  await create();
  for (const body of [
    { text: insert, values: ["epoch", 1767600000, 1] },
    { text: insert, values_list: [["epoch", 1767600000, 1], ["epoch", 1767600001, 1]] },
    { text: `INSERT INTO ${table} (sensor, ts) VALUES ('epoch', 1767600000)` },
    { text: `INSERT INTO ${table} JSON '{"sensor": "epoch", "ts": 1767600000}'` },
    { text: "SELECT * FROM scripted WHERE sensor = 'epoch' AND ts > 1767600000", keyspace: "compat_console" },
  ]) {
    const { warnings } = await post(body);
    must(warnings.length === 1 && /^ts: 1767600000 .*1970-01-21.*2026-01-05 08:00/.test(warnings[0]), `${body.text}: ${warnings}`);
  }
  must((await post({ text: insert, values: ["epoch", 1767600000000000, 1] })).warnings[0].includes("microseconds"), "microseconds pass without a warning");
  same((await post({ text: `INSERT INTO ${table} (sensor, ts, big) VALUES ('1767600000', 1767600000000, 1767600000)` })).warnings, []);
});
