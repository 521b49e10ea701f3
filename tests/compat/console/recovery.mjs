// Undoing mistakes and replacing a dead box in the console, against real nodes.
import { join } from "node:path";
import { open, same, test } from "./browser.mjs";
import { call, inspect, onDarkPhone, press, query, submit, until, withNodes } from "./nodes.mjs";
import { day } from "./web/scales.js";

const count = async (/** @type {string} */ url) => (await query("SELECT count(*) FROM plant.readings", {}, url)).rows[0][0];

/** Creates a table with a new row and one that was written 100 days ago. @param {string} url */
async function createReadings(url) {
  await query("CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", {}, url);
  await query("CREATE TABLE plant.readings (sensor text, ts timestamp, value double, PRIMARY KEY (sensor, ts))", {}, url);
  for (const at of [Date.now() - 100 * day, Date.now()]) {
    await query(`INSERT INTO plant.readings (sensor, ts, value) VALUES ('a', ${at}, 1) USING TIMESTAMP ${at}000`, {}, url);
    await call(url, "/api/v1/flush", { keyspace: "plant" });
  }
}

test("A shorter retention keeps its warning on the screen, and its snapshot brings the rows back", () =>
  withNodes(async ({ start }) => {
    const { url } = await start();
    await createReadings(url);
    const page = await open(`${url}/#/tables/${encodeURIComponent('["plant","readings"]')}`);
    await press(page, "Retention");
    await page.getByLabel("Maximum age").fill("2");
    await page.getByLabel("Unit").first().selectOption({ label: "months" });
    await submit(page, "Save");
    await page.getByText("kept at most").waitFor();
    await page.getByRole("dialog").getByText(/ringlet restore expired-/).waitFor();
    await onDarkPhone(page, "retention-saved");
    await submit(page, "Done");
    await press(page, "Retention");
    same(await page.getByLabel("Maximum age").inputValue(), "2");
    await until("the old row is gone", async () => (await count(url)) === 1);

    await page.goto(`${url}/#/backups`);
    await press(page.getByRole("listitem").filter({ hasText: "plant.readings, before it was given a shorter retention" }), "Restore…");
    same(await page.getByLabel("Accept data loss").isVisible(), false);
    await submit(page, "Restore");
    await page.getByText(/^Restored expired-/).waitFor();
    same(await count(url), 2);
    await inspect(page, "retention-undone");

    await press(page, "Restore…");
    await page.getByLabel("Replace the current data").check();
    await page.getByLabel("Accept data loss").check();
    const [request] = await Promise.all([page.waitForRequest((sent) => sent.method() === "POST"), submit(page, "Restore")]);
    same(request.postDataJSON().accept_data_loss, true);
  }));

test("A box takes over from a dead one after a warning, and the findings after a plain restore can be dismissed", () =>
  withNodes(async ({ folder, start }) => {
    const [dead, copy, heir] = await Promise.all([start(), start("127.0.0.2"), start("127.0.0.3")]),
      destination = join(folder, "usb");
    const schedules = async (/** @type {string} */ url) => (await call(url, "/api/v1/remote-backups")).schedules;
    await createReadings(dead.url);
    await call(dead.url, "/api/v1/remote-backups/schedule", { destination, every_seconds: 86400, keep: 7 });
    const name = await until("the backup is complete", async () => (await schedules(dead.url))[0].last_backup);
    await dead.kill();

    await call(copy.url, "/api/v1/remote-backups/restore", { destination, name });
    const findings = async () => (await call(copy.url, "/api/v1/health")).findings,
      { code, title } = await until("health warns", async () => (await findings()).find(({ dismissible, level }) => dismissible && level === "warn"));
    const health = await open(copy.url + "/#/health");
    await health.getByText(title).waitFor();
    await inspect(health, "dismissible");
    await health.getByRole("button", { name: "Dismiss" }).first().click();
    await health.getByText(title).waitFor({ state: "detached" });
    same((await findings()).filter((found) => found.code === code), []);

    const page = await open(heir.url + "/#/backups");
    await press(page, "Restore a backup");
    await page.getByLabel("Destination").fill(destination);
    await submit(page, "List backups");
    await page.getByLabel("Keyspace").fill("plant");
    same(await page.getByLabel("Take over").isVisible(), false);
    await page.getByLabel("Keyspace").fill("");
    await page.getByLabel("Take over").check();
    await page.getByText(/The old box must stay off.*revoked/).waitFor();
    await inspect(page, "take-over");
    await submit(page, "Restore");
    await page.getByRole("dialog").getByRole("listitem").first().waitFor();
    await inspect(page, "taken-over");
    same([await count(heir.url), (await schedules(heir.url)).length], [2, 1]);

    // Restored roles end the session in the same way.
    await call(heir.url, "/api/v1/claim", { name: "ada", password: "four words are good" });
    for (let poll = 0; poll < 2; poll++) await page.waitForResponse((response) => response.status() === 401);
    await press(page.getByRole("dialog"), "Done");
    await page.getByRole("button", { name: "Log in" }).waitFor();
  }));

test("An imported file brings back deleted points when it may overwrite", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      line = "readings,sensor=a value=1 1767600000000000000\n";
    await fetch(`${url}/write?db=plant`, { method: "POST", body: line });
    await query("DELETE FROM plant.readings WHERE series = 'sensor=a'", {}, url);
    same(await count(url), 0);
    const page = await open(`${url}/#/tables`);
    await press(page, "Import a file");
    await page.getByLabel("File", { exact: true }).setInputFiles({ name: "points.lp", mimeType: "text/plain", buffer: Buffer.from(line) });
    await page.getByText("Options", { exact: true }).click();
    await page.getByLabel("--overwrite").check();
    await page.getByText("Read as line protocol with --overwrite").waitFor();
    await submit(page, "Import");
    same(await count(url), 1);
  }));
