// Imports a file. The browser only sends its bytes: the node runs `ringlet import` on them, first as a dry run for the user to check.
//
// An import goes on when the dialog is closed, and the dialog finds it again.
import { dialog } from "./dialog.js";
import { button, download, h, notice, prose, say } from "./elements.js";
import { checkField, refresh, sideBySide, textField } from "./form.js";
import { ask } from "./node.js";
import { forgetSchema } from "./schema.js";
import { adviceIn, uploadOptions } from "./upload_options.js";
import { many, sentence as asSentence } from "./words.js";

/**
 * @typedef {import("./upload_options.js").Plan} Plan
 * @typedef {import("./upload_options.js").Advice} Advice
 * @typedef {{ id: string, state: string, dry_run: boolean, progress: string, messages: string[], result: string, error: string, rejected: string,
 *   has_more_rejected: boolean }} Run
 */

const path = "/api/v1/upload",
  title = "Import a file",
  partBytes = 2 ** 19,
  roundsMost = 6, // of following the node's advice unasked
  toleratedLines = 1000;
const nameField = { required: true, pattern: "\\w{1,48}", title: "Up to 48 letters, digits and underscores" };
const notations = ["date-format", "decimal-comma", "thousands", "encoding"];

const sentence = (/** @type {string} */ text) => asSentence(text.replace(/^the file: /, ""));
const discard = (/** @type {string} */ id) => ask(`${path}?id=${id}`, undefined, "DELETE").catch(() => {}); // the node also does so by itself
const notesOf = (/** @type {Run} */ run) => run.messages.filter((text) => !text.startsWith("CREATE "));

/**
 * Waits for the end of a run.
 * @param {Run} run
 * @param {(run: Run) => boolean} goesOn
 * @returns {Promise<Run | null>} null once `goesOn` is false
 */
async function follow(run, goesOn) {
  const { id } = run;
  for (let pause = 60; goesOn(run); pause = Math.min(1000, pause * 1.3)) {
    if (run?.id !== id)
      throw new Error("The node no longer has this file, so its import may be incomplete. Choose the file again.");
    if (run.state !== "running") return run;
    await new Promise((go) => setTimeout(go, pause));
    run = await ask(path);
  }
  return null;
}

/** @param {Run} run */
function report(run) {
  const whole = run.has_more_rejected ? run.rejected.slice(0, run.rejected.lastIndexOf("\n") + 1) : run.rejected;
  return h(
    "div",
    { class: "upload-facts" },
    run.state === "done" && h("p", { class: "done" }, say(sentence(run.result))),
    notesOf(run).map((text) =>
      h("p", { class: text.startsWith("database ") ? "quiet" : "warned" }, prose(sentence(text))),
    ),
    whole !== "" && [
      h(
        "pre",
        { class: "whole", tabindex: 0 },
        whole
          .trimEnd()
          .split("\n")
          .filter((line) => !line.startsWith("# CONTEXT-"))
          .slice(0, 10)
          .map((line) => [say(line.trimEnd().slice(0, 200)), "\n"]),
      ),
      button(run.has_more_rejected ? "Save the first rejected lines" : "Save the rejected lines", () =>
        download("rejected.txt", whole),
      ),
    ],
  );
}

/**
 * Shows an import's progress until it ends.
 * @param {Run} started
 * @returns {Promise<Run | null>} null if the user has left or stopped it
 */
async function watch(started) {
  const bar = h("progress", { max: 100, "aria-label": "Imported" }),
    line = h("p", { role: "status" }, "Importing…");
  let isStopped = false;
  async function stop() {
    isStopped = true;
    await ask(`${path}?id=${started.id}`, undefined, "DELETE");
    notice("The import was stopped. The rows that it has stored remain.");
  }
  const made = dialog(
    title,
    [
      line,
      bar,
      h("p", { class: "quiet" }, `The import goes on if you close this page. Press "${title}" to see it again.`),
    ],
    [["Stop", stop]],
  );
  return follow(started, (run) => {
    if (run?.progress) [line.textContent, bar.value] = [`Importing: ${run.progress}`, parseInt(run.progress)];
    return made.open && !isStopped;
  }).finally(() => made.close());
}

/** @param {Run} run an import that has ended */
async function conclude(run) {
  await discard(run.id);
  forgetSchema();
  if (run.state === "done" && notesOf(run).length === 0 && !run.rejected) notice(sentence(run.result));
  else
    dialog(
      title,
      [run.error !== "" && h("p", { class: "failed", role: "alert" }, prose(sentence(run.error))), report(run)],
      [["Done", () => {}, "main"]],
    );
}

