// Charts, and one cursor for all of them. The cursor is a range input, so that mouse, finger, keys and screen readers share it.
import { h, s } from "./elements.js";
import { bytes, clock, date } from "./words.js";
import { timeTicks } from "./scales.js";
import { live, points, shownHistory } from "./node.js";

const height = 88;
export const redraw = () => document.dispatchEvent(new Event("look"));

function rounded(most) {
  const size = 10 ** Math.floor(Math.log10(most || 1));
  return [1, 1.5, 2, 3, 4, 5, 8, 10].map((n) => n * size).find((n) => n >= most * 0.9999);
}

// A cursor over `count` places; move(index) is told where the reader looks, and the last place when the reader has gone.
function cursorOver(count, label, move) {
  const cursor = h("input", { type: "range", min: 0, max: count - 1, value: count - 1, "aria-label": label });
  cursor.addEventListener("input", () => move(Number(cursor.value)));
  cursor.addEventListener("pointermove", (event) => {
    const box = cursor.getBoundingClientRect(),
      at = Math.round(((event.clientX - box.left) / box.width) * (count - 1));
    if (event.pointerType === "mouse") move(Math.max(0, Math.min(count - 1, at)));
  });
  for (const end of ["pointerleave", "blur"]) cursor.addEventListener(end, () => move(count - 1));
  cursor.addEventListener("keydown", (event) => event.key === "Escape" && move(count - 1));
  return cursor;
}
const figure = (title, value, ...plot) =>
  h("figure", { class: "chart" }, h("figcaption", {}, h("h2", {}, title), value), h("div", { class: "plot" }, plot));

// Labels below a plot, for ticks at the places that x() gives.
const timeAxis = (ticks, x, width) =>
  s("g", { class: "times" }, ticks.map(({ at, label }) => x(at) > 16 && x(at) < width - 16 && [s("path", { class: "grid", d: `M${x(at)} ${height - 2}v5` }), s("text", { x: x(at), y: height + 15 }, label)]));

// Runs of points that are known, as [first, last].
function runsOf(line) {
  const runs = [];
  line.forEach((value, i) => {
    if (value === null) return;
    if (i > 0 && line[i - 1] !== null) runs.at(-1)[1] = i;
    else runs.push([i, i]);
  });
  return runs;
}

// series: [[metric, class], ...]; words(...values): what stands above the chart, as [figure, rest, key].
export function chart({ title, series, words, limit, axis, floor = 1 }) {
  const picture = s("svg", { "aria-hidden": "true" }),
    value = h("p", { class: "reading" }),
    top = h("span", { class: "axis-top" });
  const cursor = cursorOver(points, `${title}: choose a time`, (index) => {
    live.back = points - 1 - index;
    redraw();
  });

  function draw() {
    const history = shownHistory();
    if (!history) return;
    const width = cursor.clientWidth || 300,
      at = points - 1 - live.back;
    const lines = series.map(([metric]) => history.series[metric]);
    const greatest = lines.flat().reduce((most, v) => Math.max(most, v || 0), floor),
      most = limit ? Math.max(limit, greatest) : rounded(greatest);
    const x = (i) => ((i / (points - 1)) * (width - 6)).toFixed(1),
      y = (v) => (height - 2 - Math.min(1, v / most) * (height - 14)).toFixed(1);
    const length = (points - 1) * history.step_seconds * 1000,
      begin = history.until_ms - length;
    const drawn = [
      s("path", { class: "grid", d: `M0 ${y(most)}H${width}M0 ${y(most / 2)}H${width}M0 ${height - 1.5}H${width}` }),
      s("text", { y: y(most / 2) - 4 }, axis(most / 2)),
      timeAxis(timeTicks(begin, history.until_ms, width / 64), (time) => ((time - begin) / length) * (width - 6), width),
    ];
    lines.forEach((line, n) => {
      const quiet = series[n][1] === "wrong" && !line.some((v) => v > 0),
        kind = quiet ? "second" : series[n][1];
      for (const [from, to] of runsOf(line)) {
        const path = "M" + line.slice(from, to + 1).map((v, i) => `${x(from + i)} ${y(v)}`).join("L");
        if (kind !== "second")
          drawn.push(s("path", { class: `area ${kind}`, d: `${path}V${height - 2}H${x(from)}Z` }));
        drawn.push(s("path", { class: `line ${kind}`, d: path }));
      }
    });
    if (live.back > 0) drawn.push(s("path", { class: "cursor", d: `M${x(at)} 4V${height}` }));
    const known = lines.every((line) => line[at] !== null);
    lines.forEach((line, n) => {
      if (line[at] !== null && !(live.lostSince > 0 && live.back === 0))
        drawn.push(s("circle", { class: `dot ${series[n][1]}`, cx: x(at), cy: y(line[at]), r: 3 }));
    });
    picture.setAttribute("viewBox", `0 0 ${width} ${height}`);
    picture.replaceChildren(...drawn);
    top.textContent = axis(most);
    const lost = live.lostSince > 0 && live.back === 0;
    const told = lost ? [["no response", ""]] : words(...lines.map((line) => line[at]), known);
    value.replaceChildren(
      ...told.flatMap(([shown, rest, key]) =>
        [key && h("i", { class: `key ${key}` }), h("b", {}, shown), ` ${rest} `].filter(Boolean),
      ),
    );
    cursor.value = at;
    const time = clock(history.until_ms - live.back * history.step_seconds * 1000, true);
    cursor.setAttribute("aria-valuetext", `${time}: ${told.map((t) => t[0] + " " + t[1]).join(", ")}`);
  }
  return { element: figure(title, value, picture, top, cursor), draw };
}

