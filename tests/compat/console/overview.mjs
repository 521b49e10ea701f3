// The Overview, its display links and the forms of alerts, against real nodes and a real SMTP server on loopback.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { complaints, must, open, same, test } from "./browser.mjs";
import { call, inspect, onDarkPhone, press, query, submit, until, withNodes } from "./nodes.mjs";

const password = "four words are good",
  tilesPath = "/api/v1/overview/tiles",
  minute = 60000,
  hour = 60 * minute;

async function withMailServer(run) {
  const server = spawn(process.env.RINGLET_MAIL_PYTHON, ["-u", process.env.RINGLET_MAIL_SERVER], {
      stdio: ["pipe", "pipe", "inherit"],
    }),
    lines = createInterface(server.stdout),
    mails = [];
  try {
    const [port] = await once(lines, "line", { signal: AbortSignal.timeout(minute) });
    lines.on("line", (line) => mails.push(JSON.parse(line)));
    await run(`smtp://127.0.0.1:${port}`, mails);
  } finally {
    server.kill();
  }
}

async function logIn(url, name) {
  const page = await open(url);
  await page.getByLabel("Name").fill(name);
  await page.getByLabel("Password", { exact: true }).fill(password);
  await press(page, "Log in");
  return page;
}

const tileOf = (page, name) => page.locator(".tile", { has: page.getByRole("heading", { name, exact: true }) }),
  fieldOf = (page, label) => page.getByRole("dialog").getByLabel(label, { exact: true });

// A day of a cold store. The probe of the dairy died two hours ago, while its device still reports.
function coldStore(now) {
  return Array.from({ length: 288 }, (_, n) => {
    const wave = (mean, phase) => (mean + Math.sin(n / 9 + phase) + 0.3 * Math.sin(n * 1.7)).toFixed(1);
    return [
      `rooms,room=freezer-1 battery=90,temp=${wave(-20, 0)},door="closed"`,
      `rooms,room=freezer-2 battery=80,temp=${wave(-23, 2)}`,
      `rooms,room=dairy battery=70${n < 24 ? "" : `,temp=${wave(4, 4)}`}`,
      `meter kwh=${90000 - 2 * n + Math.round(30 * Math.sin(n / 30))}`,
    ].map((line) => `${line} ${now - 1000 - n * 5 * minute}\n`);
  })
    .flat()
    .join("");
}

const room = (name) => ({ key: { series: `room=${name}` } }),
  meter = { table: "meter", columns: ["kwh"], series: [{ key: { series: "-" } }], unit: "kWh" };
const otherTiles = [
  { name: "freezer-2", label: "Freezer 2", series: [room("freezer-2")] },
  { name: "dairy", label: "Dairy", series: [room("dairy")] },
  { name: "door", label: "Door <img src=x>", series: [room("freezer-1")], columns: ["door"] },
  {
    name: "energy",
    label: "Energy",
    ...meter,
    kind: "chart",
    aggregate: "increase",
    window_seconds: 3600,
    position: 100,
  },
];

async function pinAndWatch(page, mailServer) {
  await page.getByRole("main").getByRole("link", { name: "Data" }).click();
  await page.getByRole("link", { name: "rooms" }).click();
  await page.getByLabel("Column").selectOption("temp");
  await page.reload();
  await press(page, "Chart by tag");
  await page.getByText("1 d", { exact: true }).click();
  await page.reload();
  await page.getByRole("button", { name: /^dairy/ }).waitFor();
  await page.getByRole("radio", { name: "1 d", checked: true }).waitFor();
  await press(page, "Pin to Overview");
  await fieldOf(page, "Label").fill("All rooms");
  await submit(page, "Pin");
  await page.getByRole("link", { name: "plant.rooms" }).click();
  await page.getByRole("link", { name: "room=freezer-1" }).click();
  await press(page, "Pin to Overview");
  await fieldOf(page, "Label").fill("Freezer 1");
  await fieldOf(page, "Unit").fill("°C");
  await submit(page, "Pin");

  await press(page, "Add an alert");
  await fieldOf(page, "Format").selectOption("E-mail");
  await page.getByLabel("Also alert when this column").check();
  await page.getByText("More options").click();
  const entries = {
    Name: "too-warm",
    Limit: "-15",
    "Mail server": mailServer,
    To: "chef@example.com",
    From: "store@example.com",
    "Check every": "1s",
  };
  for (const [label, text] of Object.entries(entries)) await fieldOf(page, label).fill(text);
  await inspect(page, "alert-form-mail");
  await submit(page, "Add alert");
}

