// What the console opens on, its menu, and the pages that a lone box needs first, against real nodes.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must, open, same, test } from "./browser.mjs";
import { call, goTo, inspect, press, query, submit, until, withNodes } from "./nodes.mjs";

const sizes = { wall: { width: 1920, height: 1080 }, desktop: { width: 1280, height: 800 }, phone: { width: 390, height: 800 } };

async function inspectSizes(page, name) {
  for (const size of ["wall", "phone", "desktop"]) {
    await page.setViewportSize(sizes[size]);
    await inspect(page, `${name}-${size}`);
  }
}

// Five hours of three customers. The pressure of birch is low, and the inverter of cedar stopped two hours ago.
const solar = (now) =>
  Array.from({ length: 60 }, (_, age) =>
    ["alder", "birch", "cedar"].flatMap((customer, i) =>
      [
        `heatpump,customer=${customer} elec_kwh=${6017.14 + 300 * i - age},pressure=${i === 1 ? 0.6 : 1.8}`,
        `meter,customer=${customer} import_kwh=${24693.2 + 1000 * i - age}`,
        (i < 2 || age >= 24) && `inverter,customer=${customer} power_w=${Math.round(2000 + 900 * Math.sin(age / 7 + i))}`,
      ]
        .filter(Boolean)
        .map((line) => `${line} ${now - 1000 - age * 300000}\n`),
    ),
  )
    .flat()
    .join("");

async function write(url, body, headers) {
  const response = await fetch(`${url}/write?db=solar&precision=ms`, { method: "POST", body, headers });
  must(response.ok, await response.text());
}
const heading = (page, name) => page.getByRole("heading", { name, exact: true }).waitFor(),
  linksOf = (page, name) => page.getByRole("navigation", { name }).getByRole("link"),
  partOf = (page, table) => page.locator(".latest-table", { hasText: `solar.${table}` }),
  tile = (name, table, column) => ({ name, keyspace: "solar", table, columns: [column], unit: "kWh", series: [{ key: { series: "customer=alder" } }] });

test("The console opens on the ways in, then on the latest readings below a problem, and on the Overview once it has a tile", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      page = await open(url + "/");
    await heading(page, "Ready for your first readings.");
    same(await linksOf(page, "Views").allTextContents(), ["Overview", "Data", "Alerts", "Flows", "Backups", "System"]);
    await inspectSizes(page, "welcome");
    await write(url, solar(Date.now()));
    await partOf(page, "meter").getByRole("link", { name: "import_kwh 25,693.2" }).waitFor();
    await partOf(page, "inverter").getByText("silent for 2 h").waitFor();

    await call(url, "/api/v1/alerts", { name: "low", keyspace: "solar", table: "heatpump", column: "pressure", kind: "below", limit: 1, every_seconds: 1 });
    await write(url, "heatpump,customer=birch pressure=0.6,elec_kwh=6317.14");
    await page.getByRole("link", { name: "1 alert is firing." }).waitFor();
    const finding = { level: "bad", code: "disk_full", title: "The disk is full.", means: "M.", todo: "D." };
    await page.route("**/api/v1/health", async (route) => route.fulfill({ json: { ...(await call(url, "/api/v1/health")), findings: [finding] } }));
    await page.reload();
    await partOf(page, "meter").getByText("26,693.2").waitFor();
    same(await page.locator("main > :first-child").textContent(), finding.title);
    same(await page.locator(".value.is-firing").allTextContents(), ["pressure0.6"]);
    await partOf(page, "heatpump").getByRole("listitem").first().getByText("low is firing").waitFor();
    await inspectSizes(page, "latest");
    await page.unroute("**/api/v1/health");
    await page.getByRole("searchbox").fill("BIRCH");
    await page.getByText("customer=alder").first().waitFor({ state: "detached" });
    same(await page.locator(".latest-table li > :first-child > a").allTextContents(), Array(3).fill("customer=birch"));
    await page.getByRole("link", { name: "pressure 0.6" }).click();
    await page.getByRole("button", { name: "low: below 1" }).waitFor();

    await page.getByRole("link", { name: "solar.heatpump" }).click();
    await page.locator(".series .is-firing .latest").getByText("0.6").waitFor();
    await inspectSizes(page, "table");
    await page.getByLabel("Column").selectOption("elec_kwh");
    await page.getByRole("row", { name: /low is firing.*6,317\.14/ }).waitFor();
    same(await page.locator(".series .is-firing").count(), 0);

    await call(url, "/api/v1/overview/tiles", tile("meter", "meter", "import_kwh"));
    await page.goto(url + "/");
    await heading(page, "Overview");
    await page.getByRole("link", { name: "1 alert is firing." }).waitFor();
  }));

