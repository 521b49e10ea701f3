// Health: one sentence, five checks in words, then the last minutes as charts. The node makes the words (/api/v1/health).
import { button, choice, h, icon, link, prose, say } from "./elements.js";
import { ask, beat, live, load, loadHealth, mayManage, shownHistory } from "./node.js";
import { firingPart } from "./alerts.js";
import { chart, flashChart, redraw } from "./chart.js";
import { bytes, clock, many, millis, number, short, span, when } from "./words.js";
import { ring } from "./ring.js";
import { nodeActionsPart } from "./node_actions.js";
import { upgradePart } from "./upgrade.js";

const spans = [
  [1, "5 minutes"],
  [12, "1 hour"],
  [288, "1 day"],
  [2016, "7 days"],
];
export const requestsOf = (i, ago) => live.recent?.series.requests.at(-1 - ago) ?? null;

export const lost = () => ({
  level: "bad",
  title: "The console cannot reach the node.",
  since_ms: live.lostSince,
  means: "The node or the network may be down. The figures below are the last ones received.",
  todo: "The console retries every second. If this continues, check the machine's power and network.",
});
const troubles = () => live.health?.findings.filter((f) => f.level !== "note") || [];
// Notes follow the troubles. The clock's is among the checks already.
const advice = () => live.health.findings.filter((f) => f.level === "note" && !f.code.startsWith("clock_"));
export const worst = () => (live.lostSince > 0 ? lost() : troubles()[0]);

const sinceWords = (found) => `Since ${when(found.since_ms)}, for ${span(Date.now() - found.since_ms)}`;

// finding.manual is a link as the manual's pages write it: "troubleshooting.md#disk_full".
const toManual = (found, attributes) => found.manual && link("manual/" + found.manual.replace(".md#", "/"), attributes, "Read more in the manual");

// The node's advice names commands. These findings can also be dealt with in the console.
const toRing = { go: "#/ring", label: "Replace or remove the node" },
  actions = { nodes_silent: toRing, data_unavailable: toRing, points_rejected: { go: "#/flows/rejected", label: "Show the rejected readings" } };

async function dismiss({ code }) {
  await ask("/api/v1/health/dismiss", { code });
  await loadHealth();
}
const dismissal = (found, kind) => found.dismissible && mayManage() && button("Dismiss", () => dismiss(found), kind);

function words(found) {
  const action = found?.action || (mayManage() && actions[found?.code]);
  if (found)
    return [
      found.since_ms > 0 && h("p", { class: "since" }, sinceWords(found)),
      h("h1", {}, say(found.title)),
      h("p", { class: "lead" }, prose(found.means)),
      h("p", { class: "todo" }, prose(found.todo)),
      h("div", { class: "actions" }, action?.go && h("a", { class: "button main", href: action.go }, say(action.label)), toManual(found, { class: "button" }), dismissal(found)),
    ];
  return [h("h1", {}, "The node is healthy."), advice().length === 0 && h("p", { class: "lead calm" }, "No action is needed.")];
}

function verdict(dial, isAlone) {
  const found = worst(),
    more = live.lostSince > 0 ? [] : [...troubles().slice(1), ...advice()];
  return [
    h(
      "div",
      { class: "words" },
      words(found),
      more.length > 0 &&
        h(
          "ul",
          { class: "also" },
          more.map((f) => h("li", { class: f.level }, h("b", {}, say(f.title)), " ", prose(f.todo), " ", toManual(f, {}), " ", dismissal(f, "link"))),
        ),
      live.lostSince === 0 &&
        h(
          "dl",
          { class: "checks" },
          live.health.checks.map(([term, text, level]) => h("div", { class: level }, h("dt", {}, say(term)), h("dd", {}, say(text)))),
        ),
    ),
    isAlone ? h("div", { class: "dial" }, dial.element) : link("ring", { class: "dial" }, dial.element),
  ];
}

