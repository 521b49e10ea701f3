// Uploads a CSV file into a new table. The browser reads and checks the whole file before anything is created, and sends the rows as bound
// values in the order of the file. After an error, pressing the button again continues with the first row that was not acknowledged.
import { decode, parseCsv } from "./csv.js";
import { h, notice, prose, say } from "./elements.js";
import { form, sideBySide, textField } from "./form.js";
import { ask } from "./node.js";
import { forgetSchema, schema } from "./schema.js";
import { columnName, countReplaced, createStatement, firstMisfit, formats, proposeColumns, valueOf } from "./table_proposal.js";
import { bytes, many, number, quoted } from "./words.js";

/** @typedef {import("./table_proposal.js").Column} Column */

const fileBytesMost = 64 * 2 ** 20,
  valuesPerRequest = 5000,
  charactersPerRequest = 150000; // the node takes 1 MiB, and JSON may need six bytes for a character
/** @type {[import("./table_proposal.js").Role, string][]} */
const roles = [["series", "Key: series"], ["time", "Key: time or order"], ["value", "Value"], ["skip", "Skip"]];
const nameField = { required: true, pattern: "\\w{1,48}", title: "Up to 48 letters, digits and underscores" };

/**
 * @param {Column} column
 * @param {() => void} changed
 */
function columnRow(column, changed) {
  const option = (/** @type {string} */ value, /** @type {string} */ text, /** @type {string} */ chosen) => h("option", { value, selected: value === chosen }, text);
  const format = h("select", { "aria-label": `Type of ${column.name}`, required: true }, !column.format && option("", "Choose…", ""), column.choices.map((id) => option(id, formats[id].label, column.format)));
  const role = h("select", { "aria-label": `Use of ${column.name}` }, roles.map(([id, text]) => option(id, text, column.role)));
  format.addEventListener("change", () => {
    column.format = format.value;
    changed();
  });
  role.addEventListener("change", () => {
    [column.role] = roles[role.selectedIndex];
    format.required = column.role !== "skip";
    changed();
  });
  const example = (column.values.find(Boolean) ?? "").slice(0, 40);
  return h("tr", {}, h("th", { scope: "row" }, say(column.name), h("small", {}, say(example))), h("td", {}, format), h("td", {}, role));
}

/** @param {string} keyspace */
async function createMissingKeyspace(keyspace) {
  const { rows } = await ask("/api/v1/query", { text: "SELECT keyspace_name FROM system_schema.keyspaces WHERE keyspace_name = ?", values: [keyspace] });
  if (rows.length > 0) return;
  const replicas = Math.min(3, (await ask("/api/v1/ring")).nodes.length);
  await ask("/api/v1/query", { text: `CREATE KEYSPACE ${quoted(keyspace)} WITH replication = {'class': 'SimpleStrategy', 'replication_factor': ${replicas}}` });
}

/**
 * The values of as many rows as fit into one request.
 * @param {Column[]} columns
 * @param {number} from
 */
function nextRows(columns, from) {
  const rows = [];
  for (let row = from, size = 0; row < columns[0].values.length && rows.length * (columns.length + 1) < valuesPerRequest && size < charactersPerRequest; row++) {
    rows.push(columns.map(({ format, values }) => valueOf(format, values[row])));
    size += columns.reduce((sum, { values }) => sum + (values[row]?.length ?? 0), 0);
  }
  return rows;
}

