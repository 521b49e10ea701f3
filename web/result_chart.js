// The chart of a query's result that has a time and a number. Each number column is a line, and the text columns split the rows into series.
import { button, h, prose } from "./elements.js";
import { isNumber } from "./formats.js";
import { ask } from "./node.js";
import { linesMost, plot } from "./plot.js";
import { pointOf } from "./readings.js";
import { many } from "./words.js";

/**
 * @typedef {import("./plot.js").Line} Line
 * @typedef {{ columns: { name: string, type: string }[], rows: string[][], page_state: string | null, all?: string[][], labels?: number, isCut?: boolean }} Result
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
 * @param {{ labels?: number, hasWindows?: boolean }} known among windows, a null is a gap
 * @returns {(Line & import("./plot.js").Range)[]} none without a time and a number
 */
export function linesOf(columns, rows, known = {}) {
  const indexes = columns.map((_, i) => i),
    time = ["timestamp", "timeuuid", "date"]
      .map((type) => columns.findIndex((column) => column.type === type))
      .find((i) => i >= 0);
  if (time === undefined) return [];
  const timeOf = (/** @type {string[]} */ row) =>
    columns[time].type === "timeuuid" && row[time] ? timeOfUuid(row[time]) : row[time];
  const nameOf = (/** @type {string[]} */ row, /** @type {number[]} */ some) => some.map((i) => row[i]).join(" / ");
  const distinct = (/** @type {number[]} */ some) => new Set(rows.map((row) => nameOf(row, some))).size;
  // A column names a series only if it tells rows of the same time apart, or repeats like a name and precedes the time.
  const labels = indexes.slice(0, known.labels ?? 0);
  for (const i of indexes.slice(labels.length)) {
    const isKey =
      i < time && (!isNumber(columns[i].type) || /int$/.test(columns[i].type)) && distinct([i]) * 2 <= rows.length;
    const canName =
      /^(ascii|text|uuid|inet|boolean)$/.test(columns[i].type) ||
      (isKey && i === 0 && columns.filter(({ type }) => isNumber(type)).length > 1);
    if (
      canName &&
      ((isKey && distinct([...labels, i]) > distinct(labels)) ||
        (isKey && labels.length === 0) ||
        distinct([time, ...labels, i]) > distinct([time, ...labels]))
    )
      labels.push(i);
  }
  // `nanos` is the rest of the time in tables of the line protocol.
  const numbers = indexes.filter(
    (i) => isNumber(columns[i].type) && !labels.includes(i) && !(columns[i].name === "nanos" && i === time + 1),
  );
  if (numbers.length === 0)
    numbers.push(...indexes.filter((i) => columns[i].type === "boolean" && !labels.includes(i)));
  /** @type {Map<string, Line>} */
  const lines = new Map();
  for (const row of rows)
    for (const i of numbers) {
      const name =
        [nameOf(row, labels), numbers.length > 1 ? columns[i].name : ""].filter(Boolean).join(": ") || columns[i].name;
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
 * @returns {{ isSeries: boolean, open: () => HTMLElement } | null} `isSeries`: the chart says more than the rows
 */
export function resultChart(result, request) {
  const rows = [...(result.all ?? result.rows)],
    known = { labels: result.labels, hasWindows: /\bgroup\s+by\b[^]*\b(time|floor)\s*\(/i.test(request.text) };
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
