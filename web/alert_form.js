// The dialogs that add, edit, mute and dismiss a rule for alerts.
//
// Editing a rule keeps every setting that the user leaves alone.
import { alertsPath, filterOf, levels, ruleTags } from "./alert_rules.js";
import { destinationsPath, formatFields, formats } from "./destination_form.js";
import { h, notice, say } from "./elements.js";
import { nameOf, userTables } from "./flow_forms.js";
import {
  areaField,
  checkField,
  durationField,
  folded,
  form,
  selectField,
  sideBySide,
  textField,
  zoneField,
} from "./form.js";
import { isText, layoutOf } from "./layout.js";
import { ask } from "./node.js";
import { forgetSchema } from "./schema.js";

/** @import { Alerts, Destination, Rule, SchemaTable, Tags } from "./responses.js" */

const kinds = {
  above: "Above a limit",
  below: "Below a limit",
  outside: "Outside a band",
  equals: "Equal to a text",
  not_equals: "Not equal to a text",
  silent: "Silent",
  health: "Unhealthy",
};
const hasText = (/** @type {string | undefined} */ kind) => kind === "equals" || kind === "not_equals";

// A rule's own table and column stay on offer after they were dropped, so that saving never picks others.
/** @type {(names: string[], own?: string) => [string, string][]} */
const offer = (names, own) =>
  [...new Set(own ? [own, ...names] : names)].map((text) => [text, say(text).textContent ?? ""]);

/** @type {(label: string, value?: number | null, placeholder?: string) => ReturnType<typeof textField>} */
const numberField = (label, value, placeholder) =>
  textField(label, { type: "number", step: "any", required: !placeholder, value, placeholder });
const numberIn = (/** @type {{ value: () => string }} */ field) => (field.value() ? Number(field.value()) : undefined);

/**
 * Without any destination, the fields create the first one.
 * @param {Destination[]} destinations
 * @param {string[]} [chosen]
 */
function receiverFields(destinations, chosen) {
  const marks = destinations
      .filter(({ format }) => format in formats)
      .map(({ name }, i) => ({ name, ...checkField(say(name), chosen?.includes(name) ?? i === 0) })),
    target = formatFields({}, textField("Send to this URL", { type: "url" }, "Without one, no message is sent."));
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
        : target.element,
    async save() {
      if (!target.values().url) return marks.filter(({ control }) => control.checked).map(({ name }) => name);
      await ask(destinationsPath, { name: "default", ...target.values(), replace });
      replace = true;
      return ["default"];
    },
  };
}

/**
 * The fields that depend on the table.
 * @param {SchemaTable | undefined} table
 * @param {Partial<Rule>} own the rule, if this is its table
 */
function sourceFields(table, own) {
  const layout = table && layoutOf(table, 0),
    given = new Map(filterOf(own)),
    all = table?.series.fields ?? [];
  const tags = [...new Set([...(layout ? ruleTags(layout) : []).map((tag) => tag.name), ...given.keys()])].map(
    (tag) => {
      const { element, control } = areaField(say(tag).textContent ?? "", {
        rows: given.get(tag)?.length ?? 1,
        placeholder: "Any",
      });
      control.value = given.get(tag)?.join("\n") ?? "";
      const shown = control.value; // a value may have a line break of its own
      return {
        element,
        tag,
        values: () => (control.value === shown ? (given.get(tag) ?? []) : control.value.split("\n").filter(Boolean)),
      };
    },
  );
  const hasWords = (/** @type {string} */ name) =>
      table?.columns.some((one) => one.name === name && (isText(one) || one.type === "boolean")),
    texts = all.filter(({ numbers, others }) => [...numbers, ...others].some(hasWords)).map(({ column }) => column);
  return {
    filter: h(
      "fieldset",
      { class: "tags" },
      h("legend", {}, "Only series with ", h("small", {}, "(one value on each line)")),
      tags.map((tag) => tag.element),
    ),
    number: selectField(
      "Column",
      offer(layout?.fields.map((field) => field.name) ?? [], hasText(own.kind) ? "" : own.column),
    ),
    text: selectField("Column", offer(texts, hasText(own.kind) ? own.column : "")),
    any: selectField(
      "Column",
      [
        ["", "The whole series"],
        ...offer(
          all.map(({ column }) => column),
          own.column,
        ),
      ],
      own.column,
    ),
    values() {
      const filter = tags.map(({ tag, values }) => /** @type {const} */ ([tag, values()]));
      return {
        keyspace: (table ?? own).keyspace,
        table: (table ?? own).table,
        tags: Object.fromEntries(
          filter.filter(([, values]) => values.length === 1).map(([tag, [value]]) => [tag, value]),
        ),
        tag_lists: Object.fromEntries(filter.filter(([, values]) => values.length > 1)),
      };
    },
  };
}

