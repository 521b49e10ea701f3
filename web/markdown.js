// Parses the Markdown of the manual into a tree. Pure; the result is data, never HTML.
//
// It reads the part of GitHub's Markdown that web/docs uses: # headings, paragraphs, nested lists, fenced code, tables, quotes, rules and
// comments; and in a line code, emphasis, links and pictures. Raw HTML stays text. A test compares every page with a full parser.

/** @typedef {{ tag: string, children: Tree[], id?: string, href?: string, start?: number, align?: string, language?: string }} Branch */
/** @typedef {string | Branch} Tree */
/** @typedef {[Branch | null, number]} Parsed a block (null for a comment) and the index of the line after it */

const atom = "(?:``.+?``|`[^`]+`|\\\\.|[^`\\\\])"; // one character, or a code span, which hides the markers in it
const inlinePattern = [
  "\\\\(?<escaped>[!-/:-@[-`{-~])",
  "(?<ticks>`+)(?<code>.*?[^`])\\k<ticks>(?!`)",
  "(?<bang>!?)\\[(?<label>(?:`[^`]+`|[^\\]`[])*)\\]\\((?<href>[^\\s)]*)\\)",
  "<(?<url>https?:[^\\s>]+)>",
  `\\*\\*(?!\\s)(?<strong>${atom}+?)(?<!\\s)\\*\\*`,
  `\\*(?![\\s*)])(?<starred>${atom}+?)(?<![\\s(])\\*`,
  `(?<!\\w)_(?![\\s_])(?<underscored>${atom}+?)(?<!\\s)_(?!\\w)`,
  "&(?<entity>lt|gt|amp|quot|nbsp);",
  "(?<br><br ?/?>)",
  "<!--.*?-->",
].join("|");
/** @type {Record<string, string>} */
const entities = { lt: "<", gt: ">", amp: "&", quot: '"', nbsp: "\u00a0" };

/** @param {Record<string, string | undefined>} found @returns {Tree} */
function inlineOf({ escaped, code, bang, label, href, url, strong, starred, underscored, entity, br }) {
  if (code) return { tag: "code", children: [code.replace(/^ (.*\S.*) $/, "$1")] };
  if (label !== undefined) return { tag: bang ? "img" : "a", href, children: inlines(label) };
  if (url) return { tag: "a", href: url, children: [url] };
  if (strong) return { tag: "strong", children: inlines(strong) };
  const emphasized = starred ?? underscored;
  if (emphasized) return { tag: "em", children: inlines(emphasized) };
  if (br) return { tag: "br", children: [] };
  return entity ? entities[entity] : (escaped ?? "");
}

/** @param {string} text @returns {Tree[]} */
function inlines(text) {
  /** @type {Tree[]} */
  const parts = [];
  let end = 0;
  for (const match of text.matchAll(new RegExp(inlinePattern, "g"))) {
    parts.push(text.slice(end, match.index), inlineOf(match.groups ?? {}));
    end = match.index + match[0].length;
  }
  return [...parts, text.slice(end)].filter((part) => part !== "");
}

const fence = /^( {0,3})(`{3,}(?=[^`]*$)|~{3,})\s*(\S*)/,
  heading = /^(#{1,6}) +(.*?)\s*$/,
  rule = /^(-{3,}|\*{3,})\s*$/,
  item = /^ {0,3}(?:[-*+]|(\d{1,9})[.)]) +(?=\S)/,
  interruptingItem = /^ {0,3}(?:[-*+]|1[.)]) +\S/,
  quote = /^ {0,3}> ?/,
  comment = /^ {0,3}<!--/,
  tableRule = /^\s*\|?(\s*:?-+:?\s*\|)+(\s*:?-+:?)?\s*$/;

/** @param {string} line */
const indentOf = (line) => line.length - line.trimStart().length;
/** @param {string[]} lines @param {number} at */
const startsTable = (lines, at) => lines[at].includes("|") && tableRule.test(lines[at + 1] ?? "");
/** @param {string} line */
const endsText = (line) =>
  !line.trim() || [fence, heading, rule, interruptingItem, quote, comment].some((start) => start.test(line));

/**
 * The index of the first line at or after `from` that passes the test; the number of lines if none does.
 * @param {string[]} lines @param {number} from @param {(line: string, at: number) => boolean} test
 */
function seek(lines, from, test) {
  let at = from;
  while (at < lines.length && !test(lines[at], at)) at++;
  return at;
}

