// The aggregates and the groups that a chart offers.
import { isText } from "./layout.js";
import { askAbout, compare } from "./readings.js";
import { day } from "./scales.js";

/** @import { Column, Layout } from "./layout.js" */

/** @type {Map<string, string>} */
export const aggregates = new Map(
  Object.entries({
    avg: "Mean",
    min: "Minimum",
    max: "Maximum",
    sum: "Sum of readings",
    count: "Count",
    last: "Last value",
    median: "Median",
    percentile: "95th percentile",
    increase: "Increase",
  }),
);

/** Whether an aggregate accumulates over its window, so that a shorter window has less of it. @param {string} aggregate */
export const isTotal = (aggregate) => ["sum", "count", "increase"].includes(aggregate);

/**
 * The columns to group by, the likeliest first: a hub's `site`, static columns, the key, and other text if there are no static columns.
 * @type {(layout: Layout) => Column[]}
 */
export function tagsOf({ table, names, statics }) {
  const all = [...names, ...table.columns.filter(({ name }) => table.series.undecided.includes(name))];
  if (statics.length > 0) return all.toSpliced(table.series.site ? 1 : 0, 0, ...statics);
  return [...all, ...table.columns.filter((column) => column.kind === "regular" && isText(column))];
}

/**
 * The groups of the whole table, so that a silent one is listed in any range. The one without the tag is last.
 * @param {Layout} layout
 * @param {string} tag
 */
export async function listGroups(layout, tag) {
  /** @type {{ groups: { value: string | null, first_ms: number, last_ms: number, key: string[] }[] }} */
  const { groups } = await askAbout("groups", layout, { group_by: tag, to_ms: Date.now() + day });
  return groups
    .map((one) => ({
      ...one,
      name: tag ? one.value || `(${one.value === null ? "no" : "empty"} ${tag})` : "all series",
    }))
    .sort((a, b) => Number(a.value === null) - Number(b.value === null) || compare(a.name, b.name));
}
