// From a file of readings to a live chart, for every layout of a time series, and the charts of query results.
import { base, cql, must, open, same, test } from "./browser.mjs";
import { call, inspect, query, until, withNodes } from "./nodes.mjs";
import { timeTicks, valueTicks } from "./web/scales.js";

const minute = 60000,
  hour = 60 * minute,
  day = 24 * hour,
  space = "compat_console";
const tablePath = (...name) => `/#/tables/${encodeURIComponent(JSON.stringify(name))}`;
const legend = (page, name) => page.locator(".line-keys button", { hasText: name });
const settled = (page, state = "Live") => page.locator(".chart-state", { hasText: state }).waitFor();
const ended = /^Last reading \d+ \w+ 202[56]/;
const pointsDrawn = async (page) => (await page.locator(".canvas .trace").first().getAttribute("d")).split(/[ML]/).length - 1;
const chooseRange = async (page, name, state) => {
  await page.getByRole("radio", { name, exact: true }).check();
  await settled(page, state);
};
async function insertAll(text, rows) {
  for (let at = 0; at < rows.length; at += 3000) await query(text, { values_list: rows.slice(at, at + 3000) });
}

// Three days of three boilers that heat by day, a reading every two minutes.
function boilerFile(end) {
  const lines = ["Sensor,Time,Temperature"];
  for (let boiler = 1; boiler <= 3; boiler++)
    for (let n = 2160; n > 0; n--) {
      const heating = 1 / (1 + Math.exp(-6 * Math.sin((n / 720) * 2 * Math.PI + boiler * 0.7))),
        ripple = Math.sin(n / (2 + boiler)) * heating * 1.3 + Math.sin(n * n) * 0.4;
      lines.push(`boiler-${boiler},${new Date(end - n * 2 * minute).toISOString()},${(38 + 9 * boiler + (22 - 3 * boiler) * heating + ripple).toFixed(1)}`);
    }
  return { name: "readings.csv", mimeType: "text/csv", buffer: Buffer.from(lines.join("\r\n")) };
}

test("An empty node gets a CSV file in the browser, lists its series, and draws them in a chart that follows new readings", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      page = await open(url + "/");
    await page.getByRole("button", { name: "Import a file" }).click();
    await page.getByLabel("File", { exact: true }).setInputFiles(boilerFile(Date.now()));
    await page.getByLabel("Keyspace").fill("plant");
    await page.getByText("6,480 rows").waitFor();
    await inspect(page, "upload");
    await page.getByRole("button", { name: "Import", exact: true }).click();
    await page.locator(".series .spark").nth(2).waitFor();
    same((await query("SELECT count(*) FROM plant.readings", {}, url)).rows, [[6480]]);
    const write = (value) => query("INSERT INTO plant.readings (sensor, time, temperature) VALUES ('boiler-2', ?, ?)", { values: [Date.now(), value] }, url);
    await write(71.25);
    await page.getByRole("row", { name: /boiler-2.*71\.25/ }).waitFor();
    await inspect(page, "series");

    await page.getByRole("link", { name: "boiler-2" }).click();
    await settled(page);
    await chooseRange(page, "1 h");
    await write(72.75);
    await legend(page, "72.75").waitFor();
    must((await page.locator(".canvas .times text").count()) >= 4 && (await page.locator(".canvas .values text").count()) >= 3, "an axis has too few labels");

    await page.getByRole("link", { name: "plant.readings" }).click();
    for (const boiler of [1, 2, 3]) await page.getByRole("checkbox", { name: `Compare boiler-${boiler}` }).check();
    await page.getByRole("button", { name: "Chart 3 series" }).click();
    await chooseRange(page, "All");
    await page.locator("#notice").evaluate((notice) => notice.replaceChildren());
    await inspect(page, "chart");
    const address = page.url();
    for (const [name, options] of Object.entries({ dark: { scheme: "dark" }, tablet: { width: 730, height: 900 }, phone: { width: 360, height: 740, scheme: "dark" } })) {
      const other = await open(address, options);
      await settled(other);
      await inspect(other, `chart-${name}`);
      await other.getByRole("link", { name: "plant.readings" }).click();
      await other.locator(".series .spark").nth(2).waitFor();
      await inspect(other, `series-${name}`);
      await other.close();
    }
    await legend(page, "boiler-1").click();
    same(await page.locator(".canvas .colour-0 .trace").getAttribute("d"), "");
  }));

