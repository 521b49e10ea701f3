// Reads an aggregate for each window of time, of one series or of all series that share a tag. The node computes every value.
//
// Names are quoted and values are bound. A window without a reading has no point, whatever the aggregate.
import { literal } from "./cql.js";
import { beforeTime, callOf, isText, tableOf, timeSelector } from "./layout.js";
import { extentOf, pointOf, rowsOf, timeBounds } from "./readings.js";
import { day, hour, intervalFor } from "./scales.js";
import { quoted } from "./words.js";

/**
 * @typedef {import("./plot.js").Range} Range
 * @typedef {import("./layout.js").Column} Column
 * @typedef {import("./layout.js").Field} Field
 * @typedef {import("./readings.js").Extent} Extent
 * @typedef {import("./layout.js").Layout} Layout
 * @typedef {import("./readings.js").Series} Series
 * @typedef {{ value: string | null, name: string, first: number, last: number, latest: Series }} Group `latest` is the series that reported last
 * @typedef {[Column, string[]]} Filter a column and the values that it may have
 * @typedef {{ tag?: Column, filters: Filter[], fields: Field[], aggregate: string, interval: number, range: Range, zone: string }} Question
 */

/** @type {Map<string, string>} the labels of CQL's aggregates */
export const aggregates = new Map(
  Object.entries({
    avg: "Mean",
    min: "Minimum",
    max: "Maximum",
    sum: "Sum",
    count: "Count",
    last: "Last value",
    median: "Median",
    percentile: "95th percentile",
    increase: "Increase",
  }),
);
const groupsMost = 1000;
const windowsMost = 1500,
  windowsUsual = 120; // eight lines then fit one page, and each page reads the whole range

/** Whether an aggregate accumulates over its window, so that a shorter window has less of it. @param {string} aggregate */
export const isTotal = (aggregate) => ["sum", "count", "increase"].includes(aggregate);

/**
 * The columns to group by, the likeliest first: a hub's `site`, static columns, the key, and other text if there are no static columns.
 * @param {Layout} layout
 */
export function tagsOf({ table, names, statics }) {
  const all = [...names, ...table.columns.filter(({ name }) => table.series.undecided.includes(name))];
  if (statics.length > 0) return all.toSpliced(table.series.site ? 1 : 0, 0, ...statics);
  return [...all, ...table.columns.filter((column) => column.kind === "regular" && isText(column))];
}

/** @type {(range: Range, wanted: number, pace: number) => number} the wanted length unless that makes too many windows; 0 is automatic */
export const windowFor = ({ from, to }, wanted, pace) =>
  wanted > 0
    ? Math.max(wanted, intervalFor(to - from, windowsMost))
    : Math.max(intervalFor(to - from, windowsUsual), intervalFor(Math.min(pace, to - from), 1));

/** @type {(layout: Layout, series: Series) => Filter[]} */
export const filtersOf = ({ names }, { key }) => names.map((column, i) => [column, [key[i]]]);

/** CQL's `first` and `last` follow the clustering order. Returns the names for the oldest and the newest row. @param {Layout} layout */
const endsOf = ({ time }) => (time.order === "desc" ? ["last", "first"] : ["first", "last"]);

/** The clustering columns that order a group's rows before the time does. @type {(layout: Layout, tag: Column | undefined) => Column[]} */
const innerNames = (layout, tag) =>
  beforeTime(layout).filter((column) => column.kind === "clustering" && column !== tag);

/**
 * @param {Layout} layout
 * @param {Question} question
 * @param {(value: string, type: string) => string} bind returns what stands for a value
 * @param {boolean} withCounts the chart's own form, in which the number of its readings follows each aggregate
 */
export function aggregateStatement(
  layout,
  { tag, filters, fields, aggregate, interval, range, zone },
  bind = literal,
  withCounts = false,
) {
  const time = quoted(layout.time.name),
    length =
      interval % day === 0 ? `${interval / day}d` : interval % hour === 0 ? `${interval / hour}h` : `${interval}ms`;
  const groups = [
    ...(tag ? [quoted(tag.name)] : []),
    `floor(${time}, ${length}${interval >= hour ? `, ${literal(zone)}` : ""})`,
  ].join(", ");
  const figures = fields.map(
    (field) =>
      callOf(aggregate === "last" ? endsOf(layout)[1] : aggregate, field) +
      (withCounts ? `, ${callOf("count", field)}` : ""),
  );
  const conditions = filters.map(
    ([{ name, type }, values]) => `${quoted(name)} IN (${values.map((value) => bind(value, type)).join(", ")})`,
  );
  const [from, to] = timeBounds(range, layout.time.type).map((at) =>
    layout.time.type === "timeuuid" ? `minTimeuuid((timestamp) ${at})` : at,
  );
  const where = [...conditions, `${time} >= ${from} AND ${time} < ${to}`].join(" AND "),
    having = fields.length === 1 && !withCounts ? ` HAVING ${callOf("count", fields[0])} > 0` : "";
  const inner =
    aggregate === "last"
      ? innerNames(layout, tag)
          .map(({ name }) => `, ${quoted(name)}`)
          .join("")
      : "";
  return `SELECT ${groups}, ${figures.join(", ")} FROM ${tableOf(layout)}\nWHERE ${where}\nGROUP BY ${groups}${inner}${having}${inner && ` ORDER BY max(${time}) DESC`} ALLOW FILTERING;`;
}

