// The manual in the console: every page against a full Markdown parser, links, search, and the layout on a phone.
import { readFileSync } from "node:fs";
import { marked } from "marked";
import { contentsOf, resolve, search, sectionsOf } from "./web/manual_index.js";
import { parse } from "./web/markdown.js";
import { base, must, open, same, test } from "./browser.mjs";

const markdownOf = async (name) => (await fetch(`${base}/docs/${name}.md`)).text();
const allPages = async () => ["README", ...contentsOf(parse(await markdownOf("README"))).flatMap((group) => group.entries.map((entry) => entry.name))];

async function show(page, name) {
  await page.evaluate(() => document.querySelector(".manual")?.remove());
  await page.goto(`${base}/#/manual/${name}`);
  await page.locator(".manual article h1").waitFor();
}

// Runs in the browser: the text and the elements of the shown page and of `html`, without what only the console adds.
function outlines(html) {
  const shown = document.querySelector(".manual article").cloneNode(true);
  for (const extra of shown.querySelectorAll(".outline, footer, button")) extra.remove();
  const squeezed = (element) => element.textContent.replace(/\s/g, "");
  return [shown, new DOMParser().parseFromString(html, "text/html").body].map((root) => {
    for (const code of root.querySelectorAll("pre code")) code.replaceWith(code.textContent);
    const elements = root.querySelectorAll("h1, h2, h3, h4, ul, ol, li, tr, pre, code, strong, em, blockquote, img");
    return [...[...elements].map((element) => `${element.tagName} ${element.tagName === "PRE" ? element.textContent.trimEnd() : squeezed(element)}`), squeezed(root)];
  });
}

test("Every page of the manual shows what a full Markdown parser makes of it, fits a phone, and has working links and pictures", async () => {
  const page = await open("/#/tables", { width: 360, height: 740, scheme: "dark" });
  const links = new Set(),
    targets = new Set(["#/manual"]),
    names = await allPages();
  must(names.length > 20, `the contents list only ${names}`);
  for (const name of names) {
    await show(page, name);
    const [shown, wanted] = await page.evaluate(outlines, marked.parse(await markdownOf(name)));
    for (const [i, part] of wanted.entries()) same([name, shown[i]], [name, part]);
    same([name, await page.evaluate(() => document.documentElement.scrollWidth - innerWidth)], [name, 0]);
    same([name, await page.locator(".manual .table").evaluateAll((all) => all.filter((table) => table.scrollWidth > table.clientWidth).length)], [name, 0]);
    await page.evaluate(() => Promise.all([...document.querySelectorAll(".manual img")].map((image) => image.decode())));
    for (const href of await page.locator(".manual a[href^='#']").evaluateAll((all) => all.map((a) => a.getAttribute("href")))) links.add(href);
    targets.add(`#/manual/${name}`);
    for (const id of await page.locator(".manual article [id]").evaluateAll((all) => all.map((heading) => heading.id)))
      targets.add(`#/manual/${name}/${id.replace("manual-", "")}`);
  }
  same([...links].filter((href) => !targets.has(href)), []);
});

test("Every page and anchor of release 0.4.0 opens at its present place", async () => {
  const page = await open("/#/manual");
  const addresses = readFileSync("web/17eb2ff.txt", "utf8").trim().split("\n").flatMap((line) => {
    const [name, ...anchors] = line.split(" ");
    return [name, ...anchors.map((anchor) => `${name}/${anchor}`)];
  });
  must(addresses.length > 900, `only ${addresses.length} addresses are listed`);
  // The view's own lookup, without drawing a page for each address. A section must be found itself, not through its page.
  const lost = await page.evaluate(async (all) => {
    const script = performance.getEntriesByType("resource").map((entry) => entry.name).find((name) => name.endsWith("/manual_index.js"));
    const [{ movedTo }, { parse: parsed }] = await Promise.all([import(script), import(new URL("markdown.js", script).href)]);
    const text = async (file) => (await fetch(`docs/${file}`)).text(),
      [moves, contents] = [await text("moved.txt"), await text("README.md")],
      places = new Set();
    for (const name of ["README", ...[...contents.matchAll(/^- \[.*?\]\(([\w-]+)\.md\)/gm)].map((found) => found[1])])
      for (const block of [{}, ...parsed(await text(`${name}.md`))]) places.add(`${name}/${block.id ?? ""}`);
    return all.filter((address) => {
      const [name, anchor = ""] = address.split("/"),
        place = movedTo(moves, name, anchor) ?? { name, anchor };
      return !places.has(`${place.name}/${place.anchor}`);
    });
  }, await page.locator(".manual article h1").waitFor().then(() => addresses));
  same(lost, []);
  for (const [former, present, title] of [
    ["witness", "cluster/two-boxes-and-a-witness", "Two boxes and a witness"],
    ["storage/when-the-disk-is-full", "retention/when-the-disk-is-full", "When the disk is full"],
    ["cluster/rebalance-a-ring", "rings/rebalance-a-ring", "Rebalance a ring"],
  ]) {
    await show(page, former);
    same([await page.locator(".manual .target").textContent(), new URL(page.url()).hash], [title, `#/manual/${present}`]);
  }
  same(await markdownOf("witness"), await markdownOf("cluster"));
});

