// CQL as text: its words, where one statement ends, and what a statement is about to do to a node. Pure.
import { quoted } from "./words.js";

const keywords = (
  "SELECT FROM WHERE AND ORDER BY LIMIT ALLOW FILTERING INSERT INTO VALUES UPDATE SET DELETE IF NOT EXISTS USING TTL TIMESTAMP CREATE TABLE " +
  "KEYSPACE TYPE INDEX ROLE USER ALTER DROP ADD RENAME TRUNCATE PRIMARY KEY WITH CLUSTERING GRANT REVOKE LIST DESCRIBE BATCH BEGIN UNLOGGED " +
  "COUNTER APPLY ASC DESC IN CONTAINS TOKEN AS DISTINCT JSON PER PARTITION GROUP USE ON TO OF ALL PERMISSIONS ROLES PASSWORD LOGIN SUPERUSER " +
  "NULL TRUE FALSE COUNT MIN MAX AVG SUM WRITETIME CAST STATIC FROZEN REPLICATION TEXT INT BIGINT BOOLEAN DOUBLE FLOAT UUID TIMEUUID BLOB " +
  "DATE TIME DECIMAL VARINT INET MAP TUPLE VECTOR HAVING FILL PREVIOUS LINEAR FLOOR FIRST LAST MEDIAN PERCENTILE STDDEV INCREASE TIME_WEIGHTED_AVG"
).split(" ");
// Comments, strings, dollar-quoted strings, quoted names, numbers, words, anything else.
const lexer =
  /(--[^\n]*|\/\/[^\n]*|\/\*[^]*?(?:\*\/|$))|('(?:[^']|'')*'?|\$\$[^]*?(?:\$\$|$))|("(?:[^"]|"")*"?)|(\b\d[\w.]*)|([A-Za-z_]\w*)|([^])/g;
const kinds = ["comment", "text", "name", "digit", "word", "sign"];
export const cql = { name: "CQL", keywords: new Set(keywords), lexer };

/** A value as a constant of its type. Whatever is not a single word or number is quoted. @type {(text: string, type?: string) => string} */
export const literal = (text, type = "text") =>
  /^(ascii|text|date|time|timestamp|inet)$/.test(type) || !/^-?\w+([.+-]\w+)*$/.test(text) ? `'${String(text).replaceAll("'", "''")}'` : text;

// [{ kind, text, at }, ...]: put together again, they are the text.
export function tokens(text, language = cql) {
  const found = [];
  for (const match of text.matchAll(language.lexer)) {
    const kind = kinds[match.slice(1).findIndex((part) => part !== undefined)];
    found.push({ kind: kind === "word" && language.keywords.has(match[0].toUpperCase()) ? "keyword" : kind, text: match[0], at: match.index });
  }
  return found;
}

// [{ text, at }, ...]: a batch is one statement, whatever semicolons it has inside.
export function statements(text, language = cql) {
  const found = [];
  let from = 0,
    inBatch = false,
    words = [];
  const end = (to) => {
    const at = to - text.slice(from, to).trimStart().length;
    if (words.length > 0) found.push({ text: text.slice(at, to), at, words });
    from = to;
    words = [];
    inBatch = false;
  };
  for (const token of tokens(text, language)) {
    if (token.kind === "comment" || /^\s$/.test(token.text)) continue;
    const word = token.text.toUpperCase();
    if (token.text === ";" && !inBatch) {
      end(token.at + 1);
      continue;
    }
    words.push(word);
    if (word === "BATCH" && words[0] === "BEGIN") inBatch = !(words.at(-2) === "APPLY");
  }
  end(text.length);
  return found;
}

// The table that a statement names, as it is written: ks.table.
const named = (text, before) =>
  new RegExp(`\\b${before}\\s+(?:IF\\s+EXISTS\\s+)?((?:"(?:[^"]|"")*"|\\w+)(?:\\s*\\.\\s*(?:"(?:[^"]|"")*"|\\w+))?)`, "i").exec(text)?.[1];

