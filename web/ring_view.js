// The ring and its nodes. Of the others this one knows less: they tell it themselves, on their own pages.
import { button, h, heading, say } from "./elements.js";
import { ask, live, loadHealth } from "./node.js";
import { dialog } from "./dialog.js";
import { requestsOf } from "./health.js";
import { ring } from "./ring.js";
import { rollupsPart } from "./rollups.js";
import { upgradePart } from "./upgrade.js";
import { uplinksPart } from "./uplinks.js";
import { bytes, many, number, span, when } from "./words.js";

function stateOf(n) {
  if (n.state === "down") return `down since ${when(n.since_ms)}`;
  if (n.trouble) return n.trouble;
  if (n.state === "replacing") return "replacing a node: streaming its data";
  if (n.state === "joining") return n.progress ? `joining: ${Math.round(n.progress * 100)} % of the tables streamed` : "joining";
  return n.since_ms ? `up for ${span(Date.now() - n.since_ms)}` : "up";
}

function facts(n, copies) {
  const told = [
    ["State", stateOf(n)],
    ["Rack", `${n.rack} in ${n.data_center}`],
    ["Address", n.address],
    n.version && ["Version", n.version],
    ["Owns", n.owns === 1 ? "all keys" : `${(n.owns * 100).toFixed(1)} % of the keys; holds ${Math.round(Math.min(1, n.owns * copies) * 100)} % including replicas`],
    n.disk_total && ["Disk", `${bytes(n.disk_used)} of ${bytes(n.disk_total)} used`],
    n.memory_limit && ["Memory", `limit ${bytes(n.memory_limit)}`],
    ["Host ID", n.host_id],
  ].filter(Boolean);
  return h("dl", { class: "facts" }, told.map(([term, text]) => h("div", {}, h("dt", {}, term), h("dd", {}, say(text)))));
}
export const showNode = (n, copies) => dialog(say(n.name), facts(n, copies));

export async function ringView() {
  const { nodes, copies, format } = await ask("/api/v1/ring");
  await loadHealth();
  const [, replicas] = live.health.checks.find(([about]) => about === "Replicas") || [];
  const alone = nodes.length === 1,
    up = nodes.filter((n) => n.state !== "down").length;
  const dial = ring(nodes, {
    labels: !alone && innerWidth > 720,
    requestsOf,
    told: `Ring of ${many(nodes.length, "node")}. The list of nodes has the same information.`,
  });
  const [uplinks, rollups] = await Promise.all([uplinksPart(), rollupsPart()]);
  const rates = nodes.map(() => h("td", { class: "figure wide" }));
  const racks = [...new Set(nodes.map((n) => n.rack))].sort();
  const line = (n, i) =>
    h(
      "tr",
      { class: n.state, onpointerenter: () => dial.look(i), onpointerleave: () => dial.look(null) },
      h(
        "th",
        { scope: "row" },
        button(say(n.name), () => showNode(n, copies), "link"),
        h("small", {}, n.state !== "down" ? say(n.address) : `down for ${span(Date.now() - n.since_ms)}`),
      ),
      rates[i],
      h("td", { class: "figure" }, `${(n.owns * 100).toFixed(0)} %`),
      h("td", { class: "figure" }, n.disk_total ? bytes(n.disk_total - n.disk_used) : ""),
    );
  const list = () =>
    h(
      "table",
      { class: "list" },
      h("caption", { class: "hidden" }, "Nodes by rack"),
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          h("th", { scope: "col" }, "Node"),
          h("th", { scope: "col", class: "figure wide" }, "Requests/s"),
          h("th", { scope: "col", class: "figure" }, "Owns"),
          h("th", { scope: "col", class: "figure" }, "Disk free"),
        ),
      ),
      racks.map((rack) =>
        h(
          "tbody",
          {},
          h("tr", { class: "group" }, h("th", { colspan: 4, scope: "rowgroup" }, say(rack))),
          nodes.map((n, i) => n.rack === rack && line(n, i)),
        ),
      ),
    );
  return {
    element: h(
      "div",
      {},
      heading(
        alone ? "This node stores all data." : `${up === nodes.length ? "All " : `${up} of `}${nodes.length} nodes are up.`,
        alone
          ? "Each row has one replica. Take snapshots and copy them to another device."
          : replicas ? ["Replicas: ", say(replicas), "."] : "Each keyspace sets its own number of replicas.",
      ),
      h(
        "div",
        { class: "ring-page" },
        h(
          "div",
          { class: "picture" },
          dial.element,
          h("p", { class: "legend" }, "Each arc is a node, sized by its share of the data. Each mark shows its requests in one second."),
        ),
        alone ? h("div", {}, h("h2", {}, say(nodes[0].name)), facts(nodes[0], 1)) : h("div", {}, list()),
      ),
      format && upgradePart(format),
      uplinks.element,
      rollups.element,
    ),
    ready: () => dial.draw(),
    tick: () => {
      dial.draw();
      uplinks.tick();
      rollups.tick();
      rates.forEach((rate, i) => (rate.textContent = number(requestsOf(i, 0) || 0)));
    },
  };
}
