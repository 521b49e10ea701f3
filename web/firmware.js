// The gateway's own system, where the node runs on one: its version, an update from a file, the way back, its network.
import { dialog } from "./dialog.js";
import { button, h, notice, prose, say } from "./elements.js";
import { ask, mayManage, pieceBytes } from "./node.js";

const spares = {
  none: "",
  whole: "The other slot holds a fallback version, which boots if this one fails to start.",
  failed: "The version in the other slot failed, so the gateway rolled back to this one.",
};

let section, shownStatus, nextPoll;

// A task ends in the background, perhaps after a reboot, so the section polls until the gateway is idle or the reader has left.
function show(status) {
  if (JSON.stringify(status) !== shownStatus) section.replaceChildren(...contents(status).filter(Boolean));
  shownStatus = JSON.stringify(status);
  clearTimeout(nextPoll);
  if (!status.doing) return;
  const poll = setTimeout(async () => {
    if (!location.hash.startsWith("#/access")) return;
    const latest = await ask("/api/v1/firmware").catch(() => null);
    if (poll === nextPoll) show(latest || status);
  }, 1000);
  nextPoll = poll;
}

async function order(request, message) {
  show(await ask("/api/v1/firmware", request));
  notice(message);
}

function install() {
  const file = h("input", { type: "file", id: "update", required: true });
  const sent = h("progress", { "aria-label": "Upload progress", max: 1, value: 0, hidden: true });
  const send = async () => {
    const [update] = file.files;
    sent.hidden = false;
    for (let at = 0; at < update.size; at += pieceBytes) {
      await ask(`/api/v1/firmware/update?at=${at}`, update.slice(at, at + pieceBytes));
      sent.value = (at + pieceBytes) / update.size;
    }
    await order({ action: "install" }, "The gateway checks the update, and reboots if it accepts it.");
  };
  const words = "The update is written to the other slot and kept if the database passes its self-test. Otherwise the gateway rolls back to the current version.";
  dialog("Install an update", [h("label", { for: "update" }, "Update file"), file, sent, h("p", { class: "quiet" }, words)], [["Install", send, "main"]]);
}

const bootOtherSlot = () => order({ action: "rollback" }, "The gateway is rebooting into the other slot. The console will reconnect.");
const rollBack = () =>
  dialog("Boot the other slot?", h("p", {}, "The database is unavailable during the reboot. No data is deleted."), [["Reboot", bootOtherSlot, "main"]]);

const settings = [
  ["name", "Host name", "press-7"],
  ["address", "IP address", "192.168.1.20/24"],
  ["router", "Router", "192.168.1.1"],
  ["dns", "DNS servers", "192.168.1.1"],
  ["time", "Time servers", "192.168.1.1"],
  ["port", "Local interface", "ethernet1"],
  ["uplink", "Uplink interface", "ethernet2, wifi or modem"],
  ["uplink_address", "Uplink address", "10.1.0.20/24"],
  ["uplink_router", "Uplink router", "10.1.0.1"],
  ["wifi_name", "Wi-Fi network", ""],
  ["wifi_password", "Wi-Fi password", ""],
  ["wifi_country", "Wi-Fi country", "DE"],
];

// The page may lose the gateway by this, which then goes back to what it had.
function changeNetwork(known) {
  const fields = settings.filter(([name]) => name in known).map(([name, label, like]) => {
    const input = h("input", { id: name, value: known[name], placeholder: like, autocomplete: "off", autocapitalize: "off", spellcheck: "false" });
    if (name === "wifi_password") Object.assign(input, { type: "password", autocomplete: "new-password", placeholder: known.wifi_name ? "unchanged" : "" });
    return { name, input, shown: [h("label", { for: name }, label), input] };
  });
  const words =
    "Empty addresses are set by DHCP. Within three minutes, open the console at the new address or name and confirm the settings. Otherwise the gateway restores the old ones.";
  const change = async () => {
    const network = Object.fromEntries(fields.map(({ name, input }) => [name, input.value.trim()]));
    await order({ action: "network", network }, "The gateway is testing the new settings.");
  };
  dialog("Change network settings", [fields.map(({ shown }) => shown), h("p", { class: "quiet" }, words)], [["Apply", change, "main"]]);
}

async function keepNetwork() {
  await order({ action: "keep" }, "Network settings saved.");
}

async function showRecoveryKey() {
  const { recovery_key: key } = await ask("/api/v1/firmware/recovery-key", {});
  dialog("Recovery key", [h("p", {}, h("code", {}, key)), h("p", {}, "Store it away from the gateway. It unlocks the data if the TPM or the key stick is lost.")], []);
}

function contents(known) {
  const { version, board, slot, spare, doing, trouble, encryption, usb, network, network_on_trial: onTrial } = known;
  const buttons = onTrial && doing !== "about to start"
    ? [button("Confirm the new network settings", keepNetwork, "main")]
    : !doing && [
        button("Install an update…", install),
        spare !== "none" && button("Boot the other slot…", rollBack, "plain"),
        button("Change network settings…", () => changeNetwork(network), "plain"),
        encryption && button("Show the recovery key…", showRecoveryKey, "plain"),
      ];
  return [
    h("h2", {}, "Firmware"),
    h("p", {}, "Version ", say(version), " for ", say(board), " runs in slot ", say(slot), ". ", spares[spare]),
    ...[known.port_state, known.uplink_state].map((state) => state && h("p", {}, "Network: ", say(state), ".")),
    h("p", {}, encryption ? ["The data is encrypted with ", say(encryption), "."] : "The data is not encrypted."),
    usb && h("p", {}, "A USB stick for backups is at ", say(usb), "."),
    doing && h("p", { role: "status" }, say(doing)),
    trouble && h("p", { class: "warned" }, prose(trouble)),
    mayManage() && buttons && h("div", { class: "tools below" }, buttons),
  ];
}

export async function firmware() {
  const status = await ask("/api/v1/firmware");
  if (!status) return null;
  section = h("section", { "aria-label": "Firmware" });
  shownStatus = null;
  show(status);
  return section;
}
