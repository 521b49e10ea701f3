// Which tables are filled with a row for each window of time of another, and how far each is.
import { button, h, prose, say } from "./elements.js";
import { addRollup } from "./flow_forms.js";
import { ask, mayManage } from "./node.js";
import { checkField, confirmRemoval, form, reportDone, section, update, watch } from "./form.js";
import { many, span } from "./words.js";

const remove = (r) =>
  confirmRemoval(`${r.keyspace}.${r.into}`, "The table and its rows stay, but it is no longer updated.", () => ask("/api/v1/rollups", { keyspace: r.keyspace, table: r.into }, "DELETE"), "Stop");

const kSpansShown = 20;
const spanText = (left) => `${left.series.join(" ") || "Several series"}, from ${left.from} to ${left.to}`;

function recompute(r, left) {
  const discard = checkField("Also give up history whose readings have expired or are all gone");
  const about = h("p", {}, say(`${spanText(left)}. These windows will count only the readings that ${r.table} still has. This cannot be undone.`));
  async function run() {
    const body = { keyspace: r.keyspace, table: r.into, series: left.series, from: left.from, to: left.to, discard_history: discard.control.checked };
    const sums = { recomputed: 0, removed: 0, kept: 0, dropped_samples: 0 };
    let next = "";
    do {
      const part = await ask("/api/v1/rollups/recompute", { ...body, next });
      for (const name of Object.keys(sums)) sums[name] += part[name];
      next = part.next;
    } while (next);
    reportDone(
      `${many(sums.recomputed, "window")} recomputed and ${sums.removed} removed, dropping ${many(sums.dropped_samples, "sample")}.`,
      sums.kept > 0 ? [`Kept ${many(sums.kept, "window")} whose readings have expired or are all gone`] : [],
    );
  }
  return form(["Recompute windows of ", say(`${r.keyspace}.${r.into}`), "?"], [about, discard], "Recompute", run, "danger");
}

const leftWindows = (r) => [
  h("p", { class: "quiet" }, "These windows were left as they were:"),
  r.left_windows
    .slice(0, kSpansShown)
    .map((left) => h("p", { class: "quiet" }, say(`${spanText(left)}: ${left.explanation}. `), mayManage() && button("Recompute…", () => recompute(r, left), "plain"))),
  r.left_windows.length > kSpansShown && h("p", { class: "quiet" }, prose(`And ${r.left_windows.length - kSpansShown} more, which \`ringlet rollup list --json\` shows.`)),
];

const line = (r) =>
  h(
    "li",
    { "data-key": `${r.keyspace}.${r.into}` },
    h(
      "div",
      {},
      h("h3", {}, say(`${r.keyspace}.${r.into}: ${r.state}`)),
      h("p", { class: "quiet" }, say(`One row per ${span(r.every_seconds * 1000).replace(/^1 /, "")} of ${r.table}. ${many(r.written_windows, "window")} written since the node started, ${r.open_windows} pending.`)),
      r.warning && h("p", { class: "failed" }, prose(r.incomplete_windows ? `${many(r.incomplete_windows, "incomplete window")}; ${r.warning}` : r.warning)),
      !r.warning && r.incomplete_windows > 0 && h("p", { class: "quiet" }, say(`${many(r.incomplete_windows, "incomplete window")} so far.`)),
      r.columns_warning && h("p", { class: "failed" }, prose(r.columns_warning)),
      r.trouble && h("p", { class: "failed" }, prose(r.trouble)),
      r.left_windows?.length > 0 && leftWindows(r),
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