// Bytes written to flash on each of the last days. `budget`: bytes a day; 0: there is none, and the bars stand below at least a gigabyte,
// so that little looks like little.
export function flashChart(budget) {
  const count = 14,
    picture = s("svg", { "aria-hidden": "true" }),
    value = h("p", { class: "reading" });
  const label = h("span", { class: budget ? "axis-budget" : "axis-top" }, budget ? `budget, ${bytes(budget)} a day` : "");
  let at = count - 1;
  const cursor = cursorOver(count, "Flash written: choose a day", (index) => {
    at = index;
    draw();
  });
  function draw() {
    const known = live.recent?.flash_days || [],
      days = Array(count).fill(null);
    for (const day of known) days[count - 1 - Math.round((known.at(-1).at_ms - day.at_ms) / 86400e3)] = day;
    const width = cursor.clientWidth || 300,
      each = width / count,
      most = Math.max(budget ? budget * 1.25 : 2 ** 30, ...known.map((d) => d.total)),
      y = (v) => height - 2 - (v / most) * (height - 14);
    picture.setAttribute("viewBox", `0 0 ${width} ${height}`);
    picture.replaceChildren(
      ...days.map((day, i) =>
        s("rect", {
          class: `bar${i === at ? " looked" : ""}${day && budget && day.total > budget ? " over" : ""}`,
          x: i * each + 1,
          width: each - 4,
          y: day ? Math.min(y(day.total), height - 3) : height - 2,
          height: day ? Math.max(1, height - 2 - y(day.total)) : 0.5,
          rx: 1.5,
        }),
      ),
      s("path", { class: "grid", d: `M0 ${height - 1.5}H${width}` }),
      timeAxis([12, 8, 4, 0].map((ago) => ({ at: count - 1 - ago, label: date(Date.now() - ago * 86400e3) })), (i) => Math.min((i + 0.5) * each, width - 20), width),
      s("path", { class: budget ? "budget" : "grid", d: `M0 ${y(budget || most)}H${width}` }),
    );
    if (!budget) label.textContent = bytes(most);
    const day = days[at];
    const over = budget && day?.total > budget ? ", over budget" : "";
    // The figure of the check above the charts, so that the page has only one.
    const [lastDay] = /^[\d.,]+ \w+/.exec(live.health.checks.find(([about]) => about === "Flash")?.[1]) || [];
    let told = ["No data", `${count - 1 - at} days ago`];
    if (live.lostSince > 0 && at === count - 1) told = ["no response", ""];
    else if (at === count - 1 && lastDay) told = [lastDay, "in the last day"];
    else if (day) told = [bytes(day.total), `on ${date(day.at_ms)}${over}`];
    value.replaceChildren(h("b", {}, told[0]), " " + told[1]);
    cursor.value = at;
    cursor.setAttribute("aria-valuetext", told.join(" "));
  }
  return { element: figure("Flash written", value, picture, label, cursor), draw };
}
