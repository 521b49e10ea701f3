// Which tables are filled with a row for each window of time of another, and how far each is. `ringlet rollup` makes and removes them.
import { h, prose, say } from "./elements.js";
import { ask } from "./node.js";
import { many } from "./words.js";

const askEvery = 5; // seconds

const line = (r) =>
  h(
    "li",
    {},
    h(
      "div",
      {},
      h("h3", {}, say(`${r.keyspace}.${r.into}: ${r.state}`)),
      h("p", { class: "quiet" }, say(`One row per ${many(r.every_seconds, "second")} of ${r.table}. ${many(r.written_windows, "window")} written since the node started, ${r.open_windows} pending.`)),
      r.warning && h("p", { class: "failed" }, prose(r.incomplete_windows ? `${many(r.incomplete_windows, "incomplete window")}; ${r.warning}` : r.warning)),
      r.trouble && h("p", { class: "failed" }, prose(r.trouble)),
    ),
  );

export async function rollupsPart() {
  const list = h("ul", { class: "rows" });
  const part = h("section", { class: "uplinks" }, h("h2", {}, "Roll-ups"), list);
  let ticks = 0;
  async function show() {
    const { rollups } = await ask("/api/v1/rollups");
    part.hidden = rollups.length === 0;
    list.replaceChildren(...rollups.map(line));
  }
  await show();
  return { element: part, tick: () => !part.hidden && ++ticks % askEvery === 0 && show().catch(() => {}) };
}
