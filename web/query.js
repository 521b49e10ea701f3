// The query editor: statements in, what came of each out, and what was run before.
//
// An address may bring a text into the editor, and no more: any page and any letter can hold a link. Only what the reader starts is run.
import { button, choice, h, prose, remember, say, tabbed } from "./elements.js";
import { ask, isLimited } from "./node.js";
import { dialog } from "./dialog.js";
import { draft, isDraftInfluxql, keepDraft, keepPast, past, tellPastAnew } from "./kept.js";
import { editor } from "./editor.js";
import { forgetSchema, namesFor, schema, tablesNamed } from "./schema.js";
import { influxql, placeOfError } from "./influxql.js";
import { completionFor, listDatabases, runInfluxql } from "./influxql_client.js";
import { pageRows, pages } from "./pages.js";
import { cql, placeOf, statements, tokens, weight } from "./cql.js";
import { resultChart } from "./result_chart.js";
import { bytes, many, millis, quoted, short, when } from "./words.js";
import { warningList } from "./warnings.js";
import { waterfall } from "./waterfall.js";

const heavyRows = 100000, // fewer are read without a question
  openMost = 10; // answers, of all those to several statements
const levels = ["LOCAL_QUORUM", "LOCAL_ONE", "ONE", "TWO", "THREE", "QUORUM", "EACH_QUORUM", "ALL", "ANY", "SERIAL", "LOCAL_SERIAL"];
const starts = {
  CQL: "-- The latest metrics of this machine\nSELECT * FROM telemetry.latest;",
  InfluxQL: "-- The measurements of this database, and their fields\nSHOW FIELD KEYS;",
};

// A table to begin with, under a name that is free, in the reader's own keyspace if there is one.
function firstTable(tables, nodes) {
  const own = [...tables.values()].map((t) => t.keyspace).find((name) => !/^(system.*|telemetry|ringlet_(alerts|fleet))$/.test(name)),
    keyspace = quoted(own || "shop");
  let table = "orders";
  for (let n = 2; tables.has(`${keyspace}.${table}`); n++) table = `orders_${n}`;
  const make = `CREATE KEYSPACE IF NOT EXISTS ${keyspace} WITH replication = {'class': 'SimpleStrategy', 'replication_factor': ${Math.min(3, nodes.length)}};\n\n`;
  return `${own ? "" : make}CREATE TABLE ${keyspace}.${table} (\n  customer text,\n  placed timestamp,\n  total decimal,\n  PRIMARY KEY (customer, placed)\n);`;
}

// Of what a statement takes away.
function keptWords({ hours, refused }) {
  if (hours === 0) return "Automatic snapshots are off, so this cannot be undone.";
  return refused ? `No automatic snapshot will be taken (${refused}), so this cannot be undone.` : `You can restore it under Backups for ${many(hours, "hour")}.`;
}

// True: nothing speaks against running it, or the reader wants it all the same.
async function agreed(statement) {
  const heavy = weight(statement);
  if (!heavy || isLimited()) return true;
  const [, keyspace, , name] = /^("(?:[^"]|"")*"|\w+)(\s*\.\s*("(?:[^"]|"")*"|\w+))?$/.exec(heavy.table || "") || [];
  const unquoted = (part) => (part?.startsWith('"') ? part.slice(1, -1).replace(/""/g, '"') : part?.toLowerCase());
  const { tables } = await ask(`/api/v1/tables?${new URLSearchParams({ find: unquoted(name || keyspace) || "" })}`);
  const hit = tables.filter((t) => t.keyspace === unquoted(keyspace) && (heavy.keyspace || t.table === unquoted(name)));
  const rows = hit.reduce((sum, t) => sum + t.rows_stored, 0),
    size = hit.reduce((sum, t) => sum + t.sstable_bytes + t.memtable_bytes, 0);
  if (!heavy.loses && rows < heavyRows) return true;
  const kept = heavy.loses && size > 0 ? keptWords((await ask("/api/v1/status")).auto_snapshots) : "";
  return new Promise((answer) => {
    const about = heavy.loses
      ? `This deletes ${hit.length === 0 ? "all its data" : `${heavy.keyspace ? `${many(hit.length, "table")} with ` : ""}${bytes(size)}`}. ${kept}`
      : `This reads all ${short(rows)} rows (${bytes(size)}) and may slow down other requests. To read less, add a LIMIT or restrict the partition key.`;
    dialog(h("span", {}, `${heavy.does} `, say(heavy.table || "it"), "?"), h("p", {}, about), [
      [heavy.loses ? heavy.does : "Run anyway", () => answer(true), heavy.loses ? "danger" : "main"],
    ]).addEventListener("close", () => answer(false));
  });
}

