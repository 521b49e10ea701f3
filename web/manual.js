// The manual's view: a page, the table of contents, and search. It needs no login. A page is fetched when it is first opened, and all
// pages when the user first searches.
//
// Addresses: #/manual, #/manual/PAGE, #/manual/PAGE/ANCHOR and #/manual?q=WORDS. Those of earlier releases lead to their present place.
import { h, say } from "./elements.js";
import { addressOf, contentsOf, contentsPage, movedTo, search, sectionsOf, wordsOf } from "./manual_index.js";
import { idOf, render } from "./manual_render.js";
import { parse, textOf } from "./markdown.js";

/** @typedef {import("./markdown.js").Branch} Branch */
/** @typedef {import("./manual_index.js").Entry} Entry */

const timeoutMs = 10000,
  outlineMin = 4; // headings
/** @type {Map<string, Promise<Branch[]>>} */
const pages = new Map();

/** @param {string} file */
const download = (file) =>
  fetch(`docs/${file}`, { signal: AbortSignal.timeout(timeoutMs) })
    .then((response) => (response.ok ? response.text() : Promise.reject(new Error(`HTTP status ${response.status}`))))
    .catch(() => {
      throw new Error("The manual could not be loaded from the node. `ringlet manual` prints it in a terminal.");
    });

/** A failed request is not cached, so the next use retries it. @param {string} name */
function load(name) {
  const page =
    pages.get(name) ??
    download(`${name}.md`).then(parse, (error) => {
      pages.delete(name);
      throw error;
    });
  pages.set(name, page);
  return page;
}

/** Follows an address from an earlier release to its present place. @param {string} name @param {string} anchor @param {Entry[]} entries */
async function placeOf(name, anchor, entries) {
  const isPage = name === contentsPage || entries.some((entry) => entry.name === name);
  if (isPage && (!anchor || (await load(name)).some((block) => block.id === anchor))) return { name, anchor };
  const moves = await download("moved.txt");
  return movedTo(moves, name, anchor) ?? movedTo(moves, name, "") ?? { name, anchor };
}

/** @param {ReturnType<typeof contentsOf>} groups @param {string} current */
const tableOfContents = (groups, current) =>
  groups.map(({ title, entries }) => [
    h("p", {}, title),
    h(
      "ul",
      {},
      entries.map(({ name, title: label }) =>
        h("li", {}, h("a", { href: addressOf(name), "aria-current": name === current && "page" }, label)),
      ),
    ),
  ]);

/** @param {string} name @param {Entry[]} entries */
async function pageOf(name, entries) {
  const at = entries.findIndex((entry) => entry.name === name);
  if (at < 0 && name !== contentsPage)
    return [
      h("h1", {}, "Page not found."),
      h(
        "p",
        {},
        "The manual has no page ",
        say(name),
        ". Search for it, or open the ",
        h("a", { href: "#/manual" }, "contents"),
        ".",
      ),
    ];
  const blocks = await load(name),
    headings = at < 0 ? [] : blocks.filter((block) => block.tag === "h2");
  const [title, ...body] = blocks.map((block) => render(block, name));
  const outline = h(
    "ul",
    {},
    headings.map((heading) => h("li", {}, h("a", { href: addressOf(name, heading.id) }, textOf(heading)))),
  );
  /** @param {Entry | undefined} entry @param {string} label */
  const neighbour = (entry, label) =>
    entry ? h("a", { href: addressOf(entry.name) }, h("small", {}, label), entry.title) : h("span", {});
  return [
    title,
    ...(headings.length >= outlineMin
      ? [h("details", { class: "outline" }, h("summary", {}, "On this page"), outline)]
      : []),
    ...body,
    h("footer", {}, neighbour(entries[at - 1], "Previous"), neighbour(entries[at + 1], "Next")),
  ];
}

/** @param {string} text @param {string[]} words */
function marked(text, words) {
  const pattern = new RegExp(`(${words.map((word) => word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")).join("|")})`, "i");
  return text.split(pattern).map((part, i) => (i % 2 === 0 ? part : h("mark", {}, part)));
}

