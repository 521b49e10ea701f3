// A chart of lines or bars over time, with axes, a cursor, a legend and controls to zoom and pan. It draws what it is given and fetches nothing.
//
// Everything that a mouse can do has a button or a key too. A gap in the data is a gap in the line.
import { button, h, icon, s, say } from "./elements.js";
import { timeText, timeTicks, valueText, valueTicks } from "./scales.js";
import { runsOf } from "./silence.js";

/**
 * @typedef {{ at: number, value: number, low: number, high: number, count: number, isState?: boolean, followsGap?: boolean }} Point a reading or a bucket
 * @typedef {{ name: string, value: number }} Limit a horizontal line, which the value axis includes unless the legend hides it
 * @typedef {{ from: number, to: number }} Range
 */

/**
 * @typedef {object} Line
 * @property {string} name
 * @property {Point[]} points in the order of time
 * @property {string} [silence]
 * @property {number} [pace]
 * @property {number} [interval] the time that each point covers
 * @property {Point} [latest] the last reading, which the legend prefers to the last bucket
 * @property {boolean} [isMean] its values are shown with fewer digits
 * @property {boolean} [isTotal] its axis includes zero, and it is drawn as bars unless several lines leave no room for them
 * @property {(point: Point) => unknown} [correct] its points can be selected, and a button then calls this
 */

export const linesMost = 8; // one for each colour
const margin = { top: 10, right: 8, bottom: 26 },
  characterWidth = 7.5,
  dragLeast = 8, // pixels
  barLeast = 3, // pixels
  spanLeast = 10, // ms
  timeMost = 8e15; // what a Date can hold

/**
 * @param {Point[]} points
 * @param {number} at
 */
const nearest = (points, at) =>
  points.reduce((best, point) => (Math.abs(point.at - at) < Math.abs(best.at - at) ? point : best), points[0]);

/**
 * @param {Point[]} points
 * @param {Range} range
 */
const within = (points, { from, to }) => points.filter((point) => point.at >= from && point.at <= to);

/**
 * @param {Point[]} points
 * @param {(at: number) => number} x
 * @param {(value: number) => number} y
 * @param {Line} [line]
 */
function shapesOf(points, x, y, line) {
  /** @param {Point[]} run @param {"value" | "low" | "high"} which */
  const path = (run, which) => run.map((point) => `${x(point.at).toFixed(1)} ${y(point[which]).toFixed(1)}`).join("L");
  // A state lasts until the next reading, however late that comes.
  const isState = points[0]?.isState,
    trace = (/** @type {Point[]} */ run) =>
      isState ? path(run, "value").replace(/L(\S+)/g, "H$1L$1") : path(run, "value");
  const runs = isState ? [points] : runsOf(points, line),
    bands = runs.filter((run) => run.some((point) => point.low < point.high));
  return [
    s("path", {
      class: "band",
      d: bands.map((run) => `M${path(run, "high")}L${path(run.toReversed(), "low")}Z`).join(""),
    }),
    s("path", { class: "trace", d: runs.map((run) => `M${trace(run)}`).join("") }),
    s("path", { class: "lone", d: runs.map((run) => (run.length === 1 ? `M${path(run, "value")}h0` : "")).join("") }),
  ];
}

/** Whether a total is still growing. @type {(point: Point, line: Line) => boolean} */
const isUnfinished = ({ at }, { isTotal = false, interval = 0 }) => isTotal && at + interval > Date.now();

/**
 * @param {Point[]} points
 * @param {(at: number) => number} x
 * @param {(value: number) => number} y
 * @param {Line} line
 * @param {Line[]} all the lines whose bars stand side by side in each window
 */
function barsOf(points, x, y, line, all) {
  const edge = (/** @type {number} */ at, /** @type {number} */ side) =>
    x(at + (line.interval ?? 0) * (0.1 + (0.8 * (all.indexOf(line) + side)) / all.length)).toFixed(1);
  // A total of zero is one pixel high, which tells it from a window without readings.
  const bar = (/** @type {Point} */ { at, value }) =>
    `M${edge(at, 0)} ${y(0)}v${Math.round(y(value) - y(0)) || -1}H${edge(at, 1)}V${y(0)}Z`;
  return [false, true].map((unfinished) =>
    s("path", {
      class: unfinished ? "bars unfinished" : "bars",
      d: points.map((point) => (isUnfinished(point, line) === unfinished ? bar(point) : "")).join(""),
    }),
  );
}

