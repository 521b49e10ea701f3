// Alerts: what is firing, the rules, their destinations, and what happened. Other views each show a part.
import { alertForm, dismissForm, muteForm } from "./alert_form.js";
import { alertsPath, conditionOf, filterOf, keyOfAlert, ruleTags, textOfChange } from "./alert_rules.js";
import { destinationForm, destinationsPath, formats } from "./destination_form.js";
import { button, h, heading, link, notice, prose, say, tabbed } from "./elements.js";
import { confirmRemoval, refresh, row, section, update, watch } from "./form.js";
import { layoutOf } from "./layout.js";
import { ask, isLimited, mayManage, mayMute } from "./node.js";
import { always, rowsInRange } from "./readings.js";
import { tablesNamed } from "./schema.js";
import { chartPath } from "./series_list.js";
import { duration, many, number, when } from "./words.js";

/** @import { Alerts, Attempt, Change, Destination, Rule, Tags } from "./responses.js" */

/** @type {() => Promise<Alerts>} */
const read = () => ask(alertsPath);
const countFiring = (/** @type {Alerts} */ { rules, firing }) =>
    Math.max(
      firing.length,
      rules.reduce((sum, rule) => sum + rule.firing, 0),
    ),
  firingText = (/** @type {number} */ count) =>
    `${count > 0 ? many(count, "alert is", "alerts are") : "No alert is"} firing.`;

/** Opens the series' chart, or its table if the tags are incomplete, shortened or escaped. @type {(rule: Rule, tags: Tags) => Promise<void>} */
async function openChart({ keyspace, table, column }, tags) {
  const [found] = (await tablesNamed(/** @type {string} */ (keyspace), [/** @type {string} */ (table)])).values(),
    layout = found && layoutOf(found),
    key = layout && keyOfAlert(layout, tags);
  location.hash =
    "#/" +
    (layout && key
      ? chartPath(layout, [{ key }], [/** @type {string} */ (column)])
      : "tables/" + encodeURIComponent(JSON.stringify([keyspace, table])));
}

/** The rule's mutes, or only those that cover a series. @type {(rule: Rule, series?: Tags) => { tags: Tags, until_ms: number }[]} */
const mutesOf = ({ muted_until_ms, mutes = [] }, series) => [
  ...(muted_until_ms ? [{ tags: {}, until_ms: muted_until_ms }] : []),
  ...mutes.filter(({ tags }) => !series || Object.entries(tags).every(([name, value]) => series[name] === value)),
];

/** @type {(rule: Rule, series?: Tags) => import("./elements.js").Child} */
function muteButtons(rule, series) {
  const mutes = mutesOf(rule, series);
  async function unmute() {
    for (const { tags } of mutes) await ask(`${alertsPath}/mute`, { name: rule.name, seconds: 0, tags });
    refresh();
  }
  return [
    mutes.length > 0 && button("Unmute", unmute),
    mutesOf(rule, series ?? {}).length === 0 && button("Mute…", () => muteForm(rule.name, series), "plain"),
  ];
}

/** @type {(alerts: Change[], rules: Rule[]) => HTMLElement[]} */
const firingRows = (alerts, rules) =>
  alerts.map((alert) => {
    const { rule: name, series, tags, since_ms, time_ms } = alert,
      rule = rules.find((one) => one.name === name),
      [mute] = rule ? mutesOf(rule, tags) : [],
      isSeries = Boolean(rule?.table) && series !== "(evaluation)";
    return row(
      `${name} ${series}`,
      textOfChange(alert, rules),
      `Since ${when(since_ms ?? time_ms)}${mute ? `, muted until ${when(mute.until_ms)}` : ""}.`,
      "",
      rule && [
        isSeries && button("Chart", () => openChart(rule, tags), "plain"),
        mayMute() && muteButtons(rule, tags),
        mayManage() && isSeries && button("Dismiss…", () => dismissForm(name, series, tags), "plain"),
      ],
    );
  });

/** @param {Rule} rule */
function ruleRow(rule) {
  const { name, to, firing, pending, error, evaluated_ms, muted_until_ms, mutes = [], skipped_rows } = rule;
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
        : isLimited()
          ? ""
          : "It has no destination.",
    ...mutes.map(
      ({ tags, until_ms }) =>
        `Muted for ${Object.entries(tags)
          .map((tag) => tag.join(" = "))
          .join(", ")} until ${when(until_ms)}.`,
    ),
    rule.ignores_hours ? "It is active all day, because the node's clock is not trusted." : "",
    skipped_rows ? `Skipped ${many(skipped_rows, "late row")}.` : "",
    evaluated_ms
      ? `Checked ${rule.table && !isLimited() ? `${number(rule.series)} series ` : ""}at ${when(evaluated_ms)}.`
      : "",
  ];
  return row(
    name,
    `${name}: ${state}`,
    about.filter(Boolean).join(" "),
    error,
    mayManage()
      ? [
          firing > 1 && rule.table && button("Dismiss all…", () => dismissForm(name), "plain"),
          muteButtons(rule),
          button("Edit…", () => alertForm({ name }), "plain"),
          button(
            "Remove…",
            () => confirmRemoval(name, "Its history stays.", () => ask(alertsPath, { name }, "DELETE")),
            "plain",
          ),
        ]
      : mayMute() && muteButtons(rule),
  );
}

const outcomeOf = (/** @type {Attempt} */ { delivered, changes, status, took_ms, error }) =>
  delivered
    ? `Delivered${changes > 0 ? ` ${many(changes, "change")}` : ""} in ${number(took_ms)} ms (status ${status}).`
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
      ? `${formats[format]} to ${destination.mail_to?.length ? `${destination.mail_to.join(", ")} through ` : ""}${url}. Changes: ${number(destination.delivered)} delivered, ${number(destination.waiting)} waiting, ${number(destination.dropped)} dropped.`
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
    "A rule reports a value beyond a limit, a text such as “open”, silence or a health finding.",
    mayManage() && button("Add an alert…", () => alertForm({})),
    list,
  );

/** One line for the pages that the console opens on, which says how many alerts are firing. */
export function firingStrip() {
  const element = h("p", { class: "firing-strip", hidden: true });
  /** @type {Alerts | null} */
  let known = null;
  const watcher = watch(
    read,
    (status) => {
      known = status;
      element.hidden = countFiring(status) === 0;
      update(element, link("alerts", {}, firingText(countFiring(status))));
    },
    5,
  );
  return { ...watcher, element, status: () => known };
}

/** The newest alerts, for Health. */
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
    needsRows = rules.flatMap(filterOf).some(([name]) => names.includes(name, layout.names.length)),
    known = chosen.map(({ key }) => key);
  for (const [i, series] of needsRows ? chosen.entries() : []) {
    const [row] = await rowsInRange(layout, series, always, 1, { columns: names });
    if (row) [, ...known[i]] = row;
  }
  return rules.map((rule) => ({
    ...rule,
    applies: known.some((values) =>
      filterOf(rule).every(([name, wanted]) => wanted.includes(values[names.indexOf(name)])),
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
  /** @type {Rule[]} */
  let knownRules = [];
  const present = watch(read, (status) => {
    knownRules = status.rules;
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
        changes.map((change) => [
          change.time_ms,
          change.muted ? `${change.state}, muted` : change.state,
          say(textOfChange(change, knownRules)),
        ]),
      );
    },
  );
  older.hidden = true;
  await present.refresh();
  past.refresh();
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
          "Messages go to e-mail, a chat or any URL. A heartbeat is requested while the node is healthy, so that an outside service notices a dead node.",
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
