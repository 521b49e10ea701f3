// The form that sets a table's retention. Lower limits remove rows, so the form says how the table's present data compares.
import { h, say } from "./elements.js";
import { form, reportDone, selectField, sideBySide, textField } from "./form.js";
import { ask } from "./node.js";
import { quoted } from "./words.js";

/** @typedef {[number, string, string][]} Units size, suffix in CQL, name; the largest first */

/** @type {Units} */
const ageUnits = [
  [365 * 86400, "y", "years"],
  [(365 * 86400) / 12, "mo", "months"],
  [86400, "d", "days"],
  [3600, "h", "hours"],
  [60, "m", "minutes"],
  [1, "s", "seconds"],
];
/** @type {Units} */
const sizeUnits = [
  [2 ** 30, "G", "GiB"],
  [2 ** 20, "M", "MiB"],
  [2 ** 10, "K", "KiB"],
];

/** The node rounds months up to whole days. @type {(amount: number, unit: Units[number]) => number} */
const totalOf = (amount, [size, suffix]) =>
  suffix === "mo" ? Math.ceil((amount * size) / 86400) * 86400 : amount * size;

/**
 * @param {string} label
 * @param {Units} units
 * @param {number} current 0 for no limit
 * @param {number} usual the unit to offer if there is no limit
 */
function limitField(label, units, current, usual) {
  const wanted = current || usual,
    [size] = units.find((one) => totalOf(Math.round(wanted / one[0]), one) === wanted) ?? units[units.length - 1];
  const amount = textField(label, {
      type: "number",
      min: 1,
      step: 1,
      placeholder: "no limit",
      value: current > 0 && Math.round(current / size),
    }),
    unit = selectField(
      "Unit",
      units.map(([value, , name]) => [value, name]),
      size,
    );
  return {
    element: sideBySide(amount, unit),
    value: () => totalOf(Number(amount.value()), units[unit.control.selectedIndex]),
    text: () => `${Number(amount.value())}${units[unit.control.selectedIndex][1]}`,
  };
}

/** @param {{ keyspace: string, table: string, sstable_bytes: number, oldest_write_ms: number | null, retention: { max_bytes: number, max_age_seconds: number, shared: boolean } | null }} table */
export function setRetention(table) {
  const age = limitField("Maximum age", ageUnits, table.retention?.max_age_seconds ?? 0, 86400),
    size = limitField("Maximum size per node", sizeUnits, table.retention?.max_bytes ?? 0, 2 ** 30),
    warning = h(
      "p",
      { class: "warned", role: "status", hidden: true },
      "The table already exceeds this limit. Saving deletes its oldest rows.",
    );
  const about = h(
    "p",
    {},
    "The oldest rows are removed first. A row's age counts from when it was written, not from its time column.",
    table.retention?.shared
      ? " This table shares its keyspace's limits, which ALTER KEYSPACE changes. Saving gives it limits of its own instead."
      : "",
  );
  const made = form(
    ["Retention of ", say(`${table.keyspace}.${table.table}`)],
    [about, age, size, warning],
    "Save",
    async () => {
      const limits = [
        age.value() > 0 && `'max_age': '${age.text()}'`,
        size.value() > 0 && `'max_bytes': '${size.text()}'`,
      ].filter(Boolean);
      const { warnings } = await ask("/api/v1/query", {
        text: `ALTER TABLE ${quoted(table.keyspace)}.${quoted(table.table)} WITH retention = {${limits.join(", ")}}`,
      });
      reportDone(limits.length > 0 ? "Retention saved." : "The table now keeps all rows.", warnings);
    },
  );
  made.addEventListener("input", () => {
    const isTooOld = age.value() > 0 && (table.oldest_write_ms ?? Infinity) < Date.now() - age.value() * 1000;
    warning.hidden = !isTooOld && !(size.value() > 0 && table.sstable_bytes > size.value());
  });
}
