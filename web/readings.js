// Reads a table of readings: its series, their newest values, and any range of time in a number of points that a chart can show.
//
// A table of readings has a time among its clustering columns, and a number or a boolean. The key columns before the time name a series,
// except for a date in the partition key, which splits a series into days. Keys are always bound values, and each request is short.
import { isNumber } from "./formats.js";
import { ask } from "./node.js";
import { day, intervalFor } from "./scales.js";
import { tablesNamed } from "./schema.js";
import { paceOf } from "./silence.js";
import { quoted } from "./words.js";

/**
 * @typedef {import("./plot.js").Point} Point
 * @typedef {import("./plot.js").Range} Range
 * @typedef {{ name: string, type: string, kind: string, order: string, fractions?: Column }} Column `fractions` has an integer field's later numbers
 * @typedef {{ keyspace: string, table: string, columns: Column[] }} Table
 * @typedef {{ table: Table, names: Column[], day: Column | undefined, time: Column, fields: Column[] }} Layout
 * @typedef {{ key: string[], days: string[] }} Series `key` has a value for each of `names`; `days` begins with the newest
 * @typedef {{ first: number, last: number, newest: number, recent: number, pace: number }} Extent
 * @typedef {{ table: string, window: number }} Rollup `window` is in milliseconds
 * @typedef {{ points: Point[][], interval: number, rollup?: string }} Loaded points for each field; interval 0 means single readings
 */

export const always = { from: -8e15, to: 8e15 };
export const readingsMost = 1000, // with more in a range, it is shown in buckets
  partitionsMost = 10000;
const bucketsMost = 600,
  probesMost = 200, // to find the series within partitions
  rowsPerRequest = 200000,
  requestMicros = 300000,
  rollupLag = 3 * 60000;
export const isPlain = (/** @type {Column} */ column) =>
  isNumber(column.type) || /^(ascii|text|blob|boolean|date|time|timestamp|timeuuid|uuid|inet)$/.test(column.type);

/**
 * The columns that can be charted, the likeliest first. An integer column and its sibling NAME::float are one field.
 * @param {Table} table
 * @returns {Column[]}
 */
function fieldsOf(table) {
  const rank = (/** @type {Column} */ { name, type }) => (type === "boolean" ? 2 : /^value$|_avg$/.test(name) ? 0 : 1);
  const all = table.columns.filter(({ kind, type }) => kind === "regular" && (isNumber(type) || type === "boolean"));
  const siblings = all.map(({ name, type }) =>
    all.find((other) => /^(big|var)int$/.test(type) && other.type === "double" && other.name === `${name}::float`),
  );
  return all
    .flatMap((column, i) => (siblings.includes(column) ? [] : [{ ...column, fractions: siblings[i] }]))
    .sort((a, b) => rank(a) - rank(b));
}

/** The columns that hold a field; the first with a value counts. @param {Column} field */
export const columnsOf = (field) => (field.fractions ? [field.fractions, field] : [field]);

/**
 * @param {Table} table
 * @returns {Layout | null}
 */
export function layoutOf(table, fieldsLeast = 1) {
  const key = table.columns.filter((column) => column.kind === "partition_key" || column.kind === "clustering");
  const time = key.find((column) => column.kind === "clustering" && /^time(stamp|uuid)$/.test(column.type));
  const fields = fieldsOf(table);
  if (!time || fields.length < fieldsLeast) return null;
  const before = key.slice(0, key.indexOf(time)),
    dayColumn = before.find((column) => column.kind === "partition_key" && column.type === "date");
  return before.every(isPlain)
    ? { table, names: before.filter((column) => column !== dayColumn), day: dayColumn, time, fields }
    : null;
}

/** @param {Series} series */
export const nameOf = (series) => series.key.join(" / ") || "all rows";

/** A time UUID holds the years 1582 to 5236. @type {(range: Range, timeType: string) => number[]} */
export const timeBounds = ({ from, to }, timeType) =>
  timeType === "timeuuid" ? [Math.max(from, -12e12), Math.min(to, 100e12)] : [from, to];

/** @param {Column[]} columns */
const list = (columns) => columns.map((column) => quoted(column.name)).join(", ");
/** @param {Column[]} columns */
const equalities = (columns) => columns.map((column) => `${quoted(column.name)} = ?`).join(" AND ");
/** @param {Layout} layout */
export const tableOf = (layout, name = layout.table.table) => `${quoted(layout.table.keyspace)}.${quoted(name)}`;

/**
 * @param {string} text
 * @param {(string | number)[]} values
 * @param {number} most
 * @returns {Promise<string[][]>}
 */
