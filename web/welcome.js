// What a node without tables of the user's shows first: the ways to get data in.
import { button, h, link, say } from "./elements.js";
import { isLimited, live, mayCreate } from "./node.js";
import { upload } from "./tables.js";

/** One of several ways on, as an item of a list with the class "ways". @type {(action: HTMLElement, about: import("./elements.js").Child) => HTMLElement} */
export const way = (action, about) => h("li", {}, action, h("small", {}, about));

export function welcome() {
  if (isLimited()) return h("div", { class: "welcome" }, h("h1", {}, "There are no readings for this login yet."));
  const { cql_port } = /** @type {{ cql_port?: number }} */ (live.health ?? {});
  return h(
    "div",
    { class: "welcome" },
    h("h1", {}, "Ready for your first readings."),
    h("p", { class: "lead" }, "They appear on this page as they arrive."),
    h(
      "ul",
      { class: "ways" },
      way(link("flows/mqtt", {}, "Connect by MQTT"), "Tasmota, Zigbee2MQTT, ESPHome or a broker"),
      way(link("flows/line", {}, "Send line protocol"), "Telegraf, Home Assistant or an InfluxDB client"),
      mayCreate() && way(button("Import a file…", upload, "link"), "Readings that you already have"),
      way(link("manual/connect", {}, "Use a Cassandra driver"), say(`CQL on port ${cql_port}`)),
    ),
    h(
      "div",
      { class: "actions" },
      mayCreate() && link("query/first", { class: "button" }, "Create a table"),
      link("manual/tutorial", { class: "button" }, "Read the tutorial"),
    ),
  );
}
