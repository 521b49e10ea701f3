// Alerts: what is firing, the rules, their destinations, and what happened. Health, Flows and charts each show a part.
//
// Editing a rule keeps every setting that the user leaves alone.
import { button, h, heading, link, notice, prose, say, tabbed } from "./elements.js";
import { nameOf, userTables } from "./flow_forms.js";
import {
  checkField,
  confirmRemoval,
  durationField,
  folded,
  form,
  refresh,
  row,
  section,
  selectField,
  sideBySide,
  textField,
  update,
  watch,
} from "./form.js";
import { isText, layoutOf, listOf } from "./layout.js";
import { ask, mayManage } from "./node.js";
import { always, rowsInRange } from "./readings.js";
import { forgetSchema, tablesNamed } from "./schema.js";
import { chartPath } from "./series_list.js";
import { duration, many, number, when } from "./words.js";

/** @import { Alerts, Attempt, Change, Destination, Rule, Tags } from "./responses.js" */

const alertsPath = "/api/v1/alerts",
  destinationsPath = `${alertsPath}/destinations`;
/** @type {Record<string, string>} */
const formats = { json: "JSON", text: "Plain text", alertmanager: "Alertmanager" };
/** @type {Record<string, string>} */
const levels = { note: "Any finding", warn: "A warning or worse", bad: "A serious finding" };

/** @type {() => Promise<Alerts>} */
const read = () => ask(alertsPath);
const countFiring = (/** @type {Alerts} */ { rules, firing }) =>
    Math.max(
      firing.length,
      rules.reduce((sum, rule) => sum + rule.firing, 0),
    ),
  withoutState = (/** @type {string} */ text) => text.replace(/^\[\w+\] /, ""),
  firingText = (/** @type {number} */ count) =>
    `${count > 0 ? many(count, "alert is", "alerts are") : "No alert is"} firing.`;

/** The columns by which a rule can select series. @param {import("./layout.js").Layout} layout */
const ruleTags = ({ names, statics }) => [...names, ...statics.filter(isText)];

/** @param {Partial<Destination>} known with a name, the destination to replace */
function destinationForm(known) {
  const isHeartbeat = known.format === "heartbeat",
    what = isHeartbeat ? "heartbeat" : "destination";
  const name = textField("Name", { required: true, value: known.name ?? (isHeartbeat && what) }),
    url = textField("URL", { type: "url", required: true }, "It is a secret, so only its host is shown afterwards."),
    format = selectField("Format", Object.entries(formats), known.format),
    every = durationField("Request every", known.every_seconds ?? 60),
    authorization = textField("Authorization header", { type: "password", autocomplete: "new-password" }),
    ca = textField("CA certificate", { type: "file" }, "Not needed if a public CA signed the receiver's certificate.");
  const parts = [
    known.name ? h("p", {}, "Enter all settings again. Waiting messages are kept.") : name,
    url,
    isHeartbeat ? every : format,
    folded("More options", authorization, ca),
  ];
  form(
    known.name ? ["Replace ", say(known.name)] : `Add a ${what}`,
    parts,
    known.name ? "Save" : `Add ${what}`,
    async () =>
      ask(destinationsPath, {
        name: name.value(),
        replace: Boolean(known.name),
        url: url.value(),
        ...(isHeartbeat ? { format: what, every_seconds: every.seconds() } : { format: format.value() }),
        authorization: authorization.value() || undefined,
        ca: await ca.control.files?.[0]?.text(),
      }),
  );
}

/**
 * Without any destination, the fields create the first one.
 * @param {Destination[]} destinations
 * @param {string[]} [chosen]
 */
function receiverFields(destinations, chosen) {
  const marks = destinations
      .filter(({ format }) => format in formats)
      .map(({ name }, i) => ({ name, ...checkField(say(name), chosen?.includes(name) ?? i === 0) })),
    url = textField("Send to this URL", { type: "url" }, "Without one, no message is sent."),
    format = selectField("Format", Object.entries(formats));
  let replace = false; // after the node has rejected the rule
  return {
    element:
      marks.length > 0
        ? h(
            "fieldset",
            { class: "columns" },
            h("legend", {}, "Send to"),
            marks.map((mark) => mark.element),
          )
        : sideBySide(url, format),
    async save() {
      if (!url.value()) return marks.filter(({ control }) => control.checked).map(({ name }) => name);
      await ask(destinationsPath, { name: "default", url: url.value(), format: format.value(), replace });
      replace = true;
      return ["default"];
    },
  };
}

