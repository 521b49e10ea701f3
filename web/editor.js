// The editor: a textarea with its colours painted behind it, so that undo, input methods and screen readers are the browser's; and
// completion.
import { h, say } from "./elements.js";
import { cql, tokens } from "./cql.js";

const offeredMost = 7;

function paint(text, wrong, language) {
  return [
    ...tokens(text, language).map((token) => {
      const hit = wrong !== null && token.at <= wrong && wrong < token.at + token.text.length;
      const kind = { comment: "comment", text: "text", digit: "digit", keyword: "keyword" }[token.kind] || "";
      return kind || hit ? h("span", { class: `${kind}${hit ? " wrong" : ""}` }, token.text) : token.text;
    }),
    "\n",
  ];
}

// names(before): what may stand at the cursor, given the text before the word, likeliest first. run(): Ctrl Enter. changed(text): the reader
// has changed it.
export function editor(text, names, run, changed) {
  const behind = h("pre", { "aria-hidden": "true" }),
    list = h("ul", { role: "listbox", id: "completions", "aria-label": "Completions", hidden: true });
  const area = h("textarea", {
    spellcheck: "false",
    autocapitalize: "off",
    autocomplete: "off",
    "aria-label": "CQL",
    "aria-autocomplete": "list",
    "aria-controls": "completions",
  });
  let wrong = null, // where the statement is wrong
    language = cql,
    offered = [],
    chosen = 0;
  area.value = text;
  const refresh = () => behind.replaceChildren(...paint(area.value, wrong, language));
  const wordBefore = () => /(?:"[^"\n]*|[\w.]*)$/.exec(area.value.slice(0, area.selectionStart))[0];
  const hide = () => {
    offered = [];
    list.hidden = true;
    area.removeAttribute("aria-activedescendant");
  };
  // Lines wrap, so the place of a character is measured behind the field.
  function placeAfter(before) {
    const mark = h("span", {}, area.value.slice(before.length) || " ");
    behind.replaceChildren(before, mark);
    const place = { top: mark.offsetTop, left: mark.offsetLeft };
    refresh();
    behind.scrollTop = area.scrollTop;
    return place;
  }
  function offer(all) {
    const word = wordBefore(),
      before = area.value.slice(0, area.selectionStart - word.length);
    const fits = (name) => name.toLowerCase().startsWith(word.toLowerCase()) && name !== word;
    offered = word.length > 1 || word.endsWith(".") || all ? [...names(before, word), ...language.keywords].filter(fits) : [];
    offered = [...new Set(offered)].slice(0, offeredMost);
    if (offered.length === 0) return hide();
    chosen = 0;
    const { top, left } = placeAfter(before);
    list.style.setProperty("--top", `${top - area.scrollTop}px`);
    list.style.setProperty("--start", `${left}px`);
    list.hidden = false;
    choose(0);
  }
  function choose(step) {
    chosen = (chosen + step + offered.length) % offered.length;
    list.replaceChildren(
      ...offered.map((name, i) =>
        h(
          "li",
          {
            role: "option",
            id: `offer-${i}`,
            "aria-selected": String(i === chosen),
            onpointerdown: (event) => {
              event.preventDefault();
              chosen = i;
              take();
            },
          },
          say(name),
        ),
      ),
    );
    area.setAttribute("aria-activedescendant", `offer-${chosen}`);
  }
  function take() {
    const at = area.selectionStart;
    area.setRangeText(offered[chosen], at - wordBefore().length, at, "end");
    hide();
    refresh();
    changed(area.value);
  }
  area.addEventListener("input", () => {
    wrong = null;
    refresh();
    offer(false);
    changed(area.value);
  });
  area.addEventListener("scroll", () => {
    behind.scrollTop = area.scrollTop;
  });
  area.addEventListener("blur", hide);
  area.addEventListener("keydown", (event) => {
    const open = offered.length > 0,
      held = event.ctrlKey || event.metaKey;
    if (event.key === "Enter" && held) {
      hide();
      run();
    } else if (event.key === " " && event.ctrlKey) offer(true);
    else if (open && event.key === "ArrowDown") choose(1);
    else if (open && event.key === "ArrowUp") choose(-1);
    else if (open && (event.key === "Enter" || event.key === "Tab")) take();
    else if (open && event.key === "Escape") hide();
    else return;
    event.preventDefault();
    event.stopPropagation();
  });
  refresh();
  return {
    element: h("div", { class: "editor" }, behind, area, list),
    text: () => area.value,
    // A text replaces the present one without taking the focus.
    setLanguage: (next, text = area.value) => {
      language = next;
      wrong = null;
      if (text !== area.value) area.value = text;
      area.setAttribute("aria-label", language.name);
      refresh();
    },
    // What is selected, or everything: { text, at }.
    chosen: () => {
      const { selectionStart: from, selectionEnd: to, value } = area;
      return to > from && value.slice(from, to).trim() ? { text: value.slice(from, to), at: from } : { text: value, at: 0 };
    },
    // As if it were typed, so that undo brings back what stood there.
    set: (next) => {
      area.focus();
      area.select();
      document.execCommand("insertText", false, next);
      hide();
    },
    // What is missing at the end is marked at the last character.
    mark: (at) => {
      wrong = at === null ? null : Math.min(at, area.value.trimEnd().length - 1);
      refresh();
    },
  };
}