test("An empty node gets to a red tile and an e-mail, and its Overview follows grants, a restart and a revocation", () =>
  withMailServer((mailServer, mails) =>
    withNodes(async ({ folder, start }) => {
      writeFileSync(join(folder, "password"), password, { mode: 0o600 });
      const { url, kill } = await start("127.0.0.1", ["--admin-password-file", join(folder, "password")]);
      const send = (secret, path, body, method) =>
        fetch(url + path, {
          method,
          headers: { Authorization: `Token ${secret}` },
          body: typeof body === "string" ? body : JSON.stringify(body),
        });
      async function post(path, body) {
        const response = await send(`admin:${password}`, path, body, "POST");
        must(response.ok, await response.text());
      }
      const page = await logIn(url, "admin");
      await page.getByRole("link", { name: "Overview" }).click();
      await page.getByText("Nothing is pinned yet.").waitFor();
      await post("/write?db=plant&precision=ms", coldStore(Date.now()));
      await pinAndWatch(page, mailServer);
      for (const tile of otherTiles)
        await post(tilesPath, { keyspace: "plant", table: "rooms", columns: ["temp"], unit: "°C", ...tile });

      await post("/write?db=plant", "rooms,room=freezer-1 temp=-6.9");
      const mail = await until("an e-mail arrives", async () => mails[0]);
      must(/too-warm/.test(mail.subject) && /freezer-1.*-6\.9/s.test(mail.text), JSON.stringify(mail));
      await page.getByRole("link", { name: "plant.rooms" }).click();
      await page.locator(".series tbody tr").first().getByText("too-warm is firing").waitFor();
      await inspect(page, "series-firing");
      await page.getByRole("link", { name: "Overview" }).click();
      await press(page, "Edit All rooms");
      await fieldOf(page, "Position").fill("90");
      await fieldOf(page, "Unit").fill("°C");
      await submit(page, "Save");
      await page.locator(".tile").first().getByText("-6.9 °C").waitFor();
      await tileOf(page, "Dairy").getByText("Silent for 2 hours").waitFor();
      await tileOf(page, "Door <img src=x>").getByText("closed").waitFor();
      await tileOf(page, "All rooms")
        .getByText(/too-warm firing for .*: freezer-1$/)
        .waitFor();
      same(await page.locator(".tile.is-firing h2").allTextContents(), ["Freezer 1", "All rooms"]);
      same(
        await tileOf(page, "Freezer 1").evaluate((tile) => getComputedStyle(tile).backgroundColor),
        "rgb(176, 31, 21)",
      );
      await inspect(page, "overview");
      await onDarkPhone(page, "overview");
      await press(page, "Display links");
      await fieldOf(page, "Name of a new link").fill("hall");
      await submit(page, "Create link");
      const address = await page.getByRole("dialog").locator("pre").textContent();
      await page.close();

      for (const text of [
        `CREATE ROLE staff WITH LOGIN = true AND PASSWORD = '${password}'`,
        "GRANT SELECT ON plant.meter TO staff",
      ])
        await post("/api/v1/query", { text });
      const staff = await logIn(url, "staff");
      await tileOf(staff, "Energy").waitFor();
      same(await staff.getByRole("main").getByRole("button").allTextContents(), ["Energy"]);
      await press(staff, "Energy");
      await staff.getByText("Each value is the increase of 1 hour").waitFor();
      await staff.close();
      same((await (await send(`staff:${password}`, tilesPath)).json()).tiles.length, 1);
      same((await send(`staff:${password}`, tilesPath, { name: "energy" }, "DELETE")).status, 403);
      for (const path of [tilesPath, "/api/v1/overview", "/api/v1/alerts"])
        same((await send(address.split("/").at(-1), path)).status, 401);

      const wall = await open(address, { width: 1920, height: 1080, scheme: "dark" });
      await tileOf(wall, "Freezer 1").getByText("too-warm firing").waitFor();
      await inspect(wall, "overview-wall");
      same(await wall.evaluate(() => document.documentElement.scrollHeight), 1080);
      await kill();
      await wall.getByText(/^Not updated for .*not responding/).waitFor();
      same(await wall.locator(".tile.is-stale").count(), 6);
      await inspect(wall, "overview-wall-stale");
      await start();
      await post("/api/v1/query", { text: "DROP TABLE plant.meter" });
      await tileOf(wall, "Energy").getByText("The table plant.meter does not exist.").waitFor();
      await wall.locator(".is-firing:not(.is-stale)").getByText("-6.9 °C").first().waitFor();
      const again = await logIn(`${url}/#/overview`, "admin");
      await press(again, "Edit Energy");
      await submit(again, "Unpin");
      await tileOf(again, "Energy").waitFor({ state: "detached" });
      await press(again, "Display links");
      await press(again, "Revoke");
      await submit(again, "Revoke");
      await wall.getByText("unknown or revoked").waitFor();
      same(await wall.locator(".tile").count(), 0);
      same(
        complaints.splice(0).filter((text) => !/ERR_(CONNECTION|EMPTY)|status of 503/.test(text)),
        [],
      );
    }),
  ));

