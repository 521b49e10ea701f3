// Tables: any number of them. The node sorts and cuts; only rows in sight are asked for and drawn. And one table by itself.
import { button, h, heading, icon, link, prose, say, tabbed } from "./elements.js";
import { ask, isLimited, mayCreate, mayManage } from "./node.js";
import { copy, dialog } from "./dialog.js";
import { openQuery } from "./query.js";
import { pageRows, pages } from "./pages.js";
import { layoutOf } from "./layout.js";
import { seriesList } from "./series_list.js";
import { setRetention } from "./retention.js";
import { forgetSchema, schema, tablesNamed } from "./schema.js";
import { extents } from "./table_extent.js";
import { ago, bytes, many, number, plural, quoted, short, span } from "./words.js";
import { takeSnapshot } from "./backups.js";

export const upload = async () => (await import("./upload.js")).upload();

const high = 44, // px of a row
  asked = 200; // rows at once
const sizeOf = (t) => t.sstable_bytes + t.memtable_bytes;
const columns = [
  ["Table", "name"],
  ["Rows", "estimate", (t, extent) => (!extent ? "…" : extent.rows === undefined ? `about ${short(Number(t.rows_estimate.toPrecision(2))).replace(" ", "\u00a0")}` : number(extent.rows))],
  ["Newest reading", "", (_, extent) => (extent ? newestOf(extent) : "…")],
  ["Size", "size", (t) => bytes(sizeOf(t))],
  ["Files", "files", (t) => short(t.sstables)],
  ["Tombstones", "tombstones", (t) => short(t.tombstones)],
  ["Oldest write", "age", (t) => ageOf(t) ?? "none"],
];
/** @param {import("./table_extent.js").Extent} extent */
function newestOf({ newest = NaN, isPartial, hasFailed }) {
  if (!Number.isFinite(newest)) return hasFailed ? "unknown" : "none";
  const isRecent = newest < Date.now() + 60000 && newest > Date.now() - 30 * 86400000;
  return (isRecent ? ago(newest) : new Date(newest).toLocaleDateString("en-GB", { dateStyle: "medium" })) + (isPartial ? " or later" : "");
}
/** @param {{oldest_write_ms: number | null}} t */
const ageOf = (t) =>
  t.oldest_write_ms === null ? null : t.oldest_write_ms < Date.UTC(2000, 0) ? "clock not set" : span(Date.now() - t.oldest_write_ms);
/** @param {{max_bytes: number, max_age_seconds: number} | null} limits */
const limitsOf = (limits) =>
  [limits?.max_bytes && bytes(limits.max_bytes), limits?.max_age_seconds && span(limits.max_age_seconds * 1000)]
    .filter(Boolean)
    .join(" or ");
/** @param {{free_bytes: number, days_until_full: number | null}} disk */
function outlookOf(disk) {
  const days = disk.days_until_full;
  const outlook =
    days === null
      ? "the tables stop growing before it is full"
      : `it is full in ${days < 1 ? "less than a day" : `about ${many(Math.round(days), "day")}`}`;
  return `The disk has ${bytes(disk.free_bytes)} free. At the recent write rate, ${outlook}.`;
}
const classOf = (i) => (i === 0 ? "" : `figure${i > 2 ? " wide" : ""}${["files", "tombstones"].includes(columns[i][1]) ? " detail" : ""}`);
const keyOf = (t) => `${quoted(t.keyspace)}.${quoted(t.table)}`;
const toTable = (t) => "tables/" + encodeURIComponent(JSON.stringify([t.keyspace, t.table]));

function row(t, most, extent) {
  const bar = h("i", { class: "share", "aria-hidden": "true" });
  bar.style.setProperty("--share", sizeOf(t) / Math.max(1, most));
  return h(
    "tr",
    { "data-id": t.id },
    h(
      "th",
      { scope: "row" },
      link(toTable(t), {}, h("span", { class: "keyspace" }, say(t.original_keyspace ?? t.keyspace), "."), say(t.original_name ?? t.table)),
      t.damaged_sstables > 0 && h("em", { class: "flag" }, `${many(t.damaged_sstables, "corrupt file")}`),
    ),
    columns.slice(1).map(([, , word], i) => h("td", { class: classOf(i + 1) }, word(t, extent), i === 2 && bar)),
  );
}

// Sizes and counts cover all series, so a limited login gets only the names.
async function tableNamesView() {
  forgetSchema();
  const items = [...(await schema()).values()].map((t) => h("li", {}, link(toTable(t), {}, say(`${t.keyspace}.${t.table}`))));
  return { element: h("div", {}, heading("Tables", many(items.length, "table")), h("ul", { class: "rows" }, items)) };
}