test("A year of readings is drawn from a few hundred buckets that keep a spike, and zooming ends at single readings", async () => {
  const end = Date.UTC(2025, 11, 31),
    rows = Array.from({ length: 365 * 24 }, (_, n) => ["host=<b>a", end - n * hour, n === 4000 ? 900 : n % 24]);
  await cql(`CREATE TABLE ${space}.year (series text, time timestamp, nanos int, host text STATIC, load int, other double, PRIMARY KEY (series, time, nanos))`);
  await insertAll(`INSERT INTO ${space}.year (series, time, nanos, load) VALUES (?, ?, 0, ?)`, rows);
  const page = await open(tablePath(space, "year"));
  let received = 0;
  page.on("response", async (response) => {
    const { lines = [] } = response.url().endsWith("/chart") ? await response.json().catch(() => ({})) : {};
    received += lines.flatMap(({ points }) => points).length;
  });
  await page.getByRole("row", { name: /host=<b>a 0 3\d Dec 2025/ }).getByRole("link").click();
  await settled(page, ended);
  await chooseRange(page, "All", ended);
  await page.getByText("Each point is the mean of 1 day").waitFor();
  await until("the points are counted", async () => received >= 365);
  same([await pointsDrawn(page), await page.locator(".canvas .values text").last().textContent(), received < 2000], [365, "1,000", true]);
  await page.locator(".canvas").press("ArrowLeft");
  await page.locator(".canvas").press("ArrowLeft");
  await legend(page, "11.50 to 23").waitFor(); // the mean of whole numbers keeps its fraction

  const box = await page.locator(".canvas").boundingBox();
  await page.mouse.move(box.x + box.width * 0.53, box.y + 50);
  await page.mouse.down();
  await page.mouse.move(box.x + box.width * 0.59, box.y + 50);
  await page.mouse.up();
  await settled(page, "Zoomed");
  await page.getByText("Each point is one reading.").waitFor();
  const before = await pointsDrawn(page);
  await page.getByRole("button", { name: "Zoom in" }).click();
  await settled(page, "Zoomed");
  must(Math.abs((await pointsDrawn(page)) - before / 2) <= 1, `${before} points became ${await pointsDrawn(page)}`);
  await page.getByRole("button", { name: "Query" }).click();
  await page.getByRole("button", { name: "Run" }).click();
  await page.getByText(/The chart has all 2\d\d rows/).waitFor();
});

test("A boolean column is charted as 1 and 0, as single readings and as means", async () => {
  await cql(`CREATE TABLE ${space}.doors (door text, ts timestamp, open boolean, PRIMARY KEY (door, ts))`);
  await insertAll(`INSERT INTO ${space}.doors (door, ts, open) VALUES ('front', ?, ?)`, Array.from({ length: 365 * 4 }, (_, n) => [Date.UTC(2025, 0, 1) + n * 6 * hour, n % 4 === 3]));
  const page = await open(tablePath(space, "doors"));
  await page.getByRole("row", { name: /front true/ }).getByRole("link").click();
  await chooseRange(page, "All", ended);
  await page.locator(".canvas").press("ArrowLeft");
  await legend(page, "0.250 to 1").waitFor();
  await chooseRange(page, "7 d", ended);
  same(await pointsDrawn(page), 29);
  await inspect(page, "boolean");
  await page.getByRole("button", { name: "Query" }).click();
  await page.getByRole("button", { name: "Run" }).click();
  await page.getByText("The chart has all 29 rows").waitFor();
});

test("An integer field and the sibling column with its fractions are one line", async () => {
  await cql(`CREATE TABLE ${space}.split (series text, time timestamp, nanos int, v bigint, "v::float" double, PRIMARY KEY (series, time, nanos))`);
  const values = (n) => (n < 360 * 4 ? [7, null] : n % 2 === 0 ? [2, 2] : [null, 2.5]);
  await insertAll(`INSERT INTO ${space}.split (series, time, nanos, v, "v::float") VALUES ('a', ?, 0, ?, ?)`, Array.from({ length: 365 * 4 }, (_, n) => [Date.UTC(2025, 0, 1) + n * 6 * hour, ...values(n)]));
  const page = await open(tablePath(space, "split"));
  await page.getByRole("row", { name: /a 2\.5/ }).getByRole("link").click();
  await chooseRange(page, "All", ended);
  same([await pointsDrawn(page), await page.getByText("v::float").count()], [365, 0]);
  await page.locator(".canvas").press("ArrowLeft");
  await legend(page, "2.252 to 2.5").waitFor();
  await chooseRange(page, "7 d", ended);
  same(await pointsDrawn(page), 29);
});

test("A long range of dense readings comes from the table's roll-up", async () => {
  const end = Date.UTC(2025, 5, 1),
    rows = [["a", end - 20 * day, 1], ...Array.from({ length: 1200 }, (_, n) => ["a", end + n * 1000, 5])];
  await cql(`CREATE TABLE ${space}.dense (sensor text, ts timestamp, value double, PRIMARY KEY (sensor, ts))`);
  await insertAll(`INSERT INTO ${space}.dense (sensor, ts, value) VALUES (?, ?, ?)`, rows);
  await call(base, "/api/v1/rollups", { keyspace: space, table: "dense", every_seconds: 3600, keep: ["avg", "min", "max"] });
  await until("the roll-up is filled", async () => (await call(base, "/api/v1/rollups")).rollups.some((one) => one.state === "up to date" && one.written_windows === 2));
  const page = await open(tablePath(space, "dense"));
  await page.getByRole("link", { name: "a", exact: true }).click();
  await chooseRange(page, "30 d", ended);
  await page.getByText("come from the roll-up dense_3600s").waitFor();
  same(await pointsDrawn(page), 2);
  await fetch(`${base}/api/v1/rollups`, { method: "DELETE", body: JSON.stringify({ keyspace: space, table: "dense_3600s" }) });
});