/** @param {Partial<Rule>} start the name of the rule to edit, or the first values of a new one */
export async function alertForm(start) {
  forgetSchema();
  const { rules, destinations } = await read();
  const rule = rules.find(({ name }) => name === start.name) ?? start,
    tables = (await userTables()).filter(({ series }) => series.has_readings);
  // A rule's own table and column stay on offer after they were dropped, so that saving never picks others.
  /** @type {(names: string[], own?: string) => [string, string][]} */
  const offer = (names, own) =>
    [...new Set(own ? [own, ...names] : names)].map((text) => [text, say(text).textContent ?? ""]);
  const ownTable = rule.table && `${rule.keyspace}.${rule.table}`,
    kinds = { above: "Above a limit", below: "Below a limit", silent: "Silent", health: "Unhealthy" };
  const name = textField("Name", { required: true, value: rule.name, placeholder: "freezer-warm" }),
    kind = selectField("Alert when", Object.entries(kinds), rule.kind),
    lasts = durationField("For", rule.for_seconds ?? 0),
    table = selectField("Table", offer(tables.map(nameOf), ownTable)),
    limit = textField("Limit", { type: "number", step: "any", required: true, value: rule.limit }),
    clear = textField("Clears at", { type: "number", step: "any", value: rule.clear, placeholder: "The limit" }),
    level = selectField("Severity", Object.entries(levels), rule.level ?? "warn"),
    every = durationField("Check every", rule.every_seconds ?? 30),
    late = durationField("Ignore rows older than", rule.late_seconds ?? 3600),
    receivers = receiverFields(destinations, rule.to),
    subject = h("div", { class: "fields" });

  function tableFields() {
    const found = tables.find((one) => nameOf(one) === table.value()),
      layout = found && layoutOf(found, 0),
      own = table.value() === ownTable ? rule : {},
      given = new Map(Object.entries(own.tags ?? {}));
    const names = new Set([...(layout ? ruleTags(layout) : []).map((tag) => tag.name), ...given.keys()]);
    const tags = [...names].map((tag) => {
      const field = textField(say(tag), { value: given.get(tag), placeholder: "Any" }),
        shown = field.control.value; // an input drops line breaks
      return {
        ...field,
        entry: () => [tag, field.control.value === shown ? given.get(tag) : field.control.value || undefined],
      };
    });
    return {
      place: found ?? own,
      tags,
      column: selectField("Column", offer(layout?.fields.map((field) => field.name) ?? [], own.column)),
    };
  }
  let source = tableFields();
  const isHealth = () => kind.value() === "health",
    hasLimit = () => !isHealth() && kind.value() !== "silent";
  function show() {
    const filter = h(
      "fieldset",
      { class: "tags" },
      h("legend", {}, "Only series with"),
      source.tags.map((tag) => tag.element),
    );
    subject.replaceChildren(
      ...(isHealth()
        ? [level.element]
        : hasLimit()
          ? [source.column.element, sideBySide(limit, clear), filter]
          : [filter]),
    );
    for (const field of [table, late]) field.element.hidden = field.control.disabled = isHealth();
    if (rule.for_seconds === undefined) lasts.control.defaultValue = kind.value() === "silent" ? "30m" : "0s";
  }
  kind.control.addEventListener("change", show);
  table.control.addEventListener("change", () => ((source = tableFields()), show()));
  show();

  const parts = [
    !rule.name && name,
    sideBySide(kind, lasts),
    table,
    subject,
    receivers,
    folded("More options", every, late),
  ];
  form(
    rule.name ? ["Edit ", say(rule.name)] : "Add an alert rule",
    parts,
    rule.name ? "Save" : "Add alert",
    async () => {
      const { place, tags, column } = source;
      await ask(alertsPath, {
        name: name.value(),
        replace: Boolean(rule.name),
        kind: kind.value(),
        for_seconds: lasts.seconds(),
        every_seconds: every.seconds(),
        ...(isHealth()
          ? { level: level.value() }
          : {
              keyspace: place.keyspace,
              table: place.table,
              tags: Object.fromEntries(tags.map((tag) => tag.entry())),
              late_seconds: late.seconds(),
            }),
        ...(hasLimit() && {
          column: column.control.value,
          limit: Number(limit.value()),
          clear: clear.value() ? Number(clear.value()) : undefined,
        }),
        to: await receivers.save(),
      });
      notice("Alert rule saved.");
    },
  );
}

