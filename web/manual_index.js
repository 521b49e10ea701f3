// The structure of the manual: its table of contents, the console's address for each link, and full-text search. Pure.
import { isHeading, textOf } from "./markdown.js";

/** @typedef {import("./markdown.js").Branch} Branch */
/** @typedef {import("./markdown.js").Tree} Tree */
/** @typedef {{ name: string, title: string }} Entry */
/** @typedef {{ page: string, pageTitle: string, anchor: string, title: string, text: string }} Section */

export const contentsPage = "README";
const rankedLower = ["example", "commands", "http-api", "specification"]; // search ranks the guides above them
const resultsMax = 30,
  excerptBefore = 60,
  excerptLength = 220;

/** @param {string} page @param {string} [anchor] */
export const addressOf = (page, anchor) =>
  anchor ? `#/manual/${page}/${anchor}` : page === contentsPage ? "#/manual" : `#/manual/${page}`;

/**
 * Where a link on `page` leads in the console; null for a file of the source tree, which the binary does not have.
 * @param {string} href @param {string} page
 */
export function resolve(href, page) {
  if (/^https?:/.test(href)) return href;
  if (/^[\w-]+\.(svg|png)$/.test(href)) return `docs/${href}`;
  const target = /^(?:([\w-]+)\.md)?(?:#(.*))?$/.exec(href);
  return target && addressOf(target[1] ?? page, target[2]);
}

/**
 * The present page and anchor of a former page or section; null if it has not moved.
 * @param {string} moves the text of docs/moved.txt @param {string} page @param {string} anchor
 */
export function movedTo(moves, page, anchor) {
  const start = anchor ? `${page}#${anchor} ` : `${page} `,
    line = moves.split("\n").find((one) => one.startsWith(start));
  if (!line) return null;
  const [name = "", section = ""] = line.slice(start.length).split("#");
  return { name, anchor: section };
}

/** @param {Tree} tree @returns {Branch[]} */
const linksIn = (tree) => (typeof tree === "string" ? [] : tree.tag === "a" ? [tree] : tree.children.flatMap(linksIn));

/** The groups of the contents page: each list item's first link, under its heading. @param {Branch[]} blocks */
export function contentsOf(blocks) {
  /** @type {{ title: string, entries: Entry[] }[]} */
  const groups = [];
  for (const block of blocks) {
    if (block.tag === "h2") groups.push({ title: textOf(block), entries: [] });
    if (block.tag !== "ul") continue;
    for (const [link] of block.children.map(linksIn)) {
      const name = /^([\w-]+)\.md$/.exec(link?.href ?? "")?.[1];
      if (name) groups.at(-1)?.entries.push({ name, title: textOf(link) });
    }
  }
  return groups;
}

/** @param {Entry} entry @param {Branch[]} blocks @returns {Section[]} */
export function sectionsOf({ name: page, title: pageTitle }, blocks) {
  const sections = [{ page, pageTitle, anchor: "", title: pageTitle, text: "" }];
  for (const block of blocks) {
    if (!isHeading(block)) sections[sections.length - 1].text += textOf(block).replace(/\s+/g, " ");
    else if (block.tag !== "h1")
      sections.push({ page, pageTitle, anchor: block.id ?? "", title: textOf(block), text: "" });
  }
  return sections;
}

/** The query's words in lower case. A plural matches its singular. @param {string} query */
export const wordsOf = (query) =>
  query
    .toLowerCase()
    .split(/\s+/)
    .filter(Boolean)
    .map((word) => word.replace(/(?<=[a-z]{2}[a-rt-z])s$/, ""));

/** How many words of `text` start with `word`. @param {string} text @param {string} word */
const starts = (text, word) =>
  text
    .split(word)
    .slice(0, -1)
    .filter((before) => !/[a-z]/.test(before.slice(-1))).length;

/** The text in lower case, with each hyphenated word also as one, so that "email" finds "e-mail". @param {string} text */
function searchable(text) {
  const lower = text.toLowerCase(),
    hyphenated = lower.match(/\b[a-z]+(?:-[a-z]+)+/g) ?? [];
  return [lower, ...hyphenated.map((word) => word.replaceAll("-", ""))].join(" ");
}

/** 0 unless the section or its page title has every word. Headings and the phrase count most. @param {Section} section @param {string[]} words */
function score(section, words) {
  const [title, pageTitle, text] = [section.title, section.pageTitle, section.text].map(searchable);
  let sum = words.length > 1 && `${title} ${text}`.includes(words.join(" ")) ? 6 * words.length : 0;
  for (const word of words) {
    if (![title, pageTitle, text].some((part) => part.includes(word))) return 0;
    sum +=
      0.1 +
      (starts(title, word) > 0 ? 10 : 0) +
      (starts(pageTitle, word) > 0 ? 8 : 0) +
      Math.min(4, starts(text, word));
  }
  return rankedLower.includes(section.page) ? sum / 2 : sum;
}

/** @param {string} text @param {string[]} words */
function excerptOf(text, words) {
  const first = [words.join(" "), ...words].map((word) => text.toLowerCase().indexOf(word)).find((at) => at >= 0) ?? 0;
  const from = first > excerptBefore ? text.lastIndexOf(" ", first - excerptBefore) + 1 : 0,
    to = text.indexOf(" ", from + excerptLength);
  return (from > 0 ? "… " : "") + (to < 0 || to === text.length - 1 ? text.slice(from) : `${text.slice(from, to)} …`);
}

/** The best matches first; equal ones in the order of the manual. @param {Section[]} sections @param {string} query */
export function search(sections, query) {
  const words = wordsOf(query);
  return sections
    .map((section) => ({ section, points: score(section, words) }))
    .filter(({ points }) => points > 0)
    .sort((a, b) => b.points - a.points)
    .slice(0, resultsMax)
    .map(({ section }) => ({ ...section, excerpt: excerptOf(section.text, words) }));
}
