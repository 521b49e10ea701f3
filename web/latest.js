// The latest readings of the user's tables, a few series of each. A node without such tables offers the ways to get data in.
//
// Requests go one after the other. The page shows a limited number of tables and series, and reads a few of them each second.
import { firingIn, isAbout } from "./alert_rules.js";
import { firingStrip } from "./alerts.js";
import { button, h, heading, link, prose, say } from "./elements.js";
import { update } from "./form.js";
import { layoutOf, tableOf } from "./layout.js";
import { ask, isLimited, Refused } from "./node.js";
import { always, listSeries, nameOf, readingsOf } from "./readings.js";
import { day, timeText, valueText } from "./scales.js";
import { forgetSchema, isUsers, originalNames, schema } from "./schema.js";
import { breakable, chartPath } from "./series_list.js";
import { paceOf, paceReadings, silenceOf } from "./silence.js";
import { welcome } from "./welcome.js";
import { ago, many, number } from "./words.js";

/**
 * @typedef {import("./layout.js").Layout} Layout
 * @typedef {import("./readings.js").Series} Series
 * @typedef {import("./responses.js").Alerts} Alerts
 * @typedef {{ element: HTMLElement, fill: () => Promise<void> }} Row
 * @typedef {{ name: string, all: Series[], isComplete: boolean, error?: string }} Listing
 */

const tablesPerPage = 10,
  seriesShown = 6,
  fieldsShown = 8,
  partitionsSearched = 1000,
  rowsPerTick = 3,
  listEvery = 30, // seconds
  listEveryWhileEmpty = 2;

/** The tables that the user's devices fill. Roll-ups only repeat them. */
async function readTables() {
  forgetSchema();
  const own = [...(await schema()).values()].filter(isUsers);
  /** @type {import("./responses.js").Rollups} */
  const { rollups } =
    own.length > 0 && !isLimited() ? await ask("/api/v1/rollups").catch(() => ({ rollups: [] })) : { rollups: [] };
  const layouts = own
    .filter((table) => !rollups.some(({ keyspace, into }) => keyspace === table.keyspace && into === table.table))
    .flatMap((table) => layoutOf(table) ?? []);
  return { isEmpty: own.length === 0, layouts };
}

/** Null if the role may not read the table. @type {(layout: Layout) => Promise<Listing | null>} */
async function readListing(layout) {
  const { keyspace, table } = layout.table;
  try {
    const series = await listSeries(layout, partitionsSearched);
    return { ...series, name: (await originalNames(keyspace, table)).join(".") };
  } catch (error) {
    if (error instanceof Refused && "status" in error && error.status === 403) return null;
    return { name: `${keyspace}.${table}`, all: [], isComplete: true, error: /** @type {Error} */ (error).message };
  }
}

/** @type {(layout: Layout, alerts: Alerts | null) => ReturnType<typeof firingIn>["marks"]} */
const marksOf = (layout, alerts) => (alerts ? firingIn(layout, alerts).marks : new Map());

/** @type {(layout: Layout, series: Series, alerts: () => Alerts | null) => Row} */
function seriesRow(layout, series, alerts) {
  const element = h("li", { "data-key": JSON.stringify(series.key) }),
    name = () => link(chartPath(layout, [series], []), {}, breakable(nameOf(series)));
  async function content() {
    const rules = marksOf(layout, alerts()).get(JSON.stringify(series.key)) ?? [],
      fires = (/** @type {Layout["fields"][0]} */ field) => rules.some((rule) => rule.column && isAbout(rule, field)),
      fields = layout.fields.filter((field, i) => i < fieldsShown || fires(field)),
      { times, points } = await readingsOf(layout, series, fields, always, paceReadings),
      now = Date.now(),
      silenceIn = (/** @type {number[]} */ all) => silenceOf({ newest: Math.max(...all), pace: paceOf(all) }, now),
      newest = Math.max(...times),
      silence = silenceIn(times);
    const values = fields.map((field, i) => {
      const last = points[i].at(-1),
        own = last && last.at < newest ? silenceIn(points[i].map(({ at }) => at)) : "";
      return (
        last &&
        link(
          chartPath(layout, [series], [field.name]),
          { class: fires(field) ? "value is-firing" : "value" },
          h("small", {}, say(field.name)),
          h(
            "b",
            { class: (silence || own) && "quiet" },
            last.isState ? String(last.value === 1) : valueText(last.value),
          ),
          own !== silence && h("small", { class: "silence" }, own),
        )
      );
    });
    const age = newest > now - day && newest < now + 5000 ? ago(newest) : times.length > 0 && timeText(newest, day),
      hidden = layout.fields.length - fields.length;
    return [
      h(
        "div",
        {},
        name(),
        h("small", { class: silence && "silence" }, silence || age),
        rules.map((rule) => h("span", { class: "flag" }, say(rule.name), " is firing")),
      ),
      h("div", { class: "latest-values" }, values, hidden > 0 && h("small", {}, `and ${many(hidden, "more column")}`)),
    ];
  }
  const failure = (/** @type {Error} */ { message }) => [
    h("div", {}, name()),
    h("p", { class: "failed" }, prose(message)),
  ];
  update(element, h("div", {}, name()));
  return { element, fill: async () => update(element, await content().catch(failure)) };
}

