// One tile of the Overview. It draws what it is given and fetches nothing.
//
// Ages follow the node's clock, because a wall display's own may be wrong. Words always say what a colour means.
import { aggregates, isTotal } from "./aggregates.js";
import { h, icon, prose, say } from "./elements.js";
import { update } from "./form.js";
import { plot, sparkline } from "./plot.js";
import { minute, valueText } from "./scales.js";
import { silenceOf } from "./silence.js";
import { sentence, span } from "./words.js";

/** @import { TileLine, TileView } from "./responses.js" */

/** @type {(line: TileLine) => import("./plot.js").Point[]} */
const pointsOf = ({ points, text }) =>
  /** @type {number[][]} */ (points).map(([at, value, low = value, high = value]) => ({
    at,
    value,
    low,
    high,
    count: 1,
    isState: text === "true" || text === "false",
  }));

/** @type {(line: TileLine, now: number) => boolean} */
const isAhead = ({ time_ms }, now) => time_ms !== null && time_ms > now + minute;

/** Whether the line had no current reading when the node read it. @type {(line: TileLine, tile: TileView) => boolean} */
const isSilent = (line, { read_ms }) =>
  line.time_ms === null ||
  isAhead(line, read_ms ?? 0) ||
  silenceOf({ newest: line.time_ms, pace: line.pace_ms }, read_ms ?? 0) !== "";

/** @param {TileView} tile */
export const lacksReadings = (tile) =>
  tile.error !== "" ||
  (tile.read_ms !== null && (tile.lines.length === 0 || tile.lines.some((line) => isSilent(line, tile))));

/** @type {(line: TileLine, tile: TileView, now: number) => HTMLElement} */
function ageOf(line, tile, now) {
  const age = now - (line.time_ms ?? now),
    silent = isSilent(line, tile);
  const text =
    line.time_ms === null
      ? "No recent reading"
      : isAhead(line, now)
        ? `Dated ${span(-age)} ahead`
        : silent
          ? `Silent for ${span(age)}`
          : age < 1500
            ? "Now"
            : `${span(age)} ago`;
  return h("small", { class: silent && "silence" }, text);
}

/** A chart of means shows its series' last reading, and any other chart its last window. @type {(line: TileLine, tile: TileView) => HTMLElement} */
function figureOf(line, { chart, unit, read_ms }) {
  const isReading = !chart || (chart.aggregate === "avg" && (line.text ?? line.value) !== null),
    last = pointsOf(line).at(-1),
    isGrowing = chart && last && isTotal(chart.aggregate) && last.at + chart.window_ms > (read_ms ?? 0),
    remark = isGrowing ? " so far" : !isReading && last && chart?.aggregate === "avg" ? " mean" : "",
    value = isReading ? line.value : (last?.value ?? null),
    text = (isReading ? line.text : null) ?? (value === null ? "–" : valueText(value, isReading ? 6 : 4));
  const figure = h("b", {}, say(text)),
    isNumber = /^[-+]?[\d.,]+(e[-+]?\d+)?$/i.test(text);
  figure.style.setProperty("--characters", String(text.length)); // a number shrinks to fit its tile, and never wraps
  return h(
    "span",
    { class: isNumber ? "amount number" : text.length > 8 ? "amount long" : "amount" },
    figure,
    value !== null && unit !== "" && [" ", say(unit)],
    h("small", {}, remark),
  );
}

/** @type {(tile: TileView, now: number) => import("./elements.js").Child} */
function readingsOf(tile, now) {
  const { lines } = tile,
    parts = /** @type {const} */ (["series", "column"]).filter((part) =>
      lines.some((line) => line[part] !== lines[0][part]),
    );
  if (lines.length === 0)
    return !tile.error && h("p", { class: "quiet" }, tile.read_ms === null ? "Loading…" : "No readings yet.");
  if (lines.length === 1) return h("p", { class: "single" }, figureOf(lines[0], tile), ageOf(lines[0], tile, now));
  return h(
    "ul",
    { class: "several" },
    lines.map((line, i) =>
      h(
        "li",
        { class: `colour-${i}` },
        say(parts.map((part) => line[part]).join(": ")),
        figureOf(line, tile),
        ageOf(line, tile, now),
      ),
    ),
  );
}

