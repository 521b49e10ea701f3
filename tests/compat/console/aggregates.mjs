// Charts that group series and choose an aggregate, and how silence looks.
import { base, cql, must, open, same, test } from "./browser.mjs";
import { inspect, onDarkPhone, query } from "./nodes.mjs";
import { literal } from "./web/cql.js";
import { day, hour, minute } from "./web/scales.js";
import { paceOf, runsOf, silenceOf } from "./web/silence.js";

/** @typedef {import("playwright-core").Page} Page */

const space = "compat_console";
const address = (/** @type {string} */ view, /** @type {unknown[]} */ ...parts) => `${base}/#/${view}/${encodeURIComponent(JSON.stringify([space, ...parts]))}`;
const write = async (/** @type {string[]} */ lines) => same((await fetch(`${base}/write?db=${space}&precision=ms`, { method: "POST", body: lines.join("\n") })).status, 204);
/** @type {(page: Page, part: string) => Promise<string[]>} */
async function legend(page, part) {
  await page.locator(".chart-state", { hasText: /Live|Last reading|Not updating/ }).waitFor();
  same(await page.getByRole("alert").allTextContents(), []);
  return page.locator(`.line-keys ${part}`).allTextContents();
}

test("Silence is measured against a series' own pace, and breaks its line", () => {
  const after = (/** @type {number[]} */ [quiet, pace]) => silenceOf({ newest: -quiet, pace }, 0);
  same([[4 * minute, 1000], [2.5 * hour, hour], [2.5 * hour, minute], [9 * day, day], [Infinity, 0], [-day, 0]].map(after), ["", "", "silent for 2 h", "silent for 9 d", "", ""]);
  same(paceOf([0, day, day + 10, day + 20, day + 30]), 10);
  const runs = (/** @type {number[]} */ times, known = {}) => runsOf(times.map((at) => ({ at })), known).map((run) => run.length);
  same([runs([0, 1, 3, 4, 5, 6, 11, 12, 13, 14]), runs([0, 1, 90]), runs([0, 90], { pace: 1 }), runs([0, 60, 180], { pace: 1, interval: 60 })], [[6, 4], [2, 1], [1, 1], [2, 1]]);
});

test("A constant cannot end its statement", () => {
  same([literal("it's"), literal("-1.5e-3", "double"), literal("1; DROP", "int"), literal("1--", "int")], ["'it''s'", "-1.5e-3", "'1; DROP'", "'1--'"]);
});

test("A silent series says so in the list and the legend, on an axis that runs to now, until it reports again", async () => {
  const now = Date.now(),
    ages = Array.from({ length: 300 }, (_, n) => n);
  const line = (/** @type {string} */ name, /** @type {number} */ age) => `cold,unit=${name} t=${(name === "fridge" ? 4 : -18) + Math.sin(age / 9)} ${now - age * minute}`;
  await write([...ages.map((age) => line("fridge", age)), ...ages.filter((age) => age > 150 && (age < 200 || age > 204)).map((age) => line("freezer", age))]);
  const page = await open(address("tables", "cold"), { width: 360, height: 740, scheme: "dark" });
  await page.getByRole("row", { name: /freezer.*silent for 2 h/ }).getByRole("link").click();
  same(await legend(page, ".silence"), ["silent for 2 h"]);
  const trace = page.locator(".canvas .trace"),
    width = () => page.evaluate(() => document.querySelector(".canvas .trace").getBBox().width);
  same([(await trace.getAttribute("d")).match(/M/g).length, (await width()) < 180], [2, true]);
  await inspect(page, "silent-phone");
  await page.getByLabel("End at the last reading").press("Space");
  must((await width()) > 250, "the readings do not fill the chart");

  await page.goto(address("chart", "cold", [["unit=freezer"], ["unit=fridge"]], []));
  await page.getByText("Live, 1 silent").waitFor();
  await page.getByRole("radio", { name: "1 h" }).check();
  same(await legend(page, "button"), ["unit=freezersilent for 2 h", "unit=fridge4"]);
  await write([line("freezer", 0)]);
  await page.getByRole("button", { name: /^unit=freezer -18$/ }).waitFor();
});