/** @param {string} ownKeyspace */
function chooseFile(ownKeyspace) {
  const file = textField(
      "File",
      { type: "file", required: true },
      "CSV, JSON, line protocol or an export of InfluxDB, also gzipped or zipped.",
    ),
    keyspace = textField("Keyspace", { ...nameField, value: ownKeyspace }),
    table = textField("Table", nameField),
    asPoints = checkField("Store each measurement by itself, as live writes do"),
    options = uploadOptions(replan),
    rows = h("tbody", {}),
    statement = h("pre", { class: "whole" }),
    state = h("p", { class: "quiet", role: "status" }),
    facts = h("div", { class: "upload-facts", role: "status" });
  const head = h(
      "thead",
      {},
      h(
        "tr",
        {},
        ["Column", "Type", "Use"].map((text) => h("th", { scope: "col" }, text)),
      ),
    ),
    proposal = h(
      "div",
      { class: "fields" },
      h("table", { class: "list" }, head, rows),
      h("details", {}, h("summary", {}, "Statement"), statement),
    ),
    details = h(
      "fieldset",
      { class: "upload-details", hidden: true },
      sideBySide(keyspace, table),
      asPoints.element,
      options.zone.element,
      proposal,
      options.element,
    );
  /** @type {Plan | null} */
  let plan = null;
  let id = "",
    stem = "",
    hasPoints = false,
    isImporting = false,
    turn = 0, // work for an earlier one ends at its next step
    work = Promise.resolve();

  /** @type {(dry_run: boolean) => Promise<Run>} */
  const start = (dry_run) =>
    ask(`${path}/import?id=${id}`, {
      into: hasPoints ? keyspace.value() : `${keyspace.value()}.${table.value()}`,
      flags: ["--restart", ...options.flags()],
      dry_run,
    });

  /** A message of the node, with a button for each flag that it suggests. @type {(text: string, kind: string) => HTMLElement} */
  const message = (text, kind) => {
    /** @type {(label: string, advice: Advice) => HTMLElement} */
    const offer = (label, advice) => button(say(label), () => (options.apply(advice), replan()));
    const offers = adviceIn(text).map((advice) => offer(`Use --${advice.flag} ${advice.value}`, advice));
    if (text.includes("--max-errors N"))
      offers.push(
        offer(`Tolerate ${many(toleratedLines, "rejected line")}`, {
          flag: "max-errors",
          value: String(toleratedLines),
        }),
      );
    if (offers.length === 0 && kind === "failed" && text.includes(" --")) options.element.open = true;
    return h(
      "div",
      { class: "fields" },
      h("p", { class: kind }, prose(sentence(text))),
      offers.length > 0 && h("div", { class: "actions" }, offers),
    );
  };

  /** What the file certainly needs: a name for its only series, or the only notation that fits. @type {(run: Run) => Advice[]} */
  const certainAdvice = (run) => {
    const needed = plan?.needed_flags ?? "",
      advised = adviceIn(run.error);
    return [
      ...adviceIn(`add ${needed}`).filter(({ flag }) => flag === "join-time"),
      ...(needed.includes("--set") ? [{ flag: "set", value: `series=${stem}` }] : []),
      ...(needed.includes("--date-format") ? [{ flag: "date-format", value: "%s" }] : []),
      ...(advised.length === 1 && notations.includes(advised[0].flag) ? advised : []),
    ];
  };

  /** @param {boolean} has */
  function setPoints(has) {
    hasPoints = table.element.hidden = table.control.disabled = has;
  }

  /** @param {Plan} found */
  function showPlan(found) {
    asPoints.element.hidden = found.format !== "annotated CSV";
    setPoints(found.format === "line protocol" || asPoints.control.checked);
    options.showFor(hasPoints ? "line protocol" : found.format);
    const flags = options.flags().join(" "),
      focused = document.activeElement?.getAttribute("aria-label");
    state.replaceChildren(
      say(`Read as ${found.format}${flags && ` with ${flags}`}${found.rows ? `: ${many(found.rows, "row")}` : ""}.`),
    );
    facts.replaceChildren(...found.notes.map((text) => message(text, hasPoints ? "quiet" : "warned")));
    proposal.hidden = !found.statement;
    statement.replaceChildren(say(found.statement ?? ""));
    rows.replaceChildren(...options.columnRows(found));
    [...rows.querySelectorAll("select")].find((select) => select.getAttribute("aria-label") === focused)?.focus();
  }

  /** @param {() => boolean} isWanted */
  async function examine(isWanted) {
    state.classList.add("busy");
    for (let round = 1; id; round++) {
      const run = await follow(await start(true), isWanted);
      if (!run) return;
      plan = run.state === "done" ? JSON.parse(run.result) : null;
      const before = String(options.flags());
      if (round < roundsMost) certainAdvice(run).forEach(options.apply);
      if (String(options.flags()) !== before) continue;
      details.hidden = false;
      if (!plan) throw new Error(run.error);
      return showPlan(plan);
    }
  }

  /** @param {() => boolean} isWanted */
  async function send(isWanted) {
    const [chosen] = file.control.files ?? [];
    if (id) await discard(id);
    [id, plan, state.textContent] = ["", null, ""];
    facts.replaceChildren();
    if (!chosen) return;
    options.reset();
    stem = chosen.name.replace(/(\.[^.]*)?(\.gz|\.zip)?$/, "") || "readings";
    asPoints.control.checked = false;
    asPoints.element.hidden = true;
    setPoints(/\.(lp|line)(\.gz|\.zip)?$/i.test(chosen.name));
    table.control.value = stem.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase().replace(/\W+/g, "_").slice(0, 48);
    ({ id } = await ask(`${path}?bytes=${Math.min(chosen.size, 2 ** 32 - 1)}`, {}));
    for (let at = 0; at < chosen.size && isWanted(); at += partBytes) {
      state.textContent = `Sending the file: ${Math.floor((100 * at) / chosen.size)} %`;
      await ask(`${path}/part?id=${id}&at=${at}`, chosen.slice(at, at + partBytes));
    }
    state.textContent = "Reading the file…";
    if (isWanted()) await examine(isWanted);
  }

  /** @param {(isWanted: () => boolean) => Promise<void>} step */
  function schedule(step) {
    const mine = ++turn,
      isWanted = () => mine === turn && made.open;
    const fail = (/** @type {Error} */ error) => {
      [plan, state.textContent] = [null, ""];
      facts.replaceChildren(message(error.message, "failed"));
    };
    work = work
      .then(() => (isWanted() ? step(isWanted) : undefined))
      .catch(fail)
      .finally(() => state.classList.remove("busy"));
  }
  function replan() {
    schedule(examine);
  }

  async function importFile() {
    const seen = String(plan?.notes);
    await work;
    if (!plan) throw new Error("The file cannot be imported as it is. See the message above.");
    if (!hasPoints && plan.notes.length > 0 && String(plan.notes) !== seen) return false; // a warning is to be read first
    const started = await start(false);
    isImporting = true;
    const run = await watch(started);
    if (run?.state === "failed") {
      isImporting = false;
      facts.replaceChildren(message(run.error, "failed"), report(run));
      facts.scrollIntoView({ block: "nearest" });
      return false;
    }
    made.close();
    if (!run) return;
    const place =
      "#/tables" + (hasPoints ? "" : "/" + encodeURIComponent(JSON.stringify([keyspace.value(), table.value()])));
    if (location.hash === place) refresh();
    else location.hash = place;
    await conclude(run);
  }

  file.control.addEventListener("change", () => {
    details.hidden = proposal.hidden = true;
    schedule(send);
  });
  asPoints.control.addEventListener("change", () => {
    setPoints(asPoints.control.checked);
    options.showFor(hasPoints ? "line protocol" : "annotated CSV");
    replan();
  });
  for (const { control } of [keyspace, table]) control.addEventListener("change", replan);
  const made = dialog(title, [file.element, state, facts, details], [["Import", importFile, "main"]]);
  made.classList.add("broad");
  made.addEventListener("close", () => work.then(() => id && !isImporting && discard(id)));
}

export async function upload() {
  /** @type {[Run | null, { rows: string[][] }]} */
  const [earlier, { rows }] = await Promise.all([
    ask(path),
    ask("/api/v1/query", { text: "SELECT keyspace_name FROM system_schema.keyspaces" }),
  ]);
  if (!earlier || earlier.dry_run || earlier.state === "receiving")
    return chooseFile(
      rows
        .flat()
        .sort()
        .find((name) => !/^(system.*|telemetry|ringlet_(alerts|fleet))$/.test(name)) ?? "data",
    );
  const run = await watch(earlier);
  if (run) await conclude(run).then(refresh);
}
