// Reads a table of readings: its series, their newest values, and any range of time in a number of points that a chart can show.
//
// layout.js says which columns are what. The times that a bucket's value stands for are read from its rows. Keys are always bound values,
// and each request is short.
import { beforeTime, callOf, equalities, layoutOf, listOf, tableOf, timeSelector, valueSelector } from "./layout.js";
import { ask, isLimited } from "./node.js";
import { day, intervalFor } from "./scales.js";
import { tablesNamed } from "./schema.js";
import { paceOf } from "./silence.js";
import { quoted } from "./words.js";

/**
 * @typedef {import("./plot.js").Point} Point
 * @typedef {import("./plot.js").Range} Range
 * @typedef {import("./warnings.js").Warn} Warn
 * @typedef {import("./layout.js").Column} Column
 * @typedef {import("./layout.js").Field} Field
 * @typedef {import("./layout.js").Layout} Layout
 * @typedef {{ key: string[] }} Series `key` has a value for each of the layout's `names`
 * @typedef {{ values: string[], first: number, last: number }} Stretch the rows of a series with these values of the layout's `buckets`
 * @typedef {{ first: number, last: number, newest: number, recent: number, pace: number }} Extent
 * @typedef {{ avg: Field, min: Field, max: Field }} Figures where a field's mean and extremes come from
 * @typedef {{ layout: Layout, figures: Figures[], window: number }} Rollup `window` is in milliseconds
 * @typedef {{ points: Point[][], interval: number, rollup?: string }} Loaded points for each field; interval 0 means single readings
 */

export const always = { from: -8e15, to: 8e15 };
export const readingsMost = 1000, // with more in a range, it is shown in buckets
  partitionsMost = 10000;
const bucketsMost = 600,
  probesMost = 200, // to find the series within partitions
  rowsPerRequest = 200000,
  requestMicros = 300000,
  stretchesKept = 5000, // ms, at least
  rollupLag = 3 * 60000;

/** @param {Series} series */
export const nameOf = (series) => series.key.join(" / ") || "all rows";

/** A time UUID holds the years 1582 to 5236. @type {(range: Range, timeType: string) => number[]} */
export const timeBounds = ({ from, to }, timeType) =>
  timeType === "timeuuid" ? [Math.max(from, -12e12), Math.min(to, 100e12)] : [from, to];

/**
 * @param {string} text
 * @param {(string | number)[]} values
 * @param {number} most
 * @param {Warn} [warn]
 * @returns {Promise<string[][]>}
 */
export async function rowsOf(text, values, most, warn) {
  const rows = [];
  let page_state = null;
  do {
    /** @type {{ rows: string[][], page_state: string | null, warnings: string[] }} */
    const page = await ask("/api/v1/query", { text, values, page_state });
    warn?.(page.warnings);
    rows.push(...page.rows);
    page_state = page.page_state;
  } while (page_state && rows.length < most);
  return rows;
}

/**
 * The values of the clustering columns that name a series. Leading ones are found by skipping from one value to the next.
 * @param {Layout} layout
 * @param {Column[]} known
 * @param {string[]} values of the known columns
 * @param {{ left: number }} probes
 * @returns {AsyncGenerator<string[]>}
 */