export async function rowsOf(text, values, most) {
  const rows = [];
  let page_state = null;
  do {
    /** @type {{ rows: string[][], page_state: string | null }} */
    const page = await ask("/api/v1/query", { text, values, page_state });
    rows.push(...page.rows);
    page_state = page.page_state;
  } while (page_state && rows.length < most);
  return rows;
}

/**
 * The values of the clustering columns before the time, found by skipping from one to the next.
 * @param {Layout} layout
 * @param {Column[]} known
 * @param {string[]} values of the known columns
 * @param {{ left: number }} probes
 * @returns {AsyncGenerator<string[]>}
 */
async function* keysWithin(layout, known, values, probes) {
  const next = layout.names.find((column) => !known.includes(column));
  if (!next) return yield values;
  /** @type {string[]} */
  let last = [];
  while (probes.left-- > 0) {
    const after = last.length > 0 ? ` AND ${quoted(next.name)} ${next.order === "desc" ? "<" : ">"} ?` : "";
    [last] = await rowsOf(
      `SELECT ${list([next])} FROM ${tableOf(layout)} WHERE ${equalities(known)}${after} LIMIT 1`,
      [...values, ...last],
      1,
    );
    if (!last || last[0] === null) return;
    yield* keysWithin(layout, [...known, next], [...values, ...last], probes);
  }
}

/**
 * @param {Layout} layout
 * @returns {Promise<{ all: Series[], isComplete: boolean }>} sorted by name
 */
export async function listSeries(layout, most = partitionsMost, left = probesMost) {
  const partition = layout.table.columns.filter((column) => column.kind === "partition_key"),
    dayAt = partition.findIndex((column) => column === layout.day),
    probes = { left };
  const partitions = await rowsOf(`SELECT DISTINCT ${list(partition)} FROM ${tableOf(layout)}`, [], most);
  /** @type {Map<string, Series>} */
  const found = new Map();
  for (const row of partitions)
    for await (const values of keysWithin(layout, partition, row, probes)) {
      const key = values.filter((_, i) => i !== dayAt),
        series = found.get(JSON.stringify(key)) ?? { key, days: [] };
      if (dayAt >= 0) series.days.push(values[dayAt]);
      found.set(JSON.stringify(key), series);
    }
  const { compare } = new Intl.Collator("en", { numeric: true });
  for (const series of found.values()) series.days.sort().reverse();
  return {
    all: [...found.values()].sort((a, b) => compare(nameOf(a), nameOf(b))),
    isComplete: partitions.length < most && probes.left >= 0,
  };
}

/**
 * The condition for a series in a range, and its values for each partition that can have such rows, newest first. A partition's date may be
 * in any time zone, and may stand for a whole month.
 * @param {Layout} layout
 * @param {Series} series
 * @param {Range} range
 */
export function slicesOf(layout, series, { from, to }, timeType = layout.time.type) {
  const time = quoted(layout.time.name),
    bound = timeType === "timeuuid" ? "minTimeuuid((timestamp) ?)" : "?";
  const where = `${equalities([...layout.names, ...(layout.day ? [layout.day] : [])])} AND ${time} >= ${bound} AND ${time} < ${bound}`;
  const times = timeBounds({ from, to }, timeType);
  if (!layout.day) return { where, slices: [[...series.key, ...times]] };
  const today = [Date.now(), Date.now() - new Date().getTimezoneOffset() * 60000].map((at) =>
    new Date(at).toISOString().slice(0, 10),
  );
  series.days = [...new Set([...series.days, ...today])].sort().reverse();
  const overlaps = (/** @type {string} */ date, /** @type {number} */ i) =>
    Date.parse(date) - day < to &&
    (i === 0 ||
      Math.min(Date.parse(series.days[i - 1]), Date.parse(date) + 31 * day) + day > from ||
      today.includes(series.days[i - 1]));
  return { where, slices: series.days.filter(overlaps).map((date) => [...series.key, date, ...times]) };
}

/**
 * @param {string} time
 * @param {(string | null)[]} figures the mean, the minimum, the maximum and the count
 * @returns {Point[]} none if there is nothing to draw
 */
export function pointOf(time, ...figures) {
  const state = ["false", "true"].indexOf(String(figures[0]).toLowerCase());
  const [value, low = value, high = value, count = 1] =
      state >= 0 ? [state] : figures.map((text) => (text ? Number(text) : NaN)),
    at = Date.parse(time);
  return [at, value, low, high].every(Number.isFinite) ? [{ at, value, low, high, count, isState: state >= 0 }] : [];
}

/**
 * A row's point for each field. In a bucket, both columns of a field bound the band, but only one gives the mean, as they share readings.
 * @param {string[]} row the time, then `width` figures for each column of each field
 * @param {Column[]} fields
 * @param {number} width
 * @returns {Point[][]}
 */
