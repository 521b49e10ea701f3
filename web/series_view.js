// The live chart of some series of a table, or of its groups. Its address names the table, the series, the columns, the options and a chosen range.
//
// A preset range ends at the present, so that silence shows, and follows new readings. Zooming stops that.
import { aggregates, isTotal, listGroups } from "./aggregates.js";
import { alertForm } from "./alert_form.js";
import { filterOf, limitsOf } from "./alert_rules.js";
import { readLimits } from "./alerts.js";
import { chartOptions, chooseDates } from "./chart_options.js";
import { correctionForm, mayCorrect } from "./correction.js";
import { button, choice, h, heading, icon, link, prose, say } from "./elements.js";
import { watch } from "./form.js";
import { layoutOf } from "./layout.js";
import { ask, isLimited, mayManage } from "./node.js";
import { linesMost, plot } from "./plot.js";
import { openQuery } from "./query.js";
import { always, askAbout, extentOf, nameOf, readingsMost, readingsOf } from "./readings.js";
import { reportForm } from "./report.js";
import { day, hour, minute, second, timeText } from "./scales.js";
import { originalNames, tablesNamed } from "./schema.js";
import { breakable, chartPath } from "./series_list.js";
import { paceOf, paceReadings, silenceOf } from "./silence.js";
import { pinForm } from "./tile_forms.js";
import { warningList } from "./warnings.js";
import { quoted, span as spanText } from "./words.js";

/**
 * @import { Point, Range } from "./plot.js"
 * @import { Extent } from "./readings.js"
 * @import { Layout } from "./layout.js"
 * @typedef {{ points: Point[][], interval: number, rollup?: string, isPaced?: boolean }} Loaded points for each field; interval 0 means single readings
 */

/** @type {[number, string][]} */
const presets = [
  [15 * minute, "15 min"],
  [hour, "1 h"],
  [day, "1 d"],
  [7 * day, "7 d"],
  [30 * day, "30 d"],
  [365 * day, "1 y"],
  [Infinity, "All"],
];
const archiveAge = 30 * day; // readings that stopped longer ago open at their end

/** @type {(extents: Extent[]) => Extent} */
function unionOf(extents) {
  const most = (/** @type {keyof Extent} */ name, least = -Infinity) =>
    Math.max(least, ...extents.map((extent) => extent[name]));
  return {
    first: Math.min(...extents.map(({ first }) => first)),
    last: most("last"),
    newest: most("newest"),
    recent: most("recent", 0),
    pace: most("pace", 0),
  };
}

/**
 * The shortest preset that has the newest readings, or all readings if they would not fill it.
 * @param {Extent} extent
 * @param {number} end
 */
function firstSpan({ first, last, newest, recent }, end) {
  const [span] = presets.find(([length]) => length >= recent + end - newest) ?? presets[0];
  return span > presets[0][0] && Math.max(last, end) - first < span ? Infinity : span;
}

