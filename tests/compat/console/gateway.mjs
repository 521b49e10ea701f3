// The console of a new gateway, at RINGLET_CONSOLE: claimed with RINGLET_CODE for the name admin and RINGLET_PASSWORD, and used.
import { browser, must, open, runAll, test } from "./browser.mjs";

test("A gateway is claimed on its page, which answers a query and tells which system runs", async () => {
  const { RINGLET_CONSOLE: node, RINGLET_CODE: code, RINGLET_PASSWORD: password } = process.env;
  const context = await browser.newContext({ ignoreHTTPSErrors: true }); // nobody can know its authority yet
  const page = await open(node + "/", { context, before: (opened) => opened.setDefaultTimeout(120000) });
  await page.getByLabel("Code").fill(code);
  await page.getByLabel("Your name").fill("admin");
  await page.getByLabel("New password").fill(password);
  await page.getByRole("button", { name: "Claim" }).click();
  await page.getByRole("link", { name: "System", exact: true }).click();
  await page.locator(".chart").first().waitFor();
  await page.goto(node + "/#/query");
  await page.getByRole("textbox", { name: "CQL" }).fill("SELECT data_center FROM system.local");
  await page.keyboard.press("Control+Enter");
  await page.locator(".result:not([aria-busy])").getByText("datacenter1").waitFor();
  await page.goto(node + "/#/access");
  must((await page.getByLabel("Firmware").innerText()).includes(process.env.RINGLET_BOARD), "the page does not name the board");
});

await runAll();
