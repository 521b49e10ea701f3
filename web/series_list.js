// The series of a table of readings, each with its latest value and a sparkline. Only the series on the page are read, a few each second.
//
// Series with a firing alert are marked, and come first. A value is red only if the alert is about its column.
import { alertsPath, firingIn, isAbout } from "./alert_rules.js";
import { button, h, link, prose, remember, say } from "./elements.js";
import { update } from "./form.js";
import { tableOf } from "./layout.js";
import { ask } from "./node.js";
import { linesMost, sparkline } from "./plot.js";
import { always, listSeries, nameOf, readingsOf } from "./readings.js";
import { day, timeText, valueText } from "./scales.js";
import { paceOf, paceReadings, silenceOf } from "./silence.js";
import { ago, many, number } from "./words.js";

/**
 * @typedef {import("./layout.js").Layout} Layout
 * @typedef {import("./readings.js").Series} Series
 */

const pageSize = 25,
  sparkReadings = paceReadings,
  rowsPerTick = 3,
  listEvery = 10, // seconds, while the list is short
  alertsEvery = 5,
  listShort = 1000;

/** A name that wraps between its tags, or before a value. @param {string} name */
export const breakable = (name) => name.split(/(?<=[,=])/).map((tag, i) => [i > 0 && h("wbr"), say(tag)]);

/**
 * @param {Layout} layout
 * @param {Series[]} chosen
 * @param {string[]} fields
 * @param {Partial<import("./chart_options.js").Options> & { span?: string }} options
 */
export const chartPath = ({ table }, chosen, fields, options = {}) =>
  "chart/" +
  encodeURIComponent(
    JSON.stringify([table.keyspace, table.table, chosen.map((series) => series.key), fields, options]),
  );

/**
 * A field with a firing alert comes before the one that the user chose last.
 * @type {(layout: Layout, firing: import("./responses.js").Rule[], remembered: unknown) => Layout["fields"][0]}
 */
function firstField({ fields }, firing, remembered) {
  const alarming = fields.filter((field) => firing.some((rule) => rule.column && isAbout(rule, field))),
    candidates = alarming.length > 0 ? alarming : fields;
  return candidates.find(({ name }) => name === remembered) ?? candidates[0];
}

