// The dialog that saves a report as CSV. The node computes it (POST /api/v1/report), and only a complete one becomes a file.
import { download, h, say } from "./elements.js";
import { checkField, folded, form, reportDone, selectField, sideBySide, textField } from "./form.js";
import { send } from "./node.js";
import { day } from "./scales.js";

const monthsOffered = 24;
const windows = { "1m": "Minute", "15m": "15 minutes", "1h": "Hour", "1d": "Day", "1w": "Week", "1mo": "Month" };
const aggregates = {
  avg: "Mean",
  time_weighted_avg: "Time-weighted mean",
  min: "Minimum",
  max: "Maximum",
  sum: "Sum",
  count: "Count",
  first: "First value",
  last: "Last value",
  increase: "Increase",
};

/** @type {[string, string][]} */
const notations = [
  ["point", "1234.5, separated by commas"],
  ["comma", "1234,5, separated by semicolons"],
];
/** @type {[string, string][]} */
const roundings = [["", "All"], ...[..."0123456"].map((places) => /** @type {[string, string]} */ ([places, places]))];

/** In the browser's time zone. @param {number} at */
const dateOf = (at) => new Date(at - new Date(at).getTimezoneOffset() * 60000).toISOString().slice(0, 10);

/** The months up to that of `end`, newest first. @type {(end: Date) => [string, string][]} */
const monthsUntil = (end) =>
  Array.from({ length: monthsOffered }, (_, age) => {
    const middle = new Date(end.getFullYear(), end.getMonth() - age, 15);
    return [dateOf(middle.getTime()).slice(0, 7), middle.toLocaleString("en", { month: "long", year: "numeric" })];
  });

/**
 * Returns null if the user has given up.
 * @param {import("./responses.js").PostReport} request
 * @param {() => boolean} isWanted
 */
async function fetchReport(request, isWanted) {
  const reader = (await send("/api/v1/report", request)).body?.pipeThrough(new TextDecoderStream()).getReader();
  let text = "",
    reason = null;
  try {
    for (let piece = await reader?.read(); piece?.done === false; piece = await reader?.read()) {
      text += piece.value;
      if (!isWanted()) await reader?.cancel();
    }
  } catch {
    reason = "the transfer was broken off";
  }
  reason = /\nERROR: [^:]*: (.*)/.exec(text)?.[1] ?? reason; // a proxy may hide a broken transfer
  if (reason !== null) throw new Error(`The report is incomplete and was not saved: ${reason}.`);
  return isWanted() ? text : null;
}

/**
 * @param {import("./layout.js").Layout} layout
 * @param {{ chosen: import("./readings.js").Series[], field: string, aggregate: string, zone: string, range: import("./plot.js").Range }} chart
 */
export function reportForm({ table, names, fields }, { chosen, field, aggregate, zone, range }) {
  const end = Math.min(range.to, Date.now()),
    months = monthsUntil(new Date(end));
  const period = selectField(
      "Period",
      [["", "Other dates"], ...months],
      months[dateOf(Date.now()).startsWith(months[0][0]) ? 1 : 0][0],
    ),
    first = textField("First day", { type: "date", required: true, value: dateOf(Math.min(range.from, end)) }),
    last = textField("Last day", { type: "date", required: true, value: dateOf(end) }),
    dates = h("div", { class: "side-by-side dates" }, first.element, last.element),
    every = selectField("One line per", Object.entries(windows), "1d"),
    figure = selectField("Aggregate", Object.entries(aggregates), aggregate),
    column = selectField(
      "Column",
      fields.map(({ name }) => [name, say(name).textContent ?? ""]),
      field,
    ),
    others = fields.map(({ name }) => ({ name, ...checkField(say(name)) })),
    notation = selectField("Numbers", notations, (1.5).toLocaleString().includes(",") ? "comma" : "point"),
    places = selectField("Decimal places", roundings, ""),
    scope = selectField(
      "Series",
      [
        ["chart", "Those of this chart"],
        ["all", "All of the table"],
      ],
      chosen.length > 0 ? "chart" : "all",
    ),
    timeZone = textField("Time zone", { required: true, value: zone }),
    state = h("p", { class: "busy", role: "status" });
  const showDates = () => (dates.hidden = first.control.disabled = last.control.disabled = period.value() !== "");
  period.control.addEventListener("change", showDates);
  showDates();
  const hideChosen = () => others.forEach(({ name, element }) => (element.hidden = name === column.control.value));
  column.control.addEventListener("change", hideChosen);
  hideChosen();

  async function save() {
    const month = period.value(),
      tagsOf = (/** @type {string[]} */ key) => Object.fromEntries(names.map(({ name }, i) => [name, key[i]]));
    const more = others.filter(({ control, element }) => control.checked && !element.hidden),
      columns = [column.control.value, ...more.map(({ name }) => name)];
    const request = {
      keyspace: table.keyspace,
      table: table.table,
      columns,
      ...(month
        ? { month }
        : { from: first.value(), to: new Date(Date.parse(last.value()) + day).toISOString().slice(0, 10) }),
      every: every.value(),
      aggregate: /** @type {keyof typeof aggregates} */ (figure.value()),
      time_zone: timeZone.value(),
      decimal_comma: notation.value() === "comma",
      ...(places.value() ? { round: Number(places.value()) } : {}),
      series: scope.value() === "all" ? [] : chosen.map(({ key }) => ({ tags: tagsOf(key) })),
    };
    const span = month || `${first.value()}-to-${last.value()}`,
      name = [table.table, ...(more.length === 0 ? columns : []), request.aggregate, span].join("-");
    state.textContent = "Computing the report…";
    const text = await fetchReport(request, () => state.isConnected).finally(() => state.replaceChildren());
    if (text === null) return;
    download(`${name}.csv`, `\uFEFF${text}`); // the mark tells Excel that it is UTF-8
    reportDone("Report saved.", /\nWARNING: (.*)/.exec(text)?.slice(1) ?? []);
  }
  const about = h("p", {}, "A CSV file with a column for each series and field.");
  form(
    "Save a report",
    [
      about,
      sideBySide(period, every),
      dates,
      sideBySide(figure, column),
      fields.length > 1 && folded("More columns", ...others),
      chosen.length > 0 && scope,
      timeZone,
      sideBySide(notation, places),
      state,
    ],
    "Save CSV",
    save,
  );
}
