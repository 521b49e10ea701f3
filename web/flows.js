// Flows: how readings come in, are condensed by roll-ups, and go on through uplinks.
import { h, heading, icon, link } from "./elements.js";
import { lineProtocolPart, mqttPart } from "./inputs.js";
import { mayManage } from "./node.js";
import { rejectionsView } from "./rejections.js";
import { rollupsPart } from "./rollups.js";
import { forgetSchema } from "./schema.js";
import { uplinksPart } from "./uplinks.js";

/** @param {string} path "mqtt" or "line" shows only that way in */
export async function flowsView(path) {
  if (path === "rejected") return rejectionsView();
  forgetSchema(); // the forms offer tables that writers may have created since
  const only = path === "mqtt" ? mqttPart : path === "line" ? lineProtocolPart : null;
  const parts = await Promise.all(
    (only ? [only] : [lineProtocolPart, mqttPart, rollupsPart, uplinksPart]).map((make) => make()),
  );
  const steps =
    path === "mqtt"
      ? "Add a rule, then subscribe to your broker or turn the listener on, and publish."
      : "Send a reading to this node.";
  const toRejected = mayManage() && link("flows/rejected", { class: "button" }, "Rejected readings");
  const top = only
    ? [
        link("flows", { class: "crumb" }, icon("back"), "Flows"),
        heading(
          "Connect a device",
          [steps, " Its readings then appear under ", link("latest", {}, "Data"), "."],
          toRejected,
        ),
      ]
    : heading("Flows", "Where readings come from, and where they go.", toRejected);
  return {
    element: h(
      "div",
      {},
      top,
      parts.map((part) => part.element),
    ),
    tick: () => parts.forEach((part) => part.tick()),
    refresh: true,
  };
}
