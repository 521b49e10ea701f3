// The ways in for sensors: the address for line protocol, the MQTT rules and their brokers.
import { button, h, link, prose, say } from "./elements.js";
import { confirmRemoval, copyable, form, section, update, watch } from "./form.js";
import { listenerSwitch, reachOf, readListener } from "./listener.js";
import { ask, live, mayManage, urlOf } from "./node.js";
import { ruleForm } from "./rule_form.js";
import { sourcesPart } from "./sources.js";
import { deviceTokenButton } from "./tokens.js";
import { many, number } from "./words.js";

/** @typedef {import("./rule_form.js").Settings & { stored: number, rejected: number, stores_objects_as_text: boolean }} Rule */

const path = "/api/v1/mqtt";

export function lineProtocolPart() {
  const me = /** @type {{ state?: string }} */ (live.me);
  const flags =
    (location.protocol === "https:" ? " --cacert ca.pem" : "") +
    (me.state === "open" ? "" : " -H 'Authorization: Token TOKEN'");
  const about = "Telegraf and InfluxDB clients write to this address. Each measurement becomes a table.";
  const command = `curl${flags} '${urlOf("/write")}?db=plant' --data-binary 'boiler,site=a temp=71.5'`;
  const actions = [deviceTokenButton(), link("manual/line-protocol", { class: "button" }, "Read more")];
  const element = section("Line protocol", about, actions, copyable(command, "Copy the example"));
  return { element, tick() {} };
}

/** @param {Rule} rule */
function ruleRow(rule) {
  const { filter, keyspace, table, stored, rejected, stores_objects_as_text } = rule;
  const about =
    "This rule stores nested objects as text. From now on, each value in them gets its own column, which can be charted.";
  const flatten = () =>
    form(["Flatten ", say(filter), "?"], [h("p", {}, about)], "Flatten", () =>
      ask(`${path}/change`, { filter, flatten: true }),
    );
  const remove = () =>
    confirmRemoval(filter, "Messages to these topics are no longer stored. The table stays.", () =>
      ask(path, { filter }, "DELETE"),
    );
  const target = table
    ? link("tables/" + encodeURIComponent(JSON.stringify([keyspace, table])), {}, say(`${keyspace}.${table}`))
    : say(`the tables of ${keyspace}`);
  return h(
    "li",
    { "data-key": filter },
    h(
      "div",
      {},
      h("h3", {}, say(filter)),
      h(
        "p",
        { class: "quiet" },
        "Into ",
        target,
        rule.sources.length > 0 && say(`, only from ${rule.sources.join(", ")}`),
        `. ${number(stored)} stored and ${number(rejected)} rejected since this node started.`,
      ),
    ),
    mayManage() &&
      h(
        "div",
        { class: "actions" },
        stores_objects_as_text && button("Flatten nested JSON…", flatten),
        deviceTokenButton(keyspace, "plain"),
        button("Edit…", () => ruleForm(rule), "plain"),
        button("Remove…", remove, "plain"),
      ),
  );
}

export async function mqttPart() {
  const listener = await readListener(),
    about = h("span", {}),
    list = h("ul", { class: "rows" }),
    inspect = link("flows/rejected", {});
  const actions = [
    listenerSwitch(listener),
    mayManage() && button("Add a rule…", () => ruleForm()),
    link("manual/devices", { class: "button" }, "Recipes"),
  ];
  const watcher = watch(() => ask(path), show);
  const element = section("MQTT", about, actions, watcher.failure, list, inspect);
  /** @param {{ port: number | null, connections: number, rejected: number, skipped_members: number, rules: Rule[] }} status */
  function show({ port, connections, rejected, skipped_members, rules }) {
    const why = listener.trouble || listener.fixed;
    const state =
      port === null
        ? `The listener is off${why && `: ${why}`}.`
        : `Port ${port} has ${many(connections, "connection")}. ${reachOf(listener)}`;
    about.replaceChildren(...prose(`A rule stores the messages of some topics in a table. ${state}`));
    update(list, rules.map(ruleRow));
    inspect.hidden = rejected + skipped_members === 0 || !mayManage();
    inspect.textContent = `Show ${many(rejected, "rejected message")}${skipped_members > 0 ? ` and ${many(skipped_members, "skipped member")}` : ""}`;
  }
  const [sources] = await Promise.all([sourcesPart(), watcher.refresh()]);
  return { element: [element, sources.element], tick: () => [watcher, sources].forEach((part) => part.tick()) };
}
