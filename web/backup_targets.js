// Backups to another disk or an S3 bucket: their state, and the forms that take, schedule and verify them.
//
// A key is made in the browser and saved as a key file for `ringlet restore`. The node receives only its hash.
import { restoreFrom } from "./backup_restore.js";
import { button, download, h, heading, prose, say } from "./elements.js";
import {
  checkField,
  confirmRemoval,
  form,
  reportDone,
  section,
  selectField,
  sideBySide,
  textField,
  update,
  zoneField,
} from "./form.js";
import { ask, mayManage } from "./node.js";
import { bytes, many, sentence, span, when } from "./words.js";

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
 * @property {boolean} may_be_older
 * @property {string} problem
 * @typedef {object} Job
 * @property {string} kind
 * @property {string} name
 * @property {string} destination
 * @property {number} percent
 * @property {string} [problem]
 * @property {boolean} [complete]
 * @property {string[]} [missing]
 * @property {string[]} [notes]
 * @property {number} [ended_ms]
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

function storeFields(value = "") {
  const destination = textField(
      "Destination",
      { required: true, placeholder: "/mnt/usb/backups", value },
      "A directory on the node, or s3://BUCKET/PREFIX.",
    ),
    endpoint = textField("S3 endpoint", { placeholder: "Amazon S3" }),
    region = textField("Region"),
    user = textField("Access key"),
    password = textField("Secret key", { type: "password", autocomplete: "new-password" });
  const s3 = h(
    "div",
    { class: "fields", hidden: !value.startsWith("s3://") },
    sideBySide(endpoint, region),
    sideBySide(user, password),
  );
  destination.control.addEventListener("input", () => (s3.hidden = !destination.value().startsWith("s3://")));
  /** @returns {Record<string, string>} */
  const account = () =>
    s3.hidden
      ? {}
      : { endpoint: endpoint.value(), region: region.value(), user: user.value(), password: password.value() };
  return { destination, s3, account };
}

/**
 * The fields for a destination with its account and key. A destination with a schedule uses those of the schedule.
 * @param {Schedule[]} schedules their destinations are on offer
 */
function sourceFields(schedules, value = schedules[0]?.destination) {
  const { destination, s3, account } = storeFields(value),
    key = textField(
      "Key file",
      { type: "file" },
      crypto.subtle ? "Only for encrypted backups." : "An encrypted backup needs this page under https.",
    ),
    offers = schedules.map((schedule) => h("option", { value: schedule.destination }));
  const scheduled = () =>
      schedules.find((one) => one.destination.replace(/\/+$/, "") === destination.value().replace(/\/+$/, "")),
    own = h("div", { class: "fields", hidden: Boolean(scheduled()) }, s3, key.element);
  destination.control.addEventListener("input", () => (own.hidden = Boolean(scheduled())));
  key.control.disabled = !crypto.subtle;
  destination.control.setAttribute("list", "backup-destinations");
  destination.element.append(h("datalist", { id: "backup-destinations" }, offers));
  async function source() {
    const [file] = key.control.files ?? [],
      schedule = scheduled();
    if (schedule) return { destination: schedule.destination, scheduled: true };
    return { destination: destination.value(), store: { ...account(), key: file ? await hashOf(file) : "" } };
  }
  return { fields: [destination, own], source };
}

/** @type {() => Promise<Schedule[]>} */
const readSchedules = async () => (await ask(path)).schedules;

// For a node that has no schedule for the destination, such as one that replaces a lost node.
function findBackups() {
  const { fields, source } = sourceFields([]);
  form("Restore a backup", fields, "List backups", async () => restoreFrom(await source()));
}

/**
 * A form whose job may take long.
 * @param {string} title
 * @param {string} about
 * @param {string} label of the button
 * @param {(source: { destination: string }) => Promise<void>} job
 * @param {string} [destination]
 */
async function jobForm(title, about, label, job, destination) {
  const { fields, source } = sourceFields(await readSchedules(), destination),
    state = h("p", { class: "busy", role: "status" });
  form(title, [h("p", {}, about), ...fields, state], label, async () => {
    const chosen = await source();
    state.textContent = "Running. This goes on if you close the page.";
    await job(chosen).finally(() => (state.textContent = ""));
  });
}

export const backUpNow = () =>
  jobForm(
    "Back up now",
    "This saves all tables, roles and rules. No schedule deletes this backup later.",
    "Back up",
    async (source) => {
      const done = await ask("/api/v1/remote-backups", source);
      reportDone(`Backed up ${bytes(done.bytes)} to ${done.destination}, as ${done.name}.`, done.notes);
    },
  );

/** @param {string} [destination] */
export const verifyBackup = (destination) =>
  jobForm(
    "Verify a backup",
    "This reads and checks every byte of the newest backup at the destination.",
    "Verify",
    async (source) => {
      /** @type {{ backups: { name: string, taken_ms: number, problem: string }[] }} */
      const { backups } = await ask(`${path}/list`, source),
        unreadable = backups
          .filter(({ problem }) => problem)
          .map((one) => `${one.name} cannot be read: ${one.problem}`),
        [newest] = backups.filter(({ problem }) => !problem).sort((a, b) => b.taken_ms - a.taken_ms);
      if (!newest) throw new Error(unreadable[0] ?? `There is no backup at ${source.destination}.`);
      const done = await ask(`${path}/verify`, { ...source, name: newest.name });
      reportDone(`The backup ${newest.name} is intact.`, [...done.notes, ...unreadable]);
    },
    destination,
  );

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
    encrypt = checkField("Encrypt with a new key, and save it as ringlet-backup.key", Boolean(crypto.subtle)),
    warning = h(
      "p",
      { class: "warned", hidden: !crypto.subtle },
      "Keep the key file away from this node. Without it, nothing can be restored.",
    );
  const key = hex(crypto.getRandomValues(new Uint8Array(32)));
  encrypt.element.hidden = !crypto.subtle; // browsers offer it only under TLS and on loopback
  const made = form(
    "Add a backup schedule",
    [destination, s3, sideBySide(every, keep), time, encrypt, warning],
    "Add schedule",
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
      reportDone("Schedule added. The first backup starts now.", notes);
    },
  );
  every.control.addEventListener("change", () => (time.hidden = Number(every.value()) < 86400));
  made.addEventListener("input", () => (warning.hidden = !encrypt.control.checked));
}

