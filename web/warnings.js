// The warnings of the statements behind a view. Each is shown once, and many of one kind never crowd out another kind.
import { h, prose } from "./elements.js";
import { sentence } from "./words.js";

/** @typedef {(warnings?: string[]) => void} Warn */

const alikeMost = 5,
  keptMost = 30;

/** @param {string} text */
const kindOf = (text) => text.split(/[ (]/)[0];

/** @param {(text: string) => string} worded */
export function warningList(worded = sentence) {
  const element = h("div", { class: "warnings", "aria-live": "polite", hidden: true }),
    /** @type {string[]} */
    kept = [];
  let hasMore = false,
    shown = "";
  return {
    element,
    isEmpty: () => kept.length === 0,
    /** @param {string[]} [warnings] */
    add(warnings = []) {
      for (const text of warnings.filter((one) => !kept.includes(one))) {
        const alike = kept.filter((one) => kindOf(one) === kindOf(text)).length;
        if (alike < alikeMost && kept.length < keptMost) kept.push(text);
        else hasMore = true;
      }
    },
    clear() {
      kept.length = 0;
      hasMore = false;
    },
    // An unchanged list is left alone, so that a screen reader does not repeat it at every refresh.
    show() {
      const all = hasMore ? [...kept, "There are more warnings. Select fewer series to see them."] : kept;
      if (String(all) === shown) return;
      shown = String(all);
      element.hidden = all.length === 0;
      element.replaceChildren(...all.map((text) => h("p", { class: "warned" }, prose(worded(text)))));
    },
  };
}