test("A node whose tables have no readings opens on its tables, which hide their files until asked", () =>
  withNodes(async ({ start }) => {
    const { url } = await start();
    await query("CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", {}, url);
    await query("CREATE TABLE shop.users (name text PRIMARY KEY)", {}, url);
    const page = await open(url + "/"),
      tombstones = page.getByRole("columnheader", { name: "Tombstones" });
    await heading(page, "Tables");
    same([await page.locator("tbody th").first().textContent(), await tombstones.isVisible()], ["shop.users", false]);
    await inspectSizes(page, "tables");
    await page.getByLabel("Show files and tombstones").check();
    await tombstones.waitFor();
  }));

test("The latest readings page through many tables, and omit those that the role may not read", () =>
  withNodes(async ({ folder, start }) => {
    const password = "four words are good",
      headers = { Authorization: `Token admin:${password}` };
    writeFileSync(join(folder, "password"), password, { mode: 0o600 });
    const { url } = await start("127.0.0.1", ["--admin-password-file", join(folder, "password")]),
      names = Array.from({ length: 12 }, (_, n) => `t${10 + n}`);
    await write(url, names.map((name) => `${name},id=<b> v=1`).join("\n"), headers);
    for (const text of [`CREATE ROLE staff WITH LOGIN = true AND PASSWORD = '${password}'`, ...names.slice(1).map((name) => `GRANT SELECT ON solar.${name} TO staff`)])
      must((await fetch(`${url}/api/v1/query`, { method: "POST", headers, body: JSON.stringify({ text }) })).ok, text);
    const page = await open(url + "/"),
      shown = () => page.locator(".latest-table h2").allTextContents();
    await page.getByLabel("Name").fill("staff");
    await page.getByLabel("Password", { exact: true }).fill(password);
    await press(page, "Log in");
    await partOf(page, "t11").getByRole("link", { name: "id=<b>" }).waitFor();
    same(await shown(), names.slice(1, 11).map((name) => `solar.${name}`));
    same(await linksOf(page, "Views").allTextContents(), ["Overview", "Data", "Alerts", "System"]);
    await press(page, "Next tables");
    await partOf(page, "t21").waitFor();
    same(await shown(), ["solar.t21"]);
  }));

test("A lone box offers rings and sites only when asked to add a box, and every view keeps its address", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      page = await open(url + "/");
    await goTo(page, "System");
    await linksOf(page, "System").first().waitFor();
    same(await linksOf(page, "System").allTextContents(), ["Health", "Access", "Log"]);
    same((await page.locator("body").ariaSnapshot()).match(/\b(rings?|sites?|hubs?)\b/gi), null);
    await inspectSizes(page, "health");
    await page.keyboard.press("Control+k");
    await page.getByRole("option").first().waitFor();
    same((await page.getByRole("listbox").innerText()).match(/\b(ring|sites)\b/gi), null);
    await page.keyboard.press("Escape");
    for (const [name, file, content] of [["Save a diagnosis", "ringlet-diagnosis.txt", /version/i], ["Save the setup file", "ringlet-setup.toml", (await call(url, "/api/v1/setup")).file]]) {
      const [saved] = await Promise.all([page.waitForEvent("download"), press(page, name)]),
        text = readFileSync(await saved.path(), "utf8");
      same([saved.suggestedFilename(), content.test?.(text) ?? content === text], [file, true]);
    }
    for (const [way, action] of [["Add a node to this ring", "Invite a node"], ["Connect sites and a hub", "Join a hub"]]) {
      await goTo(page, "System");
      await press(page, "Add a box");
      await inspect(page, "add-box");
      await page.getByRole("link", { name: way }).click();
      await page.getByRole("button", { name: action }).waitFor();
    }
    const tabs = { overview: "Overview", tables: "Data", query: "Data", alerts: "Alerts", flows: "Flows", backups: "Backups", health: "System", ring: "System", sites: "System", access: "System", log: "System" };
    for (const [view, tab] of Object.entries(tabs)) {
      await page.goto(`${url}/#/${view}`);
      await page.locator(`body[data-at=${view}]`).waitFor();
      same([view, await page.locator("#top [aria-current]").textContent()], [view, tab]);
    }
    await page.getByRole("link", { name: "Skip to content" }).press("Enter");
    same([new URL(page.url()).hash, await page.evaluate(() => document.activeElement.id)], ["#/log", "main"]);

    for (const words of ["apply a setup", "replicas", "compaction", "data sets", "trust the clock"]) {
      await page.goto(`${url}/#/log`);
      await page.locator("body[data-at=log]").waitFor();
      await page.keyboard.press("Control+k");
      await page.getByRole("combobox", { name: "Search" }).fill(words);
      await page.keyboard.press("Enter");
      await page.locator(".manual .target").waitFor();
    }
  }));