/** @type {(layout: Layout, listing: Listing, found: Series[], rows: Row[]) => HTMLElement} */
function tablePart({ table }, { name, all, isComplete, error }, found, rows) {
  const path = "tables/" + encodeURIComponent(JSON.stringify([table.keyspace, table.table])),
    total = `${number(found.length)}${isComplete ? "" : " or more"} series`;
  return h(
    "section",
    { class: "latest-table", "data-key": path },
    h(
      "header",
      {},
      h("h2", {}, link(path, {}, say(name))),
      !error && all.length > 0 && h("small", {}, rows.length < found.length ? `${rows.length} of ${total}` : total),
    ),
    error
      ? h("p", { class: "failed" }, prose(error))
      : all.length === 0 && h("p", { class: "quiet" }, "No readings yet."),
    h(
      "ul",
      {},
      rows.map((row) => row.element),
    ),
  );
}

export async function latestView() {
  const firing = firingStrip(),
    start = h("div", {}),
    list = h("div", {}),
    state = h("p", { class: "quiet below", role: "status" }),
    search = h("input", {
      type: "search",
      id: "search",
      placeholder: "Find a device, tag or table",
      "aria-label": "Find a device, tag or table",
      oninput: () => show(0),
    }),
    earlier = button("First tables", () => show(0)),
    later = button("Next tables", () => show(end)),
    page = h(
      "div",
      {},
      heading("Latest readings", null, search),
      list,
      state,
      h("div", { class: "actions below" }, earlier, later),
    ),
    element = h("div", { class: "latest-page" }, firing.element, start, page);
  let tables = await readTables(),
    first = 0,
    end = 0,
    turn = 0,
    ticks = 0,
    isBusy = false;
  /** @type {Map<string, Listing | null>} */
  const listings = new Map();
  /** @type {Map<string, Row>} */
  let rows = new Map();

  /** Shows the tables from this one on that have a matching series. @param {number} from */
  async function show(from) {
    const mine = ++turn,
      wanted = search.value.trim().toLowerCase(),
      { layouts } = tables,
      isWanted = () => mine === turn && element.isConnected,
      /** @type {[Layout, Listing, Series[], Row[]][]} */ parts = [],
      /** @type {typeof rows} */ fresh = new Map();
    let at = from,
      isPartial = false;
    for (; at < layouts.length && parts.length < tablesPerPage; at++) {
      const layout = layouts[at],
        table = tableOf(layout);
      if (!listings.has(table)) listings.set(table, await readListing(layout));
      if (!isWanted()) return;
      const listing = listings.get(table);
      if (!listing) continue;
      const isNamed = listing.name.toLowerCase().includes(wanted),
        marks = marksOf(layout, firing.status()),
        rank = (/** @type {Series} */ { key }) => (marks.has(JSON.stringify(key)) ? 0 : 1),
        found = listing.all.filter((series) => isNamed || nameOf(series).toLowerCase().includes(wanted));
      isPartial ||= !isNamed && !listing.isComplete;
      if (!isNamed && found.length === 0 && !listing.error) continue;
      const own = found
        .sort((a, b) => rank(a) - rank(b))
        .slice(0, seriesShown)
        .map((series) => {
          const id = JSON.stringify([table, layout.fields.length, series.key]),
            row = rows.get(id) ?? seriesRow(layout, series, firing.status);
          fresh.set(id, row);
          return row;
        });
      parts.push([layout, listing, found, own]);
    }
    const added = [...fresh].filter(([id]) => !rows.has(id)),
      focused = list.querySelector(":focus")?.getAttribute("href");
    [first, end, rows] = [from, at, fresh];
    list.replaceChildren(...parts.map((part) => tablePart(...part)));
    [...list.querySelectorAll("a")].find((one) => one.getAttribute("href") === focused)?.focus({ preventScroll: true });
    earlier.hidden = from === 0;
    later.hidden = at >= layouts.length;
    update(
      state,
      parts.length === 0 && (wanted ? "No series or table matches. " : "No table that you can read has readings. "),
      isPartial && "The search covers only a part of a large table's series; its own page has more.",
    );
    for (const [, row] of added) if (element.isConnected) await row.fill();
  }

  function showStart() {
    page.hidden = tables.isEmpty;
    update(start, tables.isEmpty && welcome());
  }

  async function refresh() {
    const isWaiting = rows.size === 0 && search.value === "" && tables.layouts.length <= tablesPerPage;
    if (++ticks % (isWaiting && (tables.isEmpty || list.hasChildNodes()) ? listEveryWhileEmpty : listEvery) === 0) {
      tables = await readTables();
      // A refused query is logged, so it is not repeated. A search has listed too many tables to list them again.
      for (const [table, listing] of listings) if (listing && search.value === "") listings.delete(table);
      showStart();
      return show(first < tables.layouts.length ? first : 0);
    }
    const batch = ticks % Math.ceil(rows.size / rowsPerTick);
    for (const [i, row] of [...rows.values()].entries()) if (Math.floor(i / rowsPerTick) === batch) await row.fill();
  }

  /** @param {() => Promise<unknown>} work */
  async function alone(work) {
    if (isBusy) return;
    isBusy = true;
    await work().catch(() => {}); // the frame reports a lost node
    isBusy = false;
  }

  earlier.hidden = later.hidden = true;
  showStart();
  await firing.refresh();
  return {
    element,
    arrived: () => alone(() => show(0)),
    refresh: true,
    tick() {
      firing.tick();
      alone(refresh);
    },
  };
}