/** @param {string} path */
export async function seriesView(path) {
  /** @type {[string, string, string[][], string[], { span?: string, page?: number }?]} */
  const [keyspace, name, keys, fieldNames, wanted] = JSON.parse(path);
  const tables = await tablesNamed(keyspace, [name]),
    table = tables.get(`${quoted(keyspace)}.${quoted(name)}`),
    found = table && layoutOf(table);
  if (!found)
    return {
      element: h(
        "div",
        {},
        heading("Table not found.", say(`${keyspace}.${name}`)),
        link("tables", { class: "button" }, "All tables"),
      ),
    };
  /** @type {Layout} */
  const layout = found;
  const original = await originalNames(keyspace, name);
  const chosen = keys.slice(0, linesMost).map((key) => ({ key }));
  const controls = chartOptions(layout, chosen.length > 0, wanted ?? {}, restart),
    { options } = controls,
    zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const isGrouped = () => options.by !== null,
    isAggregated = () => isGrouped() || options.aggregate !== "avg" || options.window > 0,
    isCorrectable = () => mayCorrect(layout) && !isAggregated(),
    fieldsMost = () => (isGrouped() ? 1 : Math.floor(linesMost / chosen.length)),
    named = layout.fields.filter((field) =>
      [field, ...field.numbers].some((column) => fieldNames.includes(column.name)),
    );
  let fields = named.length > 0 ? named.slice(0, fieldsMost()) : [layout.fields[0]],
    wantedSpan = presets.find(([length]) => String(length) === wanted?.span)?.[0],
    span = wantedSpan ?? 0, // 0 until the extent is known
    turn = 0, // of loading: an earlier one stops
    isBusy = false,
    updatedAt = 0,
    checkedAt = 0, // for new readings
    took = 0,
    groupCount = 0;
  /** @type {{ name: string, value: string | null, extent: Extent, recent?: Loaded["points"] }[]} the chosen series, or the groups on this page */
  let subjects = [];
  /** @type {Range | null} */
  let zoomed = null;
  /** @type {Loaded[]} */
  let loaded = [];
  /** @type {Awaited<ReturnType<typeof readLimits>>} */
  let rules = [];
  const alerts = watch(
    () => readLimits(layout, chosen),
    (fresh) => {
      rules = fresh;
      if (!isBusy && failure.hidden && checkedAt > 0) draw();
    },
    30,
  );

  const chart = plot(`Chart of ${keyspace}.${name}`, (range) => show(span, range)),
    state = h("p", { class: "chart-state", role: "status" }),
    headline = h("h1", {}),
    atLast = h("input", { type: "checkbox", onchange: () => void show(firstSpan(extent(), end()), null) }),
    ending = h("label", { hidden: true }, atLast, " End at the last reading"),
    note = h("p", { class: "quiet chart-note" }),
    failure = h("p", { class: "failed", role: "alert", hidden: true }),
    warnings = warningList(),
    ranges = choice("range", "Time range", presets, span, (length) => {
      wantedSpan = length;
      writeAddress();
      return show(length, null);
    });

  const extent = () => unionOf(subjects.map((subject) => subject.extent));
  /** @returns {number} */
  function end() {
    const { newest } = extent();
    return atLast.checked && Number.isFinite(newest) ? newest : Math.max(Date.now(), newest);
  }

  /** @returns {Range} */
  function range() {
    const { first, last } = extent(),
      to = end();
    return (
      zoomed ?? (span === Infinity ? { from: Math.min(first, to), to: Math.max(last, to) } : { from: to - span, to })
    );
  }

  function title() {
    if (isGrouped()) return `${fields[0].name} ${options.by ? `by ${options.by}` : "of all series"}`;
    if (chosen.length === 1) return nameOf(chosen[0]);
    return `${chosen.length} series of ${layout.fields.length > 1 ? `${original[1]}: ` : ""}${fields.map((field) => field.name).join(", ")}`;
  }

  function explanation() {
    const { interval, rollup } = loaded.find((one) => one?.interval > 0) ?? { interval: 0 };
    const each = `the ${aggregates.get(options.aggregate)?.toLowerCase()} of ${interval < second ? `${interval} ms` : spanText(interval)}`;
    const sentences = [
      loaded.length > 0 &&
        `Each ${isTotal(options.aggregate) ? "value" : "point"} is ${interval === 0 ? "one reading" : isAggregated() ? each : `${each}, and the band spans its minimum and maximum`}.`,
      options.window > 0 && interval > options.window && "The range is too long for shorter windows.",
      isGrouped() && `A group covers all of the table's series${options.by ? ` with that ${options.by}` : ""}.`,
      isGrouped() &&
        options.aggregate === "sum" &&
        "This is not the total of their latest values, which a tile can show.",
      options.aggregate === "increase" && "Restarts count what flowed, and false readings are left out.",
      fields.some(({ numbers }) => numbers.some(({ type }) => type === "boolean")) && "True is 1 and false is 0.",
      rollup && `Older points come from the roll-up ${rollup}.`,
      `Times are in ${zone}.`,
      isCorrectable() && "Click a point to correct it.",
    ];
    return sentences.filter(Boolean).join(" ");
  }

  // A limit applies to single readings, so it says nothing about a sum, a count or an increase.
  function limits() {
    const inGroup = (/** @type {[string, string[]]} */ [tag, values]) =>
      tag !== options.by || subjects.some(({ value }) => value !== null && values.includes(value));
    return (isTotal(options.aggregate) ? [] : rules)
      .filter(
        (rule) =>
          fields.some((field) => [field, ...field.numbers].some((one) => one.name === rule.column)) &&
          (isGrouped() ? filterOf(rule).every(inGroup) : rule.applies),
      )
      .flatMap(limitsOf);
  }

  function pin() {
    const { from, to } = range(),
      [length] = presets.slice(0, -1).find(([preset]) => preset >= to - from) ?? [365 * day];
    pinForm(layout, isGrouped() ? [] : chosen, {
      label: title(),
      columns: fields.map((field) => field.name),
      range_seconds: length / second,
      aggregate: options.aggregate,
      window_seconds: (loaded[0]?.isPaced ? loaded[0].interval : options.window) / second,
      time_zone: zone,
      group_by: options.by ?? "",
      groups: groupCount > linesMost ? subjects.flatMap(({ value }) => value ?? []) : [],
    });
  }

  // The rule starts with the parts of the key that all lines share.
  function addAlert() {
    const shared = isGrouped()
      ? []
      : layout.names.flatMap((column, i) =>
          chosen.every(({ key }) => key[i] === chosen[0].key[i]) ? [[column.name, chosen[0].key[i]]] : [],
        );
    return alertForm({ keyspace, table: name, column: fields[0].name, tags: Object.fromEntries(shared) });
  }

  const report = () =>
    reportForm(layout, {
      chosen: isGrouped() ? [] : chosen,
      field: fields[0].name,
      aggregate: options.aggregate,
      zone,
      range: range(),
    });

  /** @type {(subject: number, field: number) => import("./plot.js").Line["correct"]} */
  const correctorOf = (i, k) => (point) => {
    const { points, interval } = loaded[i],
      neighbour = points[k].findLast(({ at }) => at < point.at) ?? points[k][1] ?? point,
      covered = { from: point.at, to: point.at + (interval || 1) };
    return correctionForm(
      layout,
      { series: chosen[i], name: fields[k].name, range: covered, usual: neighbour.value },
      restart,
    );
  };

  /** @param {string} [activity] */
  function draw(activity) {
    const nameFor = (/** @type {string} */ subject, /** @type {string} */ field) =>
      chosen.length === 1 && !isGrouped() ? field : fields.length === 1 ? subject : `${subject}: ${field}`;
    // While requests fail, the page does not know whether a series is silent.
    const silences = subjects.map((subject) => (failure.hidden ? silenceOf(subject.extent, checkedAt) : "")),
      silent = silences.filter(Boolean).length;
    const lines = subjects.flatMap((subject, i) =>
      fields.map((field, k) => ({
        name: nameFor(subject.name, field.name),
        points: loaded[i]?.points[k] ?? [],
        silence: silences[i],
        pace: subject.extent.pace,
        interval: loaded[i]?.interval,
        latest: isAggregated() || !loaded[i]?.interval ? undefined : subject.recent?.[k].at(-1),
        isMean: isAggregated() && options.aggregate === "avg",
        isTotal: isTotal(options.aggregate),
        correct: isCorrectable() ? correctorOf(i, k) : undefined,
      })),
    );
    const { from, to } = range(),
      { newest } = extent();
    const starts = isAggregated() && !activity ? lines.map(({ points }) => points[0]?.at ?? from) : []; // the first window begins before the range
    const ends =
      isTotal(options.aggregate) && !activity
        ? lines.map(({ points, interval = 0 }) => (points.at(-1)?.at ?? -Infinity) + interval)
        : []; // the last bar ends after it
    chart.show(lines, { from: Math.min(from, ...starts), to: Math.max(to, ...ends) }, activity, limits());
    const health =
      silent === subjects.length
        ? `Last reading ${timeText(newest, day)}`
        : silent > 0
          ? `Live, ${silent} silent`
          : "Live";
    const text = activity ?? (zoomed ? "Zoomed" : Number.isFinite(newest) ? health : "No current readings");
    if (state.textContent !== text) state.textContent = text;
    state.classList.toggle("is-live", text.startsWith("Live"));
    ending.hidden = !atLast.checked && (silent === 0 || silent < subjects.length);
    note.replaceChildren(say(explanation()));
  }

  /**
   * Runs `work`, which gets a function that says whether its result is still wanted.
   * @param {(isWanted: () => boolean) => Promise<void>} work
   */
  async function run(work) {
    const mine = ++turn,
      started = Date.now();
    isBusy = true;
    const error = await work(() => mine === turn && element.isConnected).then(
      () => "",
      (/** @type {Error} */ thrown) => thrown.message,
    );
    if (mine !== turn) return;
    isBusy = false;
    updatedAt = Date.now();
    took = updatedAt - started;
    warnings.show();
    failure.hidden = !error;
    failure.replaceChildren(...prose(error));
    draw(error ? "Not updating" : undefined);
  }

  /**
   * Finds the lines, and when each had its last reading.
   * @param {() => boolean} isWanted
   */
  async function loadSubjects(isWanted) {
    const now = Date.now(),
      groups = isGrouped() ? await listGroups(layout, options.by ?? "") : [],
      fresh = [];
    if (!isWanted()) return;
    // A group has the pace of the series that reported last.
    for (const { name, value, key, first_ms: first, last_ms: last } of controls.pageOf(groups)) {
      const known = subjects.find((one) => one.value === value)?.extent,
        own = known?.pace ? known : await extentOf(layout, { key });
      fresh.push({ name, value, extent: { ...own, first, last, newest: last } });
    }
    for (const [i, series] of isGrouped() ? [] : chosen.entries()) {
      const known = subjects[i]?.extent ?? (await extentOf(layout, series)),
        { times, points } = await readingsOf(layout, series, fields, { ...always, to: now + day }, paceReadings);
      fresh.push({
        name: nameOf(series),
        value: null,
        recent: points,
        extent: { ...known, first: Math.min(known.first, ...times), newest: Math.max(...times), pace: paceOf(times) },
      });
    }
    if (!isWanted()) return;
    if (fresh.some(({ value }, i) => value !== subjects[i]?.value)) loaded = [];
    subjects = fresh;
    groupCount = groups.length;
    if (checkedAt === 0) atLast.checked = Number.isFinite(extent().newest) && now - extent().newest > archiveAge;
    checkedAt = now;
    span ||= firstSpan(extent(), end());
    markRange();
  }

  /** One question for each series, or one for all groups. @param {Range} range */
  function questions({ from, to } = range()) {
    const common = {
      fields: fields.map((field) => field.name),
      from_ms: from,
      to_ms: to + 1,
      ...(isAggregated() && {
        aggregate: options.aggregate,
        window_ms: options.window,
        pace_ms: extent().pace,
        time_zone: zone,
      }),
    };
    if (!isGrouped()) return chosen.map(({ key }) => ({ ...common, key }));
    const values = subjects.flatMap(({ value }) => value ?? []), // no condition selects a missing tag
      isPaged = groupCount > linesMost && values.length === subjects.length;
    return [{ ...common, group_by: options.by, groups: isPaged ? values : [] }];
  }

  /**
   * Yields ever more of the lines of each subject that the question is about.
   * @param {object} question
   * @param {() => boolean} isWanted
   * @returns {AsyncGenerator<Loaded[]>}
   */
  async function* load(question, isWanted) {
    /** @type {{ group: string | null, field: number, points: number[][] }[]} */
    let lines = [];
    while (isWanted()) {
      const part = await askAbout("chart", layout, question),
        { window_ms: interval, rollup, rest_to_ms } = part;
      if (!isWanted()) return;
      warnings.add(part.warnings);
      lines = [...part.lines, ...lines];
      const count = interval > 0 && !isAggregated() ? 2 : 1; // a mean of several is shown with fewer digits
      yield (isGrouped() ? subjects : [{ value: null }]).map((subject) => ({
        interval,
        rollup,
        isPaced: part.follows_pace,
        points: fields.map(({ isState }, k) =>
          lines
            .flatMap(({ group, field, points }) => (group === subject.value && field === k ? points : []))
            .map(([at, value, low = value, high = value]) => ({
              at,
              value,
              low,
              high,
              count,
              isState: isState && !interval,
            })),
        ),
      }));
      if (rest_to_ms === null) return;
      question = { ...question, to_ms: rest_to_ms, window_ms: interval, rollups: [rollup] };
    }
  }

  /** @param {() => boolean} isWanted */
  async function loadAll(isWanted) {
    await loadSubjects(isWanted);
    if (!isWanted()) return;
    warnings.clear();
    /** @type {{ rollups?: Record<string, string>[] }} */
    const { rollups: all = [] } = isAggregated() || isLimited() ? {} : await ask("/api/v1/rollups").catch(() => ({})),
      rollups = all.flatMap((one) =>
        one.keyspace === keyspace && one.table === name && one.state === "up to date" ? one.into : [],
      );
    for (const [i, question] of questions().entries())
      for await (const parts of load({ ...question, rollups }, isWanted)) {
        loaded.splice(i, parts.length, ...parts);
        if (!isAggregated()) draw("Loading…");
      }
  }

  /**
   * Reads from the last point on, which may have been an unfinished bucket.
   * @param {() => boolean} isWanted
   */
  async function loadNews(isWanted) {
    await loadSubjects(isWanted);
    for (const i of chosen.keys()) {
      if (!isWanted() || !Number.isFinite(subjects[i].extent.newest)) continue;
      const known = loaded[i],
        { from } = range(),
        since = Math.max(from, ...known.points.map((points) => points.at(-1)?.at ?? from));
      const question = questions({ from: since, to: Math.max(since, subjects[i].extent.newest) })[i];
      let news = known;
      for await (const parts of load({ ...question, window_ms: known.interval }, isWanted)) [news] = parts;
      if (!isWanted()) return;
      if (news.interval !== known.interval || known.points.some((points) => points.length > 2 * readingsMost))
        return loadAll(isWanted);
      if (news === known) continue;
      known.points = known.points.map((points, k) => [
        ...points.filter(({ at }) => at >= from && at < (news.points[k][0]?.at ?? Infinity)),
        ...news.points[k],
      ]);
    }
  }

  const markRange = () =>
    ranges.querySelectorAll("input").forEach((input, i) => (input.checked = !zoomed && presets[i][0] === span));

  /**
   * @param {number} length
   * @param {Range | null} zoom
   */
  function show(length, zoom) {
    span = length;
    zoomed = zoom;
    markRange();
    headline.replaceChildren(h("span", {}, breakable(title())));
    draw("Loading…");
    return run(loadAll);
  }

  const marks = layout.fields.map((_, i) => h("input", { type: "checkbox", onchange: () => chooseField(i) }));
  function markFields() {
    marks.forEach((mark, i) => {
      mark.checked = fields.includes(layout.fields[i]);
      mark.disabled = !mark.checked && fields.length >= fieldsMost() && fieldsMost() > 1;
    });
  }
  /** @param {number} changed */
  function chooseField(changed) {
    fields = layout.fields.filter((_, i) => marks[i].checked);
    if (fieldsMost() === 1 || fields.length === 0) fields = [layout.fields[changed]];
    restart();
  }
  function restart() {
    fields = fields.slice(0, fieldsMost());
    subjects = [];
    loaded = [];
    markFields();
    writeAddress();
    show(span, zoomed);
  }
  function writeAddress() {
    const columns = fields.map((field) => field.name);
    history.replaceState(
      null,
      "",
      "#/" + chartPath(layout, chosen, columns, { ...options, span: wantedSpan?.toString() }),
    );
  }
  markFields();

  async function toQuery() {
    const plans = await Promise.all(questions().map((one) => askAbout("chart", layout, { ...one, explain: true })));
    openQuery(plans.map((plan) => plan.statements).join("\n"));
  }
  const columns = h(
    "fieldset",
    { class: "columns" },
    h("legend", { class: "hidden" }, "Columns"),
    layout.fields.map((field, i) => h("label", {}, marks[i], say(field.name))),
  );
  const element = h(
    "div",
    { class: "chart-page" },
    link(
      "tables/" + encodeURIComponent(JSON.stringify([keyspace, name])),
      { class: "crumb" },
      icon("back"),
      say(original.join(".")),
    ),
    h(
      "header",
      { class: "chart-heading" },
      headline,
      state,
      h(
        "div",
        { class: "actions" },
        mayManage() && [button("Pin to Overview…", pin), button("Add an alert…", addAlert)],
        button("Report…", report),
        button("Query", toQuery),
      ),
    ),
    h(
      "div",
      { class: "tools" },
      ranges,
      button("Dates…", () => chooseDates(range(), (dates) => show(span, dates)), "plain"),
      ending,
    ),
    failure,
    warnings.element,
    chart.element,
    controls.element,
    layout.fields.length > 1 && columns,
    note,
  );
  return {
    element,
    title: title(),
    arrived: () => (alerts.refresh(), show(span, null)),
    refresh: alerts.refresh,
    tick() {
      alerts.tick();
      // Aggregates are read whole each time, and so is a range until its warnings have gone. They rest in proportion to their cost.
      const readsAll = isAggregated() || !warnings.isEmpty();
      const pause = Math.max(
        Math.min(minute, Math.max(second, ...loaded.map(({ interval }) => interval / 20))),
        readsAll ? 10 * took : 0,
      );
      if (isBusy || zoomed || Date.now() - updatedAt < pause * (failure.hidden ? 1 : 5)) return;
      run(failure.hidden && !readsAll && loaded.length === chosen.length ? loadNews : loadAll);
    },
  };
}