async function* keysWithin(layout, known, values, probes) {
  const rest = layout.names.filter((column) => !known.includes(column)),
    [next] = rest;
  if (!next) return yield values;
  if (next !== layout.table.columns[known.length]) {
    const text = `SELECT ${listOf(rest)} FROM ${tableOf(layout)} WHERE ${equalities(known)} GROUP BY ${listOf(rest)} LIMIT ? ALLOW FILTERING`;
    for (const row of probes.left < 0 ? [] : await rowsOf(text, [...values, probes.left + 1], probes.left + 1))
      if (probes.left-- > 0 && row[0] !== null) yield [...values, ...row];
    return;
  }
  /** @type {string[]} */
  let last = [];
  while (probes.left-- > 0) {
    const after = last.length > 0 ? ` AND ${quoted(next.name)} ${next.order === "desc" ? "<" : ">"} ?` : "";
    [last] = await rowsOf(
      `SELECT ${listOf([next])} FROM ${tableOf(layout)} WHERE ${equalities(known)}${after} LIMIT 1`,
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
    probes = { left };
  const partitions = await rowsOf(`SELECT DISTINCT ${listOf(partition)} FROM ${tableOf(layout)}`, [], most);
  /** @type {Map<string, Series>} */
  const found = new Map();
  for (const row of partitions)
    for await (const values of keysWithin(layout, partition, row, probes)) {
      const key = values.filter((_, i) => !layout.buckets.includes(partition[i]));
      found.set(JSON.stringify(key), { key });
    }
  const { compare } = new Intl.Collator("en", { numeric: true });
  return {
    all: [...found.values()].sort((a, b) => compare(nameOf(a), nameOf(b))),
    isComplete: partitions.length < most && probes.left >= 0,
  };
}

/** Also for a timestamp that a Date cannot hold. @param {string} time */
function millisecondsOf(time) {
  const at = Date.parse(time);
  return Number.isFinite(at) ? at : time.startsWith("-") ? always.from : always.to;
}

/** Each end has a statement of its own, so that the node reads only one row of a partition. @type {(layout: Layout, series: Series) => Promise<Stretch[]>} */
async function readStretches(layout, { key }) {
  const { names, buckets } = layout,
    before = beforeTime(layout),
    groups = before.slice(
      0,
      1 + before.findLastIndex((column) => column.kind === "partition_key" || buckets.includes(column)),
    ),
    rest = `FROM ${tableOf(layout)}${names.length > 0 ? " WHERE " : ""}${equalities(names)} GROUP BY ${listOf(groups)} ALLOW FILTERING`;
  /** @type {Map<string, Stretch>} */
  const found = new Map();
  for (const end of ["first", "last"]) {
    const most = 10 * partitionsMost,
      rows = await rowsOf(`SELECT ${timeSelector(layout, end)}, ${listOf(buckets)} ${rest}`, key, most);
    if (rows.length >= most) throw new Error("The series has too many buckets for a chart. Use the Query view.");
    for (const [time, ...values] of rows.filter((row) => row[0] !== null)) {
      const at = millisecondsOf(time),
        other = found.get(JSON.stringify(values))?.first ?? at;
      found.set(JSON.stringify(values), { values, first: Math.min(at, other), last: Math.max(at, other) });
    }
  }
  return [...found.values()];
}

/** @type {WeakMap<Layout, Map<string, { stretches: Stretch[], until: number }>>} */
const knownStretches = new WeakMap();

/** They are read again after a pause in proportion to their cost. @type {(layout: Layout, series: Series) => Promise<Stretch[]>} */
async function stretchesOf(layout, series) {
  if (layout.buckets.length === 0) return [{ values: [], first: -Infinity, last: Infinity }];
  const known = knownStretches.get(layout) ?? new Map(),
    id = JSON.stringify(series.key),
    started = performance.now();
  if (known.get(id)?.until > started) return known.get(id).stretches;
  const stretches = await readStretches(layout, series);
  knownStretches.set(
    layout,
    known.set(id, { stretches, until: started + stretchesKept + 100 * (performance.now() - started) }),
  );
  return stretches;
}

/**
 * The condition for a series in a range, and its values for each stretch that can have such rows. It needs ALLOW FILTERING if a column
 * after the time names the series.
 * @param {Layout} layout
 * @param {Series} series
 * @param {Range} range
 */
async function slicesOf(layout, series, range) {
  const time = quoted(layout.time.name),
    bound = layout.time.type === "timeuuid" ? "minTimeuuid((timestamp) ?)" : "?",
    stretches = await stretchesOf(layout, series),
    growing = stretches.reduce((most, { last }) => (last > Date.now() ? most : Math.max(most, last)), -Infinity);
  return {
    where: `${equalities([...layout.names, ...layout.buckets])} AND ${time} >= ${bound} AND ${time} < ${bound}`,
    slices: stretches
      .filter(({ first, last }) => first < range.to && last >= Math.min(range.from, growing))
      .map((stretch) => ({
        ...stretch,
        values: [...series.key, ...stretch.values, ...timeBounds(range, layout.time.type)],
      })),
  };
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
 * The newest rows in a range, or with `order` ASC the oldest. Stretches may overlap.
 * @param {Layout} layout
 * @param {Series} series
 * @param {string[]} selected follows the time in each row
 * @param {Range} range
 * @param {number} most
 * @param {Warn} [warn]
 * @returns {Promise<string[][]>} in the order of time
 */
export async function rowsInRange(layout, series, selected, range, most, order = "DESC", warn = undefined) {
  const { where, slices } = await slicesOf(layout, series, range),
    text = `SELECT ${[timeSelector(layout), ...selected].join(", ")} FROM ${tableOf(layout)} WHERE ${where} ORDER BY ${quoted(layout.time.name)} ${order} LIMIT ? ALLOW FILTERING`;
  const rankOf = (/** @type {string[]} */ [time]) => (order === "DESC" ? -1 : 1) * millisecondsOf(time),
    bestOf = (/** @type {{ first: number, last: number }} */ { first, last }) => (order === "DESC" ? -last : first);
  /** @type {string[][]} */
  let rows = [];
  for (const slice of slices.sort((a, b) => bestOf(a) - bestOf(b))) {
    const wanted = most - rows.filter((row) => rankOf(row) <= bestOf(slice)).length;
    if (wanted === 0) break;
    rows = [...rows, ...(await rowsOf(text, [...slice.values, wanted], wanted, warn))]
      .sort((a, b) => rankOf(a) - rankOf(b))
      .slice(0, most);
  }
  return order === "DESC" ? rows.reverse() : rows;
}

/**
 * The same as points of some fields.
 * @param {Layout} layout
 * @param {Series} series
 * @param {Field[]} fields
 * @param {Range} range
 * @param {number} most
 * @param {Warn} [warn]
 * @returns {Promise<{ times: number[], points: Point[][] }>}
 */
export async function readingsOf(layout, series, fields, range, most, order = "DESC", warn = undefined) {
  const rows = await rowsInRange(layout, series, fields.map(valueSelector), range, most, order, warn);
  return {
    times: rows.map((row) => Date.parse(row[0])).filter(Number.isFinite),
    points: fields.map((_, i) => rows.flatMap((row) => pointOf(row[0], row[1 + i]))),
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
 * Yields pages of rows: the bucket's time, then the four figures of a point for each field. The page size follows the time that the last page took.
 * @param {{ layout: Layout, figures: Figures[] }} source
 * @param {Series} series
 * @param {Range} range
 * @param {{ interval: number, pageSize: number, warn?: Warn }} how
 * @returns {AsyncGenerator<string[][]>}
 */
async function* bucketPages({ layout, figures }, series, range, { interval, pageSize, warn }) {
  const { where, slices } = await slicesOf(layout, series, range),
    bucket = `floor(${quoted(layout.time.name)}, ${interval}ms)`,
    calls = figures.flatMap(({ avg, min, max }) => [
      callOf("avg", avg),
      callOf("min", min),
      callOf("max", max),
      callOf("count", avg),
    ]);
  const text = `SELECT ${bucket}, ${calls.join(", ")} FROM ${tableOf(layout)} WHERE ${where} GROUP BY ${listOf(beforeTime(layout))}, ${bucket} ALLOW FILTERING`;
  for (const { values } of slices.sort((a, b) => b.last - a.last)) {
    let page_state = null;
    do {
      /** @type {{ rows: string[][], page_state: string | null, micros: number, warnings: string[] }} */
      const page = await ask("/api/v1/query", {
        text,
        values,
        page_state,
        page_size: Math.max(1, Math.min(1000, Math.round(pageSize))),
      });
      warn?.(page.warnings);
      page_state = page.page_state;
      if (page_state) pageSize = Math.max(1, page.rows.length) * Math.min(4, requestMicros / page.micros);
      yield page.rows;
    } while (page_state);
  }
}

/**
 * The roll-ups that can stand in for these fields, longest window first.
 * @param {Layout} layout
 * @param {Field[]} fields
 * @returns {Promise<Rollup[]>}
 */
export async function rollupsOf(layout, fields) {
  if (isLimited()) return [];
  /** @type {{ rollups: { keyspace: string, table: string, into: string, every_seconds: number, state: string }[] }} */
  const { rollups } = await ask("/api/v1/rollups").catch(() => ({ rollups: [] }));
  const own = rollups.filter(
    ({ keyspace, table, state }) =>
      keyspace === layout.table.keyspace && table === layout.table.table && state === "up to date",
  );
  const tables =
    own.length > 0
      ? [
          ...(
            await tablesNamed(
              layout.table.keyspace,
              own.map(({ into }) => into),
            )
          ).values(),
        ]
      : [];
  return own
    .flatMap(({ into, every_seconds }) => {
      const table = tables.find((one) => one.table === into),
        target = table && layoutOf(table);
      if (!target || listOf(target.names) !== listOf(layout.names) || target.time.name !== layout.time.name) return [];
      const figures = fields.flatMap(({ numbers }) => {
        const [avg, min, max] = ["avg", "min", "max"].map((kept) =>
          target.fields.find((field) => field.numbers.some(({ name }) => name === `${numbers[0].name}_${kept}`)),
        );
        return avg && min && max ? [{ avg, min, max }] : [];
      });
      return figures.length === fields.length ? [{ layout: target, figures, window: every_seconds * 1000 }] : [];
    })
    .sort((a, b) => b.window - a.window);
}

/**
 * Yields ever more of a range: single readings if there are few, otherwise buckets. A roll-up serves all but its open windows where the
 * table itself would take several requests.
 * @param {Layout} layout
 * @param {Series} series
 * @param {Field[]} fields
 * @param {Range} range `to` is excluded
 * @param {{ rollups?: Rollup[], interval?: number, warn?: Warn }} known an interval continues an earlier result
 * @returns {AsyncGenerator<Loaded>}
 */
export async function* load(layout, series, fields, range, { rollups = [], interval = 0, warn }) {
  let rowsPerBucket = 0;
  if (interval === 0) {
    const { times, points } = await readingsOf(layout, series, fields, range, readingsMost, "DESC", warn);
    if (times.length < readingsMost) return yield { points, interval };
    interval = intervalFor(range.to - range.from, bucketsMost);
    rowsPerBucket = (readingsMost * interval) / (times[times.length - 1] - times[0] + 1);
  }
  const floor = (/** @type {number} */ at) => Math.floor(at / interval) * interval;
  const isLarge = (rowsPerBucket * (range.to - range.from)) / interval > rowsPerRequest;
  const rollup = isLarge ? rollups.find(({ window }) => interval % window === 0) : undefined;
  const from = floor(range.from),
    border = rollup ? Math.max(from, floor(Math.min(range.to, Date.now() - rollup.window - rollupLag))) : from;
  const own = { layout, figures: fields.map((field) => ({ avg: field, min: field, max: field })) };
  const parts = [
    ...(rollup
      ? [
          bucketPages(
            rollup,
            series,
            { from, to: border },
            { interval, pageSize: (rowsPerRequest * rollup.window) / interval, warn },
          ),
        ]
      : []),
    bucketPages(
      own,
      series,
      { from: border, to: range.to },
      { interval, pageSize: rowsPerRequest / rowsPerBucket, warn },
    ),
  ];
  /** @type {Point[][]} */
  let points = fields.map(() => []);
  for (const part of parts)
    for await (const rows of part) {
      points = points.map((known, i) =>
        joined([...known, ...rows.flatMap((row) => pointOf(row[0], ...row.slice(1 + 4 * i, 5 + 4 * i)))]),
      );
      yield { points, interval, rollup: rollup?.layout.table.table };
    }
}