/** @param {string} name */
function muteForm(name) {
  const time = durationField("Mute for", 3600, "The rule is still checked, but sends no messages.");
  form(["Mute ", say(name)], [time], "Mute", () => ask(`${alertsPath}/mute`, { name, seconds: time.seconds() }));
}

/** @param {Rule} rule */
function conditionOf({ kind, keyspace, table, tags = {}, column, limit, clear, level, for_seconds }) {
  const filter = Object.entries(tags)
      .map((tag) => tag.join(" = "))
      .join(" and "),
    source = `${keyspace}.${table}${filter && ` (${filter})`}`;
  const what =
    kind === "health"
      ? `${levels[/** @type {string} */ (level)]} under Health`
      : kind === "silent"
        ? `A series of ${source} is silent`
        : `${column} of ${source} is ${kind} ${limit}`;
  return `${what}${for_seconds > 0 ? ` for ${duration(for_seconds)}` : ""}${typeof clear === "number" ? `; clears at ${clear}` : ""}.`;
}

/** An alert has the tags of line protocol one by one; this joins them again. @type {(tags: Tags, description: import("./responses.js").SeriesDescription) => string} */
function seriesKey(tags, { key, tag_set }) {
  const own = Object.entries(tags)
    .filter(([name]) => name === tag_set || !key.includes(name))
    .map(([name, value]) => [name.replace(/::tag$/, ""), value]);
  if (own.length === 1 && own[0][0] === tag_set) return own[0][1];
  return (
    own
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map((tag) => tag.map((text) => text.replace(/[ ,=]/g, "\\$&")).join("="))
      .join() || "-"
  );
}

/** Opens the series' chart, or its table if the tags are incomplete, shortened or escaped. @type {(rule: Rule, tags: Tags) => Promise<void>} */
async function openChart({ keyspace, table, column }, tags) {
  const [found] = (await tablesNamed(/** @type {string} */ (keyspace), [/** @type {string} */ (table)])).values(),
    layout = found && layoutOf(found),
    key = layout?.names.map(({ name }) => (name === found.series.tag_set ? seriesKey(tags, found.series) : tags[name]));
  location.hash =
    "#/" +
    (layout && key?.every((value) => value !== undefined) && !tags.series_hash && !String(key).includes("\\x")
      ? chartPath(layout, [{ key }], [/** @type {string} */ (column)])
      : "tables/" + encodeURIComponent(JSON.stringify([keyspace, table])));
}

const muteButton = (/** @type {Rule} */ { name, muted_until_ms }) =>
  muted_until_ms
    ? button("Unmute", () => ask(`${alertsPath}/mute`, { name, seconds: 0 }).then(refresh))
    : button("Mute…", () => muteForm(name), "plain");

/** @type {(name: string, series?: string) => unknown} */
const dismiss = (name, series) =>
  confirmRemoval(
    series || `all alerts of ${name}`,
    "The rule forgets a dismissed series until it reports again.",
    () => ask(`${alertsPath}/dismiss`, { name, series }),
    "Dismiss",
  );

/** @type {(alerts: Change[], rules: Rule[]) => HTMLElement[]} */
const firingRows = (alerts, rules) =>
  alerts.map(({ rule: name, series, tags, text, since_ms, time_ms }) => {
    const rule = rules.find((one) => one.name === name),
      isSeries = Boolean(rule?.table) && series !== "(evaluation)";
    return row(
      `${name} ${series}`,
      withoutState(text),
      `Since ${when(since_ms ?? time_ms)}${rule?.muted_until_ms ? `, muted until ${when(rule.muted_until_ms)}` : ""}.`,
      "",
      rule && [
        isSeries && button("Chart", () => openChart(rule, tags), "plain"),
        mayManage() && [muteButton(rule), isSeries && button("Dismiss…", () => dismiss(name, series), "plain")],
      ],
    );
  });

