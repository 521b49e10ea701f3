// Dialogs with labelled fields, and the sections that list their results. A form stays open and shows the error if its action fails.
import { copy, dialog } from "./dialog.js";
import { button, h, notice, prose, say } from "./elements.js";
import { duration, secondsOf, sentence } from "./words.js";

/**
 * @typedef {import("./elements.js").Attributes} Attributes
 * @typedef {import("./elements.js").Child} Child
 */

let fieldsMade = 0;

/**
 * @template {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement} Control
 * @param {Child} label
 * @param {Control} control
 * @param {string} hint
 */
function labelled(label, control, hint) {
  const id = (control.id = `field-${++fieldsMade}`);
  if (hint) control.setAttribute("aria-describedby", `${id}-hint`);
  const element = h(
    "div",
    { class: "field" },
    h("label", { for: id }, label),
    control,
    hint !== "" && h("small", { id: `${id}-hint` }, hint),
  );
  return { element, control, value: () => (control.type === "password" ? control.value : control.value.trim()) };
}

/**
 * @param {Child} label
 * @param {Attributes} attributes
 */
export const textField = (label, attributes = {}, hint = "") =>
  labelled(label, h("input", { autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...attributes }), hint);

/** A time zone, with the known ones on offer. @param {string} [value] default: the browser's */
export function zoneField(value = Intl.DateTimeFormat().resolvedOptions().timeZone) {
  const field = textField("Time zone", { value, placeholder: "UTC", list: "known-zones" }),
    zones = ["UTC", ...Intl.supportedValuesOf("timeZone")].map((zone) => h("option", { value: zone }));
  field.element.append(h("datalist", { id: "known-zones" }, zones));
  return field;
}

/**
 * @param {string} label
 * @param {Attributes} attributes
 */
export const areaField = (label, attributes) =>
  labelled(label, h("textarea", { rows: 3, autocapitalize: "off", spellcheck: "false", ...attributes }), "");

/**
 * @param {string} label
 * @param {[string | number, string][]} options values and their texts
 * @param {string | number} [chosen]
 */
export const selectField = (label, options, chosen, hint = "") =>
  labelled(
    label,
    h(
      "select",
      { required: options.length === 0 },
      options.map(([value, text]) => h("option", { value, selected: value === chosen }, text)),
    ),
    hint,
  );

/**
 * @param {string} label
 * @param {number} seconds
 */
export function durationField(label, seconds, hint = "") {
  const field = textField(
    label,
    { required: true, value: duration(seconds), pattern: "0|\\d{1,9} ?[smhd]", title: "For example 30s, 5m, 2h or 7d" },
    hint,
  );
  return { ...field, seconds: () => secondsOf(field.value()) };
}

/** @param {{ value: () => string }} field with a list, separated by commas or spaces */
export const wordsOf = (field) =>
  field
    .value()
    .split(/[\s,]+/)
    .filter(Boolean);

/** Fields that few people need. They open if one is invalid. @type {(summary: string, ...fields: { element: HTMLElement }[]) => HTMLElement} */
export function folded(summary, ...fields) {
  const element = h(
    "details",
    { class: "folded" },
    h("summary", {}, summary),
    h(
      "div",
      { class: "fields below" },
      fields.map((field) => field.element),
    ),
  );
  element.addEventListener("invalid", () => (element.open = true), true);
  return element;
}

/** @param {Child} label */
export function checkField(label, checked = false) {
  const control = h("input", { type: "checkbox", checked });
  return { element: h("label", { class: "check" }, control, label), control };
}

/** @param {{ element: HTMLElement }[]} fields */
export const sideBySide = (...fields) =>
  h(
    "div",
    { class: "side-by-side" },
    fields.map((field) => field.element),
  );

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
 * Reports that an action succeeded. The node's warnings about it stay until the user closes them.
 * @param {string} outcome
 * @param {string[]} warnings
 */
export function reportDone(outcome, warnings) {
  if (warnings.length === 0) return notice(outcome);
  dialog(
    outcome,
    warnings.map((text) => h("p", { class: "warned" }, prose(sentence(text)))),
    [["Done", () => {}, "main"]],
  );
}

/**
 * A text to take elsewhere, such as a token or a command.
 * @param {string} text
 * @param {string} label of the button
 */
export const copyable = (text, label) =>
  h(
    "div",
    { class: "copyable" },
    h("pre", { class: "whole" }, text),
    button(label, () => copy(text)),
  );

/**
 * A part of a view with a list.
 * @param {string} title
 * @param {Child} about
 * @param {Child} action
 * @param {Child[]} content
 */
export const section = (title, about, action, ...content) =>
  h(
    "section",
    { class: "part", "aria-label": title },
    h("header", {}, h("div", {}, h("h2", {}, title), h("p", { class: "quiet" }, about)), action),
    content,
  );

/** An item of such a list. @type {(key: string, title: string, about: string, trouble: string | undefined, actions: Child) => HTMLElement} */
export const row = (key, title, about, trouble, actions) =>
  h(
    "li",
    { "data-key": key },
    h(
      "div",
      {},
      h("h3", {}, say(title)),
      h("p", { class: "quiet" }, say(about)),
      trouble && h("p", { class: "failed" }, prose(trouble)),
    ),
    h("div", { class: "actions" }, actions),
  );

/**
 * @param {string} name
 * @param {string} consequence
 * @param {string} verb
 * @param {() => Promise<unknown>} action
 */
export const confirmRemoval = (name, consequence, action, verb = "Remove") =>
  form([`${verb} `, say(name), "?"], [h("p", {}, consequence)], verb, action, "danger");

/**
 * Keeps a section current. An older response never replaces a newer one.
 * @template Status
 * @param {() => Promise<Status>} read
 * @param {(status: Status) => void} draw
 */
export function watch(read, draw, seconds = 3) {
  const failure = h("p", { class: "failed", role: "alert", hidden: true });
  let turn = 0,
    due = 0;
  async function refresh() {
    const mine = ++turn,
      started = performance.now();
    due = Infinity;
    const error = await read().then(
      (status) => void (mine === turn && draw(status)),
      (/** @type {Error} */ thrown) => thrown.message,
    );
    if (mine !== turn) return;
    failure.hidden = !error;
    update(failure, h("span", {}, error && prose(`Not up to date: ${error}`)));
    due = started + Math.max(seconds * 1000, Math.min(30000, 20 * (performance.now() - started))); // a slow node is asked less often
  }
  return { failure, refresh, tick: () => void (performance.now() >= due && refresh()) };
}

/**
 * Replaces the content if it has changed. The focus stays on the same control of the row with the same `data-key`.
 * @param {HTMLElement} parent
 * @param {Child[]} content
 */
export function update(parent, ...content) {
  const fresh = [...h("div", {}, content).childNodes],
    idOf = (/** @type {Element} */ control) =>
      `${control.closest("[data-key]")?.getAttribute("data-key")} ${control.textContent}`,
    focused = parent.querySelector(":focus"),
    id = focused && idOf(focused);
  if (fresh.length === parent.childNodes.length && fresh.every((node, i) => node.isEqualNode(parent.childNodes[i])))
    return;
  parent.replaceChildren(...fresh);
  for (const control of parent.querySelectorAll("a, button"))
    if (control instanceof HTMLElement && idOf(control) === id) control.focus({ preventScroll: true });
}
