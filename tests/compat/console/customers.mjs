// The console of a login that is limited to a customer's series.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must, open, same, test } from "./browser.mjs";
import { goTo, inspect, press, submit, until, withNodes } from "./nodes.mjs";

const password = "long enough";

async function logIn(url, name, before) {
  const page = await open(url + "/", { zone: "UTC", before });
  await page.getByLabel("Name").fill(name);
  await page.getByLabel("Password").fill(password);
  await press(page, "Log in");
  await page.getByRole("navigation", { name: "Views" }).waitFor();
  return page;
}

test("A customer logs in, sees only their own readings and alerts, and downloads their monthly report", () =>
  withNodes(async ({ folder, start }) => {
    writeFileSync(join(folder, "password"), password, { mode: 0o600 });
    const { url } = await start(process.env.RINGLET_HOST, ["--admin-password-file", join(folder, "password")]);
    async function asAdmin(path, body) {
      const answer = await fetch(url + path, { method: body ? "POST" : "GET", body: typeof body === "string" ? body : JSON.stringify(body), headers: { Authorization: `Basic ${btoa(`admin:${password}`)}` } });
      const text = await answer.text();
      must(answer.ok, `${path}: ${text}`);
      return text && JSON.parse(text);
    }
    const now = new Date(),
      first = Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - 1),
      month = new Date(first).toISOString().slice(0, 7);
    const readings = (customer, kwh) => [first, first + 27 * 86400000, now.getTime()].map((time, i) => `meter,customer=${customer} kwh=${kwh * (1 + Math.min(i, 1))} ${time}`);
    await asAdmin("/write?db=solar&precision=ms", [...readings("miller", 120), ...readings("chen", 700), "chen_private v=1"].join("\n"));
    await asAdmin("/api/v1/alerts", { name: "high", kind: "above", keyspace: "solar", table: "meter", column: "kwh", limit: 100, every_seconds: 1 });
    await asAdmin("/api/v1/overview/tiles", { name: "roofs", kind: "chart", keyspace: "solar", table: "meter", columns: ["kwh"], group_by: "customer" });
    await asAdmin("/api/v1/query", { text: "ALTER KEYSPACE solar WITH retention = {'max_age': '5y'}" });
    await until("both alerts fire", async () => (await asAdmin("/api/v1/alerts")).firing.length === 2);

    const office = await logIn(url, "admin");
    await goTo(office, "System", "Access");
    await press(office, "Add a role");
    await office.getByLabel("Name").fill("miller");
    await office.getByRole("dialog").getByLabel("Password", { exact: true }).fill(password);
    await office.getByLabel("Permissions").selectOption("read solar");
    await office.getByLabel("Limit to tag values").fill("customer=miller");
    await submit(office, "Add role");
    await office.getByText("only series with customer=miller").waitFor();
    await goTo(office, "Overview");
    await press(office, "Display links…");
    await office.getByLabel("Name of a new link").fill("hall");
    await office.getByLabel("Limit to tag values").fill("customer=miller");
    const [created] = await Promise.all([office.waitForResponse((response) => response.request().method() === "POST" && response.url().endsWith("/links")), press(office, "Create link")]);
    const wall = await open(`${url}/#/display/${(await created.json()).token}`);

    const refused = [];
    const page = await logIn(url, "miller", (one) => one.on("response", (response) => response.status() === 403 && refused.push(response.url())));
    async function showsOnlyOwn(shown, text) {
      await shown.getByRole("main").getByText(text).first().waitFor();
      same(/chen|1,?400/.exec(await shown.locator("body").innerText()), null);
    }
    same(await page.getByRole("navigation", { name: "Views" }).getByRole("link").allInnerTexts(), ["Overview", "Data", "Alerts"]);
    for (const shown of [wall, page]) {
      await showsOnlyOwn(shown, "240");
      same(await shown.locator(".tile-warning").allInnerTexts(), []);
    }
    await page.getByRole("main").getByRole("button", { name: "roofs" }).click();
    await page.getByRole("button", { name: "Report…" }).waitFor();
    await showsOnlyOwn(page, "miller");
    await goTo(page, "Alerts");
    await showsOnlyOwn(page, "1 alert is firing.");
    same(/destination|0 series/i.exec(await page.getByRole("main").innerText()), null);
    await goTo(page, "Data", "Tables");
    await showsOnlyOwn(page, "solar.meter");
    await inspect(page, "customer-tables");
    await page.getByRole("link", { name: "solar.meter" }).click();
    await showsOnlyOwn(page, "miller");
    await page.goto(`${url}/#/health`);
    await page.getByRole("heading", { name: "Overview" }).waitFor();
    await goTo(page, "Data");
    await showsOnlyOwn(page, "miller");
    await inspect(page, "customer-latest");
    await page.getByRole("link", { name: "miller" }).first().click();
    await press(page, "Report…");
    await page.getByLabel("Period").selectOption(month);
    await page.getByLabel("One line per").selectOption("Month");
    await page.getByRole("dialog").getByLabel("Aggregate").selectOption("Increase");
    await page.getByLabel("Series", { exact: true }).selectOption("All of the table");
    const [file] = await Promise.all([page.waitForEvent("download"), submit(page, "Save CSV")]);
    same(readFileSync(await file.path(), "utf8"), `\uFEFFtime (UTC),customer=miller\n${month}-01 00:00:00,120\n`);
    same(refused, []);
  }));