/** @type {(tile: TileView, now: number) => import("./elements.js").Child} */
const remarksOf = ({ alarms, error, warnings, lines }, now) => [
  alarms.map(({ rule, series, since_ms, muted }) =>
    h(
      "p",
      { class: "tile-alarm" },
      icon("alerts"),
      h(
        "span",
        {},
        h("b", {}, say(rule)),
        ` firing for ${span(now - since_ms)}${muted ? ", muted" : ""}`,
        lines.some((line) => line.series !== lines[0].series) && [": ", say(series.join(", "))],
      ),
    ),
  ),
  [error, ...warnings].filter(Boolean).map((text) => h("p", { class: "tile-warning" }, prose(sentence(text)))),
];

/** @param {{ open?: () => unknown, edit?: () => unknown }} actions a display has none */
export function tileCard({ open, edit }) {
  const label = open ? h("button", { type: "button", class: "link", onclick: open }) : h("span", {}),
    editor = edit && h("button", { type: "button", class: "plain", onclick: edit }, icon("edit")),
    caption = h("small", {}),
    readings = h("div", {}),
    picture = h("div", { class: "tile-picture", inert: true }),
    remarks = h("div", { class: "tile-remarks" }),
    element = h(
      "li",
      { class: "tile" },
      h("header", {}, h("h2", {}, label), caption, editor),
      readings,
      picture,
      remarks,
    );
  /** @type {ReturnType<typeof plot> | undefined} */
  let canvas;
  /** @type {TileView | undefined} */
  let drawn;

  /** @type {(tile: TileView, now: number) => void} */
  function draw(tile, now) {
    const { chart, lines } = tile;
    caption.textContent = !chart
      ? tile.total
        ? lines.length > 1
          ? "total of each"
          : "total"
        : ""
      : span(chart.range_ms) +
        (chart.aggregate === "avg"
          ? ""
          : `, ${aggregates.get(chart.aggregate)?.toLowerCase()} per ${span(chart.window_ms).replace(/^1 /, "")}`);
    if (!chart || lines.length === 0)
      return update(
        picture,
        lines.map(
          (line) => line.points.length > 1 && sparkline(pointsOf(line), isSilent(line, tile) ? now : -Infinity),
        ),
      );
    canvas ??= plot(tile.label, () => {});
    if (!picture.contains(canvas.area)) picture.replaceChildren(canvas.area);
    const common = { interval: chart.window_ms, isTotal: isTotal(chart.aggregate) },
      all = lines.map((line, i) => ({ ...common, name: String(i), points: pointsOf(line), pace: line.pace_ms })),
      times = all.flatMap(({ points }) => points.map(({ at }) => at));
    canvas.show(
      all,
      {
        from: Math.min(now - chart.range_ms, ...times),
        to: Math.max(now, Math.max(...times) + (common.isTotal ? chart.window_ms : 0)),
      },
      chart.loading ? (tile.error ? "" : "Loading…") : undefined,
    );
  }

  return {
    element,
    /** @type {(tile: TileView, now: number, isLost: boolean) => void} */
    show(tile, now, isLost) {
      element.classList.toggle("is-chart", Boolean(tile.chart));
      element.classList.toggle("is-firing", tile.alarms.length > 0);
      element.classList.toggle(
        "is-silent",
        tile.lines.every((line) => isSilent(line, tile)),
      );
      element.classList.toggle("is-stale", isLost || tile.error !== "");
      update(label, say(tile.label));
      editor?.setAttribute("aria-label", `Edit ${tile.label}`);
      update(readings, readingsOf(tile, now));
      update(remarks, remarksOf(tile, now));
      if (tile !== drawn) draw(tile, now);
      drawn = tile;
    },
  };
}