/** @param {Rule} rule */
function ruleRow(rule) {
  const { name, to, firing, pending, error, evaluated_ms, muted_until_ms } = rule;
  const counts = [firing > 0 && `${number(firing)} firing`, pending > 0 && `${number(pending)} pending`]
      .filter(Boolean)
      .join(", "),
    state = error ? "cannot be checked" : counts || (evaluated_ms ? "normal" : "not checked yet");
  const about = [
    conditionOf(rule),
    muted_until_ms
      ? `Muted until ${when(muted_until_ms)}.`
      : to.length > 0
        ? `Sends to ${to.join(", ")}.`
        : "It has no destination.",
    evaluated_ms ? `Checked ${rule.table ? `${number(rule.series)} series ` : ""}at ${when(evaluated_ms)}.` : "",
  ];
  return row(
    name,
    `${name}: ${state}`,
    about.join(" "),
    error,
    mayManage() && [
      firing > 1 && rule.table && button("Dismiss all…", () => dismiss(name), "plain"),
      muteButton(rule),
      button("Edit…", () => alertForm({ name }), "plain"),
      button(
        "Remove…",
        () => confirmRemoval(name, "Its history stays.", () => ask(alertsPath, { name }, "DELETE")),
        "plain",
      ),
    ],
  );
}

const outcomeOf = (/** @type {Attempt} */ { delivered, changes, status, took_ms, error }) =>
  delivered
    ? `Delivered${changes > 0 ? ` ${many(changes, "change")}` : ""} in ${number(took_ms)} ms (HTTP ${status}).`
    : `Failed: ${error}`;

/** @param {Destination} destination */
function destinationRow(destination) {
  const {
    name,
    url,
    format,
    paused,
    attempts: [last],
  } = destination;
  const about =
    format in formats
      ? `${formats[format]} to ${url}. Changes: ${number(destination.delivered)} delivered, ${number(destination.waiting)} waiting, ${number(destination.dropped)} dropped.`
      : `Heartbeat to ${url} every ${duration(destination.every_seconds)}.`;
  async function test() {
    notice("Sending a test message…");
    notice(outcomeOf(await ask(`${destinationsPath}/test`, { name })));
    refresh();
  }
  return row(
    name,
    `${name}: ${paused ? "paused" : !last ? "ready" : last.delivered ? "working" : "failing"}`,
    about,
    last?.error,
    [
      button("Test", test),
      button(
        paused ? "Resume" : "Pause",
        () => ask(`${destinationsPath}/pause`, { name, paused: !paused }).then(refresh),
        paused ? "" : "plain",
      ),
      button("Replace…", () => destinationForm(destination), "plain"),
      button(
        "Remove…",
        () => confirmRemoval(name, "Nothing more is sent to it.", () => ask(destinationsPath, { name }, "DELETE")),
        "plain",
      ),
    ],
  );
}

/** @type {(list: HTMLElement) => HTMLElement} */
const rulesSection = (list) =>
  section(
    "Alert rules",
    "A rule reports a value beyond a limit, a silent series or a health finding.",
    mayManage() && button("Add an alert…", () => alertForm({})),
    list,
  );

export function alertRulesPart() {
  const list = h("ul", { class: "rows" }),
    watcher = watch(read, ({ rules }) => update(list, rules.map(ruleRow)), 5);
  watcher.refresh();
  return { ...watcher, element: h("div", {}, rulesSection(list), watcher.failure) };
}

/** The newest alerts, for the first page. */
export function firingPart() {
  const element = h("section", { class: "part firing", "aria-label": "Firing alerts", hidden: true });
  const watcher = watch(
    read,
    (status) => {
      element.hidden = status.firing.length === 0;
      const top = h(
        "header",
        {},
        h("div", {}, h("h2", {}, firingText(countFiring(status)))),
        link("alerts", { class: "button" }, "All alerts"),
      );
      update(element, top, h("ul", { class: "rows" }, firingRows(status.firing.slice(0, 3), status.rules)));
    },
    5,
  );
  watcher.refresh();
  return { ...watcher, element };
}

