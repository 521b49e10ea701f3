// The dialog that changes or deletes one reading of a chart, with the role's own permissions.
//
// A write names the row's whole primary key, covers all of the field's columns, and leaves the other fields alone.
import { dialog } from "./dialog.js";
import { h, say } from "./elements.js";
import { reportDone, selectField, textField } from "./form.js";
import { equalities, isKey, isText, layoutOf, listOf, tableOf } from "./layout.js";
import { ask } from "./node.js";
import { nameOf, pointOf, readingsMost, rowsInRange } from "./readings.js";
import { timeText } from "./scales.js";
import { tablesNamed } from "./schema.js";
import { quoted } from "./words.js";

/**
 * @import { Column, Field, Layout } from "./layout.js"
 * @typedef {{ layout: Layout, field: Field, key: string[] }} Place `key` is the row's primary key
 */

/** @type {Record<string, number>} */
const integerBits = { tinyint: 8, smallint: 16, int: 32, bigint: 64, varint: 4096 };

/** What a column stores for a typed value, or null if it cannot hold it. @type {(column: Column, typed: string) => string | null} */
export function cellFor({ type }, typed) {
  const number = typed.replace(/^true$/i, "1").replace(/^false$/i, "0"),
    whole = number.replace(/\.0*$/, "");
  if (!/^-?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(number)) return null;
  if (type === "boolean") return /^[01]$/.test(whole) ? String(whole === "1") : null;
  if (type in integerBits)
    return /^-?\d+$/.test(whole) && BigInt.asIntN(integerBits[type], BigInt(whole)) === BigInt(whole) ? whole : null;
  return Number.isFinite(type === "float" ? Math.fround(Number(number)) : Number(number)) ? number : null;
}

/** @type {(place: Place, start: string, values?: (string | null)[]) => Promise<{ rows: (string | null)[][], columns: Column[], warnings: string[] }>} */
const onRow = ({ layout, key }, start, values = []) =>
  ask("/api/v1/query", {
    text: `${start} WHERE ${equalities(layout.table.columns.filter(isKey))}`,
    values: [...values, ...key],
    consistency: "LOCAL_QUORUM",
  });

/** The names of the row's regular columns that have a value. @param {Place} place */
async function filledColumns(place) {
  const { columns, rows } = await onRow(place, `SELECT * FROM ${tableOf(place.layout)}`),
    shared = place.layout.table.columns.filter(({ kind }) => kind !== "regular").map(({ name }) => name);
  return columns.map(({ name }) => name).filter((name, i) => (rows[0]?.[i] ?? null) !== null && !shared.includes(name));
}

const notApplied = () =>
  new Error(
    "The reading is unchanged, because another write has a later timestamp. Check the clocks with `ringlet clock`.",
  );

/** The reading keeps its columns as far as they can hold the value, and its TTL. @type {(place: Place, typed: string) => Promise<string[]>} */
async function change(place, typed) {
  const { layout, field } = place,
    columns = [...field.numbers, ...field.others],
    first = field.numbers.find((column) => cellFor(column, typed) !== null);
  if (!first)
    throw new Error(`The value does not fit. Enter one of type ${field.numbers.map(({ type }) => type).join(" or ")}.`);
  const filled = await filledColumns(place),
    current = field.numbers.find(({ name }) => filled.includes(name));
  if (!current) throw new Error("The reading no longer exists.");
  const { rows } = await onRow(place, `SELECT ttl(${quoted(current.name)}) FROM ${tableOf(layout)}`);
  const cells = columns.map((column) => {
    if (column !== first && !filled.includes(column.name)) return null;
    return field.numbers.includes(column) ? cellFor(column, typed) : isText(column) ? typed : null;
  });
  const assignments = columns.map((column) => equalities([column])).join(", "),
    { warnings } = await onRow(place, `UPDATE ${tableOf(layout)} USING TTL ? SET ${assignments}`, [
      rows[0]?.[0] ?? "0",
      ...cells,
    ]);
  const after = await onRow(place, `SELECT reading(${quoted(first.name)}) FROM ${tableOf(layout)}`),
    rounded = (/** @type {string | null} */ text) =>
      first.type === "float" ? Math.fround(Number(text)) : Number(text);
  if (rounded(after.rows[0]?.[0]) !== rounded(cellFor({ ...first, type: "double" }, typed))) throw notApplied();
  return warnings;
}

/** A row without other fields is deleted whole. @type {(place: Place) => Promise<string[]>} */
async function remove(place) {
  const columns = [...place.field.numbers, ...place.field.others],
    isOwn = (/** @type {string} */ name) => columns.some((column) => column.name === name),
    cells = (await filledColumns(place)).every(isOwn) ? "" : listOf(columns),
    { warnings } = await onRow(place, `DELETE ${cells} FROM ${tableOf(place.layout)}`);
  if ((await filledColumns(place)).some(isOwn)) throw notApplied();
  return warnings;
}

/** A counter cannot be set, and a roll-up would overwrite the change. @param {Layout} layout */
export const mayCorrect = ({ table }) =>
  table.may_modify && !table.series.is_rollup && table.columns.every(({ type }) => type !== "counter");

/**
 * Offers the readings behind a point, and preselects the one that is furthest from the usual value.
 * @param {Layout} charted
 * @param {{ series: import("./readings.js").Series, name: string, range: import("./plot.js").Range, usual: number }} point `name` is the field's
 * @param {() => void} changed
 */
export async function correctionForm(charted, { series, name, range, usual }, changed) {
  // The field may have gained a column since the chart was opened.
  const [table] = (await tablesNamed(charted.table.keyspace, [charted.table.table])).values(),
    layout = table && layoutOf(table),
    field = layout?.fields.find((one) => one.name === name);
  if (!layout || !field) throw new Error("The table has changed. Reload the page.");
  const columns = table.columns.filter(isKey).map((column) => column.name),
    rows = await rowsInRange(layout, series, range, readingsMost + 1, { fields: [name], columns });
  if (rows.length > readingsMost) throw new Error("This point has too many readings to list. Zoom in first.");
  const readings = rows.flatMap(([time, text, ...key]) =>
    pointOf(time, text).map((point) => ({ ...point, text, key })),
  );
  if (readings.length === 0) throw new Error("The table no longer has the readings of this point.");
  const distances = readings.map(({ value }) => Math.abs(value - usual));
  const choice = selectField(
      "Reading",
      readings.map(({ at, text }, i) => [i, `${text} on ${timeText(at, 1)}`]),
      distances.indexOf(Math.max(...distances)),
      readings.length > 1 ? `This point has ${readings.length} readings.` : "",
    ),
    chosen = () => readings[Number(choice.value())],
    value = textField("Value", { required: true, value: chosen().text });
  choice.control.addEventListener("change", () => (value.control.value = chosen().text));
  /** @type {(outcome: string, write: (place: Place) => Promise<string[]>) => () => Promise<void>} */
  const action = (outcome, write) => async () => {
    reportDone(outcome, await write({ layout, field, key: chosen().key }));
    changed();
  };
  dialog(
    "Correct a reading",
    [
      h("p", {}, say(name), " of ", say(nameOf(series))),
      choice.element,
      value.element,
      h("p", { class: "quiet" }, "This cannot be undone. The row's other fields stay as they are."),
    ],
    [
      ["Delete", action("Reading deleted.", remove)],
      ["Save", action("Reading changed.", (place) => change(place, value.value())), "main"],
    ],
  );
  value.control.select();
}
