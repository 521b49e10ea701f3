// The dialogs that pin and edit tiles, and that create and revoke display links. The console keeps a link's secret nowhere.
import { dialog } from "./dialog.js";
import { button, h, link, notice, say } from "./elements.js";
import {
  confirmRemoval,
  copyable,
  durationField,
  form,
  refresh,
  row,
  selectField,
  sideBySide,
  textField,
} from "./form.js";
import { layoutOf } from "./layout.js";
import { ask, live, urlOf } from "./node.js";
import { nameOf } from "./readings.js";
import { tablesNamed } from "./schema.js";
import { chartPath } from "./series_list.js";
import { sentence, when } from "./words.js";

/** @import { DisplayLinks, Tile } from "./responses.js" */

const tilesPath = "/api/v1/overview/tiles",
  linksPath = "/api/v1/overview/links";

/** @type {() => Promise<Tile[]>} */
export const readTiles = async () => (await ask(tilesPath)).tiles;

/** @param {string} name */
async function readTile(name) {
  const tile = (await readTiles()).find((one) => one.name === name);
  if (!tile) throw new Error("The tile has been removed.");
  return tile;
}

/** @type {(label: string, tiles: Tile[]) => string} */
function freeName(label, tiles) {
  const stem =
    label.toLowerCase().normalize("NFKD").replace(/\p{M}/gu, "").match(/\w+/g)?.join("-").slice(0, 60) ?? "tile";
  for (let n = 1; ; n++) {
    const name = n === 1 ? stem : `${stem}-${n}`;
    if (!tiles.some((tile) => tile.name === name)) return name;
  }
}

/** @param {{ label: string, unit?: string }} start */
function captionFields(start) {
  const label = textField("Label", { required: true, maxlength: 60, value: start.label }),
    unit = textField("Unit", { maxlength: 12, value: start.unit });
  return { element: sideBySide(label, unit), values: () => ({ label: label.value(), unit: unit.value() }) };
}

/**
 * @param {import("./layout.js").Layout} layout
 * @param {import("./readings.js").Series[]} chosen none for a chart of groups
 * @param {Partial<Tile> & { label: string, columns: string[], range_seconds: number }} chart
 */
export function pinForm({ table, names }, chosen, chart) {
  const caption = captionFields({ label: chart.label.slice(0, 60) }),
    isPlain = chosen.length * chart.columns.length === 1 && chart.aggregate === "avg",
    // The latest values of a meter are its lifetime counts, which a chart of its increase does not show.
    isMeter = chart.aggregate === "increase",
    isOffered = { value: !isMeter && chosen.length > 0, total: !isMeter && chosen.length !== 1, chart: true },
    kind = selectField(
      "Show",
      Object.entries({
        value: "The latest value",
        total: chart.group_by
          ? `A total of the latest values for each ${say(chart.group_by).textContent}`
          : "The total of the latest values",
        chart: "This chart",
      }).filter(([name]) => isOffered[/** @type {keyof typeof isOffered} */ (name)]),
      isPlain ? "value" : "chart",
    ),
    series = selectField(
      "Series",
      chosen.map((one, i) => [i, say(nameOf(one)).textContent ?? ""]),
    ),
    column = selectField(
      "Column",
      table.series.fields.map((field) => [field.column, say(field.column).textContent ?? ""]),
      chart.columns[0],
    ),
    range = durationField("Time range", chart.range_seconds, "It always ends now."),
    details = h("div", { class: "fields" });
  const isChart = () => kind.value() === "chart",
    isValue = () => kind.value() === "value",
    show = () =>
      details.replaceChildren(
        ...(isChart() ? [range] : isValue() && chosen.length > 1 ? [series, column] : [column]).map(
          (field) => field.element,
        ),
      );
  kind.control.addEventListener("change", show);
  show();
  const note = h(
    "p",
    { class: "quiet" },
    "Every display link shows the tile, and every role that may read its table sees it.",
  );
  form("Pin to Overview", [caption, !isMeter && kind, details, note], "Pin", async () => {
    await ask(tilesPath, {
      ...(isChart() ? { ...chart, range_seconds: range.seconds() } : { columns: [column.control.value] }),
      ...(kind.value() === "total" && { group_by: chart.group_by, groups: chart.groups }),
      ...caption.values(),
      name: freeName(caption.values().label, await readTiles()),
      kind: kind.value(),
      keyspace: table.keyspace,
      table: table.table,
      series: (isValue() ? [chosen[series.control.selectedIndex]] : chosen).map(({ key }) => ({
        key: Object.fromEntries(names.map(({ name }, i) => [name, key[i]])),
      })),
    });
    notice("Pinned to Overview.");
  });
}

