// The planner that charts, tiles and reports share, and tiles with a total.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { base, cql, open, same, test } from "./browser.mjs";
import { call, press, query, submit, until, withNodes } from "./nodes.mjs";

const minute = 60000,
  hour = 60 * minute,
  day = 24 * hour,
  keyspace = "compat_console",
  tilesPath = "/api/v1/overview/tiles";

/** @type {(url: string) => Promise<import("./web/responses.js").TileView[]>} */
const readTiles = (url) =>
  until("all tiles are read", async () => {
    const { tiles } = await call(url, "/api/v1/overview");
    return tiles.every(({ error, read_ms, chart }) => error || (read_ms && !chart?.loading)) && tiles;
  });

test("A chart, a tile and a report have the same value for each window, in every shape of table", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      from = Math.floor(Date.now() / hour) * hour - 5 * hour,
      iso = (at) => new Date(at).toISOString().slice(0, 16);
    await query("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", {}, url);
    // The second hour has only another field, and the buckets sort against the time.
    const rows = [[9, 1, 10], [8, 2, 15], [8, 70, null], [7, 130, 21], [6, 131, 30]];
    for (const [table, key, options = ""] of [
      ["plain", "s, at", "WITH CLUSTERING ORDER BY (at DESC)"],
      ["buckets", "(s, bucket), at"],
      ["inner_buckets", "s, bucket, at", "WITH series = {'key': 's'}"],
      ["inner_series", "bucket, s, at"],
      ["after_time", "bucket, at, s", "WITH series = {'key': 's'}"],
    ]) {
      await query(`CREATE TABLE k.${table} (s text, bucket int, at timestamp, v int, w int, PRIMARY KEY (${key})) ${options}`, {}, url);
      const values_list = rows.map(([bucket, at, v]) => [bucket, from + at * minute, v]),
        where = { keyspace: "k", table },
        aggregates = ["avg", "min", "max", "sum", "last", "increase"];
      await query(`INSERT INTO k.${table} (s, bucket, at, v, w) VALUES ('o''a', ?, ?, ?, 0)`, { values_list }, url);
      same(await call(url, "/api/v1/readings/series", where), { series: [{ key: ["o'a"] }], complete: true });
      const newest = await call(url, "/api/v1/readings/rows", { ...where, key: ["o'a"], fields: ["v"], count: 3 });
      same([table, newest.rows.map(([, v]) => v)], [table, [null, "21", "30"]]);
      for (const aggregate of aggregates) {
        const tile = { kind: "chart", columns: ["v"], series: [{ key: { s: "o'a" } }], window_seconds: 3600 };
        await call(url, tilesPath, { name: aggregate, replace: true, ...where, ...tile, aggregate });
      }
      for (const { name: aggregate, lines } of await readTiles(url)) {
        const question = { ...where, key: ["o'a"], fields: ["v"], aggregate, from_ms: from, to_ms: from + 4 * hour, window_ms: hour },
          chart = await call(url, "/api/v1/readings/chart", question),
          body = JSON.stringify({ ...where, column: "v", aggregate, every: "1h", from: iso(from), to: iso(from + 4 * hour) }),
          report = (await (await fetch(`${url}/api/v1/report`, { method: "POST", body })).text()).split("\n").slice(1, 5),
          reported = report.flatMap((line, i) => (line.endsWith(",") ? [] : [[from + i * hour, Number(line.split(",")[1])]])),
          { statements } = await call(url, "/api/v1/readings/chart", { ...question, explain: true }),
          queried = new Map((await query(statements, {}, url)).rows.map(([at, value]) => [Date.parse(at), value]));
        same(
          [table, aggregate, chart.lines[0].points, lines[0].points.map((point) => point.slice(0, 2)), [...queried]],
          [table, aggregate, reported, reported, reported],
        );
        if (aggregate === "last") same(reported.map(([, value]) => value), [15, 30]);
      }
    }
  }));

test("A chart's mean and sum of integers are neither rounded nor wrapped around, and an empty window has no point", async () => {
  await cql(`CREATE TABLE ${keyspace}.large (k int, at timestamp, i int, b bigint, PRIMARY KEY (k, at))`);
  for (const k of [1, 2]) await cql(`INSERT INTO ${keyspace}.large (k, at, i, b) VALUES (0, ${k}, -200000000${k}, ${9e18})`);
  await cql(`INSERT INTO ${keyspace}.large (k, at) VALUES (0, ${day})`);
  const question = { keyspace, table: "large", key: ["0"], fields: ["i", "b"], from_ms: 0, to_ms: 2 * day, window_ms: day },
    values = [];
  for (const aggregate of ["avg", "sum", "count"])
    values.push((await call(base, "/api/v1/readings/chart", { ...question, aggregate })).lines.flatMap(({ points }) => points.map((point) => point[1])));
  same(values, [[-2000000001.5, 9e18], [-4000000003, 18e18], [2, 2]]);
});

