// The page's frame: the verdict that goes with the reader, the ways between views, the keys, and one beat a second for all that lives.
//
// A view is { element, title?, ready?, arrived?, tick?, look?, judged?, refresh? }: made once when the reader comes; ready() when it is in
// the page and after each resize, arrived() once after the frame has reset the focus and the scroll position, tick()
// each second, look() when the reader looks elsewhere in the charts, judged() when the node's health has changed, refresh() when
// something was changed here. A view with isNeverPaused gets its ticks even while the live figures rest.
import { button, byId, choice, h, heading, icon, link, notice, prose, remember, say } from "./elements.js";
import { accessView, changePassword } from "./access.js";
import { alertsView } from "./alerts.js";
import { ask, beat, isLimited, live, mayManage, mustLogIn } from "./node.js";
import { backUpNow, verifyBackup } from "./backup_targets.js";
import { backupsView, takeSnapshot } from "./backups.js";
import { dialog } from "./dialog.js";
import { door } from "./door.js";
import { find, keys } from "./find.js";
import { health, worst } from "./health.js";
import { flowsView } from "./flows.js";
import { forgetReader, keepFor } from "./kept.js";
import { latestView } from "./latest.js";
import { layoutOf } from "./layout.js";
import { logView } from "./log.js";
import { mayOpen, offeredTabs, tabOf, viewsBeside } from "./menu.js";
import { addBox, saveDiagnosis, saveSetup } from "./node_actions.js";
import { displayView, overviewView } from "./overview.js";
import { readTiles } from "./tile_forms.js";
import { queryView } from "./query.js";
import { redraw } from "./chart.js";
import { ringView } from "./ring_view.js";
import { isUsers, schema } from "./schema.js";
import { seriesView } from "./series_view.js";
import { sitesView } from "./sites.js";
import { tablesView } from "./tables.js";

// The label, the view, and its key after G if that is not the first letter.
const places = {
  overview: ["Overview", overviewView],
  latest: ["Latest readings", latestView, "D"],
  health: ["Health", health],
  alerts: ["Alerts", alertsView, "E"],
  tables: ["Tables", tablesView],
  chart: ["Chart", seriesView],
  query: ["Query", queryView],
  flows: ["Flows", flowsView],
  backups: ["Backups", backupsView],
  access: ["Access", accessView],
  log: ["Log", logView],
  ring: ["Ring", ringView], // late, so that the search offers these two only when they are typed
  sites: ["Sites", sitesView],
  manual: ["Manual", async (path) => (await import("./manual.js")).manualView(path)],
};
// Loaded before they are needed: the worst is told when the node cannot be asked for an icon.
const icons = Object.fromEntries(
  ["good", "warn", "bad"].map((level) => {
    const source = new URL(`icon-${level}.svg`, import.meta.url).pathname;
    return [level, h("img", { src: source, alt: "", width: 22, height: 22 })];
  }),
);
// A chart is reached through its table.
const ways = () => Object.entries(places).filter(([id]) => id !== "chart" && mayOpen(id));
// The user's data: the tiles, or else the latest readings, or else the tables if none of them holds readings.
async function firstPlace() {
  if (mustLogIn()) return "latest";
  if ((await readTiles().catch(() => [])).length > 0) return "overview";
  const own = await schema().then((tables) => [...tables.values()].filter(isUsers), () => null);
  if (!own) return isLimited() ? "latest" : "health";
  return own.length === 0 || own.some((table) => layoutOf(table)) ? "latest" : "tables";
}
// Tasks that need the command line, with their sections in the manual.
const guides = [
  ["Apply a setup file", "setup/write-a-file-and-apply-it"],
  ["Change the number of replicas", "cluster/change-the-replication-factor"],
  ["Run a compaction", "commands/ringlet-compact"],
  ["Load and switch data sets", "indexes/data-sets"],
  ["Trust the clock", "monitoring/trust-the-clock"],
];
const keyOf = ([label, , key = label[0]]) => key;
const showKeys = () => keys(ways().map(([, place]) => [keyOf(place), place[0]]));
let view = { element: null },
  turn = 0; // of going somewhere: who went on meanwhile is not called back

function theme(name) {
  if (name !== undefined) remember("theme", name);
  document.documentElement.dataset.theme = remember("theme") || "auto";
}

