// Scheduled backups to another disk or an S3 bucket: their state, and the form that adds one.
//
// A key is made in the browser and saved as a key file for `ringlet restore`. The node receives only its hash.
import { button, download, h, notice, prose, say } from "./elements.js";
import { checkField, confirmRemoval, form, section, selectField, sideBySide, textField } from "./form.js";
import { ask, mayManage } from "./node.js";
import { many, span } from "./words.js";

/**
 * @typedef {object} Schedule
 * @property {string} destination
 * @property {number} every_seconds
 * @property {number} keep
 * @property {boolean} encrypted
 * @property {string} last_backup
 * @property {number} seconds_since_success
 * @property {string} problem
 */

const path = "/api/v1/remote-backups",
  askEvery = 3; // seconds

/** @param {Uint8Array} bytes */
const hex = (bytes) => [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");

function addTarget() {
  const destination = textField("Destination", { required: true, placeholder: "/mnt/usb/backups" }, "A directory on the node, or s3://BUCKET/PREFIX."),
    every = selectField("Back up every", [[3600, "hour"], [21600, "6 hours"], [86400, "day"], [604800, "week"]], 86400),
    keep = textField("Backups to keep", { type: "number", min: 1, value: 7, required: true }),
    endpoint = textField("S3 endpoint", { placeholder: "Amazon S3" }),
    region = textField("Region"),
    user = textField("Access key"),
    password = textField("Secret key", { type: "password", autocomplete: "new-password" }),
    encrypt = checkField("Encrypt with a new key, and save it as ringlet-backup.key"),
    warning = h("p", { class: "warned", hidden: true }, "Keep the key file away from this node. Without it, nothing can be restored.");
  const s3 = h("div", { class: "fields", hidden: true }, sideBySide(endpoint, region), sideBySide(user, password));
  const key = hex(crypto.getRandomValues(new Uint8Array(32)));
  encrypt.element.hidden = !crypto.subtle; // browsers offer it only under TLS and on loopback
  const made = form("Add a backup target", [destination, s3, sideBySide(every, keep), encrypt, warning], "Add target", async () => {
    const hash = encrypt.control.checked ? hex(new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(key)))) : "";
    const account = s3.hidden ? {} : { endpoint: endpoint.value(), region: region.value(), user: user.value(), password: password.value() };
    const schedule = { destination: destination.value(), every_seconds: Number(every.value()), keep: Number(keep.value()) };
    const { notes } = await ask(`${path}/schedule`, { ...schedule, store: { ...account, key: hash } });
    if (hash) download("ringlet-backup.key", key + "\n");
    notice(["Target added. The first backup starts now.", ...notes].join(" "));
  });
  made.addEventListener("input", () => {
    s3.hidden = !destination.value().startsWith("s3://");
    warning.hidden = !encrypt.control.checked;
  });
}

/**
 * @param {Schedule} schedule
 * @param {{ destination: string, percent: number } | null} running
 */
function targetRow({ destination, every_seconds, keep, encrypted, last_backup, seconds_since_success, problem }, running) {
  const last = last_backup ? `The last backup is ${span(seconds_since_success * 1000)} old.` : "No backup yet.";
  const state = running?.destination === destination ? `Running: ${Math.floor(running.percent)} %.` : last;
  const remove = () => confirmRemoval(destination, "No further backups are made there. The existing ones stay.", () => ask(`${path}/schedule`, { destination }, "DELETE"));
  return h(
    "li",
    {},
    h(
      "div",
      {},
      h("h3", {}, say(destination)),
      h("p", { class: "quiet" }, `Every ${span(every_seconds * 1000).replace(/^1 /, "")}, keeping ${many(keep, "backup")}${encrypted ? ", encrypted" : ""}. ${state}`),
      problem !== "" && h("p", { class: "failed" }, prose(problem)),
    ),
    h("div", { class: "actions" }, mayManage() && button("Remove…", remove, "plain")),
  );
}

/** The age in words of the newest backup of a schedule that works; null if there is none. */
export async function latestBackup() {
  /** @type {{ schedules: Schedule[] }} */
  const { schedules } = await ask(path).catch(() => ({ schedules: [] }));
  const ages = schedules.filter(({ last_backup, problem }) => last_backup && !problem).map((schedule) => schedule.seconds_since_success);
  return ages.length > 0 ? span(Math.min(...ages) * 1000) : null;
}

export async function targetsPart() {
  const list = h("ul", { class: "rows" });
  const about = "Scheduled backups to another disk or an S3 bucket survive the loss of a node.";
  const element = section("Backup targets", about, mayManage() && button("Add a target…", addTarget), list);
  let ticks = 0;
  async function show() {
    /** @type {{ schedules: Schedule[], running: { destination: string, percent: number } | null }} */
    const { schedules, running } = await ask(path);
    list.replaceChildren(...schedules.map((schedule) => targetRow(schedule, running)));
  }
  await show().catch(() => (element.hidden = true)); // the route is not served to every client
  return { element, show, tick: () => list.childElementCount > 0 && ++ticks % askEvery === 0 && !list.contains(document.activeElement) && show().catch(() => {}) };
}
