// Asks the node for the series of a table, their rows and the lines of a chart. The node plans every statement, as for tiles and reports.
import { ask } from "./node.js";
import { day } from "./scales.js";
import { paceOf } from "./silence.js";

/**
 * @import { Point, Range } from "./plot.js"
 * @import { Field, Layout } from "./layout.js"
 * @typedef {{ key: string[] }} Series `key` has a value for each of the layout's `names`
 * @typedef {{ first: number, last: number, newest: number, recent: number, pace: number }} Extent
 */

export const always = { from: -8e15, to: 8e15 };
export const readingsMost = 1000; // with more in a range, a chart shows means
export const { compare } = new Intl.Collator("en", { numeric: true });

/** @param {Series} series */
export const nameOf = (series) => series.key.join(" / ") || "all rows";

/** @type {(what: string, layout: Layout, body: object) => Promise<any>} */
export const askAbout = (what, { table: { keyspace, table } }, body) =>
  ask(`/api/v1/readings/${what}`, { keyspace, table, ...body });

/** @type {(layout: Layout, partitions?: number, within?: number) => Promise<{ all: Series[], isComplete: boolean }>} sorted by name */
export async function listSeries(layout, partitions, within) {
  /** @type {{ series: Series[], complete: boolean }} */
  const { series, complete } = await askAbout("series", layout, { partitions, within });
  return { all: series.sort((a, b) => compare(nameOf(a), nameOf(b))), isComplete: complete };
}

/** @type {(time: string | number, text: string | null) => Point[]} none if there is nothing to draw */
export function pointOf(time, text) {
  const state = ["false", "true"].indexOf(String(text).toLowerCase()),
    value = state >= 0 ? state : Number(text || NaN),
    at = new Date(time ?? NaN).getTime();
  return Number.isFinite(at + value) ? [{ at, value, low: value, high: value, count: 1, isState: state >= 0 }] : [];
}

/**
 * The newest rows in a range, in the order of time.
 * @type {(layout: Layout, series: Series, range: Range, count: number, more: object) => Promise<[number, ...string[]][]>}
 */
export const rowsInRange = async (layout, { key }, { from, to }, count, more) =>
  (await askAbout("rows", layout, { key, from_ms: from, to_ms: to, count, ...more })).rows;

/** @type {(layout: Layout, series: Series, fields: Field[], range: Range, count: number, oldest?: boolean) => Promise<{ times: number[], points: Point[][] }>} */
export async function readingsOf(layout, series, fields, range, count, oldest) {
  const rows = await rowsInRange(layout, series, range, count, { fields: fields.map(({ name }) => name), oldest });
  return {
    times: rows.map(([at]) => at),
    points: fields.map((_, i) => rows.flatMap(([at, ...texts]) => pointOf(at, texts[i]))),
  };
}

/**
 * `newest` is the last plausible time, because a wrong clock must not pull a live chart into the future. The newest readings cover `recent`.
 * @type {(layout: Layout, series: Series) => Promise<Extent>}
 */
export async function extentOf(layout, series) {
  const timesOf = async (/** @type {Range} */ range, count = 1, oldest = false) =>
    (await readingsOf(layout, series, [], range, count, oldest)).times;
  const times = await timesOf({ ...always, to: Date.now() + day }, readingsMost),
    newest = Math.max(...times);
  return {
    first: Math.min(...(await timesOf(always, 1, true))),
    last: Math.max(...(await timesOf(always))),
    newest,
    recent: newest - times[0] || 0,
    pace: paceOf(times),
  };
}
