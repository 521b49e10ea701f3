// Backups, and below them snapshots as the way to undo a mistake: what there is, what runs, and the way back. The work belongs to the node, so that a reload finds it again.
import { button, card, h, notice, prose, say } from "./elements.js";
import { ask, mayManage } from "./node.js";
import { dialog } from "./dialog.js";
import { dataLossField, restoreReport } from "./backup_restore.js";
import { targetsPart } from "./backup_targets.js";
import { section, update } from "./form.js";
import { bytes, date, many, short, span, when } from "./words.js";

// Names of snapshots are folders: letters, digits, '-', '_' and dots.
const folderName = (text) =>
  text
    .normalize("NFKD")
    .replace(/[\u0300-\u036f]/g, "")
    .trim()
    .replace(/[^A-Za-z0-9_.-]+/g, "-")
    .replace(/^[-.]+|[-.]+$/g, "")
    .slice(0, 100);

// What the node itself took, in words: dropped-2026-12-24-17.38-orders. Of a keyspace, the end is its name.
const fates = { dropped: "dropped", truncated: "truncated", replaced: "replaced", expired: "given a shorter retention" };
function title({ name, tables = [] }) {
  const [, fate, column, of] = /^(dropped|truncated|replaced|expired|deleted)-\d[\d.-]*-(column-of-)?(\w+)/.exec(name) || [],
    keyspaces = new Set(tables.map((t) => t.keyspace));
  if (!fate || tables.length === 0) return name;
  if (keyspaces.size > 1) return `${many(tables.length, "table")}, before they were ${fates[fate]}`;
  const [{ keyspace, table }] = tables,
    isTable = tables.length === 1 && table.startsWith(of); // a long name is cut
  if (fate === "deleted") return `${keyspace}.${table}, before readings were deleted`;
  if (column) return `${keyspace}.${table}, before a column was dropped`;
  return `${isTable ? `${keyspace}.${table}` : `The keyspace ${keyspace}`}, before it was ${fates[fate]}`;
}

// Newest first; those that the node took of one thing stand together, where the newest of them is.
function grouped(snapshots) {
  const groups = new Map();
  for (const snapshot of snapshots.toSorted((a, b) => (b.taken_ms || 0) - (a.taken_ms || 0))) {
    const name = title(snapshot);
    groups.set(name, [...(groups.get(name) || []), snapshot]);
  }
  return [...groups];
}

// How far back there is a way to all that the node held.
function wayBack(snapshots) {
  const whole = snapshots.filter((snapshot) => snapshot.whole).map((snapshot) => Date.now() - snapshot.taken_ms);
  const farther = whole.length > 1 ? `, the oldest ${span(Math.max(...whole))}` : "";
  if (whole.length > 0) return [`The latest full snapshot is ${span(Math.min(...whole))} old${farther}.`, ""];
  const usable = snapshots.filter((snapshot) => !snapshot.damage),
    cost = "A full snapshot is quick and initially uses no extra disk space.";
  if (usable.length === 0) return ["There is no snapshot yet.", cost];
  if (usable.some(({ nodes = [] }) => nodes.some((node) => node.state !== "whole")))
    return ["No full snapshot is confirmed on every node.", "Some nodes are down or lack a snapshot, as listed below, so a restore may miss their rows. Take a snapshot when every node is up."];
  return ["There is no full snapshot yet.", `The snapshots below hold only some of the tables. ${cost}`];
}

// In a ring, which nodes lack it.
const gaps = { damaged: "corrupt on", missing: "missing on", silent: "unknown on" };
const onNodes = ({ nodes = [] }) => {
  const lacking = nodes.filter((node) => node.state !== "whole").map((node) => `${gaps[node.state]} ${node.address}`);
  return nodes.length === 0 ? "" : lacking.length === 0 ? ` on ${many(nodes.length, "node")}` : `, ${lacking.join(", ")}`;
};

export function takeSnapshot(scope = {}) {
  const now = new Date();
  const name = h("input", { id: "name", autocomplete: "off", value: `manual ${date(now)} ${now.toTimeString().slice(0, 5).replace(":", ".")}` });
  const folder = h("small", {});
  const tell = () => (folder.textContent = `The snapshot will be named ${folderName(name.value) || "after the current time"}.`);
  name.addEventListener("input", tell);
  tell();
  dialog(
    scope.table ? h("span", {}, "Take a snapshot of ", say(`${scope.keyspace}.${scope.table}`)) : "Take a full snapshot",
    [
      h("p", {}, "A snapshot is quick and initially uses no extra space, because it shares its files with the live tables."),
      h("label", { for: "name" }, "Name"),
      name,
      folder,
    ],
    [
      [
        "Take snapshot",
        async () => {
          const { snapshot } = await ask("/api/v1/snapshots", { name: folderName(name.value), ...scope });
          notice(`Created ${snapshot.name}: ${many(snapshot.tables.length, "table")}, ${bytes(snapshot.bytes)}${onNodes(snapshot)}.`);
          document.dispatchEvent(new Event("refresh"));
        },
        "main",
      ],
    ],
  );
}