test("A lone box that waits for finalizing offers it under Health", async () => {
  const format = { target: 5, pending: true, summary: "It waits.", blockers: [] },
    page = await open("/#/health", { before: (p) => p.route("**/api/v1/ring", async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()), format } })) });
  await page.getByRole("button", { name: "Finalize the upgrade" }).waitFor();
});

test("Backups leads with a backup that is taken now and verified, and a health alert reads as a sentence", () =>
  withNodes(async ({ folder, start }) => {
    const { url } = await start(),
      destination = join(folder, "usb");
    await write(url, solar(Date.now()));
    const page = await open(url + "/#/backups");
    await heading(page, "No backup is scheduled.");
    same([await page.locator("main .main").allTextContents(), await page.locator("main h2").allTextContents()], [["Back up now…"], ["Schedules", "Undo"]]);
    await inspectSizes(page, "backups-none");
    await press(page, "Back up now");
    await page.getByLabel("Destination").fill(destination);
    await inspect(page, "back-up-now");
    await submit(page, "Back up");
    await page.getByRole("dialog").getByText("on the same disk").waitFor();
    await submit(page, "Done");
    await heading(page, "The latest backup succeeded.");
    const { backups } = await call(url, "/api/v1/remote-backups/list", { destination });
    same(backups.map(({ full, complete }) => full && complete), [true]);
    await page.keyboard.press("Control+k");
    await page.getByRole("combobox", { name: "Search" }).fill("verify");
    await page.keyboard.press("Enter");
    await page.getByLabel("Destination").fill(destination);
    await submit(page, "Verify");
    await page.getByText(`The backup ${backups[0].name} is intact.`).waitFor();

    await call(url, "/api/v1/remote-backups/schedule", { destination, every_seconds: 86400, keep: 7 });
    await page.getByRole("heading", { name: /^The latest backup is/ }).waitFor();
    await inspectSizes(page, "backups");
    await call(url, "/api/v1/alerts", { name: "box", kind: "health", every_seconds: 1 });
    await until("it fires", async () => (await call(url, "/api/v1/alerts")).firing.some(({ tags }) => tags.finding === "backup_on_same_disk"));
    await goTo(page, "Alerts");
    for (const part of [page.getByRole("region", { name: "Firing alerts" }), page.getByRole("tabpanel")])
      await part.getByText(/^box( \([\d.]+\))?: Backups go to the disk that holds the data\./).waitFor();
    await inspectSizes(page, "alerts-health");
  }));

test("A chart takes dates, and comes before its buttons on a phone", () =>
  withNodes(async ({ start }) => {
    const { url } = await start();
    await write(url, solar(Date.now()) + `meter,customer=alder import_kwh=5 ${Date.parse("2025-03-02T12:00:00+01:00")}`);
    const page = await open(`${url}/#/chart/${encodeURIComponent('["solar","meter",[["customer=alder"]],["import_kwh"],{"span":"86400000"}]')}`, { ...sizes.phone, zone: "Europe/Berlin" });
    await page.getByText("Live", { exact: true }).waitFor();
    const [chart, pin] = await Promise.all([page.locator(".canvas"), page.getByRole("button", { name: "Pin to" })].map((one) => one.boundingBox()));
    must(chart.y < sizes.phone.height / 2 && chart.y < pin.y, `the chart is at ${chart.y}, and its buttons are at ${pin.y}`);
    await inspectSizes(page, "chart");
    await press(page, "Dates");
    await page.getByLabel("From", { exact: true }).fill("2025-03-02T11:30");
    await page.getByLabel("To", { exact: true }).fill("2025-03-02T11:00");
    await page.getByRole("button", { name: "Show", exact: true }).click();
    await page.getByRole("alert").getByText("must end after it begins").waitFor();
    await page.getByLabel("To", { exact: true }).fill("2025-03-02T12:30");
    await inspect(page, "chart-dates");
    await submit(page, "Show");
    await page.getByRole("button", { name: "import_kwh 5" }).waitFor();
  }));

