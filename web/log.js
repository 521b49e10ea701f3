// The node's log: what changed and what went wrong, newest first, going on by itself.
import { button, choice, download, h, heading, prose, say } from "./elements.js";
import { ask, live } from "./node.js";
import { when } from "./words.js";

const shownMost = 500,
  keptMost = 10000;
const ranks = { debug: 0, info: 0, warning: 1, error: 2 };

const line = (e) =>
  h(
    "li",
    { class: e.level },
    h("time", { datetime: new Date(e.time_ms).toISOString() }, when(e.time_ms, true)),
    h("b", {}, say(e.component)),
    h("span", {}, ranks[e.level] > 0 && h("em", { class: "flag" }, e.level), prose(e.text)),
  );

export async function logView() {
  let { lines, last } = await ask("/api/v1/log"),
    least = 0,
    ticks = 0;
  const list = h("ol", { class: "log" }),
    search = h("input", {
      type: "search",
      id: "search",
      placeholder: "Search the log",
      "aria-label": "Search the log",
      oninput: () => show(),
    });
  const which = choice(
    "level",
    "Level",
    [
      [0, "All"],
      [1, "Warnings"],
      [2, "Errors"],
    ],
    0,
    (rank) => {
      least = rank;
      show();
    },
  );
  function show() {
    const word = search.value.toLowerCase();
    const kept = lines.filter((e) => ranks[e.level] >= least && `${e.component} ${e.text}`.toLowerCase().includes(word));
    list.replaceChildren(...kept.slice(-shownMost).reverse().map(line));
    if (kept.length === 0) list.append(h("li", { class: "nothing" }, word ? `No entries contain "${search.value}".` : "No entries at this level."));
  }
  async function go() {
    const news = await ask(`/api/v1/log?after=${last}`);
    if (news.lines.length === 0) return;
    last = news.last;
    lines = lines.concat(news.lines).slice(-keptMost);
    show();
  }
  const save = () =>
    download("ringlet.log", lines.map((e) => `${new Date(e.time_ms).toISOString()} ${e.level} ${e.component}: ${JSON.stringify(e.text)}\n`).join(""));
  show();
  return {
    element: h("div", {}, heading("Log", null, button("Download", save)), h("div", { class: "tools" }, search, which), list),
    tick: () => ++ticks % 5 === 0 && live.lostSince === 0 && go().catch(() => {}),
  };
}