/** @type {(rows: string[][], fields: Field[]) => import("./plot.js").Point[][]} a row is a time, then a value and a count for each field */
export function pointsOfWindows(rows, fields) {
  return fields.map((_, i) => {
    const pointsIn = (/** @type {string[]} */ row) =>
      Number(row[2 + 2 * i]) > 0 ? pointOf(row[0], row[1 + 2 * i]) : [];
    // Of several values for one window, the first counts.
    return rows
      .flatMap(pointsIn)
      .sort((a, b) => a.at - b.at)
      .filter(({ at }, k, all) => at !== all[k - 1]?.at);
  });
}

/**
 * @param {Layout} layout
 * @param {Question} question
 * @param {(string | null)[]} wanted values of the tag; without a tag, any one value
 * @param {Range} shown only windows that overlap it are returned
 * @returns {Promise<import("./readings.js").Loaded[]>} one for each wanted value
 * @param {import("./warnings.js").Warn} [warn]
 */
export async function loadWindows(layout, question, wanted, shown, warn) {
  const { tag, fields, interval } = question,
    values = /** @type {string[]} */ ([]);
  const text = aggregateStatement(layout, question, (value) => (values.push(value), "?"), true),
    most = 100 * windowsMost,
    rows = await rowsOf(text, values, most, warn);
  if (rows.length >= most)
    throw new Error("The chart has too many windows. Choose a longer window or a shorter range.");
  return wanted.map((value) => {
    const all = pointsOfWindows(tag ? rows.filter((row) => row[0] === value).map((row) => row.slice(1)) : rows, fields);
    return {
      interval,
      points: all.map((points) => points.filter(({ at }) => at + interval > shown.from && at <= shown.to)),
    };
  });
}

/**
 * The groups of the whole table, so that a silent one is listed in any range. They are sorted, and the one without the tag is last.
 * @type {(layout: Layout, tag: Column | undefined) => Promise<Group[]>}
 */
export async function listGroups(layout, tag) {
  const { names, time } = layout,
    isUuid = time.type === "timeuuid",
    end = Date.now() + day;
  const ends = innerNames(layout, tag).length > 0 ? ["min", "max"] : endsOf(layout),
    times = ends.map((which) => timeSelector(layout, which));
  const selected = [
    ...times,
    ...names.map(({ name }) => `${endsOf(layout)[1]}(${quoted(name)})`),
    ...(tag ? [quoted(tag.name)] : []),
  ];
  const where = `${quoted(time.name)} < ${isUuid ? `minTimeuuid(${end})` : end}${tag ? ` GROUP BY ${quoted(tag.name)}` : ""}`;
  const rows = await rowsOf(
    `SELECT ${selected.join(", ")} FROM ${tableOf(layout)} WHERE ${where} HAVING ${times[0]} IS NOT NULL LIMIT ${groupsMost + 1} ALLOW FILTERING`,
    [],
    groupsMost + 1,
  );
  if (rows.length > groupsMost)
    throw new Error(
      `\`${tag?.name}\` has more than ${groupsMost.toLocaleString("en")} values. Group by another column, or use the Query view.`,
    );
  const groups = rows.map(([first, last, ...key]) => {
    const value = tag ? (key.pop() ?? null) : null;
    return {
      value,
      name: tag ? value || `(${value === null ? "no" : "empty"} ${tag.name})` : "all series",
      first: Date.parse(first),
      last: Date.parse(last),
      latest: { key },
    };
  });
  const { compare } = new Intl.Collator("en", { numeric: true });
  return groups.sort((a, b) => Number(a.value === null) - Number(b.value === null) || compare(a.name, b.name));
}

/** A group has the pace of the series that reported last. @type {(layout: Layout, group: Group, known?: Extent) => Promise<Extent>} */
export const extentOfGroup = async (layout, { first, last, latest }, known) => ({
  ...(known?.pace ? known : await extentOf(layout, latest)),
  first,
  last,
  newest: last,
});
