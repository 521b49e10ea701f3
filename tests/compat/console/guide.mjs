// The steps of the manual's "From a sensor to a chart" that need a browser, with the page's own commands between them.
// Its pictures come from here, and so does the README's.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { must, open, test } from "./browser.mjs";
import { call, freePort, goTo, press, submit, until, withNodes } from "./nodes.mjs";

const guide = readFileSync("web/first-sensor.md", "utf8");
const commands = [...guide.matchAll(/^\$ (.*(?:\n {4}.*\n {2}done.*)?)/gm)].map((found) => found[1]);

test("The guide leads from an empty node to a chart and to the alert that it quotes", () =>
  withNodes(async ({ start }) => {
    const [mqttPort, phonePort] = [await freePort(), await freePort()],
      { url } = await start("127.0.0.1", ["--mqtt-port", mqttPort]),
      page = await open(url + "/", { width: 1000, height: 520 });
    /** @param {string} beginning */
    function run(beginning) {
      const command = commands.find((one) => one.startsWith(beginning)) ?? "";
      must(command, `the guide has no command that begins with ${beginning}`);
      const here = command
        .replace(/^ringlet (.*)/, `"$RINGLET_BINARY" $1 --http-port ${new URL(url).port}`)
        .replace("-p 1883", `-p ${mqttPort}`)
        .replace(":8090", `:${phonePort}`);
      execFileSync("bash", ["-c", here], { timeout: 60000 });
    }
    /** @param {string} name */
    const picture = (name, part = page) => part.screenshot({ path: `screenshots/sensor-${name}.png`, animations: "disabled" });

    await page.getByRole("link", { name: "Connect by MQTT" }).waitFor();
    await page.getByText("CQL on port").evaluate((hint) => (hint.textContent = "CQL on port 9042")); // the guide's node has the default port
    await picture("start");
    await page.getByRole("link", { name: "Connect by MQTT" }).click();
    await page.setViewportSize({ width: 1000, height: 1500 });
    await press(page, "Add a rule");
    await page.getByLabel("Topic filter").fill("store/{room}");
    await page.getByLabel("Keyspace").fill("store");
    await page.getByLabel("Sample message").fill('{"temp": -19.5}');
    await press(page, "Preview");
    await page.getByRole("row", { name: "temp double, new -19.5" }).waitFor();
    await picture("rule", page.getByRole("dialog"));
    await submit(page, "Add rule");
    await page.setViewportSize({ width: 1000, height: 760 });

    run("for n in");
    await goTo(page, "Data");
    await page.getByRole("link", { name: "freezer" }).click();
    await page.locator(".line-keys button", { hasText: "temp-19.1" }).waitFor();
    await page.getByText("Rule added").waitFor({ state: "hidden" });
    await picture("chart");

    let message = "";
    const phone = createServer(async (request, response) => {
      message = (await text(request)).trim();
      response.end();
    });
    await once(phone.listen(phonePort, "127.0.0.1"), "listening");
    try {
      for (const beginning of ["ringlet alert destination add", "ringlet alert add", "mosquitto_pub"]) run(beginning);
      await until("the phone gets a message", async () => message);
      const example = message.replace(/\(\S+, [-\d]{10} [:\d]{8} UTC\)$/, "(gateway, 2027-01-02 15:59:10 UTC)");
      must(guide.includes(`\`${example}\``), `the guide does not quote: ${message}`);
    } finally {
      phone.close();
    }
    await page.reload();
    await page.getByRole("button", { name: "warm: above -15" }).waitFor();
    await page.locator(".line-keys button", { hasText: "temp-12" }).waitFor();
    await picture("alert");
  }));

/** A day of a cold store, in line protocol. The door of the second freezer has been open for an hour. @param {number} now */
const dayOfColdStore = (now) =>
  Array.from({ length: 288 }, (_, age) => {
    const time = now - 1000 - age * 300000,
      cycle = (mean, phase) => mean + 0.9 * Math.sin(age / 4 + phase) + 0.2 * Math.sin(age * 1.7),
      rooms = { dairy: cycle(4, 0), "freezer-1": cycle(-20, 2), "freezer-2": cycle(-23, 4) + Math.max(0, 12 - age) };
    return [
      ...Object.entries(rooms).map(([room, temp]) => `rooms,room=${room} temp=${temp.toFixed(1)} ${time}\n`),
      `meter kwh=${9000 - 2 * age + Math.round(40 * Math.sin(age / 46))} ${time}\n`,
    ].join("");
  }).join("");

test("The Overview of the README's picture shows values, charts and an alarm", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      rooms = { keyspace: "store", table: "rooms", columns: ["temp"], unit: "°C" },
      meter = { keyspace: "store", table: "meter", columns: ["kwh"], unit: "kWh", series: [{ key: { series: "-" } }] },
      value = (name, label) => ({ ...rooms, name, label, series: [{ key: { series: `room=${name}` } }] });
    must((await fetch(`${url}/write?db=store&precision=ms`, { method: "POST", body: dayOfColdStore(Date.now()) })).ok, "the write failed");
    for (const tile of [
      value("dairy", "Dairy"),
      value("freezer-1", "Freezer 1"),
      value("freezer-2", "Freezer 2"),
      { ...meter, name: "meter", label: "Meter" },
      { ...value("dairy", "Dairy, last day"), name: "dairy-chart", kind: "chart" },
      { ...meter, name: "energy", label: "Energy per hour", kind: "chart", aggregate: "increase", window_seconds: 3600 },
    ])
      await call(url, "/api/v1/overview/tiles", tile);

    const phone = createServer((request, response) => response.end());
    await once(phone.listen(0, "127.0.0.1"), "listening");
    try {
      await call(url, "/api/v1/alerts/destinations", { name: "phone", url: `http://127.0.0.1:${phone.address().port}/` });
      const rule = { name: "too-warm", kind: "above", keyspace: "store", table: "rooms", column: "temp", limit: -15 };
      await call(url, "/api/v1/alerts", { ...rule, tags: { room: "freezer-2" }, every_seconds: 1, to: ["phone"] });
      await fetch(`${url}/write?db=store`, { method: "POST", body: "rooms,room=freezer-2 temp=-10.4" });
      const page = await open(`${url}/#/overview`, { width: 1280, height: 800 }),
        tile = (name) => page.locator(".tile", { has: page.getByRole("heading", { name, exact: true }) });
      await tile("Freezer 2").getByText("too-warm").waitFor();
      await tile("Freezer 2").getByText("-10.4").waitFor();
      for (const name of ["Dairy, last day", "Energy per hour"]) await tile(name).locator("canvas, svg path").first().waitFor();
      await page.screenshot({ path: "screenshots/console.png", animations: "disabled" });
    } finally {
      phone.close();
    }
  }));