/** @param {string} name */
export async function editTile(name) {
  const tile = await readTile(name),
    caption = captionFields(tile),
    position = textField(
      "Position",
      { type: "number", min: 1, required: true, value: tile.position },
      "Lower numbers come first.",
    ),
    range = tile.range_seconds ? durationField("Time range", tile.range_seconds) : undefined;
  const save = () =>
    ask(tilesPath, {
      name,
      change: true,
      ...caption.values(),
      position: Number(position.value()),
      range_seconds: range?.seconds(),
    });
  dialog(
    ["Edit ", say(tile.label)],
    [caption.element, range?.element, position.element],
    [
      ["Unpin", () => ask(tilesPath, { name }, "DELETE").then(refresh)],
      ["Save", () => save().then(refresh), "main"],
    ],
  );
}

/** Opens the tile's chart, or its table if it has no numbers. @param {string} name */
export async function openTileChart(name) {
  const {
      keyspace,
      table,
      columns,
      series,
      error,
      group_by,
      aggregate,
      window_seconds = 0,
      range_seconds = 0,
    } = await readTile(name),
    [found] = (await tablesNamed(keyspace, [table])).values(),
    layout = found && layoutOf(found),
    options = {
      by: series.length > 0 ? null : group_by,
      aggregate,
      window: window_seconds * 1000,
      span: String(range_seconds * 1000),
    };
  location.hash =
    "#/" +
    (!error && layout?.fields.some((field) => columns.includes(field.name))
      ? chartPath(
          layout,
          series.map(({ key }) => ({ key: layout.names.map((column) => key[column.name]) })),
          columns,
          options,
        )
      : "tables/" + encodeURIComponent(JSON.stringify([keyspace, table])));
}

export async function displayLinksDialog() {
  /** @type {DisplayLinks} */
  const { links } = await ask(linksPath);
  const name = textField("Name of a new link", {
    required: true,
    pattern: "[\\w.\\-]{1,64}",
    title: "Up to 64 letters, digits, dots, dashes and underscores",
    placeholder: "loading-bay",
  });
  const only = textField("Limit to tag values (optional)", { placeholder: "customer=miller" });
  /** @param {string} revoked */
  function revoke(revoked) {
    made.close();
    confirmRemoval(
      revoked,
      "Its displays go blank within seconds.",
      () => ask(linksPath, { name: revoked }, "DELETE"),
      "Revoke",
    );
  }
  const parts = [
    h(
      "p",
      {},
      "Anybody who has a link sees the tiles, and nothing else, without a login. ",
      link("manual/console/put-it-on-a-wall", { target: "_blank" }, "Read more"),
    ),
    /** @type {{ state?: string }} */ (live.me).state === "open" &&
      h(
        "p",
        { class: "warned" },
        "Authentication is off, so anybody who reaches this node can also open the whole console.",
      ),
    links.length > 0 &&
      h(
        "ul",
        { class: "rows part" },
        links.map((one) =>
          row(
            one.name,
            one.name,
            `Created ${when(one.created_ms)}.${one.only.length > 0 ? ` Only ${one.only.join(", ")}.` : ""}`,
            "",
            button("Revoke…", () => revoke(one.name), "plain"),
          ),
        ),
      ),
    name,
    only,
  ];
  const made = form("Display links", parts, "Create link", async () => {
    const { token, warnings = [] } = await ask(linksPath, {
      name: name.value(),
      only: only.value()
        ? only
            .value()
            .split(/\s*(?<!\\),\s*/)
            .map((pair) => pair.replace(/\\(.)/g, "$1"))
        : [],
    });
    dialog("Copy the link now", [
      h("p", {}, "It is shown only once."),
      ...warnings.map((/** @type {string} */ warning) => h("p", { class: "warned" }, sentence(warning))),
      copyable(`${urlOf("/")}#/display/${token}`, "Copy the link"),
    ]);
  });
}