const readOverview = (url, isReady = () => true) =>
  until("all tiles are read", async () => {
    const { tiles } = await call(url, "/api/v1/overview");
    return tiles.every(({ error, read_ms, chart }) => error || (read_ms && !chart?.loading)) && isReady(tiles) && tiles;
  });

test("Tiles read every shape of table, and pass over nulls and readings from the future", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      from = Math.floor(Date.now() / hour) * hour - 2 * hour;
    await query("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", {}, url);
    for (const [table, type, key, options = ""] of [
      ["plain", "timestamp", "s, at", "WITH CLUSTERING ORDER BY (at DESC)"],
      ["buckets", "timeuuid", "(s, bucket), at"],
      ["inner_buckets", "timestamp", "s, bucket, at", "WITH series = {'key': 's'}"],
      ["inner_series", "timestamp", "bucket, s, at"],
      ["after_time", "timestamp", "bucket, at, s"],
    ]) {
      await query(
        `CREATE TABLE k.${table} (s text, bucket int, at ${type}, "V" int, PRIMARY KEY (${key})) ${options}`,
        {},
        url,
      );
      const at = type === "timeuuid" ? "minTimeuuid((timestamp) ?)" : "?",
        rows = [
          ["o'a", 9, 1, 10],
          ["o'a", 8, 2, 15],
          ["o'a", 7, 3, null],
          ["o'a", 7, 9000, 99],
          ["b", 8, 4, 7],
          ["ahead", 7, 9000, 1],
        ];
      await query(
        `INSERT INTO k.${table} (s, bucket, at, "V") VALUES (?, ?, ${at}, ?)`,
        { values_list: rows.map((row) => row.with(2, from + row[2] * minute)) },
        url,
      );
      const series = [{ key: { s: "o'a" } }],
        chart = { kind: "chart", window_seconds: 3600, time_zone: "Europe/Berlin" },
        results = { avg: 12.5, sum: 25, count: 2, last: 15, median: 12.5, percentile: 15, increase: 5 };
      const alone = (value) => (["plain", "buckets"].includes(table) ? value : null); // a group that is known to be one series
      const cases = [
        [{ series }, [[15, 10, 15]]],
        [{ series: [{ key: { s: "ahead" } }] }, [[1, 1]]],
        [{ series: [{ key: { s: "missing" } }] }, [[null]]],
        [{ ...chart, aggregate: "sum" }, [[null, 32]]],
        [
          { ...chart, aggregate: "max", group_by: "s" },
          [
            [alone(7), 7],
            [alone(15), 15],
          ],
        ],
        [{ ...chart, aggregate: "min", group_by: "s", groups: ["o'a"] }, [[alone(15), 10]]],
        ...Object.entries(results).map(([aggregate, value]) => [{ ...chart, series, aggregate }, [[15, value]]]),
      ];
      for (const [i, [tile]] of cases.entries())
        await call(url, tilesPath, { name: `t${i}`, replace: true, keyspace: "k", table, columns: ["V"], ...tile });
      const shown = (await readOverview(url)).map(
        ({ error, lines }) => error || lines.map(({ value, points }) => [value, ...points.map((point) => point[1])]),
      );
      same([table, shown], [table, cases.map(([, lines]) => lines)]);
    }
  }));

