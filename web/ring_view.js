// The ring and its nodes. Of the others this one knows less: they tell it themselves, on their own pages.
import { button, h, heading, notice, say } from "./elements.js";
import { ask, live, loadHealth, mayManage } from "./node.js";
import { dialog } from "./dialog.js";
import { invite, removeMember, replaceMember } from "./members.js";
import { refresh } from "./form.js";
import { requestsOf } from "./health.js";
import { ring } from "./ring.js";
import { upgradePart } from "./upgrade.js";
import { bytes, many, number, span, when } from "./words.js";

function stateOf(n) {
  if (n.state === "down") return `down since ${when(n.since_ms)}`;
  if (n.trouble) return n.trouble;
  if (n.state === "replacing") return "replacing a node: streaming its data";
  if (n.witness) return "witness: votes and stores no rows";
  if (n.copy === "stale") return "stale: it has missed writes";
  if (n.copy === "catching_up") return "catching up with the writes that it missed";
  if (n.state === "up" && n.moves_tokens) return "moving its tokens";
  if (n.state === "joining") return n.progress ? `joining: ${Math.round(n.progress * 100)} % of the tables streamed` : "joining";
  return n.since_ms ? `up for ${span(Date.now() - n.since_ms)}` : "up";
}

function facts(n, copies) {
  const told = [
    ["State", stateOf(n)],
    ["Rack", `${n.rack} in ${n.data_center}`],
    ["Address", n.address],
    n.version && ["Version", n.version],
    ["Owns", n.owns === 1 ? "all keys" : `${(n.owns * 100).toFixed(1)} % of the keys; holds ${Math.round((n.rows ?? Math.min(1, n.owns * copies)) * 100)} % including replicas`],
    "votes" in n && ["Votes", n.votes ? "yes" : "no"],
    n.disk_total && ["Disk", `${bytes(n.disk_used)} of ${bytes(n.disk_total)} used`],
    n.memory_limit && ["Memory", `limit ${bytes(n.memory_limit)}`],
    ["Host ID", n.host_id],
  ].filter(Boolean);
  return h("dl", { class: "facts" }, told.map(([term, text]) => h("div", {}, h("dt", {}, term), h("dd", {}, say(text)))));
}
const showNode = (n, copies, own) =>
  dialog(
    say(n.name),
    [facts(n, copies), mayManage() && n !== own && n.state !== "down" && h("p", { class: "quiet" }, "To remove a running node, open its own console.")],
    mayManage() && n === own ? [["Remove this node…", () => void setTimeout(removeMember, 0, n)]] : [],
  );

async function repair() {
  notice("The repair is running.");
  notice(`Repaired ${many((await ask("/api/v1/repair", {})).done.length, "table")}.`);
}
const membership = (nodes) => String(nodes.map((n) => [n.host_id, n.state]));

export async function ringView() {
  const { nodes, copies, format } = await ask("/api/v1/ring");
  for (const n of nodes) n.name = n.node_name ?? n.name;
  await loadHealth();
  const [, replicas] = live.health.checks.find(([about]) => about === "Replicas") || [];
  const alone = nodes.length === 1,
    up = nodes.filter((n) => n.state !== "down").length;
  const dial = ring(nodes, {
    labels: !alone && innerWidth > 720,
    requestsOf,
    told: `Ring of ${many(nodes.length, "node")}. The list of nodes has the same information.`,
  });
  const own = nodes.find((n) => n.memory_limit) || nodes[0],
    unavailable = live.health.findings.find((f) => f.code === "data_unavailable");
  const disks = nodes.map((n) => {
    const cell = h("td", { class: "figure" }),
      show = () => (cell.textContent = n.disk_total ? bytes(n.disk_total - n.disk_used) : "");
    show();
    if (n !== own && n.state !== "down") ask(`/api/v1/nodes/${n.host_id}/disk`).then((disk) => show(Object.assign(n, disk)), () => {});
    return cell;
  });
  let ticks = 0;
  const rates = nodes.map(() => h("td", { class: "figure wide" }));
  const racks = [...new Set(nodes.map((n) => n.rack))].sort();
  const line = (n, i) =>
    h(
      "tr",
      { class: n.state, onpointerenter: () => dial.look(i), onpointerleave: () => dial.look(null) },
      h(
        "th",
        { scope: "row" },
        button(say(n.name), () => showNode(n, copies, own), "link"),
        h("small", {}, n.state === "down" ? `down for ${span(Date.now() - n.since_ms)}` : say([n.name !== n.address && n.address, n === own && "this node", stateOf(n)].filter(Boolean).join(", "))),
        n.state === "down" && mayManage() && h("div", { class: "actions" }, button("Replace…", () => replaceMember(n, own)), button("Remove…", () => removeMember(n))),
      ),
      rates[i],
      h("td", { class: "figure" }, `${(n.owns * 100).toFixed(0)} %`),
      disks[i],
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
          ? "Each row has one replica. To survive a disk failure, keep backups on another disk or invite more nodes."
          : unavailable ? say(unavailable.means) : replicas ? ["Replicas: ", say(replicas), "."] : "Each keyspace sets its own number of replicas.",
        mayManage() && button("Invite a node…", () => invite(own), "main"),
        mayManage() && !alone && button("Repair this node", repair),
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
    ),
    refresh: true,
    ready: () => dial.draw(),
    tick: () => {
      dial.draw();
      if (++ticks % 3 === 0) ask("/api/v1/ring").then((now) => document.body.dataset.at === "ring" && membership(now.nodes) !== membership(nodes) && refresh(), () => {});
      rates.forEach((rate, i) => (rate.textContent = number(requestsOf(i, 0) || 0)));
    },
  };
}
