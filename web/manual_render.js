// Turns a parsed page of the manual into DOM nodes. Text only ever becomes text nodes, and pictures come only from the node.
import { copy } from "./dialog.js";
import { h } from "./elements.js";
import { addressOf, resolve } from "./manual_index.js";
import { isHeading, textOf } from "./markdown.js";

/** @typedef {import("./markdown.js").Branch} Branch */
/** @typedef {import("./markdown.js").Tree} Tree */

/** Prefixes an anchor, so that a heading cannot take the id of one of the console's own elements. @param {string} anchor */
export const idOf = (anchor) => `manual-${anchor}`;

/**
 * Splits a terminal transcript into commands and output. A command starts with "$ " and continues while it has an open quote, a
 * here-document or a trailing backslash or pipe.
 * @param {string} text
 */
function transcript(text) {
  /** @param {string} command */
  const isOpen = (command) => {
    const marker = /<<-?\s*['"]?(\w+)/.exec(command)?.[1];
    return marker
      ? !command.endsWith(`\n${marker}`)
      : /['"]|[\\|]$/.test(command.replace(/\\.|'[^']*'|"(?:\\[^]|[^"\\])*"|\s#.*/g, ""));
  };
  /** @type {{ command: string, output: string }[]} */
  const steps = [];
  for (const line of text.split("\n")) {
    const last = steps.at(-1);
    if (last && !last.output && isOpen(last.command)) last.command += `\n${line}`;
    else if (line.startsWith("$ ")) steps.push({ command: line.slice(2), output: "" });
    else if (last) last.output += `${line}\n`;
    else steps.push({ command: "", output: `${line}\n` });
  }
  return steps;
}

/** Its button copies a transcript's commands without their prompts and output. @param {Branch} block */
function codeBlock(block) {
  const text = String(block.children[0]),
    steps = block.language === "console" ? transcript(text) : [];
  const shown = steps.map(({ command, output }) => [
    command && [h("span", { class: "prompt" }, "$ "), `${command}\n`],
    output && h("samp", {}, output),
  ]);
  const commands = steps
    .map(({ command }) => command)
    .filter(Boolean)
    .join("\n");
  const button = h("button", { type: "button", class: "plain", onclick: () => copy(commands || text) }, "Copy");
  return h("div", { class: "listing" }, h("pre", { tabindex: 0 }, steps.length > 0 ? shown : text), button);
}

/**
 * A phone has no room for more than two columns. It shows each row of a wider table as a block, and the headings as labels of the cells.
 * @param {(Node | string)[]} parts
 */
function table(parts) {
  const element = h("table", {}, parts),
    headings = [...element.querySelectorAll("thead tr > *")].map((cell) => cell.textContent ?? "");
  for (const row of element.querySelectorAll("tbody tr"))
    [...row.children].forEach((cell, i) => headings[i] && cell.setAttribute("data-label", headings[i]));
  return h("div", { class: headings.length > 2 ? "table stacks" : "table", tabindex: 0 }, element);
}

/** @param {Tree} tree @param {string} page the name of the page that it is on @returns {Node | string} */
export function render(tree, page) {
  if (typeof tree === "string") return tree;
  if (tree.tag === "pre") return codeBlock(tree);
  const children = tree.children.map((child) => render(child, page)),
    address = tree.href === undefined ? null : resolve(tree.href, page);
  if (tree.tag === "img") {
    if (!address?.startsWith("docs/")) return textOf(tree);
    return h("a", { href: address, target: "_blank" }, h("img", { src: address, alt: textOf(tree) }));
  }
  if (tree.tag === "a")
    return address
      ? h("a", { href: address, rel: "noreferrer" }, children)
      : h("span", { title: `In the source tree: ${tree.href}` }, children);
  if (tree.tag === "table") return table(children);
  if (isHeading(tree) && tree.id)
    return h(tree.tag, { id: idOf(tree.id), tabindex: -1 }, h("a", { href: addressOf(page, tree.id) }, children));
  return h(
    tree.tag === "th" && children.length === 0 ? "td" : tree.tag,
    { start: tree.start, class: tree.align },
    children,
  );
}