export async function upload() {
  const own = [...(await schema()).values()].map((table) => table.keyspace).find((name) => !/^(system.*|telemetry)$/.test(name));
  const file = textField("CSV file", { type: "file", required: true }, "Its first row names the columns. Times without a zone are UTC."),
    skipped = textField("Lines above the header", { type: "number", min: 0, max: 100, value: 0 }),
    keyspace = textField("Keyspace", { ...nameField, value: own ?? "data" }),
    table = textField("New table", nameField),
    series = textField("Name of the series", {}, "No column names a series, so all rows get this name."),
    list = h("tbody", {}),
    facts = h("div", { role: "status", class: "upload-facts" }),
    statement = h("pre", { class: "whole" }),
    progress = h("progress", { "aria-label": "Rows uploaded", hidden: true });
  const head = h("tr", {}, ["Column", "Type", "Use"].map((text) => h("th", { scope: "col" }, text)));
  const details = h(
    "fieldset",
    { class: "upload-details", hidden: true },
    sideBySide(keyspace, table),
    h("table", { class: "list" }, h("thead", {}, head), list),
    series.element,
    h("details", {}, h("summary", {}, "Statement"), statement),
  );
  /** @type {Column[]} */
  let columns = [];
  /** @type {number[]} */
  let lines = [];
  let encodingNote = "",
    problem = "",
    isCreated = false,
    sent = 0;

  const target = () => `${quoted(keyspace.value())}.${quoted(table.value())}`;
  /** @returns {Column[]} */
  function used() {
    const kept = columns.filter(({ role }) => role !== "skip");
    if (kept.some(({ role }) => role === "series")) return kept;
    return [{ name: "series", format: "text", role: "series", choices: [], values: lines.map(() => series.value() || table.value()) }, ...kept];
  }

  function check() {
    const all = used(),
      key = all.filter(({ role }) => role !== "value"),
      replaced = countReplaced(key);
    const gaps = key.map(({ name, format, values }) => ({ name, row: format ? values.findIndex((text) => !text || valueOf(format, text) === null) : -1 })),
      gap = gaps.find(({ row }) => row >= 0 && table.value());
    series.element.hidden = columns.includes(all[0]);
    problem = gap ? `Line ${lines[gap.row]} has no ${gap.name}, but a key column needs a value in every row.` : "";
    const warnings = [
      problem,
      encodingNote,
      ...all.filter(({ format }) => !format).map(({ name }) => `The values of ${name} can be read in two ways. Choose its type.`),
      ...all.map((column) => {
        const row = columns.includes(column) ? firstMisfit(column) : -1;
        return row >= 0 && `${column.name} is text, because line ${lines[row]} has "${column.values[row]?.slice(0, 40)}". To chart it, correct the file or skip the lines above its header.`;
      }),
      replaced > 0 && `The key repeats in ${many(replaced, "row")}, and only the last row of each key is kept. To keep them all, add a column to the key.`,
    ];
    facts.replaceChildren(h("p", { class: "quiet" }, many(lines.length, "row")), ...warnings.flatMap((text) => (text ? [h("p", { class: "warned" }, say(text))] : [])));
    statement.textContent = createStatement(target(), all);
  }

  async function read() {
    const [chosen] = file.control.files ?? [];
    details.hidden = true;
    columns = [];
    if (!chosen) return facts.replaceChildren();
    try {
      if (chosen.size > fileBytesMost) throw new Error(`The console takes files of up to ${bytes(fileBytesMost)}. Split this one, or use \`ringlet import\`.`);
      facts.replaceChildren(h("p", { class: "quiet" }, "Reading the file…"));
      const { text, isGuessed } = decode(new Uint8Array(await chosen.arrayBuffer()));
      if (/^(PK..|PAR1|[[{])/s.test(text) && !/\.csv$/i.test(chosen.name)) throw new Error("This is not a CSV file. Save it as CSV first.");
      const parsed = parseCsv(text, Number(skipped.value()));
      columns = proposeColumns(parsed);
      lines = parsed.rows.map(({ line }) => line);
      encodingNote = isGuessed ? "The file is not UTF-8, and was read as windows-1252." : "";
    } catch (error) {
      problem = /** @type {Error} */ (error).message;
      return facts.replaceChildren(h("p", { class: "failed" }, prose(problem)));
    }
    const stem = chosen.name.replace(/\.[^.]*$/, "");
    table.control.value = columnName(stem).replace(/\W+/g, "_").slice(0, 48) || "readings";
    series.control.value = stem;
    list.replaceChildren(...columns.filter(({ name }) => name).map((column) => columnRow(column, check)));
    details.hidden = false;
    check();
  }

  async function send() {
    if (columns.length === 0 || problem) throw new Error("The file cannot be uploaded as it is. See the message above.");
    const all = used();
    if (!isCreated) {
      await createMissingKeyspace(keyspace.value());
      await ask("/api/v1/query", { text: createStatement(target(), all) });
      forgetSchema();
      isCreated = details.disabled = file.control.disabled = skipped.control.disabled = true;
    }
    const text = `INSERT INTO ${target()} (${all.map(({ name }) => quoted(name)).join(", ")}) VALUES (${all.map(() => "?").join(", ")})`;
    // A single node may hold keyspaces whose replication factor was raised for nodes that have not joined yet.
    const consistency = (await ask("/api/v1/ring")).nodes.length > 1 ? "LOCAL_QUORUM" : "ONE";
    progress.hidden = false;
    progress.max = lines.length;
    while (sent < lines.length && made.open) {
      const values_list = nextRows(all, sent);
      await ask("/api/v1/query", { text, values_list, consistency }).catch((error) => {
        const [, row] = /^values_list\[(\d+)\]/.exec(error.body?.field ?? "") ?? [];
        const cause = row ? `Line ${lines[sent + Number(row)]}${error.message.replace(/^"[^"]*"/, "")}` : error.message;
        throw new Error(`${cause} (${number(sent)} of ${many(lines.length, "row")} are stored. Upload continues from there.)`);
      });
      progress.value = sent += values_list.length;
    }
    notice(sent < lines.length ? `The upload was stopped after ${many(sent, "row")}.` : `Uploaded ${many(sent, "row")}.`);
    if (made.open) location.hash = "#/tables/" + encodeURIComponent(JSON.stringify([keyspace.value(), table.value()]));
  }

  for (const { control } of [file, skipped]) control.addEventListener("change", read);
  for (const { control } of [keyspace, table, series]) control.addEventListener("change", check);
  const made = form("Upload a CSV file", [sideBySide(file, skipped), details, facts, progress], "Upload", send);
  made.classList.add("broad");
}