function agreedInInfluxql({ text }, database) {
  if (!tokens(text, influxql).some((token) => /^(delete|drop)$/i.test(token.text))) return true;
  return new Promise((answer) => {
    const about = [h("pre", { class: "whole" }, say(text)), h("p", {}, "Only a snapshot can bring these readings back.")];
    dialog(["Delete from ", say(database || "the database"), "?"], about, [["Delete", () => answer(true), "danger"]]).addEventListener("close", () => answer(false));
  });
}

// Without comments; what looks like one inside a string stays.
const inOneLine = (text) => text.replace(/('(?:[^']|'')*')|(--|\/\/).*/g, "$1").replace(/\s+/g, " ").trim().slice(0, 200);
const failure = (words) => h("p", { class: "failed", role: "alert" }, prose(words));

// What came of a statement that was done: { told, body }.
function outcome(answer, question) {
  const warnings = warningList(String);
  const warn = (texts) => (warnings.add(texts), warnings.show());
  warn(answer.warnings);
  const rows = answer.columns.length > 0 || answer.all ? pages(answer, question, "Result rows", warn) : null;
  const chart = resultChart(answer, question, warn);
  const tabs = {
    ...(chart?.isSeries && { Chart: chart.open }),
    ...(rows && { Rows: () => rows.element }),
    ...(chart && { Chart: chart.open }),
    ...(answer.trace && { Trace: () => waterfall(answer.trace, answer.micros) }),
  };
  return {
    told: [rows ? rows.told : h("b", {}, "Done"), ` in ${millis(answer.micros / 1000)}`],
    tools: rows?.tools,
    counted: rows?.counted,
    body: [(rows || !warnings.isEmpty()) && warnings.element, Object.keys(tabs).length > 0 && tabbed(tabs)].filter(Boolean),
  };
}
const toldOf = (came) => came.told[0].textContent.toLowerCase();
const alone = ({ told, tools, body }) => [h("header", {}, h("p", { role: "status" }, told), tools), ...body];
const amongOthers = (text, { told, tools, body }, open) =>
  h("details", { open }, h("summary", {}, h("code", {}, say(inOneLine(text))), h("span", {}, told)), body, tools);

let handed = null; // a text from another view, where the reader has pressed a button
export function openQuery(text) {
  handed = text;
  location.hash = "#/query";
}

