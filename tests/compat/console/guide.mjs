// The steps of the manual's "From a sensor to a chart" that need a browser, with the page's own commands between them. Its pictures come from here.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { must, open, test } from "./browser.mjs";
import { freePort, press, submit, until, withNodes } from "./nodes.mjs";

const guide = readFileSync("web/first-sensor.md", "utf8");
const commands = [...guide.matchAll(/^\$ (.*(?:\n {4}.*\n {2}done.*)?)/gm)].map((found) => found[1]);

test("The guide leads from an empty node to a chart and to the alert that it quotes", () =>
  withNodes(async ({ start }) => {
    const [mqttPort, phonePort] = [await freePort(), await freePort()],
      { url } = await start("127.0.0.1", ["--mqtt-port", mqttPort]),
      page = await open(url + "/", { width: 1000, height: 640 });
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
    await picture("start");
    await page.getByRole("link", { name: "Connect by MQTT" }).click();
    await page.setViewportSize({ width: 1000, height: 1200 });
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
    await page.getByRole("navigation", { name: "Views" }).getByRole("link", { name: "Tables" }).click();
    await page.getByRole("link", { name: /store\.\s*readings/ }).click();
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
