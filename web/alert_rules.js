// What a rule for alerts means, and which series an alert belongs to. Pure.
import { isText } from "./layout.js";
import { duration } from "./words.js";

/**
 * @import { Alerts, Rule, Tags } from "./responses.js"
 * @import { Layout } from "./layout.js"
 */

export const alertsPath = "/api/v1/alerts";
/** @type {Record<string, string>} */
export const levels = { note: "Any finding", warn: "A warning or worse", bad: "A serious finding" };

/** The columns by which a rule can select series. @param {Layout} layout */
export const ruleTags = ({ names, statics }) => [...names, ...statics.filter(isText)];

/** The values that a series may have, for each tag that the rule names. @type {(rule: Partial<Rule>) => [string, string[]][]} */
export const filterOf = ({ tags = {}, tag_lists = {} }) =>
  Object.entries({ ...tags, ...tag_lists }).map(([name, values]) => [name, [values].flat().map(String)]);

/** @type {(rule: Rule) => { name: string, value: number }[]} */
export function limitsOf({ name, kind, limit, lower }) {
  const sides =
    kind === "outside" ? { above: limit, below: lower } : ["above", "below"].includes(kind) ? { [kind]: limit } : {};
  return Object.entries(sides).map(([side, value]) => ({ name: `${name}: ${side} ${value}`, value: Number(value) }));
}

/** @param {Rule} rule */
export function conditionOf(rule) {
  const { kind, column, limit, for_seconds, remind_seconds } = rule,
    filter = filterOf(rule)
      .map(([name, values]) => `${name} = ${values.join(" or ")}`)
      .join(", "),
    state =
      {
        silent: "silent",
        equals: `“${rule.text}”`,
        not_equals: `not “${rule.text}”`,
        outside: `outside ${rule.lower} to ${limit}`,
      }[kind] ?? `${kind} ${limit}`,
    clears = [rule.lower_clear, rule.clear].filter((value) => typeof value === "number");
  return [
    kind === "health"
      ? `${levels[rule.level ?? "warn"]} under Health`
      : `${column || "A series"} of ${rule.keyspace}.${rule.table}${filter && ` (${filter})`} is ${state}`,
    for_seconds > 0 && ` for ${duration(for_seconds)}`,
    rule.hours && `; active ${rule.hours} (${rule.time_zone || "UTC"})`,
    clears.length > 0 && `; clears at ${clears.join(" and ")}`,
    remind_seconds && `; reminds every ${duration(remind_seconds)}`,
    ".",
  ]
    .filter(Boolean)
    .join("");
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

/** The key of an alert's series, or null if its tags are incomplete, shortened or escaped. @type {(layout: Layout, tags: Tags) => string[] | null} */
export function keyOfAlert({ table, names }, tags) {
  const key = names.map(({ name }) => (name === table.series.tag_set ? seriesKey(tags, table.series) : tags[name]));
  return key.every((value) => value !== undefined) && !tags.series_hash && !String(key).includes("\\x") ? key : null;
}

/** Whether a rule watches this field, or the whole series. @type {(rule: Rule, field: Layout["fields"][0]) => boolean} */
export const isAbout = ({ column }, field) =>
  !column || [field, ...field.numbers, ...field.others].some(({ name }) => name === column);

/**
 * A change of an alert in words. The series of a health rule is a list of codes, of which only the node and the subject are kept.
 * @type {(change: import("./responses.js").Change, rules: Rule[]) => string}
 */
export function textOfChange({ rule, series, tags, state, text }, rules) {
  const line = text.replace(/^\[\w+\] /, ""),
    start = `${rule} ${series}: `;
  if (!tags.finding || !line.startsWith(start) || !rules.some(({ name, kind }) => name === rule && kind === "health"))
    return line;
  const about = [state !== "firing" && tags.finding.replaceAll("_", " "), tags.subject, tags.node].filter(Boolean);
  return `${rule}${about.length > 0 ? ` (${about.join(", ")})` : ""}: ${line.slice(start.length)}`;
}

/**
 * The rules that fire for each series of a table, by its key as JSON, and the number of its alerts that no key was found for.
 * @type {(layout: Layout, alerts: Alerts) => { marks: Map<string, Rule[]>, unmarked: number }}
 */
export function firingIn(layout, { rules, firing }) {
  const own = rules.filter(({ keyspace, table }) => keyspace === layout.table.keyspace && table === layout.table.table),
    marks = new Map();
  let unmarked = own.reduce((sum, rule) => sum + rule.firing, 0);
  for (const { rule: name, series, tags } of firing) {
    const rule = own.find((one) => one.name === name),
      key = series !== "(evaluation)" && rule && keyOfAlert(layout, tags);
    if (!key) continue;
    marks.set(JSON.stringify(key), [...(marks.get(JSON.stringify(key)) ?? []), rule]);
    unmarked--;
  }
  return { marks, unmarked };
}