/** What qualifies a value in the legend. @type {(point: Point, line: Line, hasCursor: boolean) => string} */
function qualifierOf(point, line, hasCursor) {
  if (isUnfinished(point, line)) return "so far";
  if (point.low >= point.high) return "";
  return hasCursor ? `${valueText(point.low)} to ${valueText(point.high)}` : "mean";
}

/**
 * A line without axes, for a table cell.
 * @param {Point[]} points
 * @param {number} now where it ends; silence takes at most half its width
 */
export function sparkline(points, now) {
  const values = points.map((point) => point.value),
    low = Math.min(...values),
    height = Math.max(...values) - low,
    last = points[points.length - 1],
    length = last?.at - points[0]?.at || 1;
  /** @param {number} at */
  const x = (at) =>
    3 + (1 - (last.at - at) / length) * 154 * Math.max(0.5, length / (length + Math.max(0, now - last.at)));
  /** @param {number} value */
  const y = (value) => (height > 0 ? 27 - ((value - low) / height) * 24 : 15);
  const end = last && s("path", { class: "lone", d: `M${x(last.at)} ${y(last.value)}h0` });
  return s(
    "svg",
    { class: "spark", viewBox: "0 0 160 30", preserveAspectRatio: "none", "aria-hidden": "true" },
    shapesOf(points, x, y),
    end,
  );
}

/**
 * @param {string} label for screen readers
 * @param {(range: Range | null) => void} move asks for another range, or with null for the initial one
 */
