// Where the ring's rows flow on to, and how far each uplink is.
import { button, h, prose, say } from "./elements.js";
import { uplinkAdvice, uplinkForm } from "./flow_forms.js";
import { ask, mayManage } from "./node.js";
import { confirmRemoval, section, update, watch } from "./form.js";
import { bytes, duration, many, when } from "./words.js";

function waiting(u) {
  if (u.waiting_rows === 0) return "no backlog";
  return `${many(u.waiting_rows, "row")} waiting${u.waiting_since_ms ? `, the oldest since ${when(u.waiting_since_ms)}` : ""} (${bytes(u.waiting_bytes)} of ${bytes(u.keep_bytes)})`;
}
const manner = (u) => (u.site ? ` as the site ${u.site}` : "") + (u.every_seconds ? `, every ${duration(u.every_seconds)}` : "");
const used = (u) => (u.month_bytes || u.bytes_per_month ? ` ${bytes(u.month_bytes)}${u.bytes_per_month ? ` of ${bytes(u.bytes_per_month)}` : ""} used this month.` : "");
function never(u) {
  const told = [];
  if (u.lost_rows > 0) told.push(`${many(u.lost_rows, "row")} written from ${when(u.lost_from_ms)} to ${when(u.lost_to_ms)} dropped from the backlog${u.expired_rows > 0 ? `, ${u.expired_rows} of them expired` : ""}`);
  if (u.refused_rows > 0) told.push(`${many(u.refused_rows, "row")} rejected by the target`);
  const kept = u.unsent_deletions > 0 ? ` Line protocol could not send ${many(u.unsent_deletions, "deletion")}, so the target may keep those values.` : "";
  return ((told.length > 0 ? `${told.join("; ")}. The target may lack them.` : "") + kept).trim() || false;
}

const remove = (u) =>
  confirmRemoval(u.name, `Nothing more is sent to the target.${u.waiting_rows > 0 ? ` It will not get the backlog of ${many(u.waiting_rows, "row")}.` : ""}`, () => ask("/api/v1/uplinks", { name: u.name }, "DELETE"));

export async function uplinksPart() {
  const list = h("ul", { class: "rows" });
  const ringNote = h("p", { class: "quiet", hidden: true }, "Until the upgrade is finalized, an uplink sends only the rows of its own node. Add it on every node.");
  const watcher = watch(() => ask("/api/v1/uplinks"), show, 5);
  const element = section("Uplinks", "An uplink forwards writes to another Ringlet, to Cassandra, to InfluxDB or to any URL, and stores them while the link is down.", mayManage() && button("Add an uplink…", () => uplinkForm()), watcher.failure, list, ringNote);
  const change = (u, what) => async () => {
    await ask("/api/v1/uplinks", { name: u.name, ...what });
    await watcher.refresh();
  };
  const line = (u) => {
    const lost = never(u);
    const silent = (u.nodes ?? []).filter((node) => !node.responds).map((node) => node.address);
    return h(
      "li",
      { "data-key": u.name },
      h(
        "div",
        {},
        h("h3", {}, say(`${u.name}: ${u.state}`)),
        h("p", { class: "quiet" }, say(`${u.tables.map((t) => `${t.keyspace}.${t.table}`).join(", ")} to ${u.url ? `${u.url} (${u.format})` : u.to[0].host}${manner(u)}. ${many(u.sent_rows, "row")} sent since the node started; ${waiting(u)}.${used(u)}`)),
        u.trouble && h("p", { class: "failed" }, prose(uplinkAdvice(u.trouble))),
        lost && h("p", { class: "failed" }, lost),
        silent.length > 0 && h("p", { class: "quiet" }, say(`Not counted, because they did not respond: ${silent.join(", ")}.`)),
      ),
      h(
        "div",
        { class: "actions" },
        mayManage() && u.failing_rows > 0 && u.rows_may_be_invalid && button(`Give up ${many(u.failing_rows, "failing row")}`, change(u, { skip: true }), "plain"),
        mayManage() && u.state === "collecting" && button("Send now", change(u, { check: true }), "plain"),
        mayManage() && lost && button("Acknowledge", change(u, { noted: true })),
        mayManage() && button("Edit…", () => uplinkForm(u), u.trouble ? "" : "plain"),
        mayManage() && (u.state === "paused" ? button("Resume", change(u, { paused: false })) : button("Pause", change(u, { paused: true }), "plain")),
        mayManage() && button("Remove…", () => remove(u), "plain"),
      ),
    );
  };
  function show({ uplinks, in_ring }) {
    ringNote.hidden = !in_ring || uplinks.every((u) => u.scope === "ring");
    update(list, uplinks.map(line));
  }
  await watcher.refresh();
  return { ...watcher, element };
}
