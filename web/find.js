// Find or do anything (Ctrl K), and the list of all keys.
import { h, say } from "./elements.js";
import { dialog } from "./dialog.js";
import { schema } from "./schema.js";

// views: the keys and names of those that the reader has.
export const keys = (views) =>
  dialog(
    "Keyboard shortcuts",
    h(
      "dl",
      { class: "keys" },
      [
        ["Ctrl K", "search views, tables, actions and the manual"],
        ["/", "search in this view"],
        [`G then ${views.map(([key]) => key).join(" ")}`, `go to ${views.map(([, name]) => name).join(", ")}`],
        ["Ctrl Enter", "run the selection, or all statements"],
        ["Ctrl Space", "complete the word"],
        ["Left, Right", "in a chart: move through time"],
        ["Arrows, Enter", "in results: move between cells; show the full value"],
        ["Esc", "close, or return to the current time"],
        ["?", "show this list"],
      ].map(([key, text]) => h("div", {}, h("dt", {}, h("kbd", {}, key)), h("dd", {}, text))),
    ),
  );

// actions: [[name, kind, run], ...]; tables join them when the node has told them.
export function find(actions) {
  if (document.querySelector("dialog[open]")) return;
  const list = h("ul", { role: "listbox", id: "found", "aria-label": "Results" });
  const input = h("input", {
    type: "text",
    role: "combobox",
    "aria-expanded": "true",
    "aria-controls": "found",
    "aria-label": "Search",
    placeholder: "A view, a table or an action",
    autocomplete: "off",
  });
  let shown = [],
    at = 0;
  const show = () => {
    const word = input.value.toLowerCase();
    shown = actions.filter(([name]) => name.toLowerCase().includes(word)).slice(0, 9);
    const query = input.value.trim();
    if (query) shown.push([`Search the manual for "${query}"`, "help", () => (location.hash = `#/manual?q=${encodeURIComponent(query)}`)]);
    at = Math.max(0, Math.min(at, shown.length - 1));
    list.replaceChildren(
      ...shown.map(([name, kind], i) =>
        h(
          "li",
          {
            role: "option",
            id: `found-${i}`,
            "aria-selected": String(i === at),
            onclick: () => {
              at = i;
              take();
            },
          },
          say(name),
          h("small", {}, kind),
        ),
      ),
    );
    input.setAttribute("aria-activedescendant", shown.length > 0 ? `found-${at}` : "");
  };
  const take = () => {
    made.close();
    shown[at]?.[2]();
  };
  input.addEventListener("input", () => {
    at = 0;
    show();
  });
  input.addEventListener("keydown", (event) => {
    if (event.key === "ArrowDown") at++;
    else if (event.key === "ArrowUp") at--;
    else if (event.key === "Enter") return take();
    else return;
    event.preventDefault();
    show();
  });
  const made = dialog("Search", [input, list]);
  made.classList.add("palette");
  show();
  input.focus();
  schema().then(
    (tables) => {
      const own = ([, t]) => !t.keyspace.startsWith("system");
      const open = (t) => () => (location.hash = "#/tables/" + encodeURIComponent(JSON.stringify([t.keyspace, t.table])));
      actions.push(...[...tables].filter(own).map(([key, t]) => [key, "table", open(t)]));
      show();
    },
    () => {},
  );
}
