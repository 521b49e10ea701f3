// The page of the lines and MQTT messages that this node could not store, or stored only in part.
import { button, choice, h, heading, icon, link, prose, say } from "./elements.js";
import { ask } from "./node.js";
import { when } from "./words.js";

/**
 * @typedef {{ time: number, protocol: string, table: string, topic: string, line: number, reason: string, skipped_members: number }} Cause
 * @typedef {Cause & { client: string, role: string, address: string, payload: string, payload_bytes: number }} Rejection
 */

/** @param {Rejection} rejection */
function rejectionRow({
  time,
  protocol,
  table,
  client,
  topic,
  role,
  address,
  payload,
  payload_bytes,
  line,
  reason,
  skipped_members,
}) {
  const title = (protocol === "mqtt" ? `MQTT ${topic}` : `Line ${line} of a request`) + (table && ` to ${table}`),
    sender = `${when(time, true)} from ${client ? `${client} at ${address}` : address}${role && `, as ${role}`}`,
    isCut = payload_bytes > new TextEncoder().encode(payload).length;
  return h(
    "li",
    {},
    h(
      "div",
      {},
      h("h2", {}, say(title)),
      h("p", {}, prose(reason)),
      h("p", {}, h("code", { class: "inline" }, say(payload)), isCut && " …"),
      h("small", {}, say(sender)),
    ),
    skipped_members > 0 && h("em", { class: "flag" }, "partly stored"),
  );
}

export async function rejectionsView() {
  const list = h("ul", { class: "rows" });
  let wanted = "";
  async function show(protocol = wanted) {
    wanted = protocol;
    /** @type {{ rejections: Rejection[] }} */
    const { rejections } = await ask("/api/v1/rejections");
    const rows = rejections.filter((one) => wanted === "" || one.protocol === wanted).map(rejectionRow);
    list.replaceChildren(...(rows.length > 0 ? rows : [h("li", { class: "nothing" }, "Nothing was rejected.")]));
  }
  await show();
  const element = h(
    "div",
    {},
    link("flows", { class: "crumb" }, icon("back"), "Flows"),
    heading(
      "Rejected readings",
      "The last 100 of each protocol on this node, newest first.",
      button("Refresh", () => show()),
    ),
    choice(
      "protocol",
      "Protocol",
      [
        ["", "Both"],
        ["mqtt", "MQTT"],
        ["line", "Line protocol"],
      ],
      wanted,
      show,
    ),
    h("div", { class: "part" }, list),
  );
  return { element, title: "Rejected readings" };
}