/** @param {string[]} lines @param {number} at @returns {Parsed} */
function codeBlock(lines, at) {
  const [, indent = "", marks = "", language] = fence.exec(lines[at]) ?? [];
  const end = seek(lines, at + 1, (line) => line.trim().startsWith(marks) && /^[`~]+$/.test(line.trim()));
  const text = lines.slice(at + 1, end).map((line) => line.slice(Math.min(indent.length, indentOf(line))));
  return [{ tag: "pre", language, children: [text.join("\n")] }, end + 1];
}

/** @param {string[]} lines @param {number} at @returns {Parsed} */
function table(lines, at) {
  /** @param {string} line */
  const cells = (line) =>
    line
      .trim()
      .replace(/^\||(?<!\\)\|$/g, "")
      .split(/(?<!\\)\|/)
      .map((cell) => cell.trim().replaceAll("\\|", "|"));
  const aligns = cells(lines[at + 1]).map((marks) =>
    !marks.endsWith(":") ? undefined : marks.startsWith(":") ? "center" : "right",
  );
  /** @param {string} tag @param {string} line @returns {Branch} */
  const row = (tag, line) => ({
    tag: "tr",
    children: aligns.map((align, i) => ({ tag, align, children: inlines(cells(line)[i] ?? "") })),
  });
  const end = seek(lines, at + 2, endsText);
  const head = { tag: "thead", children: [row("th", lines[at])] },
    body = { tag: "tbody", children: lines.slice(at + 2, end).map((line) => row("td", line)) };
  return [{ tag: "table", children: [head, body] }, end];
}

/** @param {string[]} lines @param {number} from @returns {Parsed} */
function list(lines, from) {
  const number = item.exec(lines[from])?.[1];
  /** @type {Branch[]} */
  const items = [];
  let at = from;
  for (let marker; (marker = item.exec(lines[at] ?? "")) && !marker[1] === !number;) {
    const width = marker[0].length;
    /** @param {string} line @param {number} i An unindented line continues the item only as more of its paragraph. */
    const endsItem = (line, i) =>
      line.trim() !== "" && indentOf(line) < width && (!lines[i - 1].trim() || item.test(line) || endsText(line));
    const end = seek(lines, at + 1, endsItem);
    const rest = lines.slice(at + 1, end).map((line) => line.slice(Math.min(width, indentOf(line))));
    items.push({ tag: "li", children: blocks([lines[at].slice(width), ...rest]) });
    at = end;
  }
  return [{ tag: number ? "ol" : "ul", start: number ? Number(number) : undefined, children: items }, at];
}

/** @param {string[]} lines @param {number} at @returns {Parsed} */
function block(lines, at) {
  const line = lines[at],
    title = heading.exec(line);
  if (title) return [{ tag: `h${title[1].length}`, children: inlines(title[2]) }, at + 1];
  if (fence.test(line)) return codeBlock(lines, at);
  if (comment.test(line)) return [null, seek(lines, at, (later) => later.includes("-->")) + 1];
  if (rule.test(line)) return [{ tag: "hr", children: [] }, at + 1];
  if (item.test(line)) return list(lines, at);
  if (startsTable(lines, at)) return table(lines, at);
  if (quote.test(line)) {
    const end = seek(lines, at, (later) => !quote.test(later));
    return [
      { tag: "blockquote", children: blocks(lines.slice(at, end).map((quoted) => quoted.replace(quote, ""))) },
      end,
    ];
  }
  const end = seek(lines, at + 1, (later, i) => endsText(later) || startsTable(lines, i));
  return [
    {
      tag: "p",
      children: inlines(
        lines
          .slice(at, end)
          .map((part) => part.trim())
          .join(" "),
      ),
    },
    end,
  ];
}

/** @param {string[]} lines @returns {Branch[]} */
function blocks(lines) {
  const found = [];
  for (let at = 0; (at = seek(lines, at, (line) => line.trim() !== "")) < lines.length;) {
    const [parsed, next] = block(lines, at);
    if (parsed) found.push(parsed);
    at = next;
  }
  return found;
}

/** The text of a tree, with a space after each cell, item and paragraph. @param {Tree} tree @returns {string} */
export const textOf = (tree) =>
  typeof tree === "string"
    ? tree
    : tree.children.map(textOf).join("") + (/^(t[dh]|li|p|pre|br)$/.test(tree.tag) ? " " : "");

/** @param {Branch} branch */
export const isHeading = (branch) => /^h\d$/.test(branch.tag);

/** A page's blocks. Headings get the anchors that GitHub gives them. @param {string} markdown @returns {Branch[]} */
export function parse(markdown) {
  const page = blocks(markdown.split(/\r?\n/));
  /** @type {Map<string, number>} */
  const uses = new Map();
  for (const title of page.filter(isHeading)) {
    const anchor = textOf(title)
        .toLowerCase()
        .replace(/[^\p{L}\p{N}_ -]/gu, "")
        .replaceAll(" ", "-"),
      earlier = uses.get(anchor) ?? 0;
    uses.set(anchor, earlier + 1);
    title.id = earlier > 0 ? `${anchor}-${earlier}` : anchor;
  }
  return page;
}
