// Proposes the table for the rows of a CSV file, by the rules of cli/transfer/table_proposal.h. Pure.
//
// A column gets a format only if all of its values fit it. Where two formats fit and disagree, as for 01/02/2026, the user must choose.
import { quoted } from "./words.js";

/**
 * @typedef {import("./csv.js").Row} Row
 * @typedef {{ label: string, type: string, read: (text: string) => string | number | undefined }} Format `read` returns what the node is sent
 * @typedef {"series" | "time" | "value" | "skip"} Role "series" is the partition key, and "time" the clustering column
 * @typedef {{ name: string, values: (string | null)[], format: string, role: Role, choices: string[] }} Column `format` is empty until chosen
 */

const clock = String.raw`(?:[ T]+(\d\d?):(\d\d)(:\d\d(?:\.\d+)?)? ?(Z|UTC|[+-]\d\d(?::?\d\d)?)?)?$`;

/**
 * @param {string} label
 * @param {string} pattern with three groups
 * @param {number[]} order of the groups for year, month and day
 * @returns {Format}
 */
function dateFormat(label, pattern, order) {
  const whole = new RegExp(pattern + clock);
  /** @param {string} text */
  function read(text) {
    const parts = whole.exec(text);
    if (!parts) return undefined;
    const [year, month, day] = order.map((i) => parts[i].padStart(2, "0")),
      [hours = "0", minutes = "00", seconds = ":00", zone = "Z"] = parts.slice(4);
    const exists = new Date(Date.UTC(Number(year), Number(month) - 1, Number(day))).toISOString().startsWith(`${year}-${month}-${day}`);
    const offset = /^[+-]/.test(zone) ? `${zone.slice(0, 3)}:${zone.length > 3 ? zone.slice(-2) : "00"}` : "Z";
    const at = Date.parse(`${year}-${month}-${day}T${hours.padStart(2, "0")}:${minutes}${seconds}${offset}`);
    return exists && Number.isFinite(at) ? at : undefined;
  }
  return { label, type: "timestamp", read };
}

/**
 * @param {string} label
 * @param {string} type
 * @param {RegExp} pattern
 * @param {(text: string) => string | number} convert
 * @returns {Format}
 */
const matching = (label, type, pattern, convert = (text) => text) => ({ label, type, read: (text) => (pattern.test(text) ? convert(text) : undefined) });

/** @type {Record<string, Format>} */
export const formats = {
  iso: dateFormat("time", String.raw`^(\d{4})[-/](\d\d?)[-/](\d\d?)`, [1, 2, 3]),
  dayFirst: dateFormat("time, day first", String.raw`^(\d\d?)[./-](\d\d?)[./-](\d{4})`, [3, 2, 1]),
  monthFirst: dateFormat("time, month first", String.raw`^(\d\d?)[/-](\d\d?)[/-](\d{4})`, [3, 1, 2]),
  seconds: matching("time, seconds since 1970", "timestamp", /^\d{10}(\.\d+)?$/, (text) => Math.round(Number(text) * 1000)),
  milliseconds: matching("time, ms since 1970", "timestamp", /^\d{13}$/, Number),
  bigint: { label: "whole number", type: "bigint", read: (text) => (/^-?\d{1,19}$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text) ? text : undefined) },
  double: matching("number", "double", /^([+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?|NaN|-?Infinity)$/),
  comma: matching("number with decimal comma", "double", /^-?(\d+|[1-9]\d{0,2}(\.\d{3})+)(,\d+)?$/, (text) => text.replaceAll(".", "").replace(",", ".")),
  thousands: matching("number with thousands", "double", /^-?(\d+|[1-9]\d{0,2}(,\d{3})+)(\.\d+)?$/, (text) => text.replaceAll(",", "")),
  boolean: matching("true or false", "boolean", /^(true|false)$/i, (text) => text.toLowerCase()),
  uuid: matching("UUID", "uuid", /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i),
  text: { label: "text", type: "text", read: (text) => text },
};

