// The chart of a query's result that has a time and a number. Each field or computed number is a line, and the key splits the rows into series.
//
// The table's description says what its own columns are. Only for other text columns, such as aliases, do the rows decide.
import { button, h, prose } from "./elements.js";
import { isNumber } from "./formats.js";
import { ask } from "./node.js";
import { linesMost, plot } from "./plot.js";
import { pointOf } from "./readings.js";
import { many } from "./words.js";

/**
 * @typedef {import("./plot.js").Line} Line
 * @typedef {import("./responses.js").SeriesDescription} Description
 * @typedef {{ columns: { name: string, type: string }[], rows: string[][], page_state: string | null, warnings?: string[], all?: string[][], labels?: number, isCut?: boolean, series?: Description }} Result
 *   A result of InfluxQL has `all` its rows, whose first `labels` columns name the series.
 */

const rowsPerStep = 10000,
  rowsMost = 100000,
  seriesPointsLeast = 10;

/** @param {string} uuid */
function timeOfUuid(uuid) {
  const [low, middle, high] = uuid.split("-");
  return new Date(Number(BigInt(`0x${high.slice(1)}${middle}${low}`) / 10000n) - 12219292800000).toISOString();
}

/**
 * @param {Result["columns"]} columns
 * @param {string[][]} rows
 * @param {{ labels?: number, hasWindows?: boolean, series?: Description }} known among windows, a null is a gap
 * @returns {(Line & import("./plot.js").Range)[]} none without a time and a number
 */
export function linesOf(columns, rows, known = {}) {
  const indexes = columns.map((_, i) => i),
    { series } = known,
    placesOf = (/** @type {(string | null)[]} */ names = []) =>
      names.map((name) => columns.findIndex((column) => column.name === name)).filter((i) => i >= 0),
    key = placesOf(series && [...series.key, ...series.undecided]),
    ignored = placesOf(series && [...series.buckets, ...series.ties, series.nanos]),
    times = ["timestamp", "timeuuid", "date"].flatMap((type) => indexes.filter((i) => columns[i].type === type)),
    time =
      times.find((i) => columns[i].name === series?.time) ?? times.find((i) => !ignored.includes(i)) ?? times.at(0);
  if (time === undefined) return [];
  const timeOf = (/** @type {string[]} */ row) =>
    columns[time].type === "timeuuid" && row[time] ? timeOfUuid(row[time]) : row[time];
  const nameOf = (/** @type {string[]} */ row, /** @type {number[]} */ some) => some.map((i) => row[i]).join(" / ");
  const distinct = (/** @type {number[]} */ some) => new Set(rows.map((row) => nameOf(row, some))).size;
  const fieldOf = (/** @type {number} */ i) => series?.fields.find(({ numbers }) => numbers.includes(columns[i].name)),
    labels = [...indexes.slice(0, known.labels ?? 0), ...placesOf(series?.has_readings ? series.key : [])].filter(
      (i) => i !== time,
    ),
    isFree = (/** @type {number} */ i) => i !== time && !labels.includes(i) && !ignored.includes(i),
    isMixed = (/** @type {number} */ i) => (fieldOf(i)?.numbers.length ?? 0) > 1;
  // Another column names a line if it tells rows of the same time apart, or repeats like a name and precedes the time.
  for (const i of indexes.filter(isFree)) {
    if (!key.includes(i) && (isMixed(i) || !/^(ascii|text|uuid|inet|boolean)$/.test(columns[i].type))) continue;
    const repeats =
      i < time &&
      distinct([i]) * 2 <= rows.length &&
      (labels.length === 0 || distinct([...labels, i]) > distinct(labels));
    if (repeats || distinct([time, ...labels, i]) > distinct([time, ...labels])) labels.push(i);
  }
  const values = indexes.filter((i) => isFree(i) && !key.includes(i)),
    numbers = values.filter((i) => isNumber(columns[i].type)),
    drawn = numbers.length > 0 ? numbers : values.filter((i) => columns[i].type === "boolean"),
    fields = new Map(
      drawn.map((i) => [fieldOf(i)?.column ?? columns[i].name, isMixed(i) ? placesOf(fieldOf(i)?.numbers) : [i]]),
    );
  /** @type {Map<string, Line>} */
  const lines = new Map();
  for (const row of rows)
    for (const [field, places] of fields) {
      const name = [nameOf(row, labels), fields.size > 1 ? field : ""].filter(Boolean).join(": ") || field,
        i = places.find((place) => row[place] !== null) ?? places[0];
      const gap =
        known.hasWindows && row[i] === null ? pointOf(timeOf(row), "0").map((point) => ({ ...point, count: 0 })) : [];
      for (const point of [...gap, ...pointOf(timeOf(row), row[i])])
        (lines.get(name) ?? lines.set(name, { name, points: [] }).get(name))?.points.push(point);
    }
  return [...lines.values()].map(({ name, points }) => {
    points.sort((a, b) => a.at - b.at);
    const filled = points.flatMap((point, i) =>
      point.count === 0 ? [] : [{ ...point, followsGap: points[i - 1]?.count === 0 }],
    );
    return { name, points: filled, from: points[0].at, to: points[points.length - 1].at };
  });
}

