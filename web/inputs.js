// The ways in for sensors: the address for line protocol, and the MQTT rules with the messages that could not be stored.
import { dialog } from "./dialog.js";
import { button, h, link, notice, prose, say } from "./elements.js";
import { checkField, confirmRemoval, copyable, form, section, selectField, sideBySide, textField } from "./form.js";
import { ask, live, mayManage } from "./node.js";
import { many, number, when } from "./words.js";

/** @typedef {{ filter: string, keyspace: string, table: string | null, stored: number, rejected: number, stores_objects_as_text: boolean }} Rule */

const path = "/api/v1/mqtt",
  askEvery = 3; // seconds

export function lineProtocolPart() {
  const flags = (location.protocol === "https:" ? " --cacert ca.pem" : "") + (/** @type {{ state?: string }} */ (live.me).state === "open" ? "" : " -H 'Authorization: Token TOKEN'");
  const about = "Telegraf and InfluxDB clients write to this address. Each measurement becomes a table.";
  const command = `curl${flags} '${location.origin}/write?db=plant' --data-binary 'boiler,site=a temp=71.5'`;
  const element = section("Line protocol", about, link("manual/line-protocol", { class: "button" }, "Read more"), copyable(command, "Copy the example"));
  return { element, tick() {} };
}

function addRule() {
  const filter = textField("Topic filter", { required: true, placeholder: "plant/{site}/{sensor}" }, "A level in braces becomes a key column. + and # match without one."),
    keyspace = textField("Keyspace", { required: true, value: "plant" }),
    table = textField("Table", { required: true, value: "readings" }),
    payload = selectField("Payload", [["auto", "A number or a JSON object"], ["line", "Line protocol, with a table for each measurement"]]),
    flatten = checkField("Give each value in nested JSON its own column", true);
  payload.control.addEventListener("change", () => (table.control.disabled = flatten.control.disabled = payload.value() === "line"));
  form("Add an MQTT rule", [filter, payload, flatten, sideBySide(keyspace, table), h("p", { class: "quiet" }, "A missing keyspace or table is created.")], "Add rule", async () => {
    const target = table.control.disabled ? {} : { table: table.value(), flatten: flatten.control.checked };
    const { created } = await ask(path, { filter: filter.value(), keyspace: keyspace.value(), ...target });
    notice(created ? `Rule added, and ${keyspace.value()}.${table.value()} created.` : "Rule added.");
  });
}

async function showRejected() {
  /** @type {{ messages: { time: number, client: string, topic: string, payload: string, reason: string }[] }} */
  const { messages } = await ask(`${path}/rejected`);
  const rows = messages.map(({ time, client, topic, payload, reason }) =>
    h("li", {}, h("div", {}, h("h3", {}, say(topic)), h("p", {}, say(reason)), h("p", { class: "quiet" }, `${when(time, true)} from `, say(client), ": ", h("code", {}, say(payload))))),
  );
  dialog("Rejected messages", h("div", { class: "part" }, h("ul", { class: "rows" }, rows))).classList.add("broad");
}

/** @param {Rule} rule */
function ruleRow({ filter, keyspace, table, stored, rejected, stores_objects_as_text }) {
  const about = "This rule stores nested objects as text. From now on, each value in them gets its own column, which can be charted.";
  const flatten = () => form(["Flatten ", say(filter), "?"], [h("p", {}, about)], "Flatten", () => ask(`${path}/change`, { filter, flatten: true }));
  const remove = () => confirmRemoval(filter, "Messages to these topics are no longer stored. The table stays.", () => ask(path, { filter }, "DELETE"));
  const target = table ? link("tables/" + encodeURIComponent(JSON.stringify([keyspace, table])), {}, say(`${keyspace}.${table}`)) : say(`the tables of ${keyspace}`);
  return h(
    "li",
    {},
    h("div", {}, h("h3", {}, say(filter)), h("p", { class: "quiet" }, "Into ", target, `. ${number(stored)} stored and ${number(rejected)} rejected since this node started.`)),
    h("div", { class: "actions" }, mayManage() && stores_objects_as_text && button("Flatten nested JSON…", flatten), mayManage() && button("Remove…", remove, "plain")),
  );
}

export async function mqttPart() {
  const about = h("span", {}),
    list = h("ul", { class: "rows" }),
    inspect = button("", showRejected, "link");
  const element = section("MQTT", about, mayManage() && button("Add a rule…", addRule), list, inspect);
  let ticks = 0;
  async function show() {
    /** @type {{ port: number | null, connections: number, rejected: number, skipped_members: number, rules: Rule[] }} */
    const { port, connections, rejected, skipped_members, rules } = await ask(path);
    const state = port === null ? "The listener is off. Start the node with `--mqtt-port 1883`, or set `mqtt-port` in a gateway's `ringlet.toml`." : `Port ${port} has ${many(connections, "connection")}.`;
    about.replaceChildren(...prose(`A rule stores the messages of some topics in a table. ${state}`));
    list.replaceChildren(...rules.map(ruleRow));
    inspect.hidden = rejected + skipped_members === 0 || !mayManage();
    inspect.textContent = `Show ${many(rejected, "rejected message")}${skipped_members > 0 ? ` and ${many(skipped_members, "skipped member")}` : ""}`;
  }
  await show();
  return { element, tick: () => ++ticks % askEvery === 0 && !list.contains(document.activeElement) && show().catch(() => {}) };
}