function top() {
  const found = worst(),
    name = live.health.cluster;
  const mark = icons[found?.level] || icons.good;
  byId("icon").href = mark.getAttribute("src");
  byId("top").replaceChildren(
    link(
      isLimited() ? "" : "health",
      { class: "brand", "aria-label": isLimited() ? name : `${name}: ${found ? "needs attention" : "healthy"}` },
      mark,
      h("b", {}, say(name)),
    ),
    h(
      "nav",
      { "aria-label": "Views" },
      offeredTabs().map((tab) => link(tab.views[0], { "data-view": tab.views[0] }, icon(tab.icon), h("span", {}, tab.label))),
    ),
    link("manual", { class: "button to-manual", "data-view": "manual" }, icon("manual"), h("span", {}, "Manual")),
    h(
      "button",
      { type: "button", class: "find", onclick: palette, "aria-keyshortcuts": "Control+K" },
      icon("search"),
      h("span", {}, "Search"),
      h("kbd", {}, "Ctrl K"),
    ),
    h("button", { type: "button", class: "plain me", onclick: you, "aria-label": "Account" }, live.me.role ? live.me.role.slice(0, 1).toUpperCase() : icon("you")),
  );
}

// The header of the manual before a login. It shows nothing about the node.
const publicTop = () =>
  byId("top").replaceChildren(link("manual", { class: "brand" }, icons.good, h("b", {}, "Ringlet")), link("", { class: "button to-log-in" }, "Log in"));

// What stands above every view but health's own: the sentence that matters most.
function strip() {
  const found = worst(),
    at = document.body.dataset.at;
  document.querySelector(".strip")?.remove();
  document.title = `${found ? found.title + " " : ""}${view.title ? view.title + ", " : ""}${places[at] ? places[at][0] + ", " : ""}${live.health?.cluster || "Ringlet"}`;
  byId("main").classList.toggle("lost", live.lostSince > 0);
  if (found && at !== "health" && places[at]) byId("main").prepend(h("p", { class: `strip ${found.level}` }, link("health", {}, say(found.title))));
  for (const way of document.querySelectorAll("[data-view]"))
    way.dataset.view === (tabOf(at)?.views[0] ?? at) ? way.setAttribute("aria-current", "page") : way.removeAttribute("aria-current");
}

// The row of a tab's views. It fills in later, so that a slow node does not hold up the view itself.
function sections(name) {
  const row = h("div", { class: "sections", role: "navigation", "aria-label": tabOf(name).label });
  viewsBeside(name).then((ids) => row.append(...ids.map((id) => link(id, { "aria-current": id === name && "page" }, places[id][0]))));
  return row;
}

function trouble(error) {
  if (error.status === 403 && !mayManage()) return heading("Access denied.", "Only an administrator can open this view.");
  if (error instanceof SyntaxError || error instanceof URIError) return heading("Page not found.", "Choose a view from the menu.");
  return [heading("The request failed.", prose(error.message)), button("Try again", go, "main")];
}

// A display link has no session and no frame.
async function display(token, mine) {
  const next = await displayView(token);
  if (mine !== turn) return;
  view = next;
  document.body.dataset.at = "display";
  document.title = "Overview";
  byId("top").replaceChildren();
  byId("main").replaceChildren(view.element);
  view.ready();
}

async function go() {
  const mine = ++turn,
    main = byId("main");
  const [, id, rest = ""] = /^#\/([a-z]*)\/?(.*)$/.exec(location.hash) || [];
  if (id === "display") return display(rest, mine);
  let name = places[id] ? id : "latest";
  const moved = main.childElementCount > 0;
  const slow = setTimeout(() => mine === turn && main.replaceChildren(h("h1", { class: "waiting" }, "Loading…")), 300);
  let next;
  try {
    // The manual needs no login, and opens even if the node cannot report its health.
    if (!live.health) await (name === "manual" ? enter().catch(() => {}) : enter());
    if (!places[id] || (isLimited() && !mayOpen(id))) name = await firstPlace();
    next = mustLogIn() && name !== "manual" ? null : await places[name][1](decodeURIComponent(rest));
  } catch (error) {
    next = { element: h("div", {}, trouble(error)) };
  }
  clearTimeout(slow);
  if (mine !== turn) return;
  document.body.dataset.at = next ? name : "door";
  view = next || door(() => location.reload());
  if (next && live.health) top();
  else if (next && name === "manual") publicTop();
  else byId("top").replaceChildren();
  main.replaceChildren(view.element);
  const isDetail = name === "chart" || (name === "tables" && rest); // it has a link back instead
  if (next && !isDetail && tabOf(name)?.views.length > 1) main.prepend(sections(name));
  strip();
  view.ready?.();
  if (moved && next) {
    main.focus({ preventScroll: true });
    scrollTo(0, 0);
  }
  view.arrived?.();
}

