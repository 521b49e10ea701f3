// A table's readings as the node describes them (GET /api/v1/schema), with columns in place of their names. Pure, and it infers nothing.
import { isNumber } from "./formats.js";
import { quoted } from "./words.js";

/**
 * @typedef {import("./responses.js").SchemaColumn} Column
 * @typedef {import("./responses.js").SchemaTable} Table
 * @typedef {{ name: string, isState: boolean, numbers: Column[], others: Column[] }} Field `name` is that of its own column
 * @typedef {{ table: Table, names: Column[], buckets: Column[], time: Column, statics: Column[], fields: Field[] }} Layout `names` identify a series
 */

/** Whether the text of a value can be bound to a marker. @param {Column} column */
const isPlain = ({ type }) =>
  isNumber(type) || /^(ascii|text|blob|boolean|date|time|timestamp|timeuuid|uuid|inet)$/.test(type);
export const isText = (/** @type {{ type: string }} */ { type }) => /^(ascii|text)$/.test(type);
export const isKey = (/** @type {Column} */ { kind }) => kind === "partition_key" || kind === "clustering";

/**
 * Null if the table has no readings that a chart can show. The fields begin with the one that a chart opens with.
 * @param {Table} table
 * @returns {Layout | null}
 */
export function layoutOf(table, fieldsLeast = 1) {
  const { has_readings, time, key, buckets, tags } = table.series,
    byName = new Map(table.columns.map((column) => [column.name, column])),
    columns = (/** @type {string[]} */ names) => names.flatMap((name) => byName.get(name) ?? []),
    rank = (/** @type {Field} */ { name, isState }) => (isState ? 2 : /^value$|_avg$/.test(name) ? 0 : 1);
  const fields = table.series.fields
    .filter(({ numbers }) => numbers.length > 0)
    .map(({ column, numbers, others }) => ({
      name: column,
      isState: columns(numbers).every(({ type }) => type === "boolean"),
      numbers: columns(numbers),
      others: columns(others),
    }));
  if (!has_readings || !time || fields.length < fieldsLeast || !columns([...key, ...buckets]).every(isPlain))
    return null;
  return {
    table,
    names: columns(key),
    buckets: columns(buckets),
    time: columns([time])[0],
    statics: columns(tags.map(({ column }) => column)).filter((column) => !isKey(column) && isPlain(column)),
    fields: fields.sort((a, b) => rank(a) - rank(b)),
  };
}

/** The primary key's columns before the time. @param {Layout} layout */
export const beforeTime = ({ table, time }) => table.columns.slice(0, table.columns.indexOf(time));

/** @param {Layout} layout */
export const tableOf = ({ table }) => `${quoted(table.keyspace)}.${quoted(table.table)}`;
/** @param {Column[]} columns */
export const listOf = (columns) => columns.map((column) => quoted(column.name)).join(", ");
/** @param {Column[]} columns */
export const equalities = (columns) => columns.map((column) => `${quoted(column.name)} = ?`).join(" AND ");

/** The time, or an aggregate of it, as a timestamp. @param {{ time: Column }} layout */
export function timeSelector({ time }, aggregate = "") {
  const selector = aggregate ? `${aggregate}(${quoted(time.name)})` : quoted(time.name);
  return time.type === "timeuuid" ? `toTimestamp(${selector})` : selector;
}

/** The value of a field in a row, whichever column has it. @param {Field} field */
export const valueSelector = ({ numbers }) =>
  numbers.length === 1 ? listOf(numbers) : `reading(${quoted(numbers[0].name)})`;

/**
 * An aggregate of a field, as a double. In the column's own type, a mean of integers would be rounded and a sum could wrap around.
 * @type {(aggregate: string, field: { numbers: Column[] }) => string}
 */
export function callOf(aggregate, { numbers: [first, ...siblings] }) {
  const isWhole = aggregate === "increase" || (first.type === "double" && siblings.length === 0),
    value = isWhole ? quoted(first.name) : `reading(${quoted(first.name)})`;
  return `${aggregate}(${value}${aggregate === "percentile" ? ", 95" : ""})`;
}