/** @param {Layout} layout */
export async function seriesList(layout) {
  const readFiring = async () => firingIn(layout, await ask(alertsPath)),
    columnKey = `column.${tableOf(layout)}`;
  let known = await listSeries(layout),
    firing = await readFiring().catch(() => null),
    field = firstField(layout, [...(firing?.marks.values() ?? [])].flat(), remember(columnKey)),
    first = 0,
    ticks = 0,
    isBusy = false;
  /** @type {{ fill: () => Promise<void>, flag: () => void }[]} */
  let rows = [];
  /** @type {Map<string, Series>} */
  const chosen = new Map();
  const body = h("tbody", {}),
    count = h("p", { class: "quiet", role: "status" }),
    failure = h("p", { class: "failed", role: "alert", hidden: true }),
    unmarked = h("p", { class: "warned", hidden: true }),
    search = h("input", {
      type: "search",
      id: "search",
      placeholder: "Find a series",
      "aria-label": "Find a series",
      oninput: () => show(0),
    }),
    fields = h(
      "select",
      { "aria-label": "Column", hidden: layout.fields.length === 1 },
      layout.fields.map(({ name }) => h("option", { selected: name === field.name }, name)),
    ),
    compare = button("", () => (location.hash = "#/" + chartPath(layout, [...chosen.values()], [field.name])), "main"),
    grouped = button(
      layout.table.series.site ? "Chart by site" : "Chart by tag",
      () => (location.hash = "#/" + chartPath(layout, [], [field.name])),
    ),
    previous = button("Previous", () => show(first - pageSize)),
    next = button("Next", () => show(first + pageSize));
  fields.addEventListener("change", () => {
    field = layout.fields[fields.selectedIndex];
    remember(columnKey, field.name);
    show(first);
  });

  const textOf = (/** @type {number} */ value) => (field.isState ? String(value === 1) : valueText(value));

  function showChosen() {
    compare.hidden = chosen.size === 0;
    compare.disabled = chosen.size > linesMost;
    compare.textContent = compare.disabled
      ? `Choose at most ${linesMost}`
      : `Chart ${many(chosen.size, "series", "series")}`;
  }

  /** @param {Series} series */
  function rowOf(series) {
    const id = JSON.stringify(series.key),
      path = chartPath(layout, [series], [field.name]),
      mark = h("input", { type: "checkbox", checked: chosen.has(id), "aria-label": `Compare ${nameOf(series)}` }),
      spark = link(path, { tabindex: -1, "aria-hidden": "true" }),
      latest = h("td", { class: "figure latest" });
    mark.addEventListener("change", () => {
      if (!chosen.delete(id)) chosen.set(id, series);
      showChosen();
    });
    async function fill() {
      const {
        times: all,
        points: [points],
      } = await readingsOf(layout, series, [field], always, sparkReadings);
      const times = points.length > 1 ? points.map(({ at }) => at) : all,
        silence = silenceOf({ newest: Math.max(...times), pace: paceOf(times) }, Date.now()),
        last = points.at(-1),
        isRecent = last && Date.now() - last.at < day && Date.now() - last.at > -5000;
      spark.classList.toggle("silent", silence !== "");
      spark.replaceChildren(sparkline(points, silence ? Date.now() : -Infinity));
      latest.replaceChildren(
        h("b", { class: silence && "quiet" }, last ? textOf(last.value) : "none"),
        h("small", {}, last && (isRecent ? !silence && ago(last.at) : timeText(last.at, day))),
        h("small", { class: "silence" }, silence),
      );
    }
    const flags = h("div", {}),
      name = h("th", { scope: "row" }, link(path, {}, breakable(nameOf(series))), flags),
      element = h("tr", {}, h("td", { class: "pick" }, mark), name, h("td", { class: "recent" }, spark), latest);
    function flag() {
      const rules = firing?.marks.get(id) ?? [];
      element.classList.toggle(
        "is-firing",
        rules.some((rule) => isAbout(rule, field)),
      );
      update(
        flags,
        rules.map((rule) => h("span", { class: "flag" }, say(rule.name), " is firing")),
      );
    }
    return { element, fill, flag };
  }

  // Rows do not move under the pointer, so a new alert may be on another page.
  function showFiring() {
    for (const row of rows) row.flag();
    const others = firing
      ? firing.unmarked + [...firing.marks.values()].flat().length - body.querySelectorAll(".flag").length
      : 0;
    unmarked.hidden = others <= 0;
    update(
      unmarked,
      link(
        "alerts",
        {},
        `${many(others, "firing alert")} of this table ${others === 1 ? "is" : "are"} not on this page.`,
      ),
    );
  }

  /** @param {typeof rows} some */
  async function fill(some) {
    const shown = rows;
    /** @type {string[]} */
    const errors = [];
    for (const row of some) if (rows === shown) await row.fill().catch((error) => errors.push(error.message));
    failure.hidden = errors.length === 0;
    failure.replaceChildren(...prose(errors[0] ?? ""));
  }

  /** @param {number} from */
  function show(from) {
    const wanted = search.value.trim(),
      found = known.all.filter((series) => nameOf(series).toLowerCase().includes(wanted.toLowerCase()));
    // A series beyond the listed ones is found by its full name.
    if (!known.isComplete && found.length === 0 && wanted.split(" / ").length === layout.names.length)
      found.push({ key: wanted.split(" / ") });
    const rank = (/** @type {Series} */ { key }) => (firing?.marks.has(JSON.stringify(key)) ? 0 : 1);
    found.sort((a, b) => rank(a) - rank(b));
    const made = found.slice(from, from + pageSize).map(rowOf);
    first = from;
    rows = made;
    const nothing = wanted ? `No series contains "${wanted}".` : "No readings yet. Series appear here as they arrive.";
    body.replaceChildren(
      ...(made.length > 0
        ? made.map((row) => row.element)
        : [h("tr", {}, h("td", { colspan: 4, class: "nothing" }, say(nothing)))]),
    );
    const page = found.length > pageSize ? `${number(from + 1)} to ${number(from + made.length)} of ` : "";
    count.textContent =
      page +
      many(found.length, "series", "series") +
      (known.isComplete ? "" : ". The table has more: type a full name to find one.");
    grouped.hidden = known.all.length < 2;
    previous.hidden = from === 0;
    next.hidden = from + pageSize >= found.length;
    showFiring();
    fill(made);
  }

  async function refresh() {
    ticks++;
    if (ticks % alertsEvery === 0) {
      firing = await readFiring().catch(() => firing);
      showFiring();
    }
    if (
      known.all.length === 0 ||
      (ticks % listEvery === 0 &&
        known.isComplete &&
        known.all.length < listShort &&
        !layout.names.some(({ kind }) => kind === "clustering"))
    ) {
      const before = known.all.length;
      known = await listSeries(layout);
      if (known.all.length !== before) return show(first < known.all.length ? first : 0);
    }
    await fill(rows.filter((_, i) => Math.floor(i / rowsPerTick) === ticks % Math.ceil(rows.length / rowsPerTick)));
  }

  show(0);
  showChosen();
  const title = layout.names.map(({ name }) => name).join(" / ") || "series";
  const head = h(
    "tr",
    {},
    h("th", { scope: "col", class: "pick" }, h("span", { class: "hidden" }, "Compare")),
    h("th", { scope: "col" }, say(title)),
    h("th", { scope: "col" }, `Last ${sparkReadings} readings`),
    h("th", { scope: "col", class: "figure" }, "Latest"),
  );
  const element = h(
    "div",
    {},
    h("div", { class: "tools" }, search, fields, grouped, count, compare),
    failure,
    unmarked,
    h("table", { class: "list series" }, h("caption", { class: "hidden" }, "Series"), h("thead", {}, head), body),
    h("div", { class: "actions below" }, previous, next),
  );
  return {
    element,
    async tick() {
      if (isBusy || !element.isConnected) return;
      isBusy = true;
      await refresh().catch(() => {}); // the frame reports a lost node
      isBusy = false;
    },
  };
}