/**
 * Returns a function that gives the fields of a kind, and their members of the request.
 * @type {(rule: Partial<Rule>) => (kind: string, source: ReturnType<typeof sourceFields>) => { parts: HTMLElement[], values: () => Partial<Rule> }}
 */
function conditionFields(rule) {
  const limit = numberField("Limit", rule.limit),
    upper = numberField("Upper limit", rule.limit),
    lower = numberField("Lower limit", rule.lower),
    clear = numberField("Clears at", rule.clear, "The limit"),
    lowerClear = numberField("Clears at", rule.lower_clear, "The limit"),
    text = textField("Text", { required: true, value: rule.text, placeholder: "open" }),
    level = selectField("Severity", Object.entries(levels), rule.level ?? "warn");
  return (kind, source) => {
    if (kind === "health") return { parts: [level.element], values: () => ({ level: level.value() }) };
    if (kind === "silent") return { parts: [source.any.element], values: () => ({ column: source.any.control.value }) };
    if (hasText(kind))
      return {
        parts: [sideBySide(source.text, text)],
        values: () => ({ column: source.text.control.value, text: text.control.value }),
      };
    const isBand = kind === "outside",
      main = isBand ? upper : limit;
    return {
      parts: [source.number.element, sideBySide(main, clear), ...(isBand ? [sideBySide(lower, lowerClear)] : [])],
      values: () => ({
        column: source.number.control.value,
        limit: numberIn(main),
        clear: numberIn(clear),
        ...(isBand && { lower: numberIn(lower), lower_clear: numberIn(lowerClear) }),
      }),
    };
  };
}