function pointsOfRow([time, ...figures], fields, width) {
  return fields.map((field) => {
    const [first, second] = columnsOf(field).flatMap(() => pointOf(time, ...figures.splice(0, width)));
    if (!first) return [];
    return [
      second && width > 1
        ? { ...first, low: Math.min(first.low, second.low), high: Math.max(first.high, second.high) }
        : first,
    ];
  });
}

/**
 * The newest readings in a range, or with `order` ASC the oldest.
 * @param {Layout} layout
 * @param {Series} series
 * @param {Column[]} fields
 * @param {Range} range
 * @param {number} most
 * @returns {Promise<{ times: number[], points: Point[][] }>} both in the order of time
 */
export async function readingsOf(layout, series, fields, range, most, order = "DESC") {
  const { where, slices } = slicesOf(layout, series, range),
    time = quoted(layout.time.name);
  const selected = [
    layout.time.type === "timeuuid" ? `toTimestamp(${time})` : time,
    ...fields.flatMap(columnsOf).map(({ name }) => quoted(name)),
  ];
  const text = `SELECT ${selected.join(", ")} FROM ${tableOf(layout)} WHERE ${where} ORDER BY ${time} ${order} LIMIT ?`;
  /** @type {string[][]} */
  const rows = [];
  for (const values of order === "DESC" ? slices : slices.toReversed())
    if (rows.length < most) rows.push(...(await rowsOf(text, [...values, most - rows.length], most - rows.length)));
  if (order === "DESC") rows.reverse();
  return {
    times: rows.map((row) => Date.parse(row[0])).filter(Number.isFinite),
    points: fields.map((_, i) => rows.flatMap((row) => pointsOfRow(row, fields, 1)[i])),
  };
}

/**
 * The times of the first and the last reading, and of the newest one that is plausible: a reading from a wrong clock must not pull a live
 * chart into the future. `recent` is the time that the newest readings cover.
 * @type {(layout: Layout, series: Series) => Promise<Extent>}
 */
export async function extentOf(layout, series) {
  const timesOf = async (/** @type {Range} */ range, most = 1, order = "DESC") =>
    (await readingsOf(layout, series, [], range, most, order)).times;
  const times = await timesOf({ ...always, to: Date.now() + day }, readingsMost),
    newest = Math.max(...times);
  return {
    first: Math.min(...(await timesOf(always, 1, "ASC"))),
    last: Math.max(...(await timesOf(always))),
    newest,
    recent: newest - times[0] || 0,
    pace: paceOf(times),
  };
}

/**
 * Sorts buckets by time, and joins the parts of one that lie in several partitions.
 * @param {Point[]} points
 */
function joined(points) {
  /** @type {Map<number, Point>} */
  const buckets = new Map();
  for (const point of points) {
    const other = buckets.get(point.at) ?? { ...point, count: 0 },
      count = other.count + point.count;
    const value = other.value + (point.value - other.value) * (point.count / count);
    buckets.set(point.at, {
      at: point.at,
      value,
      low: Math.min(other.low, point.low),
      high: Math.max(other.high, point.high),
      count,
    });
  }
  return [...buckets.values()].sort((a, b) => a.at - b.at);
}

/**
 * An aggregate of a column in CQL. CQL's mean and sum have their column's type, so integers would be rounded or wrap around. A cast is easy
 * to read, but keeps the node off its column blocks. The truncated mean and its remainder do not, and are exact even if the sum wraps.
 * @type {(aggregate: string, column: { name: string, type: string }, isForReading?: boolean) => string}
 */
export function callOf(aggregate, { name, type }, isForReading = false) {
  const value = type === "boolean" ? `blob_as_tinyint(boolean_as_blob(${quoted(name)}))` : quoted(name);
  if (!/^(avg|sum)$/.test(aggregate) || /^(float|double)$/.test(type))
    return `${aggregate}(${value}${aggregate === "percentile" ? ", 95" : ""})`;
  if (isForReading || !/^(big)?int$/.test(type)) return `${aggregate}(cast(${value} AS double))`;
  const count = `cast(count(${value}) AS double)`,
    remainder = `(sum(${value}) - avg(${value}) * cast(count(${value}) AS ${type}))`;
  return aggregate === "avg" ? `avg(${value}) + ${remainder} / ${count}` : `avg(${value}) * ${count} + ${remainder}`;
}

/**
 * Yields pages of rows: the bucket's time, then four figures for each column. The page size follows the time that the last page took.
 * @param {Layout} layout
 * @param {Series} series
 * @param {Column[]} fields
 * @param {Range} range
 * @param {{ interval: number, pageSize: number, rollup?: Rollup }} how
 * @returns {AsyncGenerator<string[][]>}
 */
