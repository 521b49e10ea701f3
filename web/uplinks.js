// Where the ring's rows flow on to, and how far each uplink is.
import { button, h, prose, say } from "./elements.js";
import { uplinkAdvice, uplinkForm } from "./flow_forms.js";
import { ask, mayManage } from "./node.js";
import { confirmRemoval, section } from "./form.js";
import { bytes, many, when } from "./words.js";

const askEvery = 5; // seconds

function waiting(u) {
  if (u.waiting_rows === 0) return "no backlog";
  return `${many(u.waiting_rows, "row")} waiting${u.waiting_since_ms ? `, the oldest since ${when(u.waiting_since_ms)}` : ""} (${bytes(u.waiting_bytes)} of ${bytes(u.keep_bytes)})`;
}
function never(u) {
  const told = [];
  if (u.lost_rows > 0) told.push(`${many(u.lost_rows, "row")} written from ${when(u.lost_from_ms)} to ${when(u.lost_to_ms)} dropped from the backlog${u.expired_rows > 0 ? `, ${u.expired_rows} of them expired` : ""}`);
  if (u.refused_rows > 0) told.push(`${many(u.refused_rows, "row")} rejected by the target`);
  return told.length > 0 && `${told.join("; ")}. The target may lack them.`;
}

const remove = (u) =>
  confirmRemoval(u.name, `Nothing more is sent to the target.${u.waiting_rows > 0 ? ` It will not get the backlog of ${many(u.waiting_rows, "row")}.` : ""}`, () => ask("/api/v1/uplinks", { name: u.name }, "DELETE"));

export async function uplinksPart() {
  const list = h("ul", { class: "rows" });
  const ringNote = h("p", { class: "quiet" }, "Until the upgrade is finalized, an uplink sends only the rows of its own node. Add it on every node.");
  const part = section("Uplinks", "An uplink forwards writes to a central cluster, and stores them while the link is down.", mayManage() && button("Add an uplink…", () => uplinkForm()), list, ringNote);
  let ticks = 0;
  const change = (u, what) => async () => {
    await ask("/api/v1/uplinks", { name: u.name, ...what });
    await show();
  };
  const line = (u) => {
    const lost = never(u);
    const silent = (u.nodes ?? []).filter((node) => !node.responds).map((node) => node.address);
    return h(
      "li",
      {},
      h(
        "div",
        {},
        h("h3", {}, say(`${u.name}: ${u.state}`)),
        h("p", { class: "quiet" }, say(`${u.tables.map((t) => `${t.keyspace}.${t.table}`).join(", ")} to ${u.to[0].host}. ${many(u.sent_rows, "row")} sent since the node started; ${waiting(u)}.`)),
        u.trouble && h("p", { class: "failed" }, prose(uplinkAdvice(u.trouble))),
        lost && h("p", { class: "failed" }, lost),
        silent.length > 0 && h("p", { class: "quiet" }, say(`Not counted, because they did not respond: ${silent.join(", ")}.`)),
      ),
      h(
        "div",
        { class: "actions" },
        mayManage() && u.failing_rows > 0 && button(`Give up ${many(u.failing_rows, "failing row")}`, change(u, { skip: true }), "plain"),
        mayManage() && lost && button("Acknowledge", change(u, { noted: true })),
        mayManage() && button("Edit…", () => uplinkForm(u), u.trouble ? "" : "plain"),
        mayManage() && (u.state === "paused" ? button("Resume", change(u, { paused: false })) : button("Pause", change(u, { paused: true }), "plain")),
        mayManage() && button("Remove…", () => remove(u), "plain"),
      ),
    );
  };
  async function show() {
    const { uplinks, in_ring } = await ask("/api/v1/uplinks");
    ringNote.hidden = !in_ring || uplinks.every((u) => u.scope === "ring");
    list.replaceChildren(...uplinks.map(line));
  }
  await show();
  return {
    element: part,
    // Not under the hand of whoever is about to press a button.
    tick: () => list.childElementCount > 0 && ++ticks % askEvery === 0 && !list.contains(document.activeElement) && show().catch(() => {}),
  };
}