test("A chart of all rooms has the alarm of a ninth room, for which it has no line", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      table = { keyspace: "plant", table: "rooms" },
      chart = { ...table, kind: "chart", columns: ["temp"], group_by: "room" },
      body = Array.from({ length: 9 }, (_, n) => `rooms,room=${n} temp=${n}`).join("\n");
    await fetch(`${url}/write?db=plant`, { method: "POST", body });
    await call(url, "/api/v1/alerts", { name: "warm", ...table, column: "temp", kind: "above", limit: 7.5 });
    await call(url, tilesPath, { name: "all", ...chart });
    await call(url, tilesPath, { name: "chosen", ...chart, groups: ["0"] });
    await until("it fires", async () => (await call(url, "/api/v1/alerts")).firing.length);
    same(
      (await readOverview(url)).map(({ alarms }) => alarms.flatMap(({ series }) => series)),
      [["series not shown"], []],
    );
  }));

test("Tiles and display links return with a take-over, reach a new member, and work there without a quorum", () =>
  withNodes(async ({ folder, start }) => {
    const ringlet = ({ url }, ...words) =>
      String(
        execFileSync(
          process.env.RINGLET_BINARY,
          [...words, "--host", new URL(url).hostname, "--http-port", new URL(url).port],
          { stdio: "pipe" },
        ),
      ).trim();
    const old = await start();
    await call(old.url, tilesPath, { name: "meter", keyspace: "plant", ...meter });
    await fetch(`${old.url}/write?db=plant`, { method: "POST", body: "meter kwh=5" });
    const { token } = await call(old.url, "/api/v1/overview/links", { name: "hall" });
    ringlet(old, "backup", "now", "--name", "b", "--to", join(folder, "usb"));
    await old.kill();
    const first = await start("127.0.0.2");
    ringlet(first, "restore", "b", "--from", join(folder, "usb"), "--take-over");
    await query(
      "ALTER KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}",
      {},
      first.url,
    );
    const second = await start("127.0.0.3", [
      "--join",
      `127.0.0.2:${first.peerPort}`,
      "--token",
      ringlet(first, "invite"),
    ]);
    await until("the member has joined", async () =>
      (await call(second.url, "/api/v1/ring")).nodes.every(({ state }) => state === "up"),
    );
    await first.kill();
    await readOverview(second.url, ([tile]) => /too few replicas/.test(tile.warnings));
    same((await call(second.url, "/api/v1/overview/display", { token })).tiles[0].lines[0].value, 5);
  }));

test("The forms make bands, texts, lists of tags, reminders and chat destinations, and mute by a tag", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      status = () => call(url, "/api/v1/alerts");
    await fetch(`${url}/write?db=plant`, { method: "POST", body: 'rooms,room=a temp=3,door="open"' });
    const page = await open(`${url}/#/alerts`);
    async function add(what, choices, entries) {
      await press(page, new RegExp(`Add an? ${what}`));
      await page.getByText("More options").click();
      for (const [label, value] of Object.entries(choices)) await fieldOf(page, label).selectOption(value);
      for (const [label, text] of Object.entries(entries)) await fieldOf(page, label).fill(text);
      await submit(page, `Add ${what}`);
    }
    await add("alert", { "Alert when": "equals" }, { Name: "door", Text: "open", "Check every": "1s" });
    await add(
      "alert",
      { "Alert when": "outside" },
      { Name: "band", "Upper limit": "5", "Lower limit": "2", room: "a\nb", "Remind every": "1h" },
    );
    await add("alert", { "Alert when": "silent", Column: "temp" }, { Name: "probe" });
    await add("destination", { Format: "telegram" }, { Name: "chat", URL: `${url}/bot1/sendMessage`, "Chat ID": "-7" });
    await add("destination", { Format: "template" }, { Name: "own", URL: url, Template: '{"m": "{{text}}"}' });
    await press(page.locator('[data-key="band"]'), "Edit");
    await submit(page, "Save");
    await page.reload();
    await page.getByText("temp of plant.rooms (room = a or b) is outside 2 to 5; reminds every 1h.").waitFor();
    await page.getByText("temp of plant.rooms is silent for 30m.").waitFor();
    same(
      (await status()).destinations.map(({ format }) => format),
      ["telegram", "template"],
    );

    const firing = page.getByRole("region", { name: "Firing alerts" });
    await press(firing, "Mute");
    await fieldOf(page, "Series").selectOption("All with room = a");
    await submit(page, "Mute");
    await page.getByText("Muted for room = a until").waitFor();
    await press(firing, "Unmute");
    await page.getByText("Muted for room = a until").waitFor({ state: "detached" });
    await press(firing, "Dismiss");
    await fieldOf(page, "Series").selectOption("All with room = a");
    await submit(page, "Dismiss");
    await firing.waitFor({ state: "hidden" });
  }));
