// The live chart of some series of a table. Its address names the table, the series and the columns.
//
// A preset range ends at the present, or at the newest reading if that is older than the range, and follows new readings. Zooming stops that.
import { button, choice, h, heading, icon, link, prose, say } from "./elements.js";
import { ask } from "./node.js";
import { linesMost, plot } from "./plot.js";
import { openQuery } from "./query.js";
import { always, columnsOf, isSilent, layoutOf, listSeries, load, nameOf, paceOf, readingsMost, readingsOf, rollupsOf } from "./readings.js";
import { day, hour, minute, second, timeText } from "./scales.js";
import { tablesNamed } from "./schema.js";
import { breakable, chartPath } from "./series_list.js";
import { quoted, span as spanText } from "./words.js";

/**
 * @typedef {import("./plot.js").Range} Range
 * @typedef {import("./readings.js").Layout} Layout
 * @typedef {import("./readings.js").Loaded} Loaded
 * @typedef {import("./readings.js").Series} Series
 */

/** @type {[number, string][]} */
const presets = [
  [15 * minute, "15 min"],
  [hour, "1 h"],
  [day, "1 d"],
  [7 * day, "7 d"],
  [30 * day, "30 d"],
  [365 * day, "1 y"],
  [Infinity, "All"],
];

/**
 * The times of the first and the last reading, and of the newest one that is plausible: a reading from a wrong clock must not pull a live
 * chart into the future. `recent` is the time that the newest readings cover.
 * @param {Layout} layout
 * @param {Series[]} chosen
 */
async function extentOf(layout, chosen) {
  const extent = { first: Infinity, last: -Infinity, newest: -Infinity, recent: 0, pace: 0 };
  for (const series of chosen) {
    const timesOf = async (/** @type {Range} */ range, most = 1, order = "DESC") => (await readingsOf(layout, series, [], range, most, order)).times;
    const recent = await timesOf({ ...always, to: Date.now() + day }, readingsMost);
    extent.first = Math.min(extent.first, ...(await timesOf(always, 1, "ASC")));
    extent.last = Math.max(extent.last, ...(await timesOf(always)));
    extent.newest = Math.max(extent.newest, ...recent);
    extent.pace = Math.max(extent.pace, paceOf(recent));
    if (recent.length > 0) extent.recent = Math.max(extent.recent, recent[recent.length - 1] - recent[0]);
  }
  return extent;
}

/**
 * The shortest preset that has the newest readings, or all readings if they would not fill it.
 * @param {{ first: number, last: number, recent: number }} extent
 */
function firstSpan({ first, last, recent }) {
  const [span] = presets.find(([length]) => length >= recent) ?? presets[0];
  return span > presets[0][0] && last - first < span ? Infinity : span;
}

/**
 * @param {Layout} layout
 * @param {Series} series
 * @param {string[]} fields
 * @param {Range} range
 */
function statementFor({ table, names, day: dayColumn, time }, series, fields, { from, to }) {
  const literal = (/** @type {string} */ text, type = "text") => (/^(ascii|text|date|time|timestamp|inet)$/.test(type) ? `'${text.replaceAll("'", "''")}'` : text);
  const bound = (/** @type {number} */ at) => (time.type === "timeuuid" ? "minTimeuuid(%)" : "%").replace("%", literal(new Date(at).toISOString()));
  const conditions = [
    ...names.map(({ name, type }, i) => `${quoted(name)} = ${literal(series.key[i], type)}`),
    ...(dayColumn ? [`${quoted(dayColumn.name)} = ${literal(new Date(to).toISOString().slice(0, 10))}`] : []),
    `${quoted(time.name)} >= ${bound(from)} AND ${quoted(time.name)} < ${bound(to + 1)}`,
  ];
  return `SELECT ${[time.name, ...fields].map(quoted).join(", ")} FROM ${quoted(table.keyspace)}.${quoted(table.table)}\nWHERE ${conditions.join("\n  AND ")};`;
}

/**
 * The names that a table's writer gave it and its keyspace.
 * @param {string} keyspace
 * @param {string} name
 */
async function originalNames(keyspace, name) {
  /** @type {{ tables: { keyspace: string, table: string, original_keyspace: string | null, original_name: string | null }[] }} */
  const { tables } = await ask(`/api/v1/tables?${new URLSearchParams({ find: `${keyspace}.${name}` })}`);
  const found = tables.find((one) => one.keyspace === keyspace && one.table === name);
  return [found?.original_keyspace ?? keyspace, found?.original_name ?? name];
}