test("A number stays on one line and within its tile, on a phone as on a wall", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      values = [7, 5411.37, 24693.2, -888888, 4294967295, -888888888888888, 1.23456e-7],
      columns = values.map((_, i) => `v${i}`);
    await write(url, `meter,customer=alder ${values.map((value, i) => `v${i}=${value}`).join()}`);
    for (const column of columns) await call(url, "/api/v1/overview/tiles", tile(column, "meter", column));
    await call(url, "/api/v1/overview/tiles", { ...tile("all", "meter", ""), columns, kind: "chart" });
    const { token } = await call(url, "/api/v1/overview/links", { name: "hall" });
    for (const [name, path] of [["numbers", "overview"], ["numbers-display", `display/${token}`]]) {
      const page = await open(`${url}/#/${path}`);
      await page.locator(".amount b", { hasText: /\d/ }).nth(2 * values.length - 1).waitFor();
      for (const [width, height] of [[320, 640], [390, 800], [1280, 720], [1920, 1080], [3840, 2160]]) {
        await page.setViewportSize({ width, height });
        const broken = await page.evaluate(async () => {
          await document.fonts.ready;
          await new Promise(requestAnimationFrame); // the page handles the new size before the next frame
          const isBroken = (number) => {
            const lines = number.firstChild.getClientRects();
            return lines.length !== 1 || lines[0].right > number.closest(".tile").getBoundingClientRect().right - 4;
          };
          return [...document.querySelectorAll(".amount b")].filter(isBroken).map((number) => number.textContent);
        });
        same([name, width, broken], [name, width, []]);
      }
      await inspectSizes(page, name);
      await page.close();
    }
  }));

test("Long names and large numbers fit a phone in a table's series, its chart and the form of an uplink", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      table = "heatpump_compressor_diagnostics_secondary_loop",
      now = Date.now();
    await write(url, `${table},unit=a cycles=1 ${now - 60000}\n${table},unit=a cycles=800000000 ${now}\n${table},unit=b cycles=9007199254740 ${now}`);
    const page = await open(`${url}/#/tables/${encodeURIComponent(JSON.stringify(["solar", table]))}`, sizes.phone);
    await page.getByText("9,007,199,254,740").waitFor();
    await inspect(page, "long-series");
    await page.getByRole("link", { name: "unit=a" }).click();
    await page.locator(".values text", { hasText: "800M" }).waitFor();
    await inspect(page, "long-chart");
    same(await page.locator(".values text").evaluateAll((labels) => labels.filter((label) => label.getBBox().x < 0).map((label) => label.textContent)), []);
    await goTo(page, "Flows");
    await press(page, "Add an uplink");
    await page.getByLabel(table).waitFor();
    same(await page.locator("dialog, dialog .marks").evaluateAll((boxes) => boxes.filter((box) => box.scrollWidth > box.clientWidth).length), 0);
  }));

test("Backups calls a backup from one of two boxes incomplete, and says why", () =>
  withNodes(async ({ folder, start }) => {
    const { url, peerPort } = await start(),
      states = async () => (await call(url, "/api/v1/ring")).nodes.map(({ state }) => state).sort().join();
    await write(url, solar(Date.now()));
    const token = String(execFileSync(process.env.RINGLET_BINARY, ["invite", "--http-port", new URL(url).port], { stdio: "pipe" })).trim(),
      second = await start("127.0.0.2", ["--join", `127.0.0.1:${peerPort}`, "--token", token]);
    await until("the second box has joined", async () => (await states()) === "up,up");
    await second.kill();
    await until("its loss is noticed", async () => (await states()) === "down,up");
    await call(url, "/api/v1/remote-backups", { destination: join(folder, "usb") });
    const page = await open(url + "/#/backups");
    await heading(page, "The latest backup is incomplete.");
    await page.getByText(/is incomplete \(.*comes from one copy/).waitFor();
    await inspectSizes(page, "backups-incomplete");
  }));