const missing = /^\s*(|null|\\N|n\/?a|#N\/A|none|-)\s*$/i;

/**
 * What the node is sent for a field. Outside text columns, the usual words for a missing value are null.
 * @param {string} format
 * @param {string | null} text
 */
export const valueOf = (format, text) => (text === null || format === "text" ? text : missing.test(text) ? null : formats[format].read(text.trim()));

/** @param {string} name */
export const columnName = (name) => name.trim().replace(/[A-Z]/g, (letter) => letter.toLowerCase()).replace(/[ -]/g, "_");
/** @param {Column} column */
const typeOf = (column) => formats[column.format || column.choices[0]].type;
/** @param {Column} column */
const namesIdentifier = ({ name }) => /(^|_)id(_|$)|^(sensor|device|channel|station)$/.test(name);
/** @param {Column} column */
const isComplete = ({ values, format }) => values.every((text) => text?.trim() && (format === "text" || !missing.test(text)));

/**
 * @param {string} name
 * @param {(string | null)[]} values
 * @returns {Column}
 */
function columnOf(name, values) {
  const present = values.flatMap((text) => (text === null || missing.test(text) ? [] : [text.trim()]));
  const choices = Object.keys(formats).filter((format) => present.every((text) => formats[format].read(text) !== undefined));
  const namesTime = /(^|_)(time|ts|timestamp|date|datetime|epoch|at)(_|$)/.test(name),
    isCode = present.some((text) => /^(\+|0\d)/.test(text)), // 007 would lose its zeros as a number
    isHuge = !choices.includes("bigint") && present.every((text) => !text.includes(".")) && present.some((text) => /^\d{16,}$/.test(text));
  const likely = choices.filter((format) => (/seconds$/.test(format) ? namesTime : !/^(bigint|double)$/.test(formats[format].type) || !(isCode || isHuge)));
  const [best, rival] = present.length > 0 ? likely : ["text"];
  const isAmbiguous = ["dayFirst,monthFirst", "comma,thousands"].includes(`${best},${rival}`) && present.some((text) => formats[best].read(text) !== formats[rival].read(text));
  return { name, values, choices, format: isAmbiguous ? "" : best, role: name ? "value" : "skip" };
}

/**
 * The first row that makes a column text although most of its values are numbers or times; -1 if there is none.
 * @param {Column} column
 */
export function firstMisfit({ name, format, values }) {
  if (format !== "text" || /(^|_)id(_|$)/.test(name)) return -1;
  const fits = (/** @type {string | null} */ text) => ["double", "comma", "iso", "dayFirst"].some((other) => valueOf(other, text) !== undefined);
  const sample = values.slice(0, 1000).filter((text) => text !== null && !missing.test(text));
  const isTime = /(^|_)(time|ts|timestamp|date)(_|$)/.test(name) && sample.every((text) => /\d/.test(text ?? ""));
  return isTime || 2 * sample.filter(fits).length > sample.length ? values.findIndex((text) => !fits(text)) : -1;
}

/**
 * The rows that have the key of an earlier row.
 * @param {Column[]} key
 */
export function countReplaced(key) {
  const rows = key[0].values.length;
  return rows - new Set(key[0].values.map((_, row) => key.map(({ values }) => values[row]).join("\0"))).size;
}

/**
 * Labels before the first measurement name the series. A later one, such as a status, joins only if it tells rows apart.
 * @param {Column[]} columns
 * @param {Column} time
 */
function seriesOf(columns, time) {
  /** @type {Column[]} */
  const series = [];
  let replaced = countReplaced([time]),
    isPastMeasurement = false;
  for (const column of columns) {
    const type = typeOf(column),
      isOddReading = firstMisfit(column) >= 0,
      canName = !isOddReading && isComplete(column) && (type === "text" || type === "uuid" || (type === "bigint" && namesIdentifier(column)));
    isPastMeasurement ||= isOddReading || (!canName && (type === "bigint" || type === "double"));
    if (!canName || (type === "bigint" && column.values.length > 10 && countReplaced([column]) === 0)) continue;
    const withIt = countReplaced([...series, column, time]);
    if (!isPastMeasurement || withIt < replaced || (series.length === 0 && namesIdentifier(column))) series.push(column);
    replaced = withIt;
  }
  return series;
}

/**
 * @param {{ header: string[], rows: Row[] }} file
 * @returns {Column[]} one for each field
 */
export function proposeColumns({ header, rows }) {
  const all = header.map((name, i) => columnOf(columnName(name), rows.map(({ fields }) => fields[i]))),
    columns = all.filter(({ name }) => name);
  if (columns.length === 0 || columns.some(({ name }) => /^[\d._:]+$/.test(name))) throw new Error("The first row must name the columns, but it holds data. Add a header row to the file.");
  const twice = columns.find(({ name }, i) => columns.findIndex((other) => other.name === name) !== i);
  if (twice) throw new Error(`Two columns are named ${twice.name}. Rename one of them in the file.`);
  const [first] = columns,
    isEntity = first.name === "id" && typeOf(first) !== "bigint" && isComplete(first) && rows.length > 10 && countReplaced([first]) === 0;
  const time = isEntity ? undefined : columns.find((column) => typeOf(column) === "timestamp" && isComplete(column));
  const key = time ? [...seriesOf(columns, time), time] : [];
  for (const column of time ? [] : columns) {
    if (!isComplete(column) || typeOf(column) === "double" || (key.length > 0 && countReplaced(key) === 0)) break;
    key.push(column);
  }
  for (const column of key) column.role = column === key.at(-1) && (time || key.length > 1) ? "time" : "series";
  // Readings that are whole numbers so far often have fractions later.
  for (const column of time ? columns : [])
    if (column.format === "bigint" && column.role === "value" && !namesIdentifier(column) && column.values.every((text) => (text ?? "").length <= 15)) column.format = "double";
  return all;
}

/**
 * @param {string} table as CQL
 * @param {Column[]} columns without the skipped ones
 */
export function createStatement(table, columns) {
  const names = (/** @type {Role} */ role) => columns.filter((column) => column.role === role).map(({ name }) => quoted(name));
  const partition = names("series").length > 1 ? `(${names("series").join(", ")})` : names("series")[0],
    clustering = columns.filter(({ role }) => role === "time");
  const order = clustering.map((column) => `${quoted(column.name)} ${typeOf(column) === "timestamp" ? "DESC" : "ASC"}`).join(", ");
  const definitions = columns.map((column) => `${quoted(column.name)} ${typeOf(column)}`).join(", ");
  const options = clustering.some((column) => typeOf(column) === "timestamp") ? ` WITH CLUSTERING ORDER BY (${order})` : "";
  return `CREATE TABLE ${table} (${definitions}, PRIMARY KEY (${[partition, ...names("time")].join(", ")}))${options}`;
}