function chartsOf({ memory_limit, disk_total }, budget) {
  const unknown = [["No data", ""]];
  return [
    chart({
      title: "Requests",
      series: [["requests", "first"]],
      axis: short,
      floor: 10,
      words: (r) => (r === null ? unknown : [[number(r), "per second"]]),
    }),
    chart({
      title: "Latency",
      series: [
        ["p99", "second"],
        ["p50", "first"],
      ],
      axis: (v) => `${v} ms`,
      words: (p99, p50) =>
        p50 === null
          ? [
              ["", "p50", "first"],
              ["", "p99", "second"],
            ]
          : [
              [millis(p50), "p50", "first"],
              [millis(p99), "p99", "second"],
            ],
    }),
    chart({
      title: "Errors",
      series: [["errors", "wrong"]],
      axis: short,
      floor: 10,
      words: (e) => {
        const { series, step_seconds } = shownHistory(),
          total = series.errors.reduce((sum, rate) => sum + (rate || 0) * step_seconds, 0);
        if (live.back === 0) return [[number(total), `in ${spans.find(([step]) => step === step_seconds)[1]}`]];
        return e === null ? unknown : [[e > 0 && e < 1 ? e.toFixed(2) : number(e), "per second"]];
      },
    }),
    chart({
      title: "Memory",
      series: [["memory", "first"]],
      limit: memory_limit,
      axis: (v) => (v === memory_limit ? `limit ${bytes(v)}` : bytes(v)),
      words: (m) => (m === null ? unknown : [[bytes(m), "used"]]),
    }),
    disk_total &&
      chart({
        title: "Disk",
        series: [["disk", "first"]],
        limit: disk_total,
        axis: bytes,
        words: (d) => (d === null ? unknown : [[bytes(Math.max(0, disk_total - d)), "free"]]),
      }),
    flashChart(budget),
  ].filter(Boolean);
}

export async function health() {
  const [{ nodes, format }, bounds] = await Promise.all([ask("/api/v1/ring"), ask("/api/v1/compaction")]);
  const own = nodes.find((n) => n.memory_limit) || nodes[0];
  const isAlone = nodes.length === 1;
  const dial = ring(nodes, {
    requestsOf,
    told: isAlone ? "Requests of the last three minutes" : `Ring of ${many(nodes.length, "node")}, ${nodes.filter((n) => n.state !== "down").length} of them up`,
  });
  const charts = chartsOf(own, bounds.flash_write_budget);
  const time = h("p", { class: "time", "aria-live": "off" });
  const pause = button(
    "",
    () => {
      live.paused = !live.paused;
      redraw();
      beat();
    },
    "plain",
  );
  const top = h("section", { class: "verdict" });
  const firing = firingPart();
  const judge = () => {
    top.className = `verdict ${worst()?.level || "good"}`;
    top.replaceChildren(...verdict(dial, isAlone));
  };
  const range = choice("span", "Time range", spans, live.step, async (step) => {
    live.step = step;
    if (step > 1) await load(step).catch(() => {});
    draw();
  });
  function draw() {
    pause.replaceChildren(icon(live.paused ? "play" : "pause"), live.paused ? "Resume" : "Pause");
    const history = shownHistory();
    if (!history) return;
    for (const c of charts) c.draw();
    const until = history.until_ms,
      back = live.back * history.step_seconds * 1000;
    time.textContent =
      live.back > 0
        ? `${when(until - back, true)}, ${span(back)} before now`
        : live.paused
          ? `Paused at ${clock(until, true)}`
          : `${when(until - 300 * history.step_seconds * 1000)} to now`;
  }
  judge();
  return {
    element: h(
      "div",
      { class: "health" },
      firing.element,
      top,
      h(
        "section",
        { class: "history", "aria-label": "Recent history" },
        h("header", {}, range, time, pause),
        h("div", { class: "charts" }, charts.map((c) => c.element)),
      ),
      mayManage() && nodeActionsPart(),
      isAlone && format?.pending && upgradePart(format),
    ),
    judged: judge,
    refresh: firing.refresh,
    ready: () => {
      dial.draw();
      draw();
    },
    tick: () => {
      firing.tick();
      const since = top.querySelector(".since");
      if (since && worst()) since.textContent = sinceWords(worst());
      if (live.lostSince === 0) dial.draw();
      draw();
    },
    look: draw,
  };
}
