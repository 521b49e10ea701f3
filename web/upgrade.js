// The ring's format version: a pending finalize, the nodes that block it, and the button that finalizes.
import { button, h, notice, say } from "./elements.js";
import { dialog } from "./dialog.js";
import { ask, mayManage } from "./node.js";

/**
 * @typedef {object} Format
 * @property {number} target
 * @property {boolean} pending
 * @property {string} summary
 * @property {{ message: string }[]} blockers
 */

/**
 * @param {Format} format
 * @returns {HTMLElement}
 */
export function upgradePart(format) {
  const element = h("section", { class: "upgrade" });
  /** @param {Format} shown */
  function show(shown) {
    const canFinalize = shown.pending && shown.blockers.length === 0 && mayManage();
    element.replaceChildren(
      h("h2", {}, shown.pending ? "The upgrade is not finalized" : "Version"),
      h("p", {}, say(shown.summary)),
      ...shown.blockers.map(({ message }) => h("p", {}, say(message[0].toUpperCase() + message.slice(1) + "."))),
      ...(canFinalize ? [button("Finalize the upgrade", confirm)] : []),
    );
  }
  async function finalize() {
    show((await ask("/api/v1/ring/finalize", {})).format);
    notice("The upgrade is finalized.");
  }
  function confirm() {
    const warning =
      "After this, no node can go back to the previous release, and gateways disable their previous firmware slot.";
    dialog(`Finalize format version ${format.target}?`, h("p", {}, warning), [["Finalize", finalize, "main"]]);
  }
  show(format);
  return element;
}
