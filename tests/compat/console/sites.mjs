// A hub and its sites in the console: three real sites, and the responses of a hub with a thousand.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { open, same, test } from "./browser.mjs";
import { call, goTo, inspect, onDarkPhone, press, submit, until, withNodes } from "./nodes.mjs";

test("Three sites are invited, join the hub and appear on one chart, and one is revoked", () =>
  withNodes(async ({ folder, start }) => {
    const password = "four words are good",
      names = ["east", "north", "south"];
    writeFileSync(join(folder, "password"), password, { mode: 0o600 });
    const [hub, ...sites] = await Promise.all([start("127.0.0.1", ["--admin-password-file", join(folder, "password")]), ...names.map((_, i) => start(`127.0.0.${i + 2}`, ["--hub-diagnose"]))]);
    const page = await open(`${hub.url}/#/sites`),
      atSite = await open(`${sites[0].url}/#/sites`);
    await page.getByLabel("Name").fill("admin");
    await page.getByLabel("Password", { exact: true }).fill(password);
    await press(page, "Log in");
    for (const [i, { url }] of sites.entries()) {
      await press(page, "Invite a site");
      await page.getByLabel("Name of the site").fill(names[i]);
      await page.getByLabel("Keyspaces").fill("plant");
      await submit(page, "Create invitation");
      const token = await page.locator("dialog pre").textContent();
      await page.keyboard.press("Escape");
      if (i === 0) {
        await press(atSite, "Join a hub");
        await atSite.getByLabel("Token").fill(token);
        await atSite.getByLabel("Send every").fill("0");
        await atSite.getByLabel("Let the hub update").check();
        await submit(atSite, "Join");
      } else await call(url, "/api/v1/hub", { action: "join", token, every_seconds: 0 });
      await fetch(`${url}/write?db=plant`, { method: "POST", body: `boiler,site=a temp=7${i}` });
    }
    for (const name of ["east: joined", "Updates from the hub: allowed"]) await atSite.getByRole("heading", { name }).waitFor();
    for (const { url } of sites) await until("the reading is sent", async () => (await call(url, "/api/v1/uplinks")).uplinks[0].sent_rows > 0);
    await goTo(atSite, "System", "Sites");
    await atSite.getByRole("link", { name: "Uplink" }).click();
    await press(atSite, "Edit");
    await atSite.getByLabel("Send every").fill("10m");
    await atSite.getByLabel("MiB per month").fill("200");
    await submit(atSite, "Save");
    await atSite.getByText(/plant\.\* to .* as the site east, every 10m\..* of 200 MiB used this month/).waitFor();

    await page.goto(`${hub.url}/#/tables/${encodeURIComponent('["plant","boiler"]')}`);
    await press(page, "Chart by site");
    for (const [i, name] of names.entries()) await page.getByRole("button", { name: `${name} 7${i}` }).waitFor();
    await goTo(page, "System", "Sites");
    await page.getByRole("row", { name: /^north.*just now/ }).getByRole("button").click();
    await press(page, "Diagnosis…");
    await press(page, "Request a new one");
    await page.getByText("A request is open.").waitFor();
    await page.keyboard.press("Escape");
    await call(sites[1].url, "/api/v1/hub", { action: "report" });
    await press(page, "Diagnosis…");
    const [saved] = await Promise.all([page.waitForEvent("download"), press(page, "Download")]);
    same(saved.suggestedFilename(), "north-diagnosis.txt");
    await page.keyboard.press("Escape");
    await submit(page, "Revoke…");
    await submit(page, "Revoke");
    await page.getByRole("row", { name: "north revoked" }).waitFor();
  }));

test("A thousand sites are paged and searched, their reports stay text, a restore is reviewed, and an update is offered", async () => {
  const hostile = "<img src=x>`reboot`\u202E" + "w".repeat(150),
    sent = [],
    rollouts = [];
  const sites = Array.from({ length: 1000 }, (_, n) => ({
    name: `pump-${n}`, state: ["silent", "unhealthy"][n] ?? "ok", level: ["bad", "warn"][n] ?? "good", keyspaces: ["plant"], findings: n === 1 ? [{ title: hostile }] : [],
    last_contact_ms: Date.now() - (n === 0 ? 2e8 : 7e5), newest_reading_ms: Date.now() - 2e8, backlog_rows: n === 0 ? 12345678 : n, lost_rows: 0, disk_free_bytes: 9e9,
    version: n === 1 ? hostile : "0.3.0", month_bytes: 8e7,
  }));
  const page = await open("/#/sites", { before: (p) => p.route(/api\/v1\/(sites|rollouts)/, (route) => {
    const request = route.request(),
      { search } = new URL(request.url());
    if (request.method() === "POST") sent.push(search ? [search, request.postDataBuffer().length] : request.postDataJSON());
    if (sent.at(-1)?.action === "offer")
      rollouts[0] = { id: "f1", board: "pi", version: "0.4.0", share: 10, listed: [], stopped: "Too many sites failed.", counts: { done: 0, failed: 1 }, sites: [{ site: "pump-1", state: "failed", detail: hostile }] };
    return route.fulfill({ json: { id: "f1", rollouts, sites, states: { silent: 1, unhealthy: 1, ok: 998 }, needs_review: sent.length === 0, restored_to_ms: Date.now() - 1e8 } });
  }) });
  await page.getByRole("heading", { name: "2 sites need attention." }).waitFor();
  same(await page.locator("main :is(img, code)").count(), 0);
  await inspect(page, "sites");
  await press(page, "Finish the review");
  await page.getByText("was restored").waitFor({ state: "detached" });
  await onDarkPhone(page, "sites");
  await press(page, "Next");
  await page.getByText("26 to 50 of 1,000 sites").waitFor();
  await page.getByRole("searchbox").fill("PUMP-999");
  same(await page.locator(".sites button").allTextContents(), ["pump-999"]);

  await press(page, "Offer an update");
  await page.getByLabel("Signed update file").setInputFiles({ name: "x.update", mimeType: "application/octet-stream", buffer: Buffer.alloc(600000) });
  await page.getByLabel("Also these sites").fill("pump-1, pump-2");
  await submit(page, "Offer");
  same(sent, [{ action: "reviewed" }, ["?at=0", 524288], ["?at=524288&id=f1", 75712], { action: "offer", id: "f1", share: 10, sites: ["pump-1", "pump-2"], max_failed: 10, silent_s: 3600 }]);
  await page.getByRole("heading", { name: "0.4.0 for pi: stopped" }).waitFor();
  await press(page, "Edit…");
  await page.getByRole("dialog").getByRole("heading", { name: "0.4.0 for pi", exact: true }).waitFor();
  await page.keyboard.press("Escape");
  await press(page, "Sites…");
  await page.getByRole("dialog").getByText("failed (<img src=x>`reboot`U+202E").waitFor();
});