export async function tablesView(path) {
  if (path) return tableView(...JSON.parse(path));
  if (isLimited()) return tableNamesView();
  const sorted = { by: "name", backwards: false };
  const body = h("tbody"),
    count = h("p", { class: "quiet", role: "status" }),
    outlook = h("p", { class: "quiet" }),
    box = h("div", { class: "scroll tall", tabindex: 0, role: "region", "aria-label": "Tables" });
  let rows = new Map(), // by their place; what was asked for so far
    found = 0,
    most = 1,
    inSight = [],
    turn = 0; // of asking: an answer to an earlier one is dropped
  // Only the two cells change, so that a link keeps the focus.
  const measured = extents(
    () => (box.isConnected ? inSight : []),
    (t) => [1, 2].forEach((i) => body.querySelector(`[data-id="${t.id}"]`)?.cells[i].replaceChildren(columns[i][2](t, measured.known.get(t.id)))),
  );
  const search = h("input", {
    type: "search",
    id: "search",
    placeholder: "Find a table",
    "aria-label": "Find a table",
    oninput: () => again(),
  });
  const details = h("input", { type: "checkbox", onchange: () => box.classList.toggle("has-details", details.checked) });
  const heads = columns.map(([label, key], i) =>
    h(
      "th",
      { scope: "col", class: classOf(i) },
      key === "" ? label : button(
        label,
        () => {
          Object.assign(sorted, { backwards: sorted.by === key && !sorted.backwards, by: key });
          again();
        },
        "sort",
      ),
    ),
  );
  async function fetchFrom(from) {
    const mine = turn;
    const wish = new URLSearchParams({ sort: sorted.by, from, count: asked, find: search.value.trim() });
    if (sorted.backwards) wish.set("backwards", 1);
    const answer = await ask(`/api/v1/tables?${wish}`);
    if (mine !== turn) return;
    answer.tables.forEach((t, i) => rows.set(from + i, t));
    found = answer.found;
    most = answer.tables.reduce((greatest, t) => Math.max(greatest, sizeOf(t)), most);
    count.textContent = `${many(found, "table")}, ${bytes(answer.found_bytes)} on this node`;
    outlook.textContent = answer.disk ? outlookOf(answer.disk) : "";
  }
  async function again() {
    turn++;
    rows = new Map();
    box.scrollTop = 0;
    await fetchFrom(0);
    draw();
  }
  function draw() {
    heads.forEach((head, i) => {
      if (columns[i][1] !== sorted.by) return head.removeAttribute("aria-sort");
      head.setAttribute("aria-sort", (i === 0) !== sorted.backwards ? "ascending" : "descending");
    });
    const first = Math.max(0, Math.floor(box.scrollTop / high) - 8),
      last = Math.min(found, first + Math.ceil((box.clientHeight || 700) / high) + 16);
    for (let at = Math.floor(first / asked) * asked; at < last; at += asked)
      if (!rows.has(at) && found > at) {
        rows.set(at, undefined);
        fetchFrom(at).then(draw, () => rows.delete(at));
      }
    const room = (n) => {
      const cell = h("td", { colspan: columns.length });
      cell.style.height = `${n * high}px`;
      return n > 0 && h("tr", { class: "room", "aria-hidden": "true" }, cell);
    };
    const shown = [];
    for (let i = first; i < last; i++) shown.push(rows.get(i) ? row(rows.get(i), most, measured.known.get(rows.get(i).id)) : room(1));
    inSight = shown.map((_, i) => rows.get(first + i)).filter(Boolean);
    measured.read();
    body.replaceChildren(...[room(first), ...shown, room(found - last)].filter(Boolean));
    if (found === 0)
      body.append(h("tr", {}, h("td", { colspan: columns.length, class: "nothing" }, `No table name contains "${search.value}".`)));
  }
  box.append(
    h("table", { class: "list" }, h("caption", { class: "hidden" }, "Tables"), h("thead", {}, h("tr", {}, heads)), body),
  );
  box.addEventListener("scroll", () => requestAnimationFrame(draw));
  await fetchFrom(0);
  return {
    element: h(
      "div",
      {},
      heading("Tables", null, mayCreate() && button("Import a file…", upload, "main"), mayCreate() && link("query/first", { class: "button" }, "Create a table")),
      h("div", { class: "tools" }, search, count, h("label", { class: "quiet wide" }, details, "Show files and tombstones")),
      outlook,
      box,
      h("p", { class: "quiet below" }, "Small tables are counted. \"About\" is an estimate of this node's rows, in which an overwritten row can count twice."),
    ),
    ready: draw,
    refresh: true,
  };
}

const failure = (error) => h("p", { class: "failed", role: "alert" }, prose(error.message));