function restore(snapshot, backups, began) {
  const tables = snapshot.tables.filter((t) => !t.keyspace.startsWith("system"));
  const what = h(
    "select",
    { id: "what" },
    h("option", { value: "" }, `The whole snapshot: ${many(tables.length, "table")}`),
    tables.map((t, i) => h("option", { value: i }, `${t.keyspace}.${t.table}`)),
  );
  if (tables.length === 1) what.value = 0;
  const over = h("input", { type: "radio", name: "into", value: "over", checked: true }),
    instead = h("input", { type: "radio", name: "into", value: "instead" }),
    aside = h("input", { type: "radio", name: "into", value: "aside" }),
    dataLoss = dataLossField(),
    asideWords = h("small", {}),
    since = h("input", { type: "checkbox", checked: false }),
    until = h("input", { id: "until", autocomplete: "off", placeholder: "2026-01-05 14:30" }),
    incomplete = h("input", { type: "checkbox", checked: false });
  const chosen = () => (what.value === "" ? null : tables[what.value]);
  const asideName = () => `${chosen().table}_restored`.slice(-48);
  const tell = () => {
    aside.disabled = !chosen();
    if (!chosen() && aside.checked) over.checked = true;
    asideWords.textContent = chosen()
      ? `Creates ${asideName()} with the snapshot's rows. The current table is not changed.`
      : "Choose a single table above to use this option.";
  };
  what.addEventListener("change", tell);
  tell();
  dialog(
    h("span", {}, "Restore ", say(title(snapshot))),
    [
      h("label", { for: "what" }, "Tables"),
      what,
      h(
        "fieldset",
        { class: "cards", onchange: () => (dataLoss.element.hidden = !instead.checked) },
        h("legend", {}, "Destination"),
        card(over, "Merge into the current tables", h("small", {}, "Newer writes and deletes take precedence. Dropped tables are recreated.")),
        card(instead, "Replace the current data", h("small", {}, "The tables return to their state in the snapshot. Their current data is saved in a snapshot first.")),
        card(aside, "Restore as a new table", asideWords),
      ),
      dataLoss.element,
      backups && snapshot.backup_run > 0 && h("label", {}, since, h("span", {}, "Include later incremental backups")),
      backups && snapshot.backup_run > 0 && h("div", {}, h("label", { for: "until" }, "Ignore changes after this time in UTC (optional, not with a merge)"), until),
      h("label", {}, incomplete, h("span", {}, "Allow an incomplete restore, if files are corrupt or missing or retention removes rows")),
    ],
    [
      [
        "Restore",
        async () => {
          const table = chosen(),
            request = { name: snapshot.name, wait: false };
          if (table) Object.assign(request, { keyspace: table.keyspace, table: table.table });
          if (table && aside.checked) request.as = { keyspace: table.keyspace, table: asideName() };
          if (instead.checked) Object.assign(request, { replace: true, accept_data_loss: dataLoss.control.checked });
          if (since.checked) request.backups = true;
          if (until.value.trim()) Object.assign(request, { backups: true, until: until.value.trim() });
          if (incomplete.checked) request.incomplete = true;
          await ask("/api/v1/restore", request);
          began();
        },
        "main",
      ],
    ],
  );
}

const remove = (snapshot, then) =>
  dialog(
    h("span", {}, "Delete ", say(title(snapshot)), "?"),
    h("p", {}, `${snapshot.alone_bytes ? `This frees ${bytes(snapshot.alone_bytes)}` : "This frees no space, because the snapshot's files are still in use"}. It cannot be undone.`),
    [
      [
        "Delete snapshot",
        async () => {
          const { left_on: left } = await ask("/api/v1/snapshots", { name: snapshot.name }, "DELETE");
          notice(left ? `Snapshot deleted, except on ${left.join(", ")}, which did not respond.` : "Snapshot deleted.");
          then();
        },
        "danger",
      ],
    ],
  );

