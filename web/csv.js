// Reads CSV as `ringlet import` does: RFC 4180, with a comma, semicolon, tab or | between fields. Pure.
//
// An empty field is null, and a quoted empty field is an empty text.

/** @typedef {{ line: number, fields: (string | null)[] }} Row */

/**
 * @param {Uint8Array} bytes
 * @returns {{ text: string, isGuessed: boolean }} `isGuessed`: it is not Unicode, and was read as windows-1252
 */
export function decode(bytes) {
  const isLittle = (bytes[0] === 0xff && bytes[1] === 0xfe) || (bytes[0] > 0 && bytes[1] === 0),
    isBig = (bytes[0] === 0xfe && bytes[1] === 0xff) || (bytes[0] === 0 && bytes[1] > 0);
  try {
    return { text: new TextDecoder(isLittle ? "utf-16le" : isBig ? "utf-16be" : "utf-8", { fatal: true }).decode(bytes), isGuessed: false };
  } catch {
    return { text: new TextDecoder("windows-1252").decode(bytes), isGuessed: true };
  }
}

/**
 * @param {string} text
 * @param {string} delimiter
 * @param {number} line of the first row
 * @returns {Generator<Row>} without the rows that have no value
 */
function* rowsOf(text, delimiter, line) {
  const isEnd = (/** @type {number} */ at) => at >= text.length || text[at] === delimiter || text[at] === "\n" || text[at] === "\r";
  const [header] = /^.*/.exec(text) ?? [""],
    isSpaced = header.includes(delimiter) && header.split(delimiter).slice(1).every((name) => name.startsWith(" "));
  /** @type {Row} */
  let row = { line, fields: [] };
  for (let at = 0; at <= text.length; at++) {
    if (isSpaced && row.fields.length > 0 && text[at] === " ") at++;
    const from = at;
    if (text[at] === '"') {
      do at = text.indexOf('"', at + 1) + 1;
      while (at > 0 && text[at] === '"');
      if (at === 0) throw new Error(`Line ${line}: a quote is not closed.`);
      const field = text.slice(from + 1, at - 1);
      row.fields.push(field.replaceAll('""', '"'));
      line += field.split("\n").length - 1;
      while (text[at] === " ") at++;
      if (!isEnd(at)) throw new Error(`Line ${line}: text follows a closing quote. Inside quotes, write a quote twice.`);
    } else {
      while (!isEnd(at)) at++;
      row.fields.push(text.slice(from, at) || null);
    }
    if (text[at] === delimiter) continue;
    if (text[at] === "\r" && text[at + 1] === "\n") at++;
    if (row.fields.some((field) => field?.trim())) yield row;
    row = { line: ++line, fields: [] };
  }
}

/**
 * @param {string} text
 * @param {number} skippedLines above the header
 * @returns {{ header: string[], rows: Row[] }}
 */
export function parseCsv(text, skippedLines = 0) {
  const [above] = new RegExp(`^(?:.*(?:\\r\\n?|\\n|$)){${skippedLines}}`).exec(text) ?? [""],
    [declaration = "", declared] = /^sep=(.)(?:\r\n?|\n)/.exec(text.slice(above.length)) ?? [];
  const body = text.slice(above.length + declaration.length),
    firstLine = (/\S.*/.exec(body)?.[0] ?? "").replace(/"[^"]*"/g, "");
  const delimiter = declared ?? [",", ";", "\t", "|"].reduce((best, other) => (firstLine.split(other).length > firstLine.split(best).length ? other : best));
  const [header, ...rows] = rowsOf(body, delimiter, skippedLines + (declared ? 2 : 1));
  if (rows.length === 0) throw new Error("The file needs a header row with the names of the columns, and at least one row below it.");
  const width = header.fields.length,
    misfit = rows.find(({ fields }) => fields.length < width || fields.slice(width).some(Boolean));
  if (misfit) throw new Error(`Line ${misfit.line} has ${misfit.fields.length} fields, but the header in line ${header.line} has ${width}. If that line is a title, skip it.`);
  return { header: header.fields.map((name) => name ?? ""), rows };
}
