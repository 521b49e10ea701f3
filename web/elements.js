// Elements of the page, and what this browser remembers. Whatever comes from the node is hostile text: it reaches the page through
// `say` and textContent alone. No module uses innerHTML.

function fill(made, attributes, children) {
  for (const [name, value] of Object.entries(attributes || {})) {
    if (name.startsWith("on")) made.addEventListener(name.slice(2), value);
    else if (value === true) made.setAttribute(name, "");
    else if (value !== false && value !== undefined && value !== null) made.setAttribute(name, value);
  }
  made.append(...children.flat(9).filter((child) => child !== null && child !== undefined && child !== false));
  return made;
}
export const h = (name, attributes, ...children) => fill(document.createElement(name), attributes, children);
export const s = (name, attributes, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);
export const byId = (id) => document.getElementById(id);

// Characters that would hide, reorder or break the line are shown as what they are. Joiners are left alone where an emoji or a script
// needs them to be written at all.
const joined =
  "\\p{Extended_Pictographic}\\u{fe0f}\\u{1f3fb}-\\u{1f3ff}" +
  "Arabic Syriac Mongolian Devanagari Bengali Gurmukhi Gujarati Oriya Tamil Telugu Kannada Malayalam Sinhala Khmer Myanmar".replace(/(\w+) ?/g, "\\p{Script=$1}");
const hidden = "[\\u0000-\\u001f\\u007f-\\u009f\\u00ad\\u061c\\u180e\\u200b\\u200e\\u200f\\u2028-\\u202e\\u2060-\\u2069\\ufeff\\ufff9-\\ufffb]";
const unseen = new RegExp(`(${hidden}|(?<![${joined}])[\\u200c\\u200d]|[\\u200c\\u200d](?![${joined}]))`, "u");
const shown = (character) =>
  ({ "\n": "\\n", "\t": "\\t" })[character] ||
  "U+" + character.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
export function say(text) {
  const parts = String(text).split(unseen);
  return h("bdi", {}, parts.map((part, i) => (i % 2 === 0 ? part : h("span", { class: "unseen" }, shown(part)))));
}