async function* bucketPages(layout, series, fields, range, { interval, pageSize, rollup }) {
  const { where, slices } = slicesOf(layout, series, range, rollup && "timestamp"),
    bucket = `floor(${quoted(layout.time.name)}, ${interval}ms)`;
  const figures = fields.flatMap(columnsOf).map(({ name, type }) => {
    const calls = ["avg", "min", "max"].map((aggregate) =>
      callOf(aggregate, rollup ? { name: `${name}_${aggregate}`, type: "double" } : { name, type }),
    );
    return `${calls.join(", ")}, count(${quoted(rollup ? `${name}_avg` : name)})`;
  });
  const key = layout.table.columns.slice(0, layout.table.columns.indexOf(layout.time));
  const text = `SELECT ${bucket}, ${figures.join(", ")} FROM ${tableOf(layout, rollup?.table)} WHERE ${where} GROUP BY ${list(key)}, ${bucket}`;
  for (const values of slices) {
    let page_state = null;
    do {
      /** @type {{ rows: string[][], page_state: string | null, micros: number }} */
      const page = await ask("/api/v1/query", {
        text,
        values,
        page_state,
        page_size: Math.max(1, Math.min(1000, Math.round(pageSize))),
      });
      page_state = page.page_state;
      if (page_state) pageSize = Math.max(1, page.rows.length) * Math.min(4, requestMicros / page.micros);
      yield page.rows;
    } while (page_state);
  }
}

/**
 * The roll-ups that can stand in for these fields, longest window first.
 * @param {Layout} layout
 * @param {Column[]} fields
 * @returns {Promise<Rollup[]>}
 */
export async function rollupsOf(layout, fields) {
  /** @type {{ rollups: { keyspace: string, table: string, into: string, every_seconds: number, state: string }[] }} */
  const { rollups } = await ask("/api/v1/rollups").catch(() => ({ rollups: [] }));
  const needed = [
    layout.time.name,
    ...fields.flatMap(columnsOf).flatMap(({ name }) => [`${name}_avg`, `${name}_min`, `${name}_max`]),
  ];
  const own = rollups.filter(
    ({ keyspace, table, state }) =>
      keyspace === layout.table.keyspace && table === layout.table.table && state === "up to date",
  );
  /** @type {Map<string, Table>} */
  const tables =
    own.length > 0
      ? await tablesNamed(
          layout.table.keyspace,
          own.map(({ into }) => into),
        )
      : new Map();
  return own
    .filter(({ into }) =>
      needed.every((name) => tables.get(tableOf(layout, into))?.columns.some((column) => column.name === name)),
    )
    .map(({ into, every_seconds }) => ({ table: into, window: every_seconds * 1000 }))
    .sort((a, b) => b.window - a.window);
}

/**
 * Yields ever more of a range: single readings if there are few, otherwise buckets. A roll-up serves all but its open windows where the
 * table itself would take several requests.
 * @param {Layout} layout
 * @param {Series} series
 * @param {Column[]} fields
 * @param {Range} range `to` is excluded
 * @param {{ rollups?: Rollup[], interval?: number }} known an interval continues an earlier result
 * @returns {AsyncGenerator<Loaded>}
 */
export async function* load(layout, series, fields, range, { rollups = [], interval = 0 }) {
  let rowsPerBucket = 0;
  if (interval === 0) {
    const { times, points } = await readingsOf(layout, series, fields, range, readingsMost);
    if (times.length < readingsMost) return yield { points, interval };
    interval = intervalFor(range.to - range.from, bucketsMost);
    rowsPerBucket = (readingsMost * interval) / (times[times.length - 1] - times[0] + 1);
  }
  const floor = (/** @type {number} */ at) => Math.floor(at / interval) * interval;
  const isLarge = (rowsPerBucket * (range.to - range.from)) / interval > rowsPerRequest;
  const rollup = isLarge ? rollups.find(({ window }) => interval % window === 0) : undefined;
  const from = floor(range.from),
    border = rollup ? Math.max(from, floor(Math.min(range.to, Date.now() - rollup.window - rollupLag))) : from;
  const parts = [
    ...(rollup
      ? [
          bucketPages(
            layout,
            series,
            fields,
            { from, to: border },
            { interval, rollup, pageSize: (rowsPerRequest * rollup.window) / interval },
          ),
        ]
      : []),
    bucketPages(
      layout,
      series,
      fields,
      { from: border, to: range.to },
      { interval, pageSize: rowsPerRequest / rowsPerBucket },
    ),
  ];
  /** @type {Point[][]} */
  let points = fields.map(() => []);
  for (const part of parts)
    for await (const rows of part) {
      points = points.map((known, i) => joined([...known, ...rows.flatMap((row) => pointsOfRow(row, fields, 4)[i])]));
      yield { points, interval, rollup: rollup?.table };
    }
}
