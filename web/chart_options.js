// The controls for a chart's dates, grouping, aggregate and window. Options from an address count only if a control offers them.
import { aggregates, tagsOf } from "./aggregates.js";
import { dialog } from "./dialog.js";
import { h, say } from "./elements.js";
import { textField } from "./form.js";
import { linesMost } from "./plot.js";
import { day, hour, minute } from "./scales.js";

/** @typedef {{ by: string | null, aggregate: string, window: number, page: number }} Options `by` is a tag, "" for one line, or null for the chosen series */

/** @type {[number, string][]} */
const windows = [
  [0, "Automatic"],
  [minute, "1 minute"],
  [15 * minute, "15 minutes"],
  [hour, "1 hour"],
  [day, "1 day"],
];

/** As a field of the type datetime-local takes it. @param {number} at */
const localText = (at) =>
  Math.abs(at) < 2e14 ? new Date(at - new Date(at).getTimezoneOffset() * minute).toISOString().slice(0, 16) : "";

/** @type {(shown: import("./plot.js").Range, chosen: (range: import("./plot.js").Range) => unknown) => void} */
export function chooseDates(shown, chosen) {
  const limits = { type: "datetime-local", required: true, max: "9999-12-31T23:59" },
    first = textField("From", { ...limits, value: localText(shown.from) }),
    last = textField("To", { ...limits, value: localText(shown.to) });
  function show() {
    const [from, to] = [first, last].map((field) => new Date(field.value()).getTime());
    if (!(from < to)) throw new Error("The range must end after it begins. Choose a later time for “To”.");
    chosen({ from, to });
  }
  dialog("Choose dates", [first.element, last.element], [["Show", show, "main"]]);
}

/**
 * @param {import("./layout.js").Layout} layout
 * @param {boolean} hasChosen whether the address names any series
 * @param {Partial<Options>} wanted
 * @param {() => void} changed
 */
export function chartOptions(layout, hasChosen, wanted, changed) {
  /** @type {Options} */
  const options = { by: null, aggregate: "avg", window: 0, page: Math.max(0, Math.floor(Number(wanted.page)) || 0) };
  const labelled = (/** @type {string} */ label, /** @type {HTMLElement} */ input) =>
    h("div", { class: "field" }, h("label", { for: input.id }, label), input);

  /** @type {<Name extends keyof Options>(name: Name, label: string, choices: [Options[Name], string][]) => HTMLElement} */
  const select = (name, label, choices) => {
    [options[name]] = choices.find(([value]) => value === wanted[name]) ?? choices[0];
    const input = h(
      "select",
      { id: `chart-${name}` },
      choices.map(([value, text]) => h("option", { selected: value === options[name] }, say(text).textContent)),
    );
    input.addEventListener("change", () => {
      [options[name]] = choices[input.selectedIndex];
      if (name === "by") options.page = 0;
      changed();
    });
    return labelled(label, input);
  };

  /** @type {[string | null, string][]} */
  const groupings = tagsOf(layout).map(({ name }) => [name, name]);
  groupings.push(["", "All series as one"]);
  if (hasChosen) groupings.unshift([null, "No grouping"]);
  const pages = h("select", { id: "chart-page" }),
    paging = labelled("Groups", pages);
  paging.hidden = true;
  pages.addEventListener("change", () => {
    options.page = pages.selectedIndex;
    changed();
  });
  return {
    options,
    element: h(
      "div",
      { class: "tools chart-options" },
      select("by", "Group by", groupings),
      select("aggregate", "Aggregate", [...aggregates]),
      select("window", "Window", windows),
      paging,
    ),
    /** Offers these groups, as many at a time as a chart has colours, and returns the chosen ones. @type {<Group>(groups: Group[]) => Group[]} */
    pageOf(groups) {
      const labels = Array.from(
        { length: Math.ceil(groups.length / linesMost) },
        (_, i) => `${i * linesMost + 1} to ${Math.min((i + 1) * linesMost, groups.length)} of ${groups.length}`,
      );
      if (pages.textContent !== labels.join(""))
        pages.replaceChildren(...labels.map((label) => h("option", {}, label)));
      pages.selectedIndex = options.page = options.page < labels.length ? options.page : 0;
      paging.hidden = labels.length < 2;
      return groups.slice(options.page * linesMost, (options.page + 1) * linesMost);
    },
  };
}