async function enter() {
  live.me = await ask("/api/v1/session");
  if (mustLogIn()) return;
  keepFor(live.me.role || "");
  live.health = isLimited() ? { cluster: "Ringlet", findings: [] } : await ask("/api/v1/health");
  await beat();
}

function palette() {
  const to = (id) => () => (location.hash = "#/" + id);
  find([
    ...ways().map(([id, [label]]) => [label, "view", to(id)]),
    ...(mayManage()
      ? [
          ["Back up now", "action", () => backUpNow()],
          ["Verify a backup", "action", () => verifyBackup()],
          ["Take a snapshot, to undo a mistake", "action", () => takeSnapshot()],
          ["Diagnose: save a diagnosis", "action", saveDiagnosis],
          ["Save the setup file", "action", saveSetup],
          ["Add a box", "action", addBox],
          ...guides.map(([name, section]) => [name, "manual", to(`manual/${section}`)]),
        ]
      : []),
    [live.paused ? "Resume" : "Pause", "action", () => ((live.paused = !live.paused), redraw())],
    ["Dark", "theme", () => theme("dark")],
    ["Light", "theme", () => theme("light")],
    ["Keyboard shortcuts", "help", showKeys],
  ]);
}

function you() {
  const letters = h("input", {
    type: "checkbox",
    checked: remember("letters") !== false,
    onchange: () => remember("letters", letters.checked),
  });
  const out = [
    "Log out",
    async () => {
      forgetReader();
      await ask("/api/v1/session", {}, "DELETE");
      location.reload();
    },
  ];
  const password = ["New password…", () => void setTimeout(changePassword, 0, { name: live.me.role })];
  const colours = choice(
    "theme",
    "Theme",
    [
      ["auto", "System"],
      ["light", "Light"],
      ["dark", "Dark"],
    ],
    remember("theme") || "auto",
    theme,
  );
  dialog(
    live.me.state === "in" ? say(live.me.role) : "Account",
    [
      live.me.state === "open" && h("p", { class: "quiet" }, "Authentication is off on this node."),
      colours,
      h("label", { class: "check" }, letters, " Enable single-key shortcuts"),
    ],
    [["Keyboard shortcuts", () => void setTimeout(showKeys)], ...(isLimited() ? [password] : []), ...(live.me.state === "in" ? [out] : [])],
  );
}

document.addEventListener("keydown", (event) => {
  if (["door", "display"].includes(document.body.dataset.at) || mustLogIn()) return;
  if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "k") {
    event.preventDefault();
    return palette();
  }
  const typing = event.target.closest("textarea, select, dialog, input:not([type=range], [type=radio], [type=checkbox])");
  if (event.ctrlKey || event.metaKey || event.altKey || typing || remember("letters") === false) return;
  const [way] = ways().find(([, place]) => keyOf(place) === event.key.toUpperCase()) || [];
  if (Date.now() - (document.lastG || 0) < 1500 && way) location.hash = "#/" + way;
  else if (event.key === "/") byId("search") ? byId("search").focus() : palette();
  else if (event.key === "?") showKeys();
  else {
    document.lastG = event.key === "g" ? Date.now() : 0;
    return;
  }
  event.preventDefault();
});
document.querySelector(".skip").addEventListener("click", (event) => {
  event.preventDefault(); // its address would replace that of the view
  byId("main").focus();
});
document.addEventListener("look", () => view.look?.());
document.addEventListener("beat", () => {
  if (!live.paused && !view.isNeverPaused) view.tick?.();
});
document.addEventListener("health", () => {
  if (!places[document.body.dataset.at] || !live.health) return;
  top();
  strip();
  view.judged?.();
});
document.addEventListener("refresh", () => (typeof view.refresh === "function" ? view.refresh() : view.refresh && go()));
document.addEventListener("logged-out", () => {
  // A restore of roles ends the session, and its outcome must still be read. The first request after that dialog leads here again.
  if (document.body.dataset.at !== "door" && !document.querySelector("dialog.outlasts-session")) location.reload();
});
addEventListener("unhandledrejection", (event) => {
  event.preventDefault();
  notice(event.reason?.message || "Something went wrong.");
});
addEventListener("resize", () => (view.look || view.ready)?.());
addEventListener("hashchange", () => {
  for (const open of document.querySelectorAll("dialog[open]")) open.close(); // it belongs to the view before
  go();
});
setInterval(() => {
  if (view.isNeverPaused && !document.hidden) view.tick();
  beat();
}, 1000);
theme();
go();