const names = { snapshot: "Taking", restore: "Restoring", delete: "Deleting", clear: "Clearing backups" };
function work(running) {
  const away = (running.nodes || []).filter((node) => node.step === "does not answer").map((node) => node.address);
  const line = `${names[running.kind] || running.kind}${running.name && ` ${running.name}`}: ${Math.floor(running.percent)} %${away.length > 0 ? `, waiting for ${away.join(", ")}` : ""}`;
  return h("div", { class: "work" }, h("span", {}, say(line)), h("progress", { max: 100, value: running.percent, "aria-label": line }));
}
function outcome(last) {
  if (last.error) return h("p", { class: "failed", role: "alert" }, prose(`The restore of ${last.name} failed: ${last.error}`));
  return h("div", { class: "work" }, restoreReport(last));
}

export async function backupsView() {
  const top = h("div", { class: "undo-state" }),
    running = h("div", { class: "running", role: "status" }),
    list = h("ul", { class: "rows" });
  let state = null,
    busy = false,
    wasRunning = false;

  async function show() {
    state = await ask("/api/v1/snapshots");
    state.snapshots = state.snapshots.filter(({ name }) => !/^transfer-[0-9a-f-]{36}$/.test(name)); // a running backup's own, which goes with it
    const open = new Set([...list.querySelectorAll("details[open]")].map((details) => details.dataset.of));
    list.replaceChildren(
      ...grouped(state.snapshots).map(([name, [newest, ...older]]) =>
        h(
          "li",
          {},
          about(newest, h("h3", {}, say(name))),
          older.length > 0 &&
            h(
              "details",
              { "data-of": name, open: open.has(name) },
              h("summary", {}, many(older.length, "older snapshot")),
              h("ul", { class: "rows" }, older.map((snapshot) => h("li", {}, about(snapshot)))),
            ),
        ),
      ),
    );
    const [headline, detail] = wayBack(state.snapshots);
    update(top, h("h3", {}, headline), h("p", { class: "quiet" }, detail));
  }
  const about = (snapshot, head) => [
    h(
      "div",
      {},
      head,
      h(
        "p",
        { class: "quiet" },
        snapshot.damage
          ? say(`This snapshot cannot be read: ${snapshot.damage}`)
          : `${when(snapshot.taken_ms)}. ${many(snapshot.tables.length, "table")}, ${bytes(snapshot.bytes)}; deleting it frees ${bytes(snapshot.alone_bytes)}${onNodes(snapshot)}`,
      ),
    ),
    h(
      "div",
      { class: "actions" },
      mayManage() && !snapshot.damage && button("Restore…", () => restore(snapshot, state.backups, watch)),
      mayManage() && button("Delete…", () => remove(snapshot, show), "plain"),
    ),
  ];
  async function watch() {
    if (busy) return;
    busy = true;
    try {
      const now = await ask("/api/v1/restore");
      if (now.running) running.replaceChildren(work(now.running));
      else if (now.last) running.replaceChildren(outcome(now.last));
      else running.replaceChildren();
      if (wasRunning && !now.running) await show();
      wasRunning = Boolean(now.running);
    } catch {
      // The frame tells of a node that is lost.
    }
    busy = false;
  }
  async function switchBackups() {
    const on = !state.backups.on;
    await ask("/api/v1/backups", { on });
    await show();
    switcher.replaceWith((switcher = switchLine()));
  }
  const switchLine = () => {
    const b = state.backups;
    const told = b.on
      ? `Incremental backups are on${b.since_ms ? ` since ${when(b.since_ms)}` : ""}: ${short(b.files)} files, ${bytes(b.bytes)}. A restore can include them.`
      : "A snapshot goes back to the moment when it was taken. Incremental backups also keep later writes, on the same disk.";
    return h("div", { class: "switch" }, h("p", { class: "quiet" }, say(told)), mayManage() && button(b.on ? "Turn off" : "Turn on", switchBackups, "plain"));
  };
  await show();
  await watch();
  const targets = await targetsPart();
  let switcher = switchLine();
  return {
    element: h(
      "div",
      {},
      targets.element,
      section(
        "Undo",
        "A snapshot undoes a mistake, such as a dropped table. It stays on the same disk, so it is no backup.",
        mayManage() && button("Take a snapshot", () => takeSnapshot()),
        top,
        running,
        list,
        switcher,
      ),
    ),
    tick: () => {
      targets.tick();
      if (wasRunning || state.running) watch();
    },
    refresh: () => Promise.all([show(), targets.show()]),
  };
}