// What to ask about before it is run: { does, table, loses } or null. A plain SELECT reads one page and needs no question.
export function weight(statement) {
  const { text, words } = statement,
    has = (word) => words.includes(word);
  if (words[0] === "TRUNCATE") return { does: "Truncate", table: named(text, "TRUNCATE\\s+TABLE") || named(text, "TRUNCATE"), loses: true };
  if (words[0] === "DROP" && ["TABLE", "COLUMNFAMILY", "KEYSPACE"].includes(words[1]))
    return { does: "Drop", table: named(text, `DROP\\s+${words[1]}`), keyspace: words[1] === "KEYSPACE", loses: true };
  if (words[0] !== "SELECT" || has("LIMIT")) return null;
  const folds = /\b(count|min|max|avg|sum|median|percentile|stddev|increase|time_weighted_avg)\s*\(/i.test(text);
  if (has("FILTERING") || (folds && !has("WHERE"))) return { does: "Scan", table: named(text, "FROM"), loses: false };
  return null;
}

// What a message complains of: a name that is not there, or a constant that is not of its column's type.
const complaints = [
  /^Undefined column name (.+) in table /,
  /^(?:Column|Unknown (?:identifier|function|field|type)) '?([^ ']+)/,
  /([^ ']+)'? (?:doesn't|does not) exist/,
  / constant \((.*)\) for "/s,
  /(?:coerce| from) '(.*?)'/s,
];
const bare = ({ kind, text }) =>
  kind === "text" || kind === "name" ? text.slice(1, -1).replaceAll(text[0] + text[0], text[0]) : kind === "digit" ? text : text.toLowerCase();

// Where the statement has it; null where it does so more than once: which of them is it?
function placeOfComplaint(statement, message) {
  const said = complaints.map((complaint) => complaint.exec(message)?.[1]).find((found) => found !== undefined);
  if (said === undefined) return null;
  const names = [said, said.slice(said.lastIndexOf(".") + 1)]; // ks.table
  const hits = tokens(statement.text).filter((token) => !["sign", "comment"].includes(token.kind) && names.includes(bare(token)));
  return hits.length === 1 ? { at: statement.at + hits[0].at, message } : null;
}

// The node says where in a statement an error is: "line 2:7 ...", in lines from 1 and characters from 0; "line 0:-1 ..." is its end.
// This is the place in the whole text, and the message that says it; null where the message tells no place, and nothing that has one.
export function placeOf(whole, statement, message) {
  const [, line, column] = /^line (\d+):(-?\d+) /.exec(message) || [];
  if (!line) return placeOfComplaint(statement, message);
  const lines = statement.text.split("\n").slice(0, line);
  const last = Array.from(lines.pop() || "").slice(0, column).join("");
  const at = statement.at + (line === "0" ? statement.text.trimEnd() : [...lines, last].join("\n")).length;
  const before = whole.slice(0, at).split("\n");
  return { at, message: message.replace(/^line \S+/, `line ${before.length}:${Array.from(before.at(-1)).length}`) };
}

// "data/shop/orders", as system_auth has it, the way that GRANT and REVOKE name it: TABLE shop.orders.
export function resourceClause(resource) {
  const [kind, keyspace, table] = resource.split("/"),
    name = resource.slice(kind.length + 1); // a role's may have anything in it
  if (!name) return `ALL ${{ data: "KEYSPACES", mbean: "MBEANS" }[kind] || kind.toUpperCase()}`;
  if (kind === "roles") return `ROLE ${quoted(name)}`;
  if (kind === "mbean") return `MBEAN '${name.replaceAll("'", "''")}'`;
  if (kind === "functions") return `ALL FUNCTIONS IN KEYSPACE ${quoted(keyspace)}`;
  if (table === "*") return `ALL TABLES IN KEYSPACE ${quoted(keyspace)}`;
  return table ? `TABLE ${quoted(keyspace)}.${quoted(table)}` : `KEYSPACE ${quoted(keyspace)}`;
}

// Such a text is kept nowhere: it has a password in it, or what was meant as one.
export const isSecret = (text) =>
  /password/i.test(text) || statements(text).some(({ words }) => /^(CREATE|ALTER) (ROLE|USER)$/.test(words.slice(0, 2).join(" ")));
