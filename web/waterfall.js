// A trace as a waterfall: when each step began, on which thread, and how long it took.
import { button, download, h, say } from "./elements.js";
import { ask } from "./node.js";
import { millis } from "./words.js";

const save = async (id) => download(`trace-${id}.json`, JSON.stringify(await ask(`/api/v1/traces/${id}`), null, 2));

export function waterfall({ id, events }, micros) {
  const threads = [...new Set(events.map(([, thread]) => thread))];
  const whole = Math.max(micros, 1, ...events.map(([at]) => at));
  const line = ([at, thread, what], i) => {
    const next = events.slice(i + 1).find((e) => e[1] === thread),
      bar = h("i", { class: `step from-${threads.indexOf(thread)}` });
    bar.style.setProperty("--from", at / whole);
    bar.style.setProperty("--long", Math.max(0.006, ((next ? next[0] : whole) - at) / whole));
    return h(
      "tr",
      {},
      h("td", { class: "figure" }, `${at} µs`),
      h("td", { class: "who" }, say(thread)),
      h("td", {}, say(what)),
      h("td", { class: "wide" }, bar),
    );
  };
  const heads = ["Time", "Source", "Event"].map((name) => h("th", { scope: "col" }, name));
  return h(
    "div",
    {},
    h(
      "div",
      { class: "scroll", tabindex: 0, role: "region", "aria-label": "Trace" },
      h(
        "table",
        { class: "list waterfall" },
        h("thead", {}, h("tr", {}, heads, h("th", { scope: "col", class: "wide" }, "0 to " + millis(whole / 1000)))),
        h("tbody", {}, events.map(line)),
      ),
    ),
    h("div", { class: "tools below" }, button("Save for OpenTelemetry", () => save(id))),
  );
}
