// Rows as files. A cell is null or the node's text for it; that of a collection, a tuple or a user's type is a CQL literal. Pure.

export const isNumber = (type) => /^(tinyint|smallint|int|bigint|varint|counter|float|double|decimal|number)$/.test(type); // "number" is for InfluxQL
const isSimple = (type) => /^(ascii|text|varchar|blob|date|time|timestamp|timeuuid|uuid|inet|duration)$/.test(type);
const jsonNumber = /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i;

// Null is an empty field, an empty text "".
export const csv = (columns, rows, change = (text) => text) =>
  [columns.map((c) => c.name), ...rows]
    .map((row) => row.map((value) => (value === null ? "" : `"${change(value).replace(/"/g, '""')}"`)).join(","))
    .join("\r\n") + "\r\n";

// A text that a spreadsheet would run as a formula begins with an apostrophe.
const defused = (text) => (/^[=+\-@\t\r]/.test(text) && !jsonNumber.test(text) ? "'" + text : text);
export const sheet = (columns, rows) => csv(columns, rows, defused);

// What "map<int, frozen<list<int>>>" is made of: ["map", "int", "frozen<list<int>>"].
function partsOf(type) {
  const [, name = type, inside = ""] = /^(\w+)<(.*)>$/.exec(type) || [];
  if (name === "frozen") return partsOf(inside);
  const parts = [];
  let depth = 0;
  for (const piece of inside.split(/([<>,])/)) {
    depth += { "<": 1, ">": -1 }[piece] || 0;
    if (piece === "," && depth === 0) parts.push("");
    else parts.push((parts.pop() || "") + piece);
  }
  return [name, ...parts.map((part) => part.trim())];
}

// Numbers keep all their digits, so JSON is written as text. Sets and tuples are lists; the keys of a map are texts.
function fromLiteral(text, type) {
  const parts = text.match(/'(?:[^']|'')*'|"(?:[^"]|"")*"|blob_as_\w+\(0x\)|[[\]{}(),:]|[^\s[\]{}(),:'"]+/g);
  let at = 0;
  function value(of) {
    const part = parts[at++];
    if (/^[[({]$/.test(part)) return group(partsOf(of));
    if (/^['"]/.test(part)) return JSON.stringify(part.slice(1, -1).replaceAll(part[0] + part[0], part[0]));
    return /^(null|true|false)$/.test(part) || jsonNumber.test(part) ? part : JSON.stringify(part);
  }
  function group([name, ...inside]) {
    const items = [];
    let named = name === "map";
    for (; !/^[\])}]$/.test(parts[at]); parts[at] === "," && at++) {
      const first = value((name === "tuple" ? inside[items.length] : inside[0]) || "");
      if (parts[at] !== ":") {
        items.push(first);
        continue;
      }
      named = true;
      at++;
      items.push(`${first.startsWith('"') ? first : JSON.stringify(first)}: ${value(inside[1] || "")}`);
    }
    at++;
    return named ? `{${items.join(", ")}}` : `[${items.join(", ")}]`;
  }
  return value(type);
}
function jsonCell(text, type) {
  if (text === null) return "null";
  if (isNumber(type)) return jsonNumber.test(text) ? text : JSON.stringify(text);
  if (type === "boolean") return text || "null";
  return isSimple(type) ? JSON.stringify(text) : fromLiteral(text, type);
}
export const json = (columns, rows) =>
  `[${rows.map((row) => `\n  {${row.map((value, i) => `${JSON.stringify(columns[i].name)}: ${jsonCell(value, columns[i].type)}`).join(", ")}}`).join(",")}\n]\n`;