export function plot(label, move) {
  const picture = s("svg", { "aria-hidden": "true" }),
    overlay = s("g", {}),
    area = h(
      "div",
      { class: "canvas", tabindex: 0, role: "group", "aria-label": `${label}. The arrow keys move the cursor.` },
      picture,
    ),
    time = h("p", { class: "moment" }),
    correct = button("Correct this reading…", () => selected?.line.correct?.(selected.point)),
    selectedText = h("span", { role: "status" }),
    selection = h("div", { class: "selected-point", hidden: true }, selectedText, correct),
    legend = h("ul", { class: "line-keys" });
  /** @type {Line[]} */
  let lines = [];
  /** @type {Limit[]} */
  let limits = [];
  /** @type {HTMLElement[]} */
  let figures = [];
  /** @type {Set<string>} */
  const hidden = new Set();
  /** @type {number | null} */
  let cursor = null;
  /** @type {number | null} */
  let dragFrom = null;
  /** @type {{ line: Line, point: Point } | undefined} */
  let selected;
  let range = { from: 0, to: 1 },
    box = { left: 0, right: 1, bottom: 1, low: 0, high: 1 },
    barSpan = 0, // the time that a window of bars covers; 0 for lines
    emptyText = "",
    isLoading = false;

  /** @param {number} at */
  const x = (at) => box.left + ((at - range.from) / (range.to - range.from)) * (box.right - box.left);
  /** @param {number} value */
  const y = (value) => box.bottom - ((value - box.low) / (box.high - box.low)) * (box.bottom - margin.top);
  const visible = () => lines.map((line) => (hidden.has(line.name) ? [] : within(line.points, range)));
  /** @param {PointerEvent} event */
  function timeAt(event) {
    const share = (event.clientX - area.getBoundingClientRect().left - box.left) / (box.right - box.left);
    return range.from + Math.max(0, Math.min(1, share)) * (range.to - range.from);
  }

  function draw() {
    const width = area.clientWidth || 600,
      height = area.clientHeight || 300,
      shown = visible(),
      all = shown.flat(),
      levels = limits.filter(({ name }) => all.length > 0 && !hidden.has(name)).map(({ value }) => value);
    const drawn = lines.filter((_, i) => shown[i].length > 0),
      totalSpan = drawn.find(({ isTotal }) => isTotal)?.interval ?? 0,
      included = totalSpan > 0 ? [0, ...levels] : levels;
    const low = all.reduce((least, point) => Math.min(least, point.low), Math.min(...included)),
      high = all.reduce((most, point) => Math.max(most, point.high), Math.max(...included));
    const values = all.length > 0 ? valueTicks(low, high, height / 56) : [];
    const left = 14 + characterWidth * Math.max(2, ...values.map((tick) => tick.label.length)); // an M is wider than a digit
    box = {
      left,
      right: width - margin.right,
      bottom: height - margin.bottom,
      low: values[0]?.at ?? 0,
      high: values.at(-1)?.at ?? 1,
    };
    barSpan = drawn.length === 1 || x(totalSpan) - x(0) >= barLeast * drawn.length ? totalSpan : 0;
    const times = timeTicks(range.from, range.to, (width - left) / 76);
    picture.setAttribute("viewBox", `0 0 ${width} ${height}`);
    picture.replaceChildren(
      s("path", {
        class: "grid",
        d: values.map((tick) => `M${left} ${Math.round(y(tick.at)) + 0.5}H${box.right}`).join(""),
      }),
      s("path", {
        class: "axis",
        d:
          `M${left} ${box.bottom + 0.5}H${box.right}` +
          times.map((tick) => `M${Math.round(x(tick.at)) + 0.5} ${box.bottom}v5`).join(""),
      }),
      s(
        "g",
        { class: "values" },
        values.map((tick) => s("text", { x: left - 8, y: y(tick.at) + 4 }, tick.label)),
      ),
      s(
        "g",
        { class: "times" },
        times.map((tick) =>
          s(
            "text",
            { x: Math.min(x(tick.at), width - (tick.label.length * characterWidth) / 2), y: height - 6 },
            tick.label,
          ),
        ),
      ),
      ...levels.map((level) => s("path", { class: "limit", d: `M${left} ${y(level)}H${box.right}` })),
      ...shown.map((points, i) =>
        s(
          "g",
          { class: `colour-${i}` },
          barSpan > 0 ? barsOf(points, x, y, lines[i], drawn) : shapesOf(points, x, y, lines[i]),
        ),
      ),
      s("text", { class: "empty", x: width / 2, y: height / 2 }, all.length === 0 && emptyText),
      overlay,
    );
    const former = selected;
    select(
      former && selectable().find(({ line, point }) => line.name === former.line.name && point.at === former.point.at),
    );
  }

  const selectable = () =>
    visible().flatMap((points, i) => (lines[i].correct ? points.map((point) => ({ line: lines[i], point })) : []));

  /** @param {{ line: Line, point: Point } | undefined} chosen */
  function select(chosen) {
    selected = chosen;
    selection.hidden = !chosen;
    const text = say(chosen ? `${chosen.line.name}, ${timeText(chosen.point.at, 1)}` : "");
    if (text.textContent !== selectedText.textContent) selectedText.replaceChildren(text);
    drawCursor();
  }

  /** A point's band counts too, so that a spike is easy to hit. @param {number} at @param {number} [top] in pixels */
  function selectNearest(at, top) {
    const distance = (/** @type {{ point: Point }} */ { point }) =>
      Math.hypot(x(point.at) - x(at), top === undefined ? 0 : Math.max(0, y(point.high) - top, top - y(point.low)));
    const [closest] = selectable().sort((a, b) => distance(a) - distance(b));
    cursor = closest?.point.at ?? cursor;
    select(closest);
  }

  // Without a cursor, the legend has the last values.
  function drawCursor() {
    const shown = visible(),
      span = range.to - range.from,
      at = cursor;
    const closest = at === null ? undefined : nearest(shown.flat(), at - barSpan / 2);
    const points = shown.map((all, i) => {
      const { latest } = lines[i],
        last = latest && all.length > 0 && latest.at <= range.to ? latest : all.at(-1),
        point = closest ? nearest(all, closest.at) : last;
      return closest &&
        point &&
        Math.abs(point.at - closest.at) >
          Math.min(span / 20, Math.max((lines[i].interval ?? 0) / 2, lines[i].pace || Infinity))
        ? undefined
        : point;
    });
    overlay.replaceChildren(
      ...(selected
        ? [s("circle", { class: "selected-mark", cx: x(selected.point.at), cy: y(selected.point.value), r: 8 })]
        : []),
      ...(at !== null && dragFrom !== null
        ? [s("path", { class: "selection", d: `M${x(dragFrom)} ${margin.top}H${x(at)}V${box.bottom}H${x(dragFrom)}Z` })]
        : []),
      ...(closest
        ? [s("path", { class: "axis", d: `M${x(closest.at + barSpan / 2)} ${margin.top}V${box.bottom}` })]
        : []),
      ...points.flatMap((point, i) =>
        point && barSpan === 0
          ? [s("circle", { class: `mark colour-${i}`, cx: x(point.at), cy: y(point.value), r: 4 })]
          : [],
      ),
    );
    time.textContent = closest
      ? timeText(closest.at, 1)
      : `${timeText(range.from, span / 10)} to ${timeText(range.to, span / 10)}`;
    points.forEach((point, i) => {
      const remark =
        lines[i].silence || (shown[i].length === 0 && !hidden.has(lines[i].name) && !isLoading ? "no data" : "");
      figures[i].replaceChildren(
        h("b", {}, point ? valueText(point.value, point.count > 1 || lines[i].isMean ? 4 : 6) : ""),
        h("small", {}, point && qualifierOf(point, lines[i], Boolean(closest))),
        h("small", { class: "silence" }, remark),
      );
    });
  }

  function drawLegend() {
    figures = lines.map(() => h("span", { class: "at-cursor" }));
    const entry = (/** @type {Line | Limit} */ { name }, /** @type {number} */ i) => {
      const toggle = h(
        "button",
        {
          type: "button",
          class: i < lines.length ? `colour-${i}` : "limit",
          "aria-pressed": String(!hidden.has(name)),
        },
        h("i", {}),
        say(name),
        figures[i],
      );
      toggle.addEventListener("click", () => {
        if (!hidden.delete(name)) hidden.add(name);
        toggle.setAttribute("aria-pressed", String(!hidden.has(name)));
        draw();
      });
      return h("li", {}, toggle);
    };
    legend.replaceChildren(...[...lines, ...limits].map(entry));
  }

  /** @param {number} from @param {number} to */
  function moveTo(from, to) {
    if (to - from >= spanLeast && from > -timeMost && to < timeMost)
      move({ from: Math.floor(from), to: Math.ceil(to) });
  }
  /** @param {number} before @param {number} after how far each end moves, in widths of the chart */
  const shift = (before, after) =>
    moveTo(range.from + (range.to - range.from) * before, range.to + (range.to - range.from) * after);
  /** @type {[string, string, () => void][]} */
  const controls = [
    ["Earlier", "back", () => shift(-0.5, -0.5)],
    ["Zoom out", "minus", () => shift(-0.5, 0.5)],
    ["Zoom in", "plus", () => shift(0.25, -0.25)],
    ["Later", "forward", () => shift(0.5, 0.5)],
    ["Reset the zoom", "reset", () => move(null)],
  ];

  // A finger moves the cursor, and a mouse also selects a range.
  area.addEventListener("pointerdown", (event) => {
    cursor = timeAt(event);
    if (event.pointerType === "mouse" && event.button === 0) dragFrom = cursor;
    area.setPointerCapture(event.pointerId);
    drawCursor();
  });
  area.addEventListener("pointermove", (event) => {
    cursor = timeAt(event);
    drawCursor();
  });
  area.addEventListener("pointerup", (event) => {
    const from = dragFrom,
      to = timeAt(event);
    dragFrom = null;
    if (from !== null && Math.abs(x(to) - x(from)) >= dragLeast) moveTo(Math.min(from, to), Math.max(from, to));
    else if (event.button === 0) selectNearest(to, event.clientY - area.getBoundingClientRect().top);
    drawCursor();
  });
  function leave() {
    cursor = dragFrom = null;
    drawCursor();
  }
  area.addEventListener("pointerleave", (event) => event.pointerType === "mouse" && leave());
  area.addEventListener("pointercancel", leave);
  area.addEventListener("blur", leave);
  area.addEventListener("dblclick", () => (select(undefined), move(null)));
  area.addEventListener("keydown", (event) => {
    if (event.key === "Escape") return (select(undefined), leave());
    if (event.key === "Enter" && cursor !== null) {
      event.preventDefault();
      selectNearest(cursor);
      return correct.focus();
    }
    const direction = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    const times = [...new Set(visible().flatMap((points) => points.map((point) => point.at + barSpan / 2)))].sort(
      (a, b) => a - b,
    );
    if (!direction || times.length === 0) return;
    const at = cursor ?? Infinity;
    cursor =
      direction < 0
        ? (times.findLast((other) => other < at) ?? times[0])
        : (times.find((other) => other > at) ?? times[times.length - 1]);
    event.preventDefault();
    drawCursor();
  });
  new ResizeObserver(() => area.isConnected && draw()).observe(area);

  const buttons = controls.map(([name, symbol, run]) =>
    h("button", { type: "button", class: "plain", "aria-label": name, title: name, onclick: run }, icon(symbol)),
  );
  return {
    area, // the picture without its controls and its legend
    element: h(
      "figure",
      { class: "time-chart" },
      h("figcaption", {}, time, h("div", { class: "zoom" }, buttons)),
      area,
      selection,
      legend,
    ),
    /**
     * @param {Line[]} newLines
     * @param {Range} newRange
     * @param {string} [activity] why the lines may be incomplete
     * @param {Limit[]} newLimits
     */
    show(newLines, { from, to }, activity, newLimits = []) {
      const names = () => JSON.stringify([...lines, ...limits].map(({ name }) => name)),
        before = names();
      lines = newLines;
      limits = newLimits;
      range = to > from ? { from, to } : { from: from - 30000, to: from + 30000 };
      emptyText = activity ?? "No readings in this range.";
      isLoading = activity !== undefined;
      if (names() !== before) drawLegend();
      draw();
    },
  };
}