export async function queryView(path) {
  const foreign = path && path !== "first";
  let tables = new Map(),
    keyspace = remember("keyspace") || "",
    language = !path && !handed && isDraftInfluxql() ? influxql : cql,
    database = remember("database") || "",
    listing = null, // of the databases
    influxqlNames = () => [];
  const learn = () => schema().then((known) => (tables = known), () => {});
  if (path === "first") await learn();
  else learn();
  const text = path === "first" ? firstTable(tables, (await ask("/api/v1/ring")).nodes) : path || handed || draft() || starts[language.name];
  handed = null;
  if (path) history.replaceState(null, "", "#/query"); // whoever comes back finds what they wrote

  const result = h(
      "section",
      { class: "result", "aria-label": "Result" },
      foreign
        ? h("p", { class: "warned" }, "This text came from a link. Read all of it before you run it.")
        : h("p", { class: "nothing" }, "Run a statement to see its rows here."),
    ),
    list = h("ol", { class: "past" }),
    aside = h("aside", {}, h("h2", {}, "History"), list);
  const trace = h("input", { type: "checkbox", id: "trace", checked: remember("trace") === true });
  trace.addEventListener("change", () => remember("trace", trace.checked));
  const level = h("select", { "aria-label": "Consistency" }, levels.map((name) => h("option", {}, name)));
  const space = h("span", { class: "quiet" });
  const keep = (text) => keepDraft(text, language === influxql);
  const pad = editor(text, (before) => (language === cql ? namesFor(tables, pad.text(), before) : influxqlNames(pad.text(), before)), () => run(), keep);
  const databases = h("select", { "aria-label": "Database", onchange: () => useDatabase(databases.value) }),
    tracing = h("label", {}, trace, " Trace");
  const languages = choice("language", "Language", [cql, influxql].map((one) => [one, one.name]), language, (next) => {
    useLanguage(next);
    if (!foreign || pad.text() !== path) keep(pad.text());
  });

  function useDatabase(name) {
    remember("database", (database = name));
    influxqlNames = () => [];
    if (name) completionFor(name).then((names) => name === database && (influxqlNames = names), () => {});
  }

  // A database that is gone stays chosen, so that a statement fails instead of reading another one.
  async function offerDatabases() {
    const names = await listDatabases().catch(() => []); // running a statement shows the error
    useDatabase(database || (names.find((name) => !/^(telemetry|ringlet_(alerts|fleet))$/.test(name)) ?? names[0] ?? ""));
    databases.replaceChildren(...[...new Set([...names, database])].map((name) => h("option", { value: name, selected: name === database }, say(name || "No database").textContent)));
  }

  function useLanguage(next) {
    pad.setLanguage(next, pad.text() === starts[language.name] ? starts[next.name] : undefined);
    language = next;
    languages.elements[next === cql ? 0 : 1].checked = true;
    level.hidden = space.hidden = next !== cql;
    tracing.hidden = next !== cql || isLimited();
    databases.hidden = next === cql;
    if (next === influxql) listing = offerDatabases();
  }

  function recall(entry) {
    database = entry.database ?? database;
    useLanguage(entry.database === undefined ? cql : influxql);
    pad.set(entry.text);
  }

  function tell() {
    space.replaceChildren(...(keyspace ? ["in ", say(keyspace)] : []));
    aside.hidden = past().length === 0;
    const details = ({ at, told, database }) => say(`${when(at)}, ${database === undefined ? "" : `InfluxQL${database && " in "}${database}, `}${told}`);
    const entry = (one) => h("li", {}, button([h("code", {}, say(inOneLine(one.text))), h("small", {}, details(one))], () => recall(one)));
    list.replaceChildren(...past().map(entry));
  }

  async function carryOut(statement) {
    const question = { text: statement.text, keyspace, consistency: level.value, page_size: pageRows, trace: trace.checked };
    const answer = await ask("/api/v1/query", question);
    if (answer.keyspace) remember("keyspace", (keyspace = answer.keyspace));
    if (answer.changed) {
      forgetSchema();
      learn();
    }
    const { source } = answer,
      [table] = source ? (await tablesNamed(source.keyspace, [source.table]).catch(() => [])).values() : [];
    return outcome({ ...answer, series: table?.series }, question);
  }

  // One after the other, until one fails or is not agreed to; each has its outcome below the editor.
  let running = false;
  async function run() {
    const whole = pad.text(),
      chosen = pad.chosen(),
      isCql = language === cql,
      all = statements(chosen.text, language);
    if (running || all.length === 0) return;
    running = true;
    pad.mark(null);
    result.setAttribute("aria-busy", "true");
    const sum = h("p", { role: "status" }),
      several = all.length > 1;
    let done = 0,
      told = "not run";
    result.replaceChildren(several ? sum : "");
    if (!isCql) await listing;
    const source = isCql ? undefined : database;
    for (const statement of all) {
      try {
        if (!(await (isCql ? agreed(statement) : agreedInInfluxql(statement, source)))) break;
        const came = isCql ? await carryOut(statement) : outcome(await runInfluxql(statement.text, source, pageRows), statement);
        done++;
        result.append(...(several ? [amongOthers(statement.text, came, Boolean(came.tools) && done <= openMost)] : alone(came)));
        told = toldOf(came);
        if (!several)
          came.counted?.then(() => {
            tellPastAnew(chosen.text, toldOf(came));
            tell();
          });
      } catch (error) {
        const place = (isCql ? placeOf : placeOfError)(whole, { text: statement.text, at: chosen.at + statement.at }, error.message);
        if (place) pad.mark(place.at);
        const came = { told: h("b", {}, "Failed"), body: failure(place?.message || error.message) };
        result.append(several ? amongOthers(statement.text, came, true) : came.body);
        told = "failed";
        break;
      }
    }
    const left = all.length - done - (told === "failed" ? 1 : 0);
    if (several) told = [`${done} done`, told === "failed" && "1 failed", left > 0 && `${left} not run`].filter(Boolean).join(", ");
    sum.append(h("b", {}, `${all.length} statements: `), told);
    if (!several && left > 0) result.append(h("p", { class: "nothing" }, "The statement was not run."));
    running = false;
    result.removeAttribute("aria-busy");
    keepPast(chosen.text, told, source);
    tell();
  }

  useLanguage(language);
  tell();
  return {
    element: h(
      "div",
      { class: "query" },
      h("h1", { class: "hidden" }, "Query"),
      h(
        "div",
        {},
        pad.element,
        h("div", { class: "tools" }, button(["Run", h("kbd", {}, "Ctrl Enter")], run, "main"), languages, databases, level, tracing, space),
        result,
      ),
      aside,
    ),
  };
}