/** @param {string} path */
export async function seriesView(path) {
  /** @type {[string, string, string[][], string[]]} */
  const [keyspace, name, keys, fieldNames] = JSON.parse(path);
  const tables = await tablesNamed(keyspace, [name]),
    table = tables.get(`${quoted(keyspace)}.${quoted(name)}`),
    found = table && layoutOf(table);
  if (!found) return { element: h("div", {}, heading("Table not found.", say(`${keyspace}.${name}`)), link("tables", { class: "button" }, "All tables")) };
  /** @type {Layout} */
  const layout = found;
  const original = await originalNames(keyspace, name);
  const listed = layout.day ? (await listSeries(layout)).all : [];
  const chosen = keys.slice(0, linesMost).map((key) => listed.find((series) => JSON.stringify(series.key) === JSON.stringify(key)) ?? { key, days: [] });
  const fieldsMost = Math.floor(linesMost / chosen.length),
    named = layout.fields.filter((field) => fieldNames.includes(field.name)),
    extent = await extentOf(layout, chosen);
  let fields = (named.length > 0 ? named : layout.fields).slice(0, named.length > 0 ? fieldsMost : 1),
    span = firstSpan(extent),
    turn = 0, // of loading: an earlier one stops
    isBusy = false,
    updatedAt = 0;
  /** @type {Range | null} */
  let zoomed = null;
  /** @type {Loaded[]} */
  let loaded = [];

  const chart = plot(`Chart of ${keyspace}.${name}`, (range) => show(span, range)),
    state = h("p", { class: "chart-state", role: "status" }),
    plotted = h("span", {}),
    note = h("p", { class: "quiet chart-note" }),
    failure = h("p", { class: "failed", role: "alert", hidden: true }),
    ranges = choice("range", "Time range", presets, span, (length) => show(length, null));

  /** @returns {Range} */
  function range() {
    const now = Date.now(),
      newest = Number.isFinite(extent.newest) ? extent.newest : Number.isFinite(extent.last) ? extent.last : now;
    if (zoomed) return zoomed;
    if (span === Infinity) return { from: Math.min(extent.first, newest), to: Math.max(extent.last, newest) };
    const to = now - newest < span / 2 ? Math.max(now, newest) : newest;
    return { from: to - span, to };
  }

  /** @param {string} [activity] */
  function draw(activity) {
    const nameFor = (/** @type {Series} */ series, /** @type {string} */ field) =>
      chosen.length === 1 ? field : fields.length === 1 ? nameOf(series) : `${nameOf(series)}: ${field}`;
    const lines = chosen.flatMap((series, i) => fields.map((field, k) => ({ name: nameFor(series, field.name), points: loaded[i]?.points[k] ?? [] })));
    chart.show(lines, range(), activity ?? "No readings in this range.");
    const last = Number.isFinite(extent.newest) ? `Last reading ${timeText(extent.newest, day)}` : "No current readings";
    const text = activity ?? (zoomed ? "Zoomed" : isSilent(extent.newest, extent.pace) ? last : "Live");
    plotted.replaceChildren(say(chosen.length > 1 && layout.fields.length > 1 ? `: ${fields.map((field) => field.name).join(", ")}` : ""));
    if (state.textContent !== text) state.textContent = text;
    state.classList.toggle("is-live", text === "Live");
    const { interval, rollup } = loaded.find((one) => one?.interval > 0) ?? { interval: 0 };
    const each = interval < second ? `${interval} ms` : spanText(interval);
    const detail = interval > 0 ? `Each point is the mean of ${each}, and the band spans its minimum and maximum.` : "Each point is one reading.";
    const states = fields.some(({ type }) => type === "boolean") ? " True is 1 and false is 0." : "";
    note.replaceChildren(say(`${detail}${states}${rollup ? ` Older points come from the roll-up ${rollup}.` : ""} Times are in ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`));
  }

  /**
   * Runs `work`, which gets a function that says whether its result is still wanted.
   * @param {(isWanted: () => boolean) => Promise<void>} work
   */
  async function run(work) {
    const mine = ++turn;
    isBusy = true;
    const error = await work(() => mine === turn && element.isConnected).then(() => "", (/** @type {Error} */ thrown) => thrown.message);
    if (mine !== turn) return;
    isBusy = false;
    updatedAt = Date.now();
    failure.hidden = !error;
    failure.replaceChildren(...prose(error));
    draw(error ? "Not updating" : undefined);
  }

  /** @param {() => boolean} isWanted */
  async function loadAll(isWanted) {
    const { from, to } = range(),
      rollups = await rollupsOf(layout, fields);
    for (const [i, series] of chosen.entries())
      for await (const part of load(layout, series, fields, { from, to: to + 1 }, { rollups })) {
        if (!isWanted()) return;
        loaded[i] = part;
        draw("Loading…");
      }
  }

  /**
   * Reads from the last point on, which may have been an unfinished bucket.
   * @param {() => boolean} isWanted
   */
  async function loadNews(isWanted) {
    for (const [i, series] of chosen.entries()) {
      const { times } = await readingsOf(layout, series, [], { ...always, to: Date.now() + day }, 1);
      if (!isWanted() || times.length === 0) continue;
      extent.newest = Math.max(extent.newest, times[0]);
      extent.first = Math.min(extent.first, times[0]);
      const known = loaded[i],
        { from } = range(),
        since = Math.max(from, ...known.points.map((points) => points.at(-1)?.at ?? from));
      let news = known;
      for await (news of load(layout, series, fields, { from: since, to: Math.max(since, times[0]) + 1 }, { interval: known.interval })) if (!isWanted()) return;
      if (news.interval !== known.interval || known.points.some((points) => points.length > 2 * readingsMost)) return loadAll(isWanted);
      if (news === known) continue;
      known.points = known.points.map((points, k) => [...points.filter(({ at }) => at >= from && at < (news.points[k][0]?.at ?? Infinity)), ...news.points[k]]);
    }
  }

  /**
   * @param {number} length
   * @param {Range | null} zoom
   */
  function show(length, zoom) {
    span = length;
    zoomed = zoom;
    ranges.querySelectorAll("input").forEach((input, i) => (input.checked = !zoom && presets[i][0] === span));
    draw("Loading…");
    return run(loadAll);
  }

  const marks = layout.fields.map((field) => h("input", { type: "checkbox", checked: fields.includes(field), onchange: chooseFields }));
  const limitMarks = () => marks.forEach((mark) => (mark.disabled = !mark.checked && fields.length >= fieldsMost && fieldsMost > 1));
  /** @param {Event} event */
  function chooseFields({ target }) {
    if (fieldsMost === 1 || !marks.some((mark) => mark.checked)) for (const mark of marks) mark.checked = mark === target;
    fields = layout.fields.filter((_, i) => marks[i].checked);
    loaded = [];
    limitMarks();
    history.replaceState(null, "", "#/" + chartPath(layout, chosen, fields.map((field) => field.name)));
    show(span, zoomed);
  }
  limitMarks();

  const toQuery = () => openQuery(chosen.map((series) => statementFor(layout, series, fields.flatMap(columnsOf).map((column) => column.name), range())).join("\n"));
  const title = chosen.length === 1 ? nameOf(chosen[0]) : `${chosen.length} series of ${layout.fields.length === 1 ? fields[0].name : original[1]}`;
  const columns = h("fieldset", { class: "columns" }, h("legend", { class: "hidden" }, "Columns"), layout.fields.map((field, i) => h("label", {}, marks[i], say(field.name))));
  const element = h(
    "div",
    {},
    link("tables/" + encodeURIComponent(JSON.stringify([keyspace, name])), { class: "crumb" }, icon("back"), say(original.join("."))),
    h("header", { class: "chart-heading" }, h("h1", {}, breakable(title), plotted), state, button("Query", toQuery)),
    h("div", { class: "tools" }, ranges),
    failure,
    chart.element,
    layout.fields.length > 1 && columns,
    note,
  );
  return {
    element,
    title,
    arrived: () => show(span, null),
    tick() {
      const pause = Math.min(minute, Math.max(second, ...loaded.map(({ interval }) => interval / 20)));
      if (isBusy || zoomed || Date.now() - updatedAt < pause * (failure.hidden ? 1 : 5)) return;
      run(failure.hidden && loaded.length === chosen.length ? loadNews : loadAll);
    },
  };
}
