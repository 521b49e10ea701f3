// The Overview: all pinned tiles on one page, in the console or behind a display link.
//
// The page never stops asking. While the node does not respond, the last values stay and look stale. A revoked link shows none.
import { firingStrip } from "./alerts.js";
import { button, h, heading, link } from "./elements.js";
import { ask, mayManage, Refused } from "./node.js";
import { lacksReadings, tileCard } from "./tile.js";
import { displayLinksDialog, editTile, openTileChart } from "./tile_forms.js";
import { clock, many, sentence, span } from "./words.js";

/** @import { Overview } from "./responses.js" */

const askEvery = 2500, // ms
  staleAfter = 12000,
  wallWidthLeast = 900; // pixels

/** @param {Overview} overview */
function summaryOf({ tiles }) {
  const firing = tiles.filter(({ alarms }) => alarms.length > 0).length,
    silent = tiles.filter(lacksReadings).length;
  return (
    [
      firing > 0 && `${many(firing, "tile has", "tiles have")} an alarm.`,
      silent > 0 && `${many(silent, "tile lacks", "tiles lack")} current readings.`,
    ]
      .filter(Boolean)
      .join(" ") || (tiles.length > 0 ? "No tile has an alarm." : "Nothing is pinned yet.")
  );
}

/** Nobody scrolls a wall display, so it gets the largest scale at which all tiles fit. @param {HTMLElement} element */
function fitToScreen(element) {
  element.style.zoom = "";
  if (innerWidth < wallWidthLeast) return;
  let [low, high] = [0.2, innerWidth / 800];
  while (high > low * 1.04) {
    const zoom = Math.sqrt(low * high);
    element.style.zoom = String(zoom);
    if (document.documentElement.scrollHeight <= innerHeight) low = zoom;
    else high = zoom;
  }
  element.style.zoom = String(low);
}

/**
 * @param {() => Promise<Overview>} read
 * @param {boolean} isDisplay
 */
async function tilesPage(read, isDisplay) {
  const mayEdit = !isDisplay && mayManage(),
    firing = isDisplay ? null : firingStrip(),
    summary = h("span", { role: "status" }),
    time = h("time", { class: "wall-clock" }),
    failure = h("p", { class: "stale-note", hidden: true }),
    list = h("ul", { class: "tiles" }),
    hint = h(
      "p",
      { hidden: true },
      "Open the chart of a series under ",
      link("latest", {}, "Data"),
      ", and press “Pin to Overview”.",
    ),
    element = h(
      "div",
      { class: "overview" },
      firing?.element,
      heading("Overview", summary, isDisplay ? time : mayEdit && button("Display links…", displayLinksDialog)),
      failure,
      hint,
      list,
    );
  /** @type {Map<string, ReturnType<typeof tileCard>>} */
  let cards = new Map();
  /** @type {Overview | null} */
  let known = null;
  let error = "",
    fitted = "",
    turn = 0,
    due = 0,
    arrived = [0, 0];

  // The first clock can be set back, and the second stops while a phone sleeps.
  const clocks = () => [Date.now(), performance.now()],
    cardFor = (/** @type {string} */ name) =>
      cards.get(name) ??
      tileCard(isDisplay ? {} : { open: () => openTileChart(name), ...(mayEdit && { edit: () => editTile(name) }) });

  function draw() {
    const tiles = known?.tiles ?? [],
      age = Math.max(...clocks().map((at, i) => at - arrived[i])),
      now = (known?.now_ms ?? 0) + age,
      isLost = error !== "" || age > staleAfter,
      text = !known ? "" : isLost ? "Values and alarms may have changed." : summaryOf(known);
    if (String([...cards.keys()]) !== String(tiles.map(({ name }) => name))) {
      cards = new Map(tiles.map(({ name }) => [name, cardFor(name)]));
      list.replaceChildren(...[...cards.values()].map((card) => card.element));
    }
    for (const tile of tiles) cards.get(tile.name)?.show(tile, now, isLost);
    if (summary.textContent !== text) summary.textContent = text;
    time.textContent = known && clock(known.now_ms);
    failure.hidden = !isLost;
    failure.textContent = (known ? `Not updated for ${span(age)}. ` : "") + error;
    hint.hidden = !mayEdit || known?.tiles.length !== 0;
    const size = () => String([innerWidth, innerHeight, element.offsetHeight]);
    if (isDisplay && element.isConnected && size() !== fitted) fitToScreen(element);
    fitted = size();
  }

  async function refresh() {
    const mine = ++turn;
    due = Infinity;
    const result = await read().catch((/** @type {Error} */ thrown) => thrown);
    if (mine !== turn) return;
    due = performance.now() + askEvery;
    error = result instanceof Error ? sentence(result.message) : "";
    if (!(result instanceof Error)) [known, arrived] = [result, clocks()];
    else if (result instanceof Refused && "status" in result && result.status === 403) known = null;
    draw();
  }

  await Promise.all([refresh(), firing?.refresh()]);
  return {
    element,
    refresh,
    ready: draw,
    isNeverPaused: true,
    tick() {
      firing?.tick();
      if (performance.now() >= due) refresh();
      draw();
    },
  };
}

export const overviewView = () => tilesPage(() => ask("/api/v1/overview"), false);

/** @param {string} token */
export const displayView = (token) => tilesPage(() => ask("/api/v1/overview/display", { token }), true);
