// Scheduled backups to another disk or an S3 bucket: their state, and the forms that name one.
//
// A key is made in the browser and saved as a key file for `ringlet restore`. The node receives only its hash.
import { restoreFrom } from "./backup_restore.js";
import { button, download, h, prose, say } from "./elements.js";
import {
  checkField,
  confirmRemoval,
  form,
  reportDone,
  section,
  selectField,
  sideBySide,
  textField,
  zoneField,
} from "./form.js";
import { ask, mayManage } from "./node.js";
import { many, span } from "./words.js";

/**
 * @typedef {object} Schedule
 * @property {string} destination
 * @property {number} every_seconds
 * @property {string} [at]
 * @property {string} [time_zone]
 * @property {number} keep
 * @property {boolean} encrypted
 * @property {string} last_backup
 * @property {number} seconds_since_success
 * @property {string} problem
 * @typedef {{ kind: string, name: string, destination: string, percent: number, problem?: string }} Job
 */

const path = "/api/v1/remote-backups",
  askEvery = 3; // seconds

/** @param {Uint8Array} bytes */
const hex = (bytes) => [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");

/** As `ringlet` hashes a key file: without the white space at its end. @param {Blob} file */
async function hashOf(file) {
  const bytes = new Uint8Array(await file.arrayBuffer()),
    end = bytes.findLastIndex((byte) => !" \t\r\n".includes(String.fromCharCode(byte))) + 1;
  return hex(new Uint8Array(await crypto.subtle.digest("SHA-256", bytes.slice(0, end))));
}

function storeFields() {
  const destination = textField(
      "Destination",
      { required: true, placeholder: "/mnt/usb/backups" },
      "A directory on the node, or s3://BUCKET/PREFIX.",
    ),
    endpoint = textField("S3 endpoint", { placeholder: "Amazon S3" }),
    region = textField("Region"),
    user = textField("Access key"),
    password = textField("Secret key", { type: "password", autocomplete: "new-password" });
  const s3 = h("div", { class: "fields", hidden: true }, sideBySide(endpoint, region), sideBySide(user, password));
  destination.control.addEventListener("input", () => (s3.hidden = !destination.value().startsWith("s3://")));
  /** @returns {Record<string, string>} */
  const account = () =>
    s3.hidden
      ? {}
      : { endpoint: endpoint.value(), region: region.value(), user: user.value(), password: password.value() };
  return { destination, s3, account };
}

// For a node that has no schedule for the destination, such as one that replaces a lost node.
function findBackups() {
  const { destination, s3, account } = storeFields(),
    key = textField(
      "Key file",
      { type: "file", disabled: !crypto.subtle },
      crypto.subtle ? "Only for encrypted backups." : "An encrypted backup needs this page under https.",
    );
  form("Restore a backup", [destination, s3, key], "List backups", async () => {
    const [file] = key.control.files ?? [];
    await restoreFrom({
      destination: destination.value(),
      store: { ...account(), key: file ? await hashOf(file) : "" },
    });
  });
}

function addTarget() {
  const { destination, s3, account } = storeFields(),
    every = selectField(
      "Back up every",
      [
        [3600, "hour"],
        [21600, "6 hours"],
        [86400, "day"],
        [604800, "week"],
      ],
      86400,
    ),
    at = textField("Time of day", { type: "time" }, "Without one, the interval counts from now."),
    zone = zoneField(),
    time = sideBySide(at, zone),
    keep = textField("Backups to keep", { type: "number", min: 1, value: 7, required: true }),
    encrypt = checkField("Encrypt with a new key, and save it as ringlet-backup.key"),
    warning = h(
      "p",
      { class: "warned", hidden: true },
      "Keep the key file away from this node. Without it, nothing can be restored.",
    );
  const key = hex(crypto.getRandomValues(new Uint8Array(32)));
  encrypt.element.hidden = !crypto.subtle; // browsers offer it only under TLS and on loopback
  const made = form(
    "Add a backup target",
    [destination, s3, sideBySide(every, keep), time, encrypt, warning],
    "Add target",
    async () => {
      const hash = encrypt.control.checked ? await hashOf(new Blob([key])) : "";
      const schedule = {
        destination: destination.value(),
        every_seconds: Number(every.value()),
        keep: Number(keep.value()),
        ...(!time.hidden && at.value() && { at: at.value(), time_zone: zone.value() }),
      };
      const { notes } = await ask(`${path}/schedule`, { ...schedule, store: { ...account(), key: hash } });
      if (hash) download("ringlet-backup.key", key + "\n");
      reportDone("Target added. The first backup starts now.", notes);
    },
  );
  every.control.addEventListener("change", () => (time.hidden = Number(every.value()) < 86400));
  made.addEventListener("input", () => (warning.hidden = !encrypt.control.checked));
}

/**
 * @param {Schedule} schedule
 * @param {Job | null} running
 */
function targetRow(
  { destination, every_seconds, at, time_zone, keep, encrypted, last_backup, seconds_since_success, problem },
  running,
) {
  const last = last_backup ? `The last backup is ${span(seconds_since_success * 1000)} old.` : "No backup yet.";
  const state = running?.destination === destination ? `Running: ${Math.floor(running.percent)} %.` : last;
  const time = at ? ` at ${at} (${time_zone || "UTC"})` : "";
  const remove = () =>
    confirmRemoval(destination, "No further backups are made there. The existing ones stay.", () =>
      ask(`${path}/schedule`, { destination }, "DELETE"),
    );
  return h(
    "li",
    {},
    h(
      "div",
      {},
      h("h3", {}, say(destination)),
      h(
        "p",
        { class: "quiet" },
        `Every ${span(every_seconds * 1000).replace(/^1 /, "")}${time}, keeping ${many(keep, "backup")}${encrypted ? ", encrypted" : ""}. ${state}`,
      ),
      problem !== "" && h("p", { class: "failed" }, prose(problem)),
    ),
    h(
      "div",
      { class: "actions" },
      mayManage() && [
        button("Restore…", () => restoreFrom({ destination, scheduled: true })),
        button("Remove…", remove, "plain"),
      ],
    ),
  );
}

/**
 * @param {Job} job
 * @param {boolean} isRunning
 */
function restoreLine({ name, destination, percent, problem }, isRunning) {
  const state = isRunning ? `is at ${Math.floor(percent)} %.` : problem ? `failed: ${problem}` : "is complete.";
  return h("p", { class: problem ? "failed" : "quiet" }, prose(`The restore of ${name} from ${destination} ${state}`));
}

/** The age in words of the newest backup of a schedule that works; null if there is none. @param {Schedule[]} schedules */
function latestAge(schedules) {
  const ages = schedules
    .filter(({ last_backup, problem }) => last_backup && !problem)
    .map((schedule) => schedule.seconds_since_success);
  return ages.length > 0 ? span(Math.min(...ages) * 1000) : null;
}

export const latestBackup = () =>
  ask(path).then(
    ({ schedules }) => latestAge(schedules),
    () => null,
  );

/** A sentence about the latest backup, or "" if none is known. @type {(schedules: Schedule[], last: Job | null) => string} */
function headlineOf(schedules, last) {
  const age = latestAge(schedules);
  if (age) return `The latest backup is ${age} old.`;
  return last?.kind === "backup" && last.destination && !last.problem ? "The latest backup succeeded." : "";
}

/** @param {(headline: string) => void} report is called after each poll */
export async function targetsPart(report) {
  const list = h("ul", { class: "rows" }),
    restoring = h("div", { role: "status" });
  const about = "Scheduled backups to another disk or an S3 bucket survive the loss of a node.";
  const element = section(
    "Backup targets",
    about,
    mayManage() &&
      h("div", { class: "actions" }, button("Restore a backup…", findBackups), button("Add a target…", addTarget)),
    restoring,
    list,
  );
  let ticks = 0;
  async function show() {
    /** @type {{ schedules: Schedule[], running: Job | null, last: Job | null }} */
    const { schedules, running, last } = await ask(path);
    report(headlineOf(schedules, last));
    const job = running ?? last;
    restoring.replaceChildren(
      ...(job?.kind === "restore" && job.destination ? [restoreLine(job, job === running)] : []),
    );
    list.replaceChildren(...schedules.map((schedule) => targetRow(schedule, running)));
  }
  await show().catch(() => (element.hidden = true)); // the route is not served to every client
  return {
    element,
    show,
    tick: () =>
      !element.hidden && ++ticks % askEvery === 0 && !list.contains(document.activeElement) && show().catch(() => {}),
  };
}