test("A total adds each series' latest value once, names silent ones, and is not offered for a meter's increase", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      now = Date.now(),
      roof = (tags, watts, count, age = 0) =>
        Array.from({ length: count }, (_, n) => `roofs,${tags} w=${watts - n} ${now - (age + n) * minute}`),
      lines = [roof("customer=a,n=1", 3000, 30), roof("customer=a,n=2", 2000, 3), roof("customer=b,n=3", 500, 9, 90), `roofs,customer=b,n=4 other=1 ${now}`],
      address = (aggregate, by = "") => `${url}/#/chart/${encodeURIComponent(JSON.stringify(["solar", "roofs", [], ["w"], { by, aggregate }]))}`;
    await fetch(`${url}/write?db=solar&precision=ms`, { method: "POST", body: lines.flat().join("\n") });
    const page = await open(address("sum"));
    await page.getByText("This is not the total of their latest values").waitFor();
    await press(page, "Pin to Overview");
    await page.getByLabel("Show").selectOption("The total of the latest values");
    await submit(page, "Pin");
    await page.goto(address("increase"));
    await page.getByText("Restarts count what flowed").waitFor();
    await press(page, "Pin to Overview");
    same(await page.getByRole("dialog").getByLabel("Show").count(), 0);
    await submit(page, "Pin");
    const total = { kind: "total", keyspace: "solar", table: "roofs", columns: ["w"] };
    await call(url, tilesPath, { name: "each", ...total, group_by: "customer" });
    await call(url, tilesPath, { name: "chosen", ...total, series: ["customer=a,n=1", "customer=a,n=2", "n=9"].map((series) => ({ key: { series } })) });
    const [all, meter, each, chosen] = await readTiles(url);
    same([all, each, chosen].map((tile) => tile.lines.map(({ value }) => value)), [[5500], [5000, 500], [5000]]);
    same(
      [all.warnings, chosen.warnings, meter.chart.aggregate],
      [["the total has an old value for 1 of its 3 series"], ["the total has no number for 1 of its 3 series"], "increase"],
    );
    await page.goto(`${url}/#/overview`);
    await page.locator(".tile").first().getByText("5,500").waitFor();
    await page.locator(".tile").first().getByText("Silent for").waitFor();
    await page.locator(".tile").nth(2).getByText("total of each").waitFor();
    await page.goto(address("avg", "customer"));
    await page.getByText("Loading…").filter({ visible: true }).first().waitFor({ state: "hidden" });
    await press(page, "Pin to Overview");
    await page.getByLabel("Label").fill("Alle Dächer");
    await page.getByLabel("Show").selectOption("A total of the latest values for each customer");
    await submit(page, "Pin");
    same((await readTiles(url)).at(-1).name, "alle-dacher");
  }));

test("A tile of current values has no warning when retention has removed old readings", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      now = Date.now(),
      table = { keyspace: "solar", table: "roofs", columns: ["w"] };
    await query("CREATE KEYSPACE solar WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", {}, url);
    await query("CREATE TABLE solar.roofs (roof text, time timestamp, w double, PRIMARY KEY (roof, time))", {}, url);
    for (const time of [now - 40 * 1440 * minute, now - (30 * 1440 - 10) * minute, now])
      await query(`INSERT INTO solar.roofs (roof, time, w) VALUES ('a', ${time}, 7) USING TIMESTAMP ${time}000`, {}, url);
    await query("ALTER TABLE solar.roofs WITH retention = {'max_age': '30d'}", {}, url);
    await until("an older range warns", async () =>
      /no longer keeps/.test(JSON.stringify(await query("SELECT sum(w) FROM solar.roofs WHERE roof = 'a' AND time > 0", {}, url))),
    );
    await call(url, tilesPath, { name: "total", kind: "total", ...table });
    await call(url, tilesPath, { name: "each", kind: "chart", ...table, group_by: "roof" });
    same((await readTiles(url)).map(({ lines, warnings }) => [lines[0].value, warnings]), [[7, []], [7, []]]);
  }));

test("The routes of readings use the caller's login, and reject what does not fit the table", () =>
  withNodes(async ({ folder, start }) => {
    const password = "four words are good";
    writeFileSync(join(folder, "password"), password, { mode: 0o600 });
    const { url } = await start("127.0.0.1", ["--admin-password-file", join(folder, "password")]),
      post = (name, path, body) =>
        fetch(url + path, { method: "POST", headers: { Authorization: `Basic ${btoa(`${name}:${password}`)}` }, body: body.trim ? body : JSON.stringify(body) });
    await post("admin", "/write?db=k", "open,s=a v=1\nclosed,s=a v=2");
    for (const text of [`CREATE ROLE ann WITH LOGIN = true AND PASSWORD = '${password}'`, "GRANT SELECT ON k.open TO ann"])
      await post("admin", "/api/v1/query", { text });
    const chart = { key: ["s=a"], fields: ["v"], from_ms: 0, to_ms: 9e15 },
      statusOf = async (what, table, body) => (await post("ann", `/api/v1/readings/${what}`, { keyspace: "k", table, ...body })).status;
    for (const [what, body] of Object.entries({ series: {}, groups: {}, rows: { key: ["s=a"] }, chart }))
      same([what, await statusOf(what, "open", body), await statusOf(what, "closed", body)], [what, 200, 403]);
    for (const wrong of [{ key: [] }, { fields: ["x"] }, { fields: [] }, { to_ms: -1 }, { group_by: "s" }, { groups: ["a"] }, { aggregate: "ttl" }, { aggregate: "avg", time_zone: "Mars" }])
      same([wrong, await statusOf("chart", "open", { ...chart, ...wrong })], [wrong, 400]);
  }));