// The node's advice marks commands with backticks. They are shown as code; everything stays text.
export const prose = (text) => String(text).split(/`([^`]+)`/).map((part, i) => (i % 2 === 0 ? part && say(part) : h("code", { class: "inline" }, say(part))));

const icons = {
  overview: "M4 4h6.5v6.5H4zM13.5 4H20v6.5h-6.5zM4 13.5h16V20H4z",
  edit: "M4 20l1-4.5L16.5 4 20 7.5 8.5 19zM14 6.5l3.5 3.5",
  health: "M3 12h4l3-7 4 14 3-7h4",
  alerts: "M4 17h16l-2-3v-4a6 6 0 0 0-12 0v4zM10 20h4",
  tables: "M4 5h16v14H4zM4 10h16M10 10v9",
  flows: "M3 7h6c4 0 2 10 6 10h6M3 17h6c4 0 2-10 6-10h6M18 4l3 3-3 3M18 14l3 3-3 3",
  backups: "M12 7v5l3 2M4 12a8 8 0 1 0 2.5-5.8M6 3v3.5h3.5",
  manual: "M12 6.5C10 5 7 4.5 3.5 5v13c3.5-.5 6.5 0 8.5 1.5 2-1.5 5-2 8.5-1.5V5C17 4.5 14 5 12 6.5v13",
  search: "M11 5a6 6 0 1 0 0 12a6 6 0 0 0 0-12zM15.5 15.5L20 20",
  close: "M6 6l12 12M18 6L6 18",
  back: "M14 6l-6 6 6 6",
  forward: "M10 6l6 6-6 6",
  plus: "M5 12h14M12 5v14",
  minus: "M5 12h14",
  reset: "M5 14.5A7.5 7.5 0 1 0 6.7 6.7L4 9.5M4 4.5v5h5",
  pause: "M9 6v12M15 6v12",
  play: "M8 5l11 7-11 7z",
  you: "M12 4a4 4 0 1 0 0 8a4 4 0 0 0 0-8zM4.5 20a7.5 7.5 0 0 1 15 0",
};
export const icon = (name) =>
  s("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" }, s("path", { d: icons[name] }));

export const link = (to, attributes, ...text) => h("a", { href: "#/" + to, ...attributes }, text);
export const button = (text, run, kind = "") => h("button", { type: "button", class: kind, onclick: run }, text);
export const heading = (title, lead, ...actions) =>
  h(
    "header",
    { class: "heading" },
    h("div", {}, h("h1", {}, title), lead && h("p", { class: "lead" }, lead)),
    actions.filter(Boolean).length > 0 && h("div", { class: "actions" }, actions),
  );

let noticeTimer = 0;
export function notice(text) {
  byId("notice").replaceChildren(h("p", {}, prose(text)));
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => byId("notice").replaceChildren(), 5000);
}

// A choice of one, as a row of words.
export const choice = (name, legend, options, chosen, change) =>
  h(
    "fieldset",
    { class: "choice" },
    h("legend", { class: "hidden" }, legend),
    options.map(([value, label]) =>
      h(
        "label",
        {},
        h("input", { type: "radio", name, checked: value === chosen, onchange: () => change(value) }),
        h("span", {}, label),
      ),
    ),
  );

let tabsMade = 0;
export function tabbed(tabs) {
  const panel = h("div", { role: "tabpanel", class: "panel" }),
    names = Object.keys(tabs),
    id = `tab-${++tabsMade}-`;
  const heads = names.map((name, i) =>
    h(
      "button",
      {
        type: "button",
        role: "tab",
        id: id + i,
        onclick: () => open(i),
        onkeydown: (event) => {
          const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
          if (step) open((i + step + names.length) % names.length, true);
        },
      },
      name,
    ),
  );
  function open(i, focus) {
    heads.forEach((head, k) => {
      head.setAttribute("aria-selected", String(k === i));
      head.tabIndex = k === i ? 0 : -1;
    });
    panel.setAttribute("aria-labelledby", id + i);
    panel.replaceChildren(tabs[names[i]]());
    if (focus) heads[i].focus();
  }
  open(0);
  return h("div", {}, h("div", { role: "tablist", class: "tabs" }, heads), panel);
}

// One of several ways to do something, each with a sentence: for a <fieldset class="cards">.
export const card = (input, name, ...words) => h("label", {}, input, h("span", {}, h("b", {}, name), words));

// The label and field of a new password. It can be looked at, as nobody is asked for it twice.
export function newPassword(label) {
  const input = h("input", {
    id: "new-password",
    name: "password",
    type: "password",
    autocomplete: "new-password",
    autocapitalize: "off",
    spellcheck: "false",
    required: true,
    minlength: 10,
    "aria-describedby": "new-password-hint",
  });
  const seen = h("input", { type: "checkbox", onchange: () => (input.type = seen.checked ? "text" : "password") });
  const hint = h("p", { class: "quiet", id: "new-password-hint" }, "Use at least ten characters, for example four words.");
  return { input, fields: [h("label", { for: "new-password" }, label), input, hint, h("label", { class: "check" }, seen, " Show password")] };
}

// Nodes behind one reverse proxy share the browser's storage, so a key includes the page's subpath.
export const storageKey = (name) => `ringlet${location.pathname.slice(0, -1)}.${name}`;

// Kept by this browser; one that keeps nothing forgets it with the page.
export function remember(name, value) {
  try {
    if (value === undefined) return JSON.parse(localStorage.getItem(storageKey(name)));
    localStorage.setItem(storageKey(name), JSON.stringify(value));
  } catch {
    return null;
  }
}

export function forget(...names) {
  try {
    for (const name of names) localStorage.removeItem(storageKey(name));
  } catch {
    // Nothing is kept.
  }
}

export function download(name, text) {
  const address = URL.createObjectURL(new Blob([text]));
  h("a", { href: address, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(address), 1000);
}
