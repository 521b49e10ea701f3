// The rows of an answer: page by page on the page, and all of them as a file.
import { button, card, download, h, notice, prose } from "./elements.js";
import { ask } from "./node.js";
import { dialog } from "./dialog.js";
import { csv, json, sheet } from "./formats.js";
import { grid } from "./grid.js";
import { many, number } from "./words.js";

export const pageRows = 100;
const savedPageRows = 1000,
  savedRowsMost = 100000,
  savedCharactersMost = 50e6; // the browser holds them all
const files = [
  ["csv", "CSV", "Exact values, for use in programs.", csv],
  ["csv", "CSV for a spreadsheet", "Text that would run as a formula is prefixed with an apostrophe.", sheet],
  ["json", "JSON", "Numbers stay numbers; collections become arrays and objects.", json],
];
const sizeOf = (rows) => rows.flat().reduce((sum, value) => sum + (value?.length || 0), 0);

// `known`: the rows that are here already; `state`: where the next ones begin, null where these are all.
function save({ columns, isCut }, known, state, page) {
  const choices = files.map((_, i) => h("input", { type: "radio", name: "file", checked: i === 0 })),
    told = h("p", { class: "quiet", role: "status" }, isCut ? "Only the rows before the cut." : state ? `All rows, ${number(savedRowsMost)} at most.` : many(known.length, "row"));
  const made = dialog(
    "Save the rows",
    [h("fieldset", { class: "cards" }, h("legend", { class: "hidden" }, "Format"), files.map(([, name, words], i) => card(choices[i], name, h("small", {}, words)))), told],
    [
      [
        "Save",
        async () => {
          const [ending, , , write] = files[choices.findIndex((choice) => choice.checked)],
            rows = [...known];
          let next = state,
            size = sizeOf(known);
          while (next && rows.length < savedRowsMost && size < savedCharactersMost) {
            const more = await page(next, Math.min(savedPageRows, savedRowsMost - rows.length));
            if (!made.open) return; // the reader has changed their mind
            rows.push(...more.rows);
            size += sizeOf(more.rows);
            next = more.page_state;
            told.textContent = `${many(rows.length, "row")} so far`;
          }
          download(`rows.${ending}`, write(columns, rows));
          notice(next || isCut ? `Saved the first ${many(rows.length, "row")}. Use \`ringlet export\` for more.` : `${many(rows.length, "row")} saved.`);
        },
        "main",
      ],
    ],
  );
}

// question: what was asked for, as /api/v1/query takes it. { told, tools, element, counted }: how many rows, buttons, the rows, and when
// it is known whether these are all.
export function pages(answer, question, label, warn = () => {}) {
  const rows = grid(answer.columns, label),
    none = h("p", { class: "nothing" }, "No rows."),
    wrong = h("p", { class: "failed", role: "alert", hidden: true }),
    told = h("b", {});
  const page = answer.page ?? askFor;
  async function askFor(page_state, page_size) {
    const found = await ask("/api/v1/query", { ...question, page_state, page_size, trace: false });
    warn(found.warnings);
    return found;
  }
  let state = null;
  const next = button("More rows", async () => {
    next.disabled = true;
    wrong.hidden = true;
    try {
      take(await page(state, pageRows));
    } catch (error) {
      wrong.hidden = false;
      wrong.replaceChildren(...prose(error.message));
    }
    next.disabled = false;
  });
  const keep = button("Save…", () => save(answer, rows.rows, state, page));
  function tell() {
    next.hidden = !state;
    keep.hidden = !state && rows.rows.length === 0;
    none.hidden = rows.rows.length > 0;
    rows.element.hidden = !none.hidden;
    told.textContent = `${state || answer.isCut ? "The first " : ""}${many(rows.rows.length, "row")}`;
  }
  // A page that ends where the rows end looks like any other: whether one row more is there tells them apart. Where finding it may
  // mean to read a whole table, the reader decides.
  async function look() {
    const from = state;
    if (!from || /\bfiltering\b/i.test(question.text)) return;
    const { rows: more, page_state } = await page(from, 1).catch(() => ({ page_state: from }));
    if (state !== from || page_state || more.length > 0) return;
    state = null;
    tell();
  }
  function take(found) {
    rows.add(found.rows);
    state = found.page_state;
    tell();
    return look();
  }
  const counted = take(answer);
  return { told, counted, tools: h("div", { class: "actions" }, next, keep), element: h("div", {}, rows.element, none, wrong) };
}
