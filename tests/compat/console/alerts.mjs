// Alerts in the console, against a real node and a receiver that the test starts.
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { must, open, same, test } from "./browser.mjs";
import { call, goTo, inspect, onDarkPhone, press, submit, until, withNodes } from "./nodes.mjs";

const hostile = "<img\\ src\\=x\\ onerror>"; // as line protocol escapes it

// run(receiver): it has `url` and `messages`, and responds with its `status`.
async function withReceiver(run) {
  const receiver = { messages: [], status: 200 };
  const server = createServer(async (request, response) => {
    receiver.messages.push({ path: request.url, body: await text(request) });
    response.writeHead(receiver.status).end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  receiver.url = `http://127.0.0.1:${server.address().port}`;
  await run(receiver).finally(() => server.close());
}

test("An alert made from a chart draws its limit, delivers a message, shows under Health, and is muted, dismissed and edited", () =>
  withReceiver((receiver) => withNodes(async ({ start }) => {
    const { url } = await start(),
      status = () => call(url, "/api/v1/alerts");
    const write = (temp, at) => fetch(`${url}/write?db=plant&precision=ms`, { method: "POST", body: [hostile, "shop"].map((room) => `freezer,room=${room} temp=${temp} ${at}`).join("\n") });
    for (let n = 12; n > 0; n--) await write(-20 + Math.sin(n), Date.now() - n * 60000);
    const tablePage = `${url}/#/tables/${encodeURIComponent('["plant","freezer"]')}`,
      page = await open(tablePage),
      field = (label) => page.getByRole("dialog").getByLabel(label, { exact: true }),
      item = (name) => page.getByRole("listitem").filter({ has: page.getByRole("heading", { name }) });
    await page.getByRole("link", { name: "onerror" }).click();
    await press(page, "Add an alert");
    await field("Name").fill("warm");
    await field("Limit").fill("-15");
    await field("Clears at").fill("-10");
    await field("Send to this URL").fill(`${receiver.url}/secret`);
    await onDarkPhone(page, "alert-form");
    await page.getByText("More options").click();
    await field("Check every").fill("1s");
    await press(page, "Add alert");
    await page.getByRole("dialog").getByRole("alert").getByText(/clear/).waitFor();
    await field("Clears at").fill("-17");
    await submit(page, "Add alert");
    await page.getByRole("button", { name: "warm: above -15" }).waitFor();
    const [limit, trace] = await page.evaluate(() => ["path.limit", ".trace"].map((line) => document.querySelector(line).getBBox().y));
    must(limit > 0 && limit < trace, `the limit is at ${limit}, and the readings are at ${trace}`);
    await inspect(page, "alert-chart");

    await write(-4, Date.now());
    const message = await until("a message arrives", async () => receiver.messages[0]);
    must(message.path === "/secret" && /warm/.test(JSON.parse(message.body).text) && !/shop/.test(message.body), message.body);
    await goTo(page, "System");
    await page.getByRole("heading", { name: "1 alert is firing." }).waitFor();
    same([await page.locator("main img").count(), await page.getByText("No action is needed.").isVisible()], [0, false]);
    await onDarkPhone(page, "alert-first-page");
    await press(page, "Mute");
    await submit(page, "Mute");
    await page.getByText("muted until").waitFor();
    await press(page, "Unmute");
    await press(page, "Chart");
    await page.getByRole("button", { name: /^temp .4/ }).waitFor();
    await page.getByRole("button", { name: "warm: above -15" }).click();
    same(await page.locator("path.limit").count(), 0);

    await page.getByRole("link", { name: "Alerts", exact: true }).click();
    await page.getByRole("tabpanel").getByText("firing", { exact: true }).waitFor();
    receiver.status = 503;
    await press(item("default"), "Test");
    await item("default: failing").waitFor();
    receiver.status = 200;
    await page.getByRole("tab", { name: "Delivery attempts" }).click();
    for (const outcome of [/^Failed.*503/, /^Delivered 1 change/]) await page.getByRole("tabpanel").getByText(outcome).first().waitFor();
    must(!(await page.locator("main").textContent()).includes("/secret"), "the URL is shown");
    await inspect(page, "alerts");
    await press(page, "Dismiss");
    await submit(page, "Dismiss");
    await page.getByRole("heading", { name: "No alert is firing." }).waitFor();
    await press(item("default"), "Pause");
    await item("default: paused").waitFor();
    await press(page, "Add a heartbeat");
    await field("URL").fill(`${receiver.url}/alive`);
    await submit(page, "Add heartbeat");
    await press(item("heartbeat"), "Test");
    await until("the heartbeat is requested", async () => receiver.messages.some(({ path }) => path === "/alive"));

    for (const kind of ["health", "silent"]) {
      await press(page, "Add an alert");
      await field("Name").fill(kind);
      await field("Alert when").selectOption(kind);
      await submit(page, "Add alert");
      await item(kind).waitFor();
    }
    await press(item("warm"), "Edit");
    await field("series").fill("");
    await field("room").fill("shop");
    await page.getByText("More options").click();
    await field("Active hours").fill("22:00-06:00");
    await field("Time zone").fill("Europe/Berlin");
    await submit(page, "Save");
    await item("warm").getByText("active 22:00-06:00 (Europe/Berlin)").waitFor();
    same((await status()).rules.map((rule) => [rule.kind, rule.for_seconds, rule.every_seconds, String(rule.to), rule.tags, rule.clear]), [
      ["health", 0, 30, "default", null, null],
      ["silent", 1800, 30, "default", {}, null],
      ["above", 0, 1, "default", { room: "shop" }, -17],
    ]);
    await page.goto(tablePage);
    await page.getByRole("link", { name: "shop" }).click();
    await page.getByRole("button", { name: "warm: above -15" }).waitFor();
  })));