test("A series may span a partition for each day, be named by a clustering column, and have time UUIDs", async () => {
  await cql(`CREATE TABLE ${space}.days (site int, day date, sensor text, at timeuuid, v float, PRIMARY KEY ((site, day), sensor, at))
    WITH CLUSTERING ORDER BY (sensor DESC, at DESC)`);
  const times = Array.from({ length: 1440 }, (_, n) => Date.UTC(2025, 2, 1) + n * 3 * minute);
  const rows = ["a", "b"].flatMap((sensor) => times.map((at, n) => [new Date(at).toISOString().slice(0, 10), sensor, at, sensor === "a" ? n : -n]));
  await insertAll(`INSERT INTO ${space}.days (site, day, sensor, at, v) VALUES (7, ?, ?, maxTimeuuid((timestamp) ?), ?)`, rows);
  const page = await open(tablePath(space, "days"));
  await page.getByRole("row", { name: /7 \/ b -1,439/ }).waitFor();
  same(await page.locator(".series tbody tr").count(), 2);
  await page.getByRole("searchbox").fill("/ A");
  await page.getByRole("link", { name: "7 / a" }).click();
  await chooseRange(page, "All", ended);
  same(await pointsDrawn(page), 3 * 24 * 6);
  await chooseRange(page, "1 d", ended);
  same(await pointsDrawn(page), 481);
});

test("A result with a time and a number is a chart with a line for each series, and other results have none", async () => {
  await cql(`CREATE TABLE ${space}.mixed (sensor text, ts timestamp, value double, note text, PRIMARY KEY (sensor, ts))`);
  const rows = ["a", "b"].flatMap((sensor) => Array.from({ length: 600 }, (_, n) => [sensor, Date.UTC(2025, 0, 1) + n * minute, n === 3 ? "NaN" : Math.sin(n / 40), `note ${n}`]));
  await insertAll(`INSERT INTO ${space}.mixed (sensor, ts, value, note) VALUES (?, ?, ?, ?)`, rows);
  const page = await open("/#/query"),
    run = async (text) => {
      await page.getByRole("textbox", { name: "CQL" }).fill(text);
      await page.keyboard.press("Control+Enter");
      await page.locator(".result:not([aria-busy]) [role=tab]").first().waitFor();
    };
  await run(`SELECT * FROM ${space}.mixed /* ${"a long line wraps ".repeat(8)} */`);
  await page.getByText("The chart has all 1,200 rows.").waitFor();
  same([await page.locator(".line-keys bdi").allTextContents(), await pointsDrawn(page)], [["a", "b"], 599]);
  same(await page.getByRole("textbox", { name: "CQL" }).evaluate((field) => field.scrollWidth - field.clientWidth), 0);
  await inspect(page, "query");
  await run(`SELECT ts, note FROM ${space}.mixed`);
  same(await page.getByRole("tab").allTextContents(), ["Rows"]);
});

test("The rows of a table are filtered by their partition key", async () => {
  await cql(`CREATE TABLE ${space}.filtered (id int PRIMARY KEY, v text)`);
  await insertAll(`INSERT INTO ${space}.filtered (id, v) VALUES (?, ?)`, [[1, "one"], [2, "two"]]);
  const page = await open(tablePath(space, "filtered"));
  for (const [typed, shown] of [["x", /The filter does not fit id/], ["2", "1 row"]]) {
    await page.getByLabel("Filter by id").fill(typed);
    await page.keyboard.press("Enter");
    await page.getByText(shown).waitFor();
  }
  same(await page.getByRole("gridcell").allTextContents(), ["2", "two"]);
});

test("Axes have round labels that enclose any values", () => {
  for (const [low, high] of [[0, 0], [5, 5], [-3.2, 7], [1e-9, 3e-9], [1e9, 1e9 + 2], [-1e300, 1e300], [0.1, 0.30000000000000004]]) {
    const ticks = valueTicks(low, high, 5);
    must(ticks[0].at <= low && ticks.at(-1).at >= high && ticks.length <= 8 && new Set(ticks.map((tick) => tick.label)).size === ticks.length, JSON.stringify(ticks));
  }
  for (let span = 10; span < 1e15; span *= 3) {
    const ticks = timeTicks(1767600000123, 1767600000123 + span, 8);
    must(ticks.length >= 2 && ticks.length <= 9, `${ticks.length} labels for ${span} ms`);
  }
});
