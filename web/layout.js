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

/** @param {Layout} layout */
export const tableOf = ({ table }) => `${quoted(table.keyspace)}.${quoted(table.table)}`;
/** @param {Column[]} columns */
export const listOf = (columns) => columns.map((column) => quoted(column.name)).join(", ");
/** @param {Column[]} columns */
export const equalities = (columns) => columns.map((column) => `${quoted(column.name)} = ?`).join(" AND ");