// The first rows as they lie in the table, or those of one partition, page by page: never a full scan.
async function rowsOf(key, columns) {
  const keys = columns.filter((c) => c.kind === "partition_key"),
    inputs = keys.map((c) => h("input", { placeholder: c.name, "aria-label": `Filter by ${c.name}`, autocapitalize: "off", spellcheck: "false" })),
    result = h("div", { class: "result" });
  async function show() {
    const values = inputs.map((input) => input.value),
      where = keys.map((c) => `${quoted(c.name)} = ?`).join(" AND ");
    const question = values.some(Boolean) ? { text: `SELECT * FROM ${key} WHERE ${where}`, values } : { text: `SELECT * FROM ${key}` };
    try {
      const rows = pages(await ask("/api/v1/query", { ...question, page_size: pageRows }), question, `Rows of ${key}`);
      result.replaceChildren(h("header", {}, h("p", { role: "status" }, rows.told), rows.tools), rows.element);
    } catch (error) {
      result.replaceChildren(failure({ message: error.message.replace(/^"values\[\d+\]"/, "The filter") }));
    }
  }
  // A partition key is given whole or not at all.
  const oninput = () => inputs.forEach((input) => (input.required = inputs.some((other) => other.value)));
  const onsubmit = (event) => {
    event.preventDefault();
    show();
  };
  await show();
  return h("div", {}, keys.length > 0 && h("form", { class: "tools filter", oninput, onsubmit }, inputs, h("button", {}, "Filter")), result);
}

async function tableView(keyspace, name) {
  const key = `${quoted(keyspace)}.${quoted(name)}`;
  forgetSchema(); // writers create tables and add columns
  const ofNode = isLimited() ? [{ tables: [] }, { nodes: [] }] : [ask(`/api/v1/tables?${new URLSearchParams({ find: `${keyspace}.${name}` })}`), ask("/api/v1/ring")];
  const [all, answer, { nodes }] = await Promise.all([tablesNamed(keyspace, [name]), ...ofNode]);
  const table = answer.tables.find((t) => t.keyspace === keyspace && t.table === name);
  if (!table && !all.has(key))
    return {
      element: h("div", {}, heading("Table not found.", say(key)), link("tables", { class: "button" }, "All tables")),
    };
  const columnsOfTable = all.get(key)?.columns || [],
    layout = all.has(key) && layoutOf(all.get(key));
  const [rows, series] = await Promise.all([rowsOf(key, columnsOfTable), layout && seriesList(layout).catch((error) => ({ element: failure(error) }))]);
  const kinds = { partition_key: "partition key", clustering: "clustering", static: "static", regular: "" };
  const columnsTab = () =>
    h(
      "table",
      { class: "list narrow" },
      h(
        "thead",
        {},
        h("tr", {}, h("th", { scope: "col" }, "Column"), h("th", { scope: "col" }, "Type"), h("th", { scope: "col" }, "Key")),
      ),
      h(
        "tbody",
        {},
        columnsOfTable.map((c) =>
          h(
            "tr",
            {},
            h("th", { scope: "row" }, say(c.name)),
            h("td", {}, h("code", {}, say(c.type))),
            h("td", {}, kinds[c.kind] + (c.order === "desc" ? ", descending" : "")),
          ),
        ),
      ),
    );
  // A table that the node makes up as it is read has none.
  const facts = table && [
    [table.sstables > 0 && bytes(table.sstable_bytes), `in ${many(table.sstables, "file")}`],
    [bytes(table.memtable_bytes), "in memory, not yet flushed"],
    [table.sstables > 0 && short(table.rows_stored), `${plural(table.rows_stored, "row")} in files`],
    [table.tombstones > 0 && short(table.tombstones), plural(table.tombstones, "tombstone")],
    [ageOf(table), "since the oldest write"],
    [limitsOf(table.retention), table.retention?.shared ? "kept at most by the keyspace" : "kept at most"],
  ].filter(([figure]) => figure);
  const definition = async () => {
    const { rows: lines } = await ask("/api/v1/query", { text: `DESCRIBE TABLE ${key}` });
    const text = lines.map((line) => line.at(-1)).join("\n");
    dialog(say(key), h("pre", { class: "whole", tabindex: 0 }, text), [["Copy", () => copy(text)]]);
  };
  const content = tabbed({ ...(series && { Series: () => series.element }), Rows: () => rows, Columns: columnsTab }),
    figures = facts && [
      h("ul", { class: "figures" }, facts.map(([figure, word]) => h("li", {}, h("b", {}, figure), " ", word))),
      nodes.length > 1 && h("p", { class: "quiet below" }, `These figures are this node's share. The ring has ${many(nodes.length, "node")}.`),
    ];
  return {
    element: h(
      "div",
      {},
      link("tables", { class: "crumb" }, icon("back"), "Tables"),
      heading(
        h("span", {}, h("span", { class: "keyspace" }, say(table?.original_keyspace ?? keyspace), "."), say(table?.original_name ?? name)),
        (table?.original_keyspace || table?.original_name) && ["In CQL: ", h("code", { class: "inline" }, say(key))],
        button("Query", () => openQuery(`SELECT * FROM ${key} LIMIT 100;`)),
        button("Definition", definition),
        table && mayCreate() && !keyspace.startsWith("system") && button("Retention…", () => setRetention(table)),
        table && mayManage() && button("Take a snapshot", () => takeSnapshot({ keyspace, table: name })),
      ),
      series ? [content, figures] : [figures, content],
    ),
    title: `${keyspace}.${name}`,
    tick: () => series?.tick?.(),
    refresh: true,
  };
}
