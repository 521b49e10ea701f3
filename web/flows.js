// Flows: how readings come in, are condensed by roll-ups, and go on through uplinks.
import { h, heading } from "./elements.js";
import { lineProtocolPart, mqttPart } from "./inputs.js";
import { rollupsPart } from "./rollups.js";
import { forgetSchema } from "./schema.js";
import { uplinksPart } from "./uplinks.js";

export async function flowsView() {
  forgetSchema(); // the forms offer tables that writers may have created since
  const parts = await Promise.all([lineProtocolPart(), mqttPart(), rollupsPart(), uplinksPart()]);
  return {
    element: h("div", {}, heading("Flows", "Where rows come from, and where they go."), parts.map((part) => part.element)),
    tick: () => parts.forEach((part) => part.tick()),
    refresh: true,
  };
}
