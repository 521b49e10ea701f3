// Which tables are filled with a row for each window of time of another, and how far each is.
import { button, h, prose, say } from "./elements.js";
import { addRollup } from "./flow_forms.js";
import { ask, mayManage } from "./node.js";
import { confirmRemoval, section, update, watch } from "./form.js";
import { many, span } from "./words.js";

const remove = (r) =>
  confirmRemoval(`${r.keyspace}.${r.into}`, "The table and its rows stay, but it is no longer updated.", () => ask("/api/v1/rollups", { keyspace: r.keyspace, table: r.into }, "DELETE"), "Stop");

const line = (r) =>
  h(
    "li",
    { "data-key": `${r.keyspace}.${r.into}` },
    h(
      "div",
      {},
      h("h3", {}, say(`${r.keyspace}.${r.into}: ${r.state}`)),
      h("p", { class: "quiet" }, say(`One row per ${span(r.every_seconds * 1000)} of ${r.table}. ${many(r.written_windows, "window")} written since the node started, ${r.open_windows} pending.`)),
      r.warning && h("p", { class: "failed" }, prose(r.incomplete_windows ? `${many(r.incomplete_windows, "incomplete window")}; ${r.warning}` : r.warning)),
      !r.warning && r.incomplete_windows > 0 && h("p", { class: "quiet" }, say(`${many(r.incomplete_windows, "incomplete window")} so far.`)),
      r.columns_warning && h("p", { class: "failed" }, prose(r.columns_warning)),
      r.trouble && h("p", { class: "failed" }, prose(r.trouble)),
    ),
    h("div", { class: "actions" }, mayManage() && button("Stop…", () => remove(r), "plain")),
  );

export async function rollupsPart() {
  const list = h("ul", { class: "rows" });
  const watcher = watch(() => ask("/api/v1/rollups"), ({ rollups }) => update(list, rollups.map(line)), 5);
  const element = section("Roll-ups", "A roll-up keeps one row per minute, hour or day of a larger table.", mayManage() && button("Add a roll-up…", addRollup), watcher.failure, list);
  await watcher.refresh();
  return { ...watcher, element };
}
