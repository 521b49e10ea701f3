// Dialogs with labelled fields, and the parts that their results share. A form stays open and shows the error if its action fails.
import { copy, dialog } from "./dialog.js";
import { button, h, say } from "./elements.js";

/**
 * @typedef {import("./elements.js").Attributes} Attributes
 * @typedef {import("./elements.js").Child} Child
 */

let fieldsMade = 0;

/**
 * @template {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement} Control
 * @param {string} label
 * @param {Control} control
 * @param {string} hint
 */
function labelled(label, control, hint) {
  const id = (control.id = `field-${++fieldsMade}`);
  if (hint) control.setAttribute("aria-describedby", `${id}-hint`);
  const element = h("div", { class: "field" }, h("label", { for: id }, label), control, hint !== "" && h("small", { id: `${id}-hint` }, hint));
  return { element, control, value: () => (control.type === "password" ? control.value : control.value.trim()) };
}

/**
 * @param {string} label
 * @param {Attributes} attributes
 */
export const textField = (label, attributes = {}, hint = "") =>
  labelled(label, h("input", { autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...attributes }), hint);

/**
 * @param {string} label
 * @param {Attributes} attributes
 */
export const areaField = (label, attributes) => labelled(label, h("textarea", { rows: 3, autocapitalize: "off", spellcheck: "false", ...attributes }), "");

/**
 * @param {string} label
 * @param {[string | number, string][]} options values and their texts
 * @param {string | number} [chosen]
 */
export const selectField = (label, options, chosen, hint = "") =>
  labelled(label, h("select", { required: options.length === 0 }, options.map(([value, text]) => h("option", { value, selected: value === chosen }, text))), hint);

/** @param {Child} label */
export function checkField(label, checked = false) {
  const control = h("input", { type: "checkbox", checked });
  return { element: h("label", { class: "check" }, control, label), control };
}

/** @param {{ element: HTMLElement }[]} fields */
export const sideBySide = (...fields) => h("div", { class: "side-by-side" }, fields.map((field) => field.element));

export const refresh = () => document.dispatchEvent(new Event("refresh"));

/**
 * Shows the view again after `action`, unless that returns false to keep the form open.
 * @param {Child} title
 * @param {(Child | { element: HTMLElement })[]} parts
 * @param {string} label of the button
 * @param {() => Promise<unknown>} action
 */
export function form(title, parts, label, action, kind = "main") {
  const content = parts.map((part) => (part instanceof Object && "element" in part ? part.element : part));
  return dialog(title, content, [[label, async () => (await action()) !== false && refresh(), kind]]);
}

/**
 * A text to take elsewhere, such as a token or a command.
 * @param {string} text
 * @param {string} label of the button
 */
export const copyable = (text, label) => h("div", { class: "copyable" }, h("pre", { class: "whole" }, text), button(label, () => copy(text)));

/**
 * A part of a view with a list.
 * @param {string} title
 * @param {Child} about
 * @param {Child} action
 * @param {Child[]} content
 */
export const section = (title, about, action, ...content) =>
  h("section", { class: "part", "aria-label": title }, h("header", {}, h("div", {}, h("h2", {}, title), h("p", { class: "quiet" }, about)), action), content);

/**
 * @param {string} name
 * @param {string} consequence
 * @param {string} verb
 * @param {() => Promise<unknown>} action
 */
export const confirmRemoval = (name, consequence, action, verb = "Remove") => form([`${verb} `, say(name), "?"], [h("p", {}, consequence)], verb, action, "danger");
