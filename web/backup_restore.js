// Restores a backup from another disk or an S3 bucket. The job belongs to the ring, so it goes on when the page is closed.
import { dialog } from "./dialog.js";
import { h, prose, say } from "./elements.js";
import { checkField, form, selectField, sideBySide, textField } from "./form.js";
import { ask } from "./node.js";
import { forgetSchema } from "./schema.js";
import { bytes, many, sentence } from "./words.js";

/**
 * @typedef {{ destination: string, scheduled?: boolean, store?: Record<string, string> }} Source
 * @typedef {{ name: string, taken_ms: number, bytes: number, full: boolean, complete: boolean, problem: string }} Backup
 * @typedef {{ name: string, seconds: number, restored: { bytes: number, hidden_rows: number }[], missing?: string[], notes?: string[],
 *   waits_for?: string[], kept?: { hours: number, snapshot: string } }} Restored
 */

const path = "/api/v1/remote-backups";
const ways = {
  merge: ["Merge into the current tables", "Newer writes and deletes take precedence. Dropped tables are recreated."],
  replace: [
    "Replace the current data",
    "The tables return to their state in the backup, and lose what was written since.",
  ],
  aside: [
    "Restore as a new table",
    "Creates the table with _restored after its name. The current table is not changed.",
  ],
};

/** The outcome of a restore, of a snapshot or a backup. @param {Restored} last */
export function restoreReport(last) {
  const size = last.restored.reduce((sum, t) => sum + t.bytes, 0);
  const hidden = last.restored.reduce((sum, t) => sum + t.hidden_rows, 0);
  const summary = `Restored ${last.name}: ${many(last.restored.length, "table")}, ${bytes(size)}, in ${last.seconds.toFixed(1)} s.`;
  const notes = [...(last.missing ?? []), ...(last.notes ?? [])].map(sentence);
  if (hidden > 0)
    notes.push(
      `Newer deletes hide ${many(hidden, "restored row")}. To recover them, restore again and choose "Replace the current data".`,
    );
  if (last.waits_for)
    notes.push(`${last.waits_for.join(", ")} did not respond. That part of the restore will resume automatically.`);
  if (last.kept)
    notes.push(`The previous data is kept for ${many(last.kept.hours, "hour")}, as ${last.kept.snapshot}.`);
  return [
    h("p", { class: "done" }, say(summary)),
    notes.length > 0 &&
      h(
        "ul",
        { class: "notes" },
        notes.map((note) => h("li", {}, prose(note))),
      ),
  ];
}

/** The consent that a replacing restore needs if its source has a gap. It starts hidden. */
export function dataLossField() {
  const field = checkField("Accept data loss: replace even if some token ranges are missing, and lose their rows");
  field.element.hidden = true;
  return field;
}

/** @param {Backup} backup */
function labelOf({ name, taken_ms, full, complete, ...backup }) {
  const taken = new Date(taken_ms).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" });
  return `${taken}, ${bytes(backup.bytes)}${full ? "" : ", some tables"}${complete ? "" : ", incomplete"} (${name})`;
}

/** @param {Source} source */
export async function restoreFrom(source) {
  /** @type {{ backups: Backup[] }} */
  const { backups } = await ask(`${path}/list`, source);
  const readable = backups.filter(({ problem }) => !problem).sort((a, b) => b.taken_ms - a.taken_ms);
  if (readable.length === 0) throw new Error(backups[0]?.problem ?? `There is no backup at ${source.destination}.`);
  const backup = selectField(
      "Backup",
      readable.map((one) => [one.name, labelOf(one)]),
    ),
    keyspace = textField("Keyspace", { placeholder: "All" }),
    table = textField("Table", { placeholder: "All" }),
    way = selectField(
      "How",
      Object.entries(ways).map(([value, [text]]) => [value, text]),
    ),
    meaning = h("p", { class: "quiet" }, ways.merge[1]),
    dataLoss = dataLossField(),
    takeOver = checkField("Take over: this box replaces the dead one that wrote the backup"),
    takeOverWarning = h(
      "p",
      { class: "warned", role: "status" },
      "The old box must stay off, because this one takes over its listeners, alerts, uplinks and backup schedule. Tokens that were revoked since the backup work again, so revoke them again afterwards.",
    ),
    roles = checkField("Also restore roles and their passwords", true),
    uplinks = checkField("Also restore uplinks", true),
    incomplete = checkField("Allow an incomplete restore, if files are corrupt or missing or retention removes rows"),
    running = h("p", { role: "status" }),
    unreadable = backups
      .filter(({ problem }) => problem)
      .map(({ name, problem }) => h("p", { class: "warned" }, say(`${name} cannot be read: ${problem}`)));

  const isFull = () => readable[backup.control.selectedIndex].full && !keyspace.value() && way.value() !== "aside",
    takesOver = () => isFull() && takeOver.control.checked;

  async function restore() {
    const scope = keyspace.value()
        ? { keyspace: keyspace.value(), table: table.value() }
        : takesOver()
          ? { take_over: true }
          : { roles: roles.control.checked, uplinks: uplinks.control.checked },
      as =
        way.value() === "aside"
          ? { keyspace: keyspace.value(), table: `${table.value()}_restored`.slice(-48) }
          : undefined;
    made.classList.add("outlasts-session");
    running.textContent = "Restoring. This goes on if you close the page.";
    const request = {
      ...source,
      ...scope,
      as,
      name: backup.value(),
      replace: way.value() === "replace",
      accept_data_loss: way.value() === "replace" && dataLoss.control.checked,
      incomplete: incomplete.control.checked,
    };
    const done = await ask(`${path}/restore`, request).finally(() => (running.textContent = ""));
    forgetSchema();
    dialog("Backup restored", restoreReport(done), [["Done", () => {}, "main"]]).classList.add("outlasts-session");
  }
  const made = form(
    ["Restore from ", say(source.destination)],
    [
      backup,
      unreadable,
      sideBySide(keyspace, table),
      way,
      meaning,
      dataLoss,
      takeOver,
      takeOverWarning,
      roles,
      uplinks,
      incomplete,
      running,
    ],
    "Restore",
    restore,
  );
  function adapt() {
    [, meaning.textContent] = Object.values(ways)[way.control.selectedIndex];
    table.control.required = way.value() === "aside";
    keyspace.control.required = table.value() !== "";
    roles.element.hidden = uplinks.element.hidden = keyspace.value() !== "" || takesOver();
    dataLoss.element.hidden = way.value() !== "replace";
    takeOver.element.hidden = !isFull();
    takeOverWarning.hidden = !takesOver();
  }
  made.addEventListener("input", adapt);
  adapt();
}
