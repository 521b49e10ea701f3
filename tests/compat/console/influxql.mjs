// InfluxQL in the Query view.
import { readFileSync } from "node:fs";
import { base, must, open, same, test } from "./browser.mjs";
import { inspect, until } from "./nodes.mjs";
import { statements, tokens } from "./web/cql.js";
import { identifier, influxql } from "./web/influxql.js";
import { readResult } from "./web/influxql_client.js";

test("The editor knows InfluxQL's strings and regular expressions, and CQL's words for groups", () => {
  const texts = ["SELECT a / 2, \"b\\\";\" FROM /x;'/ WHERE t = 'it\\'s;' AND u =~ /\\/;--/;", "SELECT (a) / 2 FROM m -- ;\n;", "SHOW DATABASES"];
  same(statements(texts.join(" "), influxql).map(({ text }) => text), texts);
  same(["Temp", "name", 'a"; \\'].map(identifier), ["Temp", '"name"', '"a\\"; \\\\"']);
  same(["having", "fill", "increase", "time_weighted_avg"].map((word) => tokens(word)[0].kind), Array(4).fill("keyword"));
});

test("A result of InfluxQL keeps its digits, says when it is cut, and fails if it is unfinished", async () => {
  const chunk = (/** @type {string} */ name, more = "") =>
    `{"results":[{"series":[{"name":"${name}","tags":{"v":"1\\"2"},"columns":["time","v"],"values":[["2026-01-05T00:00:00Z",9007199254740993]]}]${more}}]}\n`;
  const whole = await readResult(new Response(chunk("a", ',"partial":true') + chunk("b")), 2);
  same([whole.columns.map(({ name }) => name), whole.rows[1], whole.warnings], [["measurement", "v", "time", "v_1"], ["b", '1"2', "2026-01-05T00:00:00Z", "9007199254740993"], []]);
  const endless = new ReadableStream({ pull: (stream) => stream.enqueue(Buffer.from(chunk("a", ',"partial":true'))) }),
    cut = await readResult(new Response(endless), 3);
  must(cut.rows.length === 3 && cut.warnings[0].includes("cut after 3 rows"), JSON.stringify(cut));
  for (const [more, words] of [[',"partial":true', "did not finish"], [',"error":"too late"', "too late"]])
    must((await readResult(new Response(chunk("a", more)), 9).then(String, String)).includes(words), words);
});

test("The Query view runs InfluxQL in a chosen database, with a chart, a file, errors and a history", async () => {
  const minutes = Array.from({ length: 60 }, (_, n) => n).filter((n) => n !== 30);
  const body = ["<b>hall", "shed"].flatMap((room, i) => minutes.map((n) => `air\\ quality,room=${room} co2=${400 + 90 * i + n} ${29459520 + n}`)).join("\n");
  same((await fetch(`${base}/write?db=My+%26+home&precision=m`, { method: "POST", body })).status, 204);
  const page = await open("/#/query", { width: 390, height: 844, scheme: "dark" }),
    pad = page.getByRole("textbox", { name: "InfluxQL" });
  const run = async (/** @type {string} */ text) => {
    await pad.fill(text);
    await pad.press("Control+Enter");
    await page.locator(".result:not([aria-busy])").waitFor();
  };
  await page.getByRole("radio", { name: "CQL" }).press("ArrowRight");
  await page.getByLabel("Database").selectOption("My & home");
  await run(`SELECT mean(co2) FROM "air quality" WHERE time >= '2026-01-05' AND time < '2026-01-05T01:10:00Z' GROUP BY time(1m), room`);
  await page.getByText("The chart has all 140 rows.").waitFor();
  same([await page.locator(".line-keys button").allTextContents(), (await page.locator(".trace").first().getAttribute("d")).match(/M/g).length], [["<b>hall459", "shed549"], 2]);
  await inspect(page, "influxql-phone");
  await page.getByRole("button", { name: "Save…" }).click();
  await page.getByRole("radio", { name: "JSON" }).check();
  const [file] = await Promise.all([page.waitForEvent("download"), page.keyboard.press("Enter")]),
    rows = JSON.parse(readFileSync(await file.path(), "utf8"));
  same([rows.length, rows[0], rows[30].mean], [140, { room: "<b>hall", time: "2026-01-05T00:00:00Z", mean: 400 }, null]);

  await run("SHOW TAG KEYS; SELECT co2 FROM /no;ne/;\nSELECT co2 FORM x; SHOW DATABASES");
  await page.getByText("4 statements: 2 done, 1 failed, 1 not run").waitFor();
  same([await page.getByRole("gridcell").allTextContents(), await page.locator(".editor .wrong").textContent()], [["air quality", "room"], "FORM"]);
  await page.getByRole("alert").filter({ hasText: "line 2, char 12" }).waitFor();
  await until("the measurement is offered", () => pad.fill('SELECT * FROM "ai').then(() => page.getByRole("option", { name: '"air quality"' }).count()));

  await page.reload();
  await pad.waitFor();
  await page.getByLabel("Database").selectOption({ label: "telemetry" });
  await page.getByRole("radio", { name: "CQL" }).check();
  await page.getByRole("button", { name: /SELECT mean.*InfluxQL in My & home/ }).click();
  await pad.press("Control+Enter");
  await page.getByText("The chart has all 140 rows.").waitFor();
});