/**
 * The limits of a table's rules. `applies` says whether a rule covers one of these series.
 * @param {import("./layout.js").Layout} layout
 * @param {import("./readings.js").Series[]} chosen
 */
export async function readLimits(layout, chosen) {
  const rules = (await read()).rules.filter(
      ({ keyspace, table, column }) => column && keyspace === layout.table.keyspace && table === layout.table.table,
    ),
    names = ruleTags(layout).map(({ name }) => name),
    needsRows = rules.some(({ tags = {} }) => names.slice(layout.names.length).some((name) => name in tags)),
    known = chosen.map(({ key }) => key);
  for (const [i, series] of needsRows ? chosen.entries() : []) {
    const [row] = await rowsInRange(layout, series, [listOf(ruleTags(layout))], always, 1);
    if (row) known[i] = row.slice(1);
  }
  return rules.map((rule) => ({
    ...rule,
    applies: known.some((values) =>
      Object.entries(rule.tags ?? {}).every(([name, value]) => values[names.indexOf(name)] === value),
    ),
  }));
}

/** @type {(list: HTMLElement, lines: [number, string, import("./elements.js").Child][]) => void} */
const showLog = (list, lines) =>
  update(
    list,
    lines.map(([at, label, text]) =>
      h("li", {}, h("time", {}, when(at, true)), h("b", {}, say(label)), h("span", {}, text)),
    ),
    lines.length === 0 && h("li", { class: "quiet" }, "Nothing yet."),
  );

export async function alertsView() {
  const [firing, rules, destinations, history, attempts] = ["rows", "rows", "rows", "log", "log"].map((kind) =>
      h("ul", { class: kind }),
    ),
    title = h("span", {}, "Alerts"),
    most = { firing: 10, history: 40 },
    moreFiring = button("More alerts", () => ((most.firing *= 5), refresh())),
    older = button("Older changes", () => ((most.history *= 5), refresh())),
    top = h("section", { class: "part firing", "aria-label": "Firing alerts", hidden: true }, firing, moreFiring);
  const present = watch(read, (status) => {
    title.textContent = status.rules.length > 0 ? firingText(countFiring(status)) : "Alerts";
    top.hidden = status.firing.length === 0;
    moreFiring.hidden = status.firing.length <= most.firing;
    update(firing, firingRows(status.firing.slice(0, most.firing), status.rules));
    update(rules, status.rules.map(ruleRow));
    update(destinations, status.destinations.map(destinationRow));
    const all = status.destinations.flatMap(({ name, attempts: own }) => own.map((attempt) => ({ name, ...attempt })));
    showLog(
      attempts,
      all
        .sort((a, b) => b.time_ms - a.time_ms)
        .map((attempt) => [attempt.time_ms, attempt.name, prose(outcomeOf(attempt))]),
    );
  });
  const past = watch(
    () => ask(`${alertsPath}/history?limit=${Math.min(1000, most.history)}`),
    (/** @type {{ history: Change[] }} */ { history: changes }) => {
      older.hidden = changes.length < most.history || most.history >= 1000;
      showLog(
        history,
        changes.map(({ time_ms, state, muted, text }) => [
          time_ms,
          muted ? `${state}, muted` : state,
          say(withoutState(text)),
        ]),
      );
    },
  );
  older.hidden = true;
  past.refresh();
  await present.refresh();
  const adders = [
    button("Add a destination…", () => destinationForm({})),
    button("Add a heartbeat…", () => destinationForm({ format: "heartbeat" })),
  ];
  return {
    element: h(
      "div",
      {},
      heading(title, null, link("manual/alerts", { class: "button" }, "Read more")),
      present.failure,
      h("h2", { class: "hidden" }, "Firing"),
      top,
      rulesSection(rules),
      mayManage() &&
        section(
          "Destinations",
          "Messages go to a URL. A heartbeat is requested while the node is healthy, so that an outside service notices a dead node.",
          adders,
          destinations,
        ),
      tabbed({
        History: () => h("div", {}, past.failure, history, older),
        ...(mayManage() && { "Delivery attempts": () => attempts }),
      }),
    ),
    tick: () => (present.tick(), past.tick()),
    refresh: () => (present.refresh(), past.refresh()),
  };
}