/** @param {Partial<Rule>} start the name of the rule to edit, or the first values of a new one */
export async function alertForm(start) {
  forgetSchema();
  /** @type {Alerts} */
  const { rules, destinations } = await ask(alertsPath);
  const rule = rules.find(({ name }) => name === start.name) ?? start,
    tables = (await userTables()).filter(({ series }) => series.has_readings),
    ownTable = rule.table && `${rule.keyspace}.${rule.table}`;
  const name = textField("Name", { required: true, value: rule.name, placeholder: "freezer-warm" }),
    kind = selectField("Alert when", Object.entries(kinds), rule.kind),
    lasts = durationField("For", rule.for_seconds ?? 0),
    table = selectField("Table", offer(tables.map(nameOf), ownTable)),
    probe = checkField("Also alert when this column stops reporting"),
    silence = durationField("Silent for", 1800, "This adds a second rule, NAME-silent."),
    remind = durationField("Remind every", rule.remind_seconds ?? 0, "While an alert fires. 0 sends no reminders."),
    every = durationField("Check every", rule.every_seconds ?? 30),
    late = durationField("Ignore rows older than", rule.late_seconds ?? 3600),
    hours = textField(
      "Active hours",
      { value: rule.hours, placeholder: "All day" },
      "Such as 08:00-18:00 or 22:00-06:00.",
    ),
    zone = zoneField(rule.hours ? (rule.time_zone ?? "") : undefined),
    receivers = receiverFields(destinations, rule.to),
    subject = h("div", { class: "fields" });
  const conditionFor = conditionFields(rule),
    chosenSource = () =>
      sourceFields(
        tables.find((one) => nameOf(one) === table.value()),
        table.value() === ownTable ? rule : {},
      ),
    isHealth = () => kind.value() === "health",
    addsSilence = () => !probe.element.hidden && probe.control.checked,
    showSilence = () => (silence.element.hidden = silence.control.disabled = !addsSilence());
  let source = chosenSource(),
    condition = conditionFor(kind.value(), source),
    savedAs = rule.name; // the node may accept the first rule and reject the second
  function show() {
    condition = conditionFor(kind.value(), source);
    subject.replaceChildren(...condition.parts, ...(isHealth() ? [] : [source.filter]));
    for (const field of [table, late]) field.element.hidden = field.control.disabled = isHealth();
    if (rule.for_seconds === undefined) lasts.control.defaultValue = kind.value() === "silent" ? "30m" : "0s";
    probe.element.hidden =
      isHealth() || kind.value() === "silent" || rules.some((one) => one.name === `${rule.name}-silent`);
    showSilence();
  }
  kind.control.addEventListener("change", show);
  table.control.addEventListener("change", () => ((source = chosenSource()), show()));
  probe.control.addEventListener("change", showSilence);
  show();

  const parts = [
    !rule.name && name,
    sideBySide(kind, lasts),
    table,
    subject,
    probe,
    silence,
    receivers,
    folded("More options", hours, zone, remind, every, late),
  ];
  form(
    rule.name ? ["Edit ", say(rule.name)] : "Add an alert rule",
    parts,
    rule.name ? "Save" : "Add alert",
    async () => {
      const common = {
        every_seconds: every.seconds(),
        remind_seconds: remind.seconds(),
        ...(hours.value() && { hours: hours.value(), time_zone: zone.value() }),
        ...(!isHealth() && { ...source.values(), late_seconds: late.seconds() }),
        to: await receivers.save(),
      };
      await ask(alertsPath, {
        ...common,
        ...condition.values(),
        name: name.value(),
        replace: name.value() === savedAs,
        kind: kind.value(),
        for_seconds: lasts.seconds(),
      });
      savedAs = name.value();
      if (addsSilence())
        await ask(alertsPath, {
          ...common,
          name: `${savedAs}-silent`,
          kind: "silent",
          column: condition.values().column,
          for_seconds: silence.seconds(),
        });
      notice("Alert rule saved.");
    },
  );
}

/**
 * A choice between `first` and all series with one of an alert's tags.
 * @param {string} first
 * @param {Tags} tags
 */
function scopeField(first, tags) {
  const all = Object.entries(tags),
    { element, control } = selectField("Series", offer([first, ...all.map((tag) => `All with ${tag.join(" = ")}`)]));
  element.hidden = all.length === 0;
  return {
    element,
    tags: () => (control.selectedIndex > 0 ? Object.fromEntries([all[control.selectedIndex - 1]]) : undefined),
  };
}

/** @type {(name: string, tags?: Tags) => void} */
export function muteForm(name, tags = {}) {
  const scope = scopeField("All of this rule", tags),
    time = durationField("Mute for", 3600, "The rule is still checked, but sends no messages.");
  form(["Mute ", say(name)], [scope, time], "Mute", () =>
    ask(`${alertsPath}/mute`, { name, seconds: time.seconds(), tags: scope.tags() }),
  );
}

/** @type {(name: string, series?: string, tags?: Tags) => void} */
export function dismissForm(name, series, tags = {}) {
  const scope = scopeField("Only this one", tags);
  form(
    ["Dismiss ", say(series || `all alerts of ${name}`), "?"],
    [h("p", {}, "The rule forgets a dismissed series until it reports again."), scope],
    "Dismiss",
    () => ask(`${alertsPath}/dismiss`, { name, ...(scope.tags() ? { tags: scope.tags() } : { series }) }),
    "danger",
  );
}