/** @param {string} query @param {Entry[]} entries */
async function resultsOf(query, entries) {
  const sections = await Promise.all(entries.map(async (entry) => sectionsOf(entry, await load(entry.name))));
  const results = search(sections.flat(), query),
    words = wordsOf(query);
  const items = results.map(({ page, pageTitle, anchor, title, excerpt }) =>
    h(
      "li",
      {},
      h("a", { href: addressOf(page, anchor) }, anchor ? `${pageTitle}: ` : "", marked(title, words)),
      h("p", {}, marked(excerpt, words)),
    ),
  );
  const summary = results.length > 0 ? "Sections that contain " : "No section contains ";
  return [
    h("h1", {}, "Search results"),
    h("p", { role: "status", class: "quiet" }, summary, say(`"${query.trim()}"`), "."),
    h("ol", { class: "results" }, items),
  ];
}

/** Returns to where the user was after Back, or else to the anchor once the pictures above it have their size. @param {HTMLElement} article @param {string} anchor */
async function scrollInto(article, anchor) {
  await Promise.allSettled([
    document.fonts.ready,
    ...[...article.querySelectorAll("img")].map((image) => image.decode()),
  ]);
  if (!article.isConnected) return;
  if (typeof history.state?.scrolled === "number") return scrollTo(0, history.state.scrolled);
  const heading = document.getElementById(idOf(anchor));
  heading?.classList.add("target");
  heading?.focus({ preventScroll: true });
  heading?.scrollIntoView();
}

/** @param {string} path the address after "#/manual", decoded */
export async function manualView(path) {
  const query = path.startsWith("?q=") ? path.slice(3) : "",
    [page, section = ""] = path.startsWith("?") ? [] : path.split(/[/#]/),
    asked = page?.replace(/\.md$/, "") || contentsPage;
  const groups = contentsOf(await load(contentsPage)),
    entries = groups.flatMap((group) => group.entries),
    { name, anchor } = await placeOf(asked, section, entries),
    content = await pageOf(name, entries);
  const article = h("article", {}, query.trim() ? await resultsOf(query, entries) : content);
  const field = h("input", {
    type: "search",
    id: "search",
    value: query,
    placeholder: "Search the manual",
    "aria-label": "Search the manual",
    autocomplete: "off",
  });

  // Searching adds one entry to the browser's history, so that Back leads from a result to the list, and from there to the page.
  field.addEventListener("input", async () => {
    const wanted = field.value,
      shown = wanted.trim() ? await resultsOf(wanted, entries) : content;
    if (wanted !== field.value || !article.isConnected) return;
    const address = wanted.trim() ? `#/manual?q=${encodeURIComponent(wanted)}` : addressOf(name);
    history[location.hash.startsWith("#/manual?") ? "replaceState" : "pushState"](null, "", address);
    article.replaceChildren(...shown);
    scrollTo(0, 0);
  });
  field.addEventListener("keydown", (event) => event.key === "Enter" && article.querySelector("a")?.focus());

  /** @param {Event} event */
  function beforeLeaving({ target }) {
    const link = target instanceof Element && target.closest("a");
    if (!link) return;
    const staysHere = link.href === location.href; // no hashchange follows
    history.replaceState(staysHere ? null : { scrolled: scrollY }, "");
    if (staysHere) void scrollInto(article, anchor);
  }
  const contents = h(
    "div",
    { class: "contents", role: "navigation", "aria-label": "Manual pages" },
    tableOfContents(groups, name),
  );
  const side = h("div", { class: "side" }, h("a", { class: "button", href: "#/manual" }, "Contents"), field, contents);
  return {
    element: h("div", { class: "manual", onclick: beforeLeaving }, side, article),
    title: entries.find((entry) => entry.name === name)?.title,
    arrived: () => {
      if (name !== asked || anchor !== section) history.replaceState(history.state, "", addressOf(name, anchor));
      const current = contents.querySelector("[aria-current]");
      if (current instanceof HTMLElement) contents.scrollTop = current.offsetTop - contents.clientHeight / 2;
      void scrollInto(article, anchor);
    },
  };
}
