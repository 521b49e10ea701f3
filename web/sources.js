// The MQTT brokers that the ring subscribes to. A stored password or key never reaches the page.
import { button, h, say } from "./elements.js";
import { areaField, confirmRemoval, folded, form, row, section, selectField, sideBySide } from "./form.js";
import { textField, update, watch } from "./form.js";
import { ask, mayManage } from "./node.js";
import { number, sentence } from "./words.js";

/**
 * @typedef {Record<"name" | "url" | "user" | "password" | "ca" | "cert" | "cert_key" | "client_id", string>
 *   & { protocol: "auto" | "5" | "3.1.1" }} Settings
 * @typedef {Settings & Record<"state" | "error" | "warning" | "node" | "client_id_in_use", string>
 *   & Record<"stored" | "rejected", number> & { filters: string[] }} Source
 */

const path = "/api/v1/mqtt/sources";

/** @type {[string, string][]} */
const versions = [
  ["auto", "The newest that the broker has"],
  ["5", "5"],
  ["3.1.1", "3.1.1"],
];

/** @param {Source} [source] without one, the form adds a source */
function sourceForm(source) {
  const fields = {
    name: textField("Name", { required: true, value: "broker", pattern: "\\w[\\w\\-]{0,63}", readonly: !!source }),
    url: textField(
      "Address",
      { required: true, placeholder: "mqtts://HOST" },
      "Begin with mqtt:// if the broker has no TLS. Add :PORT unless it is 8883, or 1883 without TLS.",
    ),
    user: textField("User"),
    password: textField("Password", { type: "password", autocomplete: "new-password" }),
    ca: areaField("CA of the broker", { placeholder: "PEM. Leave it empty for a public CA." }),
    cert: areaField("Client certificate", { placeholder: "PEM" }),
    cert_key: areaField("Its private key", { placeholder: "PEM" }),
    client_id: textField(
      "Client ID",
      { placeholder: source?.client_id_in_use || "random" },
      "No other client may use it. A new ID leaves the queued messages behind.",
    ),
    protocol: selectField("MQTT version", versions),
  };
  const names = /** @type {(keyof Settings)[]} */ (Object.keys(fields));
  if (source) for (const name of names) fields[name].control.value = source[name];
  const body = () => /** @type {Settings} */ (Object.fromEntries(names.map((name) => [name, fields[name].value()])));
  form(
    source ? ["Edit ", say(source.name)] : "Subscribe to a broker",
    [
      fields.name,
      fields.url,
      sideBySide(fields.user, fields.password),
      folded("Certificates and session", fields.ca, fields.cert, fields.cert_key, fields.client_id, fields.protocol),
    ],
    source ? "Save" : "Subscribe",
    () => ask(source ? `${path}/change` : path, body()),
  );
}

/** @param {Source} source */
function sourceRow(source) {
  const { name, url, state, node, stored, rejected, filters } = source;
  const paused = state !== "paused",
    verb = paused ? "Pause" : "Resume";
  const effect = paused
    ? "The broker queues the messages, and drops them once its queue is full."
    : "Ringlet connects again, and stores what the broker has queued.";
  const toggle = () =>
    form([`${verb} `, say(name), "?"], [h("p", {}, effect)], verb, () => ask(`${path}/change`, { name, paused }));
  const remove = () =>
    confirmRemoval(name, "This broker's messages are no longer stored. The rules and tables stay.", () =>
      ask(path, { name }, "DELETE"),
    );
  const trouble =
    source.error || source.warning || (filters.length === 0 ? "add a rule to say which topics to store" : "");
  return row(
    name,
    name,
    `${url}: ${state}${node && ` on ${node}`}. ${number(stored)} stored and ${number(rejected)} rejected.`,
    trouble ? sentence(trouble) : undefined,
    [
      button("Edit…", () => sourceForm(source), "plain"),
      button(`${verb}…`, toggle, "plain"),
      button("Remove…", remove, "plain"),
    ],
  );
}

export async function sourcesPart() {
  if (!mayManage()) return { element: h("div", {}), tick() {} };
  const list = h("ul", { class: "rows" });
  /** @param {{ sources: Source[] }} status */
  const show = ({ sources }) => update(list, sources.map(sourceRow));
  const watcher = watch(() => ask(path), show);
  const about = "If your devices already use an MQTT broker, Ringlet subscribes there to the topics of its rules.";
  const add = button("Subscribe to a broker…", () => sourceForm());
  await watcher.refresh();
  return { ...watcher, element: section("Brokers", about, add, watcher.failure, list) };
}