test("A chart groups by a tag with each aggregate, lists groups without readings, and hands over its statement", async () => {
  const start = Math.floor(Date.now() / hour) * hour - 3 * hour,
    [tag, room] = ['"<i>room', "<b>it's;--?"];
  const meter = (/** @type {string} */ tags, /** @type {number[]} */ values) => values.map((value, i) => `meters,${tags} kwh=${value}i ${start + (i + 1) * minute}`);
  await write([...meter(`${tag}=${room},unit=0`, [1, 2, 10]), ...meter(`${tag}=${room},unit=1`, [20, 24, 3, 6]), `meters,${tag}=attic,unit=2 kwh=5i ${start - 3 * day}`]);
  await write([3, 4, 5, 6, 7, 8].flatMap((unit) => meter(`unit=${unit}`, [unit])));
  const page = await open(address("tables", "meters"));
  await page.getByRole("button", { name: "Chart by tag" }).click();
  await page.getByRole("radio", { name: "1 d" }).check();
  await page.getByLabel("Window").selectOption("15 minutes");
  same([await legend(page, "bdi"), (await legend(page, ".silence"))[1]], [[room, "attic", `(no ${tag})`], "silent for 3 d"]);
  const expected = { Mean: "9.429", Minimum: "1", Maximum: "24", Count: "7", "Last value": "6", Median: "6", "95th percentile": "24", Increase: "19", "Sum of readings": "66" };
  for (const [label, value] of Object.entries(expected)) {
    await page.getByLabel("Aggregate").selectOption({ label });
    same([label, ...(await legend(page, "b")).slice(0, 2)], [label, value, ""]);
  }
  await page.getByLabel("Group by").selectOption("unit");
  same(await legend(page, "b"), ["13", "53", "", "3", "4", "5", "6", "7"]);
  await page.getByLabel("Groups").selectOption("9 to 9 of 9");
  await page.reload();
  same(await legend(page, "b"), ["8"]);
  await page.goto(address("chart", "meters", [[`${tag}=${room},unit=1`]], [], { aggregate: "sum", window: 15 * minute }));
  await page.getByRole("button", { name: /^kwh 53/ }).waitFor();
  await page.getByRole("button", { name: "Query" }).click();
  await page.getByRole("button", { name: "Run" }).click();
  await page.getByRole("gridcell", { name: /^53(\.0)?$/ }).waitFor();
});

test("Aggregates cover partitions by day, descending time UUIDs and booleans, in the browser's time zone", async () => {
  await cql(`CREATE TABLE ${space}.pumps (site int, day date, pump text, at timeuuid, runs boolean, PRIMARY KEY ((site, day), pump, at)) WITH CLUSTERING ORDER BY (pump ASC, at DESC)`);
  const rows = [["a", "01T23:10", true], ["a", "02T01:00", true], ["b", "02T02:00", true], ["a", "02T03:00", false]];
  const values_list = rows.map(([pump, at, runs]) => [`2025-03-${at.slice(0, 2)}`, pump, Date.parse(`2025-03-${at}Z`), runs]);
  await query(`INSERT INTO ${space}.pumps (site, day, pump, at, runs) VALUES (7, ?, ?, maxTimeuuid((timestamp) ?), ?)`, { values_list });
  const page = await open(address("chart", "pumps", [["7", "a"]], [], { window: day }), { zone: "Europe/Berlin" });
  for (const [by, label, values] of [["No grouping", "Sum of readings", ["2"]], ["pump", "Last value", ["0", "1"]], ["site", "Mean", ["0.75"]], ["All series as one", "Last value", ["0"]]]) {
    await page.getByLabel("Group by").selectOption(by);
    await page.getByLabel("Aggregate").selectOption({ label });
    same([by, await legend(page, "b"), await page.locator(".chart-state").textContent()], [by, values, "Last reading 2 Mar 2025, 04:00"]);
  }
});

test("The legend has the last reading instead of the last bucket's mean, and Chart by tag starts with the key", async () => {
  await cql(`CREATE TABLE ${space}.freezers (room text, ts timestamp, door text, temp double, PRIMARY KEY (room, ts))`);
  const end = Math.floor(Date.now() / hour) * hour - minute,
    values_list = Array.from({ length: 2000 }, (_, age) => [end - age * minute, age === 0 ? -7.125 : -21 + Math.sin(age / 20)]);
  await query(`INSERT INTO ${space}.freezers (room, ts, door, temp) VALUES ('cellar', ?, 'closed', ?)`, { values_list });
  const page = await open(address("chart", "freezers", [["cellar"]], []));
  await page.getByRole("radio", { name: "7 d" }).check();
  await page.getByText("Each point is the mean of 30 minutes").waitFor();
  same(await legend(page, "b"), ["-7.125"]);
  await inspect(page, "last-reading");
  await cql(`INSERT INTO ${space}.freezers (room, ts, door, temp) VALUES ('shop', ${end}, 'open', 4)`);
  await page.goto(address("tables", "freezers"));
  await page.getByRole("button", { name: "Chart by tag" }).click();
  same([await legend(page, "bdi"), await page.getByLabel("Group by").locator("option").allTextContents()], [["cellar", "shop"], ["room", "door", "All series as one"]]);
});

test("Daily totals are bars from zero, and the unfinished day is marked", async () => {
  const now = Date.UTC(2026, 0, 20, 10);
  await write([10, 6].flatMap((kw, hall) => Array.from({ length: 240 }, (_, age) => `energy,hall=${hall} kwh=${9000 - kw * age} ${now - age * hour}`)));
  const before = (/** @type {Page} */ fresh) => fresh.clock.setFixedTime(now),
    page = await open(address("chart", "energy", [], [], { aggregate: "increase", window: day }), { zone: "UTC", before });
  await page.getByRole("radio", { name: "7 d" }).check();
  same(await legend(page, ".at-cursor"), ["110so far", "66so far"]);
  const bars = await page.locator(".colour-0 .bars").evaluateAll((paths) => paths.map((path) => path.getAttribute("d").split("Z").length - 1));
  same([bars, await page.locator(".canvas .values text").first().textContent()], [[7, 1], "0"]);
  await inspect(page, "bars");
  await onDarkPhone(page, "bars");
  await page.locator(".canvas").press("ArrowLeft");
  await page.locator(".canvas").press("ArrowLeft");
  same(await legend(page, ".at-cursor"), ["240", "144"]);
});