/** The age of a schedule's last backup in words. @type {(schedule: Schedule) => string} */
const backupAge = ({ seconds_since_success, may_be_older }) =>
  (may_be_older ? "at least " : "") + span(seconds_since_success * 1000);

/**
 * @param {Schedule} schedule
 * @param {Job | null} running
 */
function targetRow(schedule, running) {
  const { destination, every_seconds, at, time_zone, keep, encrypted, last_backup, problem } = schedule;
  const last = last_backup ? `The last backup is ${backupAge(schedule)} old.` : "No backup yet.";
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
        button("Verify…", () => verifyBackup(destination), "plain"),
        button("Remove…", remove, "plain"),
      ],
    ),
  );
}

/**
 * @param {Job} job
 * @param {boolean} isRunning
 */
function jobLine(
  { kind, name, destination, percent, problem, complete, missing = [], notes = [], ended_ms },
  isRunning,
) {
  const end = ended_ms ? ` (${when(ended_ms)})` : "",
    gaps = [`It lacks ${missing.join("; ")}`, ...notes].map(sentence).join(" "),
    result = complete ? `is complete${end}.` : `is incomplete${end}. ${gaps}`,
    state = isRunning ? `is at ${Math.floor(percent)} %.` : problem ? `failed${end}: ${problem}` : result;
  const job =
    { restore: `restore of ${name} from`, backup: `backup ${name} to`, verify: `verification of ${name} at` }[kind] ??
    `deletion of ${name} at`;
  return h(
    "p",
    { class: problem ? "failed" : isRunning || complete ? "quiet" : "warned" },
    prose(`The ${job} ${destination} ${state}`),
  );
}

/** The age in words of the newest backup of a schedule that works; null if there is none. @param {Schedule[]} schedules */
function latestAge(schedules) {
  const [latest] = schedules
    .filter(({ last_backup, problem }) => last_backup && !problem)
    .sort((a, b) => a.seconds_since_success - b.seconds_since_success);
  return latest ? backupAge(latest) : null;
}

/** Whether a job is one that no schedule's row reports. @type {(job: Job, schedules: Schedule[]) => boolean} */
const isByHand = (job, schedules) =>
  job.destination !== "" &&
  (job.kind !== "backup" ||
    !schedules.some(
      ({ destination, last_backup, problem }) =>
        destination === job.destination && (job.problem ? problem.includes(job.problem) : last_backup === job.name),
    ));

/** The page's headline, and the sentence below it. @type {(schedules: Schedule[], last: Job | null) => [string, string]} */
function headlineOf(schedules, last) {
  const age = latestAge(schedules),
    purpose = "A backup on another disk or in an S3 bucket survives the loss of this box.";
  if (schedules.some(({ problem }) => problem)) return ["Scheduled backups are failing.", "The reason is below."];
  if (last?.kind === "backup" && isByHand(last, schedules))
    return [
      `The latest backup ${last.problem ? "failed" : last.complete ? "succeeded" : "is incomplete"}.`,
      age ? `The latest scheduled one is ${age} old.` : schedules.length > 0 ? purpose : "No backup is scheduled.",
    ];
  if (age) return [`The latest backup is ${age} old.`, purpose];
  return [schedules.length > 0 ? "The first backup is not complete yet." : "No backup is scheduled.", purpose];
}

/** The top of the page Backups. */
export async function targetsPart() {
  const list = h("ul", { class: "rows" }),
    title = h("span", {}, "Backups"),
    lead = h("span", {}),
    jobs = h("div", { role: "status" }),
    targets = section(
      "Schedules",
      "Each destination gets backups on its own schedule.",
      mayManage() && button("Add a schedule…", addTarget),
      list,
    ),
    element = h(
      "div",
      {},
      heading(
        title,
        lead,
        mayManage() && [button("Back up now…", backUpNow, "main"), button("Restore a backup…", findBackups)],
      ),
      jobs,
      targets,
    );
  let ticks = 0;
  async function show() {
    /** @type {{ schedules: Schedule[], running: Job | null, last: Job | null }} */
    const { schedules, running, last } = await ask(path);
    const [headline, detail] = headlineOf(schedules, last),
      job = running ?? last;
    update(title, headline);
    update(lead, detail);
    update(jobs, job && isByHand(job, schedules) && jobLine(job, job === running));
    list.replaceChildren(...schedules.map((schedule) => targetRow(schedule, running)));
  }
  await show().catch(() => (targets.hidden = true)); // the route is not served to every client
  return {
    element,
    show,
    tick: () =>
      !targets.hidden && ++ticks % askEvery === 0 && !list.contains(document.activeElement) && show().catch(() => {}),
  };
}
