// Nodes of a test's own, on loopback, and what the tests of charts and forms share.
import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { base, browser, must, same } from "./browser.mjs";

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

// Linux gives the ports from 32768 up to outgoing connections, which could take one before the node listens on it.
let portsTried = Math.floor(Math.random() * 10000);
export const freePort = () =>
  new Promise((found) => {
    const port = 10100 + (portsTried++ % 9900);
    const server = createServer().listen(port, "127.0.0.1", () => server.close(() => found(port)));
    server.on("error", () => found(freePort()));
  });

// Repeats `check` until it returns something truthy.
export async function until(what, check) {
  for (const end = Date.now() + 60000; Date.now() < end; await new Promise((go) => setTimeout(go, 100))) {
    const result = await check().catch(() => false);
    if (result) return result;
  }
  throw new Error(`never happened: ${what}`);
}

export async function call(url, path, body) {
  const answer = await fetch(url + path, body && { method: "POST", body: JSON.stringify(body) });
  const json = await answer.json();
  must(answer.ok, `${path}: ${json.error}`);
  return json;
}
export const query = (text, more, url = base) => call(url, "/api/v1/query", { text, format: "typed", ...more });

// run({ folder, start }): start(address, flags) returns { url, cqlPort, peerPort, kill }. Pages are closed before the nodes end.
export async function withNodes(run) {
  const folder = mkdtempSync(join(tmpdir(), "ringlet-")),
    ports = ["--cql-port", await freePort(), "--http-port", await freePort(), "--peer-port", await freePort()],
    kills = [];
  async function start(address = "127.0.0.1", flags = []) {
    const node = spawn(process.env.RINGLET_BINARY, ["serve", "--data", join(folder, address), "--listen", address, ...ports, ...flags], { stdio: "ignore" });
    const ended = new Promise((end) => node.on("exit", end)),
      url = `http://${address}:${ports[3]}`;
    const kill = () => (node.kill("SIGKILL"), ended);
    kills.push(kill);
    await until(`the node at ${address} starts`, async () => (await fetch(`${url}/readyz`)).ok);
    return { url, cqlPort: ports[1], peerPort: ports[5], kill };
  }
  try {
    await run({ folder, start });
  } finally {
    for (const context of browser.contexts()) await context.close();
    await Promise.all(kills.map((kill) => kill()));
    rmSync(folder, { recursive: true });
  }
}

// Checks the page's width and accessibility, and saves its picture in screenshots/ for people to look at.
export async function inspect(page, name) {
  mkdirSync("screenshots", { recursive: true });
  await page.screenshot({ path: `screenshots/${name}.png` });
  same([name, await page.evaluate(() => Math.max(0, document.documentElement.scrollWidth - innerWidth))], [name, 0]);
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe);
  const findings = await page.evaluate(async () => (await window.axe.run(document, { resultTypes: ["violations"] })).violations.map((v) => `${v.id}: ${v.nodes[0].html}`));
  same([name, findings], [name, []]);
}

// Inspects the page on a phone in the dark, and returns to the former size.
export async function onDarkPhone(page, name) {
  const size = page.viewportSize();
  await page.setViewportSize({ width: 360, height: 780 });
  await page.emulateMedia({ colorScheme: "dark" });
  await inspect(page, `${name}-phone`);
  await page.setViewportSize(size);
  await page.emulateMedia({ colorScheme: "light" });
}

// Follows the menu to a tab, and then to one of its views.
export async function goTo(page, tab, view) {
  await page.getByRole("navigation", { name: "Views" }).getByRole("link", { name: tab }).click();
  if (view) await page.getByRole("navigation", { name: tab }).getByRole("link", { name: view, exact: true }).click();
}

export const press = (page, name) => page.getByRole("button", { name }).click();
export async function submit(page, name) {
  const dialog = await page.getByRole("dialog").elementHandle();
  await page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
  await dialog.waitForElementState("hidden");
}
