// Getting in: a new node that others can reach is claimed with the code that it printed; then everybody logs in.
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { must, open, same, test } from "./browser.mjs";
import { freePort } from "./nodes.mjs";

async function withNode(run) {
  const folder = mkdtempSync(join(tmpdir(), "ringlet-")),
    port = await freePort();
  const flags = ["--data", join(folder, "data"), "--listen", "0.0.0.0", "--advertise", "127.0.0.1", "--cql-port", await freePort(), "--http-port", port];
  const node = spawn(process.env.RINGLET_BINARY, ["serve", ...flags]);
  const ended = new Promise((end) => node.on("exit", end));
  try {
    const code = await new Promise((told, failed) => {
      let text = "";
      const read = (bytes) => {
        text += bytes;
        const found = /with the code ([A-Z0-9-]+)/.exec(text);
        if (found) told(found[1]);
      };
      node.stdout.on("data", read);
      node.stderr.on("data", read);
      ended.then(() => failed(new Error(`the node ended: ${text}`)));
      setTimeout(() => failed(new Error(`the node printed no code: ${text}`)), 30000).unref();
    });
    await run(`http://127.0.0.1:${port}`, code);
  } finally {
    node.kill();
    await ended;
    rmSync(folder, { recursive: true });
  }
}

test("A new node is claimed with its code; then its page wants a login, and tells strangers nothing", () =>
  withNode(async (node, code) => {
    const page = await open(node + "/");
    await page.getByRole("heading", { name: "This node is new." }).waitFor();
    await page.getByRole("link", { name: "Read the manual" }).click();
    await page.getByRole("searchbox", { name: "Search the manual" }).fill("claim");
    await page.locator(".results a").first().click();
    await page.locator(".manual footer").waitFor();
    await page.getByRole("link", { name: "Log in", exact: true }).first().click();
    await page.getByLabel("Code").fill("WRONG-CODE");
    await page.getByLabel("Your name").fill("ada");
    await page.getByLabel("New password").fill("four words are good");
    await page.getByRole("button", { name: "Claim" }).click();
    await page.getByRole("alert").waitFor();
    await page.getByLabel("Code").fill(code);
    await page.getByRole("button", { name: "Claim" }).click();
    await page.getByRole("heading", { name: "Ready for your first readings." }).waitFor();

    const [cookie] = await page.context().cookies();
    same([cookie.httpOnly, cookie.sameSite], [true, "Strict"]);
    for (const path of ["/api/v1/status", "/api/v1/tables", "/api/v1/snapshots", "/metrics"]) same((await fetch(node + path)).status, 401);
    const forged = await fetch(`${node}/api/v1/flush`, { method: "POST", headers: { Cookie: `${cookie.name}=${cookie.value}` } });
    same(forged.status, 403);
    const script = { Authorization: "Basic " + Buffer.from("ada:four words are good").toString("base64") };
    same((await fetch(node + "/metrics", { headers: script })).status, 200);

    await page.goto(node + "/#/query");
    await page.getByRole("textbox", { name: "CQL" }).fill("SELECT adas_draft");
    await page.getByRole("radio", { name: "InfluxQL" }).check();
    await page.getByLabel("Database").selectOption("telemetry"); // so the session counts at /query
    await page.getByRole("button", { name: "Account" }).click();
    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByRole("heading", { name: "Log in" }).waitFor();
    must(!(await page.evaluate(() => JSON.stringify(localStorage))).includes("draft"), "the next reader finds a text of the last one");
    same((await fetch(node + "/api/v1/status", { headers: { Cookie: `${cookie.name}=${cookie.value}` } })).status, 401);
    await page.getByLabel("Name").fill("ada");
    await page.getByLabel("Password", { exact: true }).fill("three words");
    await page.getByRole("button", { name: "Log in" }).click();
    await page.getByRole("alert").waitFor();
    await page.getByLabel("Password", { exact: true }).fill("four words are good");
    await page.getByRole("button", { name: "Log in" }).click();
    await page.getByRole("textbox", { name: "CQL" }).waitFor();

    await page.goto(node + "/#/access");
    await page.getByRole("button", { name: "Add a role" }).click();
    await page.getByLabel("Name").fill("reader");
    await page.getByLabel("Password", { exact: true }).fill("too short");
    await page.keyboard.press("Enter");
    same(await page.getByLabel("Password", { exact: true }).evaluate((field) => field.validity.tooShort), true);
    await page.getByLabel("Password", { exact: true }).fill("reads only");
    await page.getByLabel("Permissions").selectOption("read everything");
    await page.keyboard.press("Enter");
    const changeRights = async () => {
      await page.getByRole("button", { name: "reader" }).click();
      await page.getByRole("button", { name: "Change permissions" }).click();
    };
    await page.getByRole("row", { name: "reader read in all keyspaces" }).waitFor();
    await changeRights();
    await page.getByLabel("read in all keyspaces").uncheck();
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("row", { name: "reader none" }).waitFor();
    await changeRights();
    await page.getByLabel("Also grant").selectOption("read everything");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("row", { name: "reader read in all keyspaces" }).waitFor();
    const reader = { Authorization: "Basic " + Buffer.from("reader:reads only").toString("base64") };
    same((await fetch(node + "/api/v1/status", { headers: reader })).status, 200);
    same((await fetch(node + "/api/v1/flush", { method: "POST", headers: reader })).status, 403);
    must(!(await page.content()).includes("reads only"), "a password is on the page");

    await page.getByRole("button", { name: "Account" }).click();
    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByRole("heading", { name: "Log in" }).waitFor();
    await page.getByLabel("Name").fill("reader");
    await page.getByLabel("Password", { exact: true }).fill("reads only");
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "You are reader." }).waitFor();
    await page.getByRole("navigation", { name: "System" }).getByRole("link", { name: "Access" }).waitFor();
    same(await page.getByRole("link", { name: "Log", exact: true }).count(), 0);
    await page.goto(node + "/#/log");
    await page.getByRole("heading", { name: "Access denied." }).waitFor();
    await page.goto(node + "/#/tables");
    await page.getByRole("heading", { name: "Tables" }).waitFor();
    same(await page.getByRole("link", { name: "Create a table" }).count(), 0);
    await page.close(); // it would ask a node that has ended
  }));
