// A sensor is connected from the console: a token, line protocol, and an MQTT rule.
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { open, same, test } from "./browser.mjs";
import { call, freePort, goTo, inspect, until, withNodes } from "./nodes.mjs";

// Publishes over MQTT 3.1.1 at QoS 1, and waits for the acknowledgement.
function publish(port, topic, payload, token) {
  const text = (value) => Buffer.concat([Buffer.of(0, Buffer.byteLength(value)), Buffer.from(value)]);
  const packet = (type, ...parts) => Buffer.concat([Buffer.of(type, Buffer.concat(parts).length), ...parts]);
  return new Promise((done, failed) => {
    const socket = connect(port, "127.0.0.1").setTimeout(15000, () => socket.destroy());
    let received = 0;
    socket.write(Buffer.concat([packet(0x10, text("MQTT"), Buffer.of(4, token ? 0x82 : 2, 0, 60), text("test"), ...(token ? [text(token)] : [])), packet(0x32, text(topic), Buffer.of(0, 1), Buffer.from(payload))]));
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
    await fetch(`${url}/write?db=plant`, { method: "POST", body: "pump speed=<i>fast" });
    await page.getByRole("link", { name: "Show 1 rejected message" }).click();
    await page.locator("code", { hasText: "<b>warm</b>" }).waitFor();
    await page.locator("code", { hasText: "pump speed=<i>fast" }).waitFor();
    await inspect(page, "rejections");
    await page.getByRole("radio", { name: "Line protocol" }).check();
    await page.locator("code", { hasText: "<b>warm</b>" }).waitFor({ state: "detached" });
    await page.goBack();
    await call(url, "/api/v1/mqtt", { filter: "tele/{device}", keyspace: "plant", table: "tele" });
    await publish(port, "tele/plug", '{"energy": {"power": 1}}');
    await press("Flatten nested JSON…");
    await press("Flatten");
    await until("both rules flatten", async () => (await call(url, "/api/v1/mqtt")).rules.every((rule) => rule.flatten));
    await page.getByRole("link", { name: "plant.readings" }).click();
    await page.getByRole("row", { name: /north \/ kiln 71\.5/ }).waitFor();

    await goTo(page, "System", "Access");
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

test("From the first page, a device gets a listener, a previewed and edited rule and a token that cannot read, and its reading is charted", () =>
  withNodes(async ({ folder, start }) => {
    writeFileSync(join(folder, "password"), "four words are good", { mode: 0o600 });
    const { url } = await start("127.0.0.1", ["--admin-password-file", join(folder, "password")]),
      page = await open(url + "/"),
      port = await freePort(),
      message = '{"Time": "2025-07-01T12:00:00", "ENERGY": {"Power": 40}, "<b>": "<i>"}';
    const press = (name) => page.getByRole("button", { name, exact: true }).click();
    await page.getByLabel("Name").fill("admin");
    await page.getByLabel("Password", { exact: true }).fill("four words are good");
    await press("Log in");
    await page.locator(".ways").waitFor();
    same(await page.locator(".ways :is(a, button)").allTextContents(), ["Connect by MQTT", "Send line protocol", "Import a file…", "Use a Cassandra driver"]);
    await inspect(page, "first-page");
    await page.getByRole("link", { name: "Connect by MQTT" }).click();
    await press("Turn on…");
    await page.getByLabel("Port").fill(String(port));
    await press("Turn on");
    await page.getByText(`Port ${port} has 0 connections.`).waitFor();

    await press("Add a rule…");
    await page.getByLabel("Topic filter").fill("tele/{device}/SENSOR");
    await page.getByLabel("Keyspace").fill("Home");
    await page.getByLabel("Sample message").fill(message);
    await press("Preview");
    await page.getByRole("row", { name: "ENERGY_Power double, new 40.0" }).waitFor();
    await page.getByRole("row", { name: '<b> text, new "<i>"' }).waitFor();
    await inspect(page, "rule");
    await press("Add rule");
    await page.getByRole("dialog").getByText("CQL finds it only in quotes").waitFor();
    await press("Done");
    await page.setViewportSize({ width: 390, height: 844 });
    await press("Edit…");
    await page.getByLabel("JSON member with the time").fill("Time");
    await page.getByLabel("Time zone").fill("Europe/Berlin");
    await page.getByLabel("Sample message").fill(message);
    await press("Preview");
    await page.getByRole("row", { name: /^time timestamp "2025-07-01 10:00:00/ }).waitFor();
    await inspect(page, "rule-phone");
    await press("Save");
    await page.getByText("Rule saved.").waitFor();
    await page.setViewportSize({ width: 1280, height: 800 });

    await press("Add a device token…");
    await page.getByLabel("Name").fill("plug");
    await press("Add token");
    const token = await page.getByRole("dialog").locator("pre").textContent();
    await inspect(page, "device-token");
    await page.keyboard.press("Escape");
    await publish(port, "tele/plug/SENSOR", message, token);
    const status = async (path, body) => (await fetch(url + path, { method: "POST", body, headers: { Authorization: `Token ${token}` } })).status;
    const truncate = JSON.stringify({ text: 'TRUNCATE "Home".readings' });
    same([await status("/write?db=Home", "m v=1"), await status("/write?db=other", "m v=1"), await status("/api/v1/query", truncate)], [204, 403, 403]);
    await page.getByRole("link", { name: "Home.readings" }).click();
    await page.getByRole("row", { name: /plug 40 1 Jul 2025/ }).getByRole("link").click();
    await page.locator(".line-keys button", { hasText: "ENERGY_Power40" }).waitFor();
  }));

test("A broker is added, edited, paused and removed in the console, which never receives its password", () =>
  withNodes(async ({ start }) => {
    const port = await freePort(),
      { url } = await start("127.0.0.1", ["--mqtt-port", port]), // the listener accepts a subscriber
      page = await open(url + "/#/flows/mqtt");
    const press = (name) => page.getByRole("button", { name, exact: true }).click();
    await press("Subscribe to a broker…");
    await page.getByLabel("Address").fill(`mqtt://127.0.0.1:${port}`);
    await page.getByLabel("User").fill("ada");
    await page.getByLabel("Password").fill("sesame");
    await press("Subscribe");
    await page.getByText(`${port}: subscribed`).waitFor();
    await press("Edit…");
    same(await page.getByLabel("Password").inputValue(), "********");
    await inspect(page, "source");
    await page.getByLabel("User").fill("grace");
    for (const name of ["Save", "Pause…", "Pause"]) await press(name);
    await page.getByText(`${port}: paused`).waitFor();
    const [{ user, password }] = (await call(url, "/api/v1/mqtt/sources")).sources;
    same([user, password], ["grace", "********"]);
    for (const name of ["Remove…", "Remove"]) await press(name);
    await page.getByText(`${port}: paused`).waitFor({ state: "detached" });
  }));

test("A table is found and charted under the name that its writer used, with its integers and fractions", () =>
  withNodes(async ({ start }) => {
    const { url } = await start();
    for (const body of ["°C,room=hall,sensor=s1,site=north value=21i", "°C,room=hall,sensor=s1,site=north value=21.5"])
      same((await fetch(`${url}/write?db=Home+Assistant`, { method: "POST", body })).status, 204);
    await until("the name is stored", async () => (await call(url, "/api/v1/tables?find=°C")).found === 1);
    const page = await open(url + "/#/tables", { width: 390, height: 844 });
    await page.getByRole("searchbox").fill("°C");
    await page.getByText(/^1 table,/).waitFor();
    await page.getByRole("link", { name: /^Home Assistant\. ?°C$/ }).click();
    await page.getByText('In CQL: "Home_Assistant_5d49ac6a"."__C_34c774a5"').waitFor();
    await page.getByRole("row", { name: /21\.5/ }).waitFor();
    await inspect(page, "original-name");
    await page.getByRole("link", { name: "room=hall" }).click();
    await page.locator(".line-keys button", { hasText: "value21.5" }).waitFor();
    await page.getByRole("link", { name: "Home Assistant.°C" }).waitFor();
  }));