test("The words of users' questions find a guide first", async () => {
  const entries = contentsOf(parse(await markdownOf("README"))).flatMap((group) => group.entries),
    sections = (await Promise.all(entries.map(async (entry) => sectionsOf(entry, parse(await markdownOf(entry.name)))))).flat();
  const guides = { redundancy: "cluster", failover: "cluster", "high availability": "cluster", "second box": "cluster", customer: "security", nightly: "backup", excel: "grafana", uninstall: "install",
    email: "alerts", graph: "console", downsampling: "retention", "sd card": "retention", invoice: "report", modbus: "line-protocol", "quick start": "first-sensor" };
  for (const [words, guide] of Object.entries(guides)) same([words, search(sections, words)[0]?.page], [words, guide]);
});

test("Markup and script addresses in a page of the manual stay text", async () => {
  const body = "# T\n\n<img src=x onerror=alert(1)> [a](javascript:alert) ![b](http://example.com/b.png) `<b>`";
  const page = await open("/#/manual/tutorial", { before: (p) => p.route("**/docs/tutorial.md", (route) => route.fulfill({ body })) });
  const paragraph = page.locator(".manual article > p");
  same(await paragraph.textContent(), "<img src=x onerror=alert(1)> a b <b>");
  same(await paragraph.locator("img, a, b").count(), 0);
});

test("The manual is fetched only when it is opened, and a finding leads to its section", async () => {
  const fetched = [];
  const finding = { level: "bad", code: "writes_fail", title: "T.", means: "M.", todo: "D.", manual: "troubleshooting.md#writes_fail" };
  const page = await open("/#/health", { before: async (p) => {
    p.on("request", (request) => /\/docs|manual\.js/.test(request.url()) && fetched.push(request.url().split("/").at(-1)));
    await p.route("**/api/v1/health", async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()), findings: [finding] } }));
  } });
  await page.getByRole("heading", { name: "T." }).waitFor();
  same(fetched, []);
  await page.getByRole("link", { name: "Read more in the manual" }).click();
  const heading = page.locator("h2.target");
  same(await heading.textContent(), "writes_fail");
  const { y } = await heading.boundingBox();
  must(y >= 0 && y < 800, `the section is at ${y}`);
  same(fetched, ["manual.js", "README.md", "troubleshooting.md"]);
});

test("Search finds a section, Back returns to the results, and an unknown page says so", async () => {
  const page = await open("/#/manual/install");
  const field = page.getByRole("searchbox", { name: "Search the manual" });
  await field.fill("flush_FAILS");
  await page.locator(".results a").first().click();
  same(await page.locator(".target").textContent(), "flush_fails");
  await page.goBack();
  await page.getByRole("heading", { name: "Search results" }).waitFor();
  same(await field.inputValue(), "flush_FAILS");
  await field.fill("(zzz[");
  await page.getByText('No section contains "(zzz[".').waitFor();
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search" }).fill("100% sure");
  await page.keyboard.press("Enter");
  await page.getByText('"100% sure".').waitFor();
  await page.goto(`${base}/#/manual/nothing`);
  await page.getByRole("heading", { name: "Page not found." }).waitFor();
});

test("Copy takes the commands of a transcript without their output", async () => {
  const body = "# T\n```console\n$ cat <<'END'\n$ in\nEND\nit's out\n$ echo 'a\nb' \\\n  c\nout\n```";
  const page = await open("/#/manual/tutorial", { before: (p) => p.route("**/docs/tutorial.md", (route) => route.fulfill({ body })) });
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.getByRole("button", { name: "Copy" }).click();
  await page.getByText("Copied.").waitFor();
  same(await page.evaluate(() => navigator.clipboard.readText()), "cat <<'END'\n$ in\nEND\necho 'a\nb' \\\n  c");
});

test("Search needs every word and ranks headings first; links resolve within the manual", () => {
  const sections = sectionsOf({ name: "p", title: "Page" }, parse("# Page\nA dead node, a node.\n## Remove a dead node\nText.\n## Other\nA node."));
  same(search(sections, "dead NODES").map((result) => result.anchor), ["remove-a-dead-node", ""]);
  same(["a.md#b", "#b", "README.md", "a.svg", "../../core/README.md"].map((href) => resolve(href, "p")), ["#/manual/a/b", "#/manual/p/b", "#/manual", "docs/a.svg", null]);
});

test("The manual is served as Markdown, compressed only for a client that accepts gzip", async () => {
  const get = (path, encoding) => fetch(base + path, { headers: { "Accept-Encoding": encoding } });
  const [plain, packed] = [await get("/docs/tutorial.md", "identity"), await get("/docs/tutorial.md", "gzip")];
  same([plain.headers.get("content-encoding"), packed.headers.get("content-encoding")], [null, "gzip"]);
  same(await plain.text(), await packed.text());
  same(await (await get("/docs", "identity")).text(), await markdownOf("README"));
  same((await get("/docs/nothing.md", "gzip")).status, 404);
});