/**
 * @param {Result} result the first page
 * @param {{ text: string }} request
 * @param {import("./warnings.js").Warn} [warn] gets the warnings of later pages
 * @returns {{ isSeries: boolean, open: () => HTMLElement } | null} `isSeries`: the chart says more than the rows
 */
export function resultChart(result, request, warn) {
  const rows = [...(result.all ?? result.rows)],
    known = {
      labels: result.labels,
      series: result.series,
      hasWindows: /\bgroup\s+by\b[^]*\b(time|floor)\s*\(/i.test(request.text),
    };
  let lines = linesOf(result.columns, rows, known),
    state = result.all ? null : result.page_state,
    isOpened = false;
  if (lines.length === 0) return null;
  const chart = plot("Chart of the result", show),
    note = h("p", { class: "quiet chart-note" }),
    more = button("Chart more rows", fetchMore);

  /** @param {import("./plot.js").Range | null} zoom */
  function show(zoom) {
    const shown = lines.slice(0, linesMost);
    chart.show(
      shown,
      zoom ?? { from: Math.min(...shown.map(({ from }) => from)), to: Math.max(...shown.map(({ to }) => to)) },
    );
    const omitted =
      lines.length > linesMost ? ` Of their ${lines.length} lines, the first ${linesMost} are shown.` : "";
    const advice = state ? " For a long range, select averages with `GROUP BY` and `floor`." : "";
    note.replaceChildren(
      ...prose(
        `The chart has ${state || result.isCut ? "the first" : "all"} ${many(rows.length, "row")}.${omitted}${advice}`,
      ),
    );
    more.hidden = !state || rows.length >= rowsMost;
  }

  async function fetchMore() {
    const wanted = rows.length - (rows.length % rowsPerStep) + rowsPerStep;
    more.disabled = true;
    try {
      while (state && rows.length < wanted) {
        /** @type {Result} */
        const page = await ask("/api/v1/query", {
          ...request,
          page_state: state,
          page_size: Math.min(1000, wanted - rows.length),
          trace: false,
        });
        warn?.(page.warnings);
        rows.push(...page.rows);
        state = page.page_state;
      }
    } finally {
      more.disabled = false;
      lines = linesOf(result.columns, rows, known);
      show(null);
    }
  }

  const element = h("div", {}, chart.element, h("div", { class: "tools" }, note, more));
  return {
    isSeries: lines.slice(0, linesMost).some(({ points }) => points.length >= seriesPointsLeast),
    open() {
      if (isOpened) return element;
      isOpened = true;
      show(null);
      if (state && !/\bfiltering\b/i.test(request.text)) fetchMore(); // a filter may read a whole table for the next row
      return element;
    },
  };
}
