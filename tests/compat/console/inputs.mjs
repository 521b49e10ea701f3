// A sensor is connected from the console: a token, line protocol, and an MQTT rule.
import { connect } from "node:net";
import { open, same, test } from "./browser.mjs";
import { call, freePort, inspect, until, withNodes } from "./nodes.mjs";

// Publishes over MQTT 3.1.1 at QoS 1, and waits for the acknowledgement.
function publish(port, topic, payload) {
  const text = (value) => Buffer.concat([Buffer.of(0, Buffer.byteLength(value)), Buffer.from(value)]);
  const packet = (type, ...parts) => Buffer.concat([Buffer.of(type, Buffer.concat(parts).length), ...parts]);
  return new Promise((done, failed) => {
    const socket = connect(port, "127.0.0.1").setTimeout(15000, () => socket.destroy());
    let received = 0;
    socket.write(Buffer.concat([packet(0x10, text("MQTT"), Buffer.of(4, 2, 0, 60), text("test")), packet(0x32, text(topic), Buffer.of(0, 1), Buffer.from(payload))]));
    socket.on("data", (bytes) => (received += bytes.length) >= 8 && socket.end());
    socket.on("error", failed).on("close", () => (received >= 8 ? done() : failed(new Error(`${topic} was not acknowledged`))));
  });
}

test("An MQTT rule from the form stores messages and shows rejected ones; a token from the form writes until it is revoked", () =>
  withNodes(async ({ start }) => {
    const port = await freePort(),
      { url } = await start("127.0.0.1", ["--mqtt-port", port]),
      page = await open(url + "/#/flows");
    const press = (name) => page.getByRole("button", { name, exact: true }).click();
    await press("Add a rule…");
    await page.getByLabel("Topic filter").fill("plant/{site}/{sensor}");
    await press("Add rule");
    await page.getByRole("heading", { name: "plant/{site}/{sensor}" }).waitFor();
    await publish(port, "plant/north/kiln", "71.5");
    await publish(port, "plant/north/kiln", "<b>warm</b>");
    await page.getByText("1 stored and 1 rejected").waitFor();
    await inspect(page, "inputs");
    await press("Show 1 rejected message");
    await page.getByRole("dialog").locator("code", { hasText: "<b>warm</b>" }).waitFor();
    await page.keyboard.press("Escape");
    await call(url, "/api/v1/mqtt", { filter: "tele/{device}", keyspace: "plant", table: "tele" });
    await publish(port, "tele/plug", '{"energy": {"power": 1}}');
    await press("Flatten nested JSON…");
    await press("Flatten");
    await until("both rules flatten", async () => (await call(url, "/api/v1/mqtt")).rules.every((rule) => rule.flatten));
    await page.getByRole("link", { name: "plant.readings" }).click();
    await page.getByRole("row", { name: /north \/ kiln 71\.5/ }).waitFor();

    await page.getByRole("link", { name: "Access" }).click();
    await press("Enable authentication…");
    await page.getByLabel("Your name").fill("ada");
    await page.getByLabel("Password", { exact: true }).fill("four words are good");
    // The page must wait for its session, although the node already rejects its polls.
    await page.route("**/api/v1/claim", async (route) => {
      const answer = await fetch(route.request().url(), { method: "POST", body: route.request().postData(), headers: { Origin: url } });
      for (let n = 0; n < 2; n++) await page.waitForResponse((response) => response.status() === 401);
      await route.fulfill({ status: answer.status, headers: Object.fromEntries(answer.headers), body: await answer.text() });
    });
    await press("Enable");
    await press("Add a token…");
    await page.getByLabel("Name").fill("telegraf");
    await press("Add token");
    const token = await page.getByRole("dialog").locator("pre").textContent();
    await page.getByRole("heading", { name: "telegraf" }).waitFor();
    await page.keyboard.press("Escape");
    await inspect(page, "tokens");
    const write = async () => (await fetch(`${url}/write?db=plant`, { method: "POST", body: "boiler,site=a temp=64.25", headers: { Authorization: `Token ${token}` } })).status;
    same([await write(), (await page.content()).includes(token)], [204, false]);
    await press("Revoke…");
    await press("Revoke");
    await until("the token is rejected", async () => (await write()) === 401);
    await page.goto(`${url}/#/tables/${encodeURIComponent('["plant","boiler"]')}`);
    await page.getByRole("link", { name: "site=a" }).click();
    await page.locator(".line-keys button", { hasText: "temp64.25" }).waitFor();
  }));
