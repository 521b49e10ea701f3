// Files that the console imports through the node, and what the list of tables then shows.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { base, cql, must, open, same, test } from "./browser.mjs";
import { inspect, query, until, withNodes } from "./nodes.mjs";

/** @typedef {import("playwright-core").Page} Page */

/** @type {(page: Page, name: string) => Promise<void>} */
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
/** @type {(page: Page, name: string, content: string | Buffer) => Promise<void>} */
async function choose(page, name, content) {
  await page.evaluate(() => (location.hash = "#/tables"));
  await press(page, "Import a file…");
  await page.getByLabel("File", { exact: true }).setInputFiles({ name, mimeType: "application/octet-stream", buffer: Buffer.from(content) });
}
/** @type {(text: string, url: string) => Promise<unknown[][]>} */
const rowsOf = async (text, url) => (await query(text, {}, url)).rows;

const section = (/** @type {string[]} */ [database, policy], /** @type {number} */ i) =>
  `# CONTEXT-DATABASE:${database}\n# CONTEXT-RETENTION-POLICY:${policy}\nclimate,room=a temp=2${i} 1767571200000000000\n`;
const origins = [["home", "autogen"], ["home", "yearly"], ["shed", "autogen"]];
const influxExport = `# DDL\n${origins.map(([name, policy]) => `CREATE DATABASE ${name} WITH NAME ${policy}\n`).join("")}# DML\n${origins.map(section).join("")}<b>broken\n`;
const annotated = `#group,false,false,false,false,true,true
#datatype,string,long,dateTime:RFC3339,double,string,string
#default,_result,,,,,
,result,table,_time,_value,_field,_measurement
,,0,2026-01-05T00:00:00Z,21.5,temp,room
,,1,2026-01-05T00:00:00Z,40,humidity,room
`;

test("InfluxDB's gzipped exports are imported with their own times, show their rejected lines, and stop before a horizon", () =>
  withNodes(async ({ folder, start }) => {
    const { url } = await start(),
      page = await open(url + "/#/tables", { width: 390, height: 844 });
    await choose(page, "export.gz", gzipSync(influxExport));
    await page.getByLabel("Keyspace").fill("home");
    await page.getByLabel("Keyspace").blur();
    const [, yearly] = /keyspace (\w+)/.exec(await page.getByText("policy yearly: keyspace home").textContent());
    await press(page, "Import");
    await page.getByText(/Line 15: .*Nothing was imported/).waitFor();
    await inspect(page, "import-stopped-phone");
    await press(page, "Tolerate 1,000 rejected lines");
    await page.getByText("--max-errors=1000").waitFor();
    await press(page, "Import");
    const [saved] = await Promise.all([page.waitForEvent("download"), press(page, "Save the rejected lines")]);
    must(readFileSync(await saved.path(), "utf8").endsWith("\n<b>broken\n"), "the rejected line is not saved");
    await inspect(page, "import-report-phone");
    await press(page, "Done");
    for (const [i, keyspace] of ["home", yearly, "shed"].entries()) same(String(await rowsOf(`SELECT temp, writetime(temp) FROM ${keyspace}.climate`, url)), `2${i},1767571200000000`);
    await page.getByRole("row", { name: /shed ?\. ?climate 1 [45] Jan 2026/ }).waitFor();
    must(!existsSync(join(folder, "127.0.0.1/upload")), "the node keeps the file");

    await choose(page, "flux.csv.gz", gzipSync(annotated));
    await page.getByText("Read as annotated CSV: 2 rows").waitFor();
    await page.getByLabel("Keyspace").fill("shed");
    await press(page, "Import");
    await press(page, "Done");
    same(String(await rowsOf('SELECT writetime("_value") FROM shed.flux', url)), "1767571200000000,1767571200000000");

    await choose(page, "flux.csv", annotated);
    await page.getByLabel("Store each measurement by itself").check();
    await page.getByText(/gets 2 points/).waitFor();
    await page.getByLabel("Keyspace").fill("shed");
    await press(page, "Import");
    await page.getByText("Imported 2 points").waitFor();
    same(await rowsOf("SELECT temp, humidity FROM shed.room", url), [[21.5, 40]]);

    await query("ALTER TABLE shed.climate WITH retention = {'max_age': '1d'}", {}, url);
    await choose(page, "old.lp", `climate,room=b temp=1 ${Math.floor(Date.now() / 1000)}\nclimate,room=b temp=2 1700000000\n`);
    await press(page, "Use --precision s");
    await page.getByText("--precision=s").waitFor();
    await page.getByLabel("Keyspace").fill("shed");
    await press(page, "Import");
    await page.getByText(/Line 2 is older than the retention horizon.*Nothing was imported/).waitFor();
  }));

test("The console reads a CSV file however it was saved, asks where a value has two meanings, and takes the user's types and key", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      page = await open(url + "/#/tables", { width: 390, height: 844 });
    await choose(page, "Kühl.csv", Buffer.from("ts;v;note\r\n13.01.2026 08:00;1,5;kühl\r\n13.01.2026 09:00;2,5;\r\n13.01.2026 10:00;NULL;\r\n", "latin1"));
    await press(page, "Use --null NULL");
    await page.getByText(/--null=NULL.*3 rows/).waitFor();
    await inspect(page, "import-csv-phone");
    await press(page, "Import");
    await page.getByText("Imported 3 rows").waitFor();
    same(await rowsOf("SELECT series, v, note FROM data.kuhl WHERE ts = '2026-01-13 08:00Z' ALLOW FILTERING", url), [["Kühl", 1.5, "kühl"]]);

    await choose(page, "two.csv", Buffer.from("\ufeffk,ts,n,zone,junk\na,01/02/2026,1,x,1\na,01/03/2026,2,x,1\n", "utf16le"));
    await press(page, "Use --date-format %m/%d/%Y");
    for (const [label, value, flag] of [["Type of n", "bigint", "--type=n"], ["Use of zone", "series", "--key=k"], ["Use of junk", "skip", "--skip-columns=junk"]]) {
      await page.getByLabel(label).selectOption(value);
      await page.getByText(flag).waitFor();
    }
    await page.getByText("(k text, ts timestamp, n bigint, zone text, PRIMARY KEY ((k, zone), ts))").waitFor({ state: "attached" });
    await press(page, "Import");
    await page.getByText("Imported 2 rows").waitFor();
    same(await rowsOf("SELECT n FROM data.two WHERE k = 'a' AND zone = 'x' AND ts = '2026-01-03'", url), [[2]]);

    await choose(page, "hobo.csv", '"Date Time, GMT-07:00",temp\n2026-01-05 12:00:00,20.5\n');
    await press(page, "Use --time-zone GMT-07:00");
    await page.getByText("--time-zone=GMT-07:00").waitFor();
    await page.getByLabel("Time zone").fill("Europe/Berlin");
    await page.getByLabel("Time zone").blur();
    await page.getByText("--time-zone=Europe/Berlin").waitFor();
    await inspect(page, "import-zone-phone");
    await press(page, "Import");
    await page.getByText("dated 2026-01-05 11:00:00 UTC").waitFor();

    await choose(page, "well.csv", "Date,Time,LEVEL\n2026-01-05,08:00,3.2\n");
    await page.getByText(/--join-time=date,time.*1 row/).waitFor();
    await press(page, "Import");
    await page.getByText("dated 2026-01-05 08:00:00 UTC").waitFor();

    await choose(page, "feed.json", '{"id":9,"feeds":[{"time":"2026-01-06","v":1},{"time":"2026-01-07","v":2}]}');
    await press(page, "Use --points feeds");
    await page.getByText(/--points=feeds.*2 rows/).waitFor();
    await press(page, "Import");
    await page.getByText("dated 2026-01-06 00:00:00 to 2026-01-07").waitFor();

    await choose(page, "pandas.csv", ",Year,temp\n2026-01-05 10:00:00,2026,20.5\n");
    await page.getByText(/Field 1 has values .* but no name/).waitFor();
    await inspect(page, "import-options-phone");
  }));

test("The key of an imported file tells apart rows beyond the sample, and the list estimates a large table's rows", () =>
  withNodes(async ({ start }) => {
    const { url } = await start(),
      page = await open(url + "/#/tables");
    const lines = Array.from({ length: 50200 }, (_, n) => `${1767571200000 + (n % 50100) * 60000},1,${n < 50100 ? "humidity" : "temperature"},north\n`);
    page.setDefaultTimeout(60000);
    await choose(page, "sorted.csv", "time,value,field,sensor_id\n" + lines.join(""));
    await page.getByText("50,200 rows").waitFor();
    await press(page, "Import");
    await page.getByRole("link", { name: "temperature / north" }).waitFor();
    same(await rowsOf("SELECT count(*) FROM data.sorted", url), [[50200]]);
    await page.goto(url + "/#/tables");
    await page.getByRole("row", { name: /sorted about [3-7]\d\sk [89] Feb 2026/ }).waitFor();
    await inspect(page, "tables");
  }));

test("An upload has its sender's permissions, is hidden from other roles, takes no path, and is gone after a crash", () =>
  withNodes(async ({ folder, start }) => {
    writeFileSync(join(folder, "password"), "four words are good", { mode: 0o600 });
    const { url, kill } = await start("127.0.0.2", ["--admin-password-file", join(folder, "password")]);
    /** @type {(role: string, path: string, body?: string | object) => Promise<any>} */
    const as = async (role, path, body) => {
      const headers = { Authorization: `Token ${role}:four words are good` };
      return (await fetch(`${url}/api/v1/${path}`, { headers, method: body ? "POST" : "GET", body: typeof body === "object" ? JSON.stringify(body) : body })).json();
    };
    for (const text of ["CREATE ROLE eve WITH LOGIN = true AND PASSWORD = 'four words are good'", "CREATE KEYSPACE own WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"])
      await as("admin", "query", { text });
    must((await as("eve", "upload?bytes=1", {})).error.includes("may not create tables"), "a reader can fill the disk");
    await as("admin", "query", { text: "GRANT ALL ON KEYSPACE own TO eve" });
    for (const [table, text] of [[".t", "id,v\n1,2\n"], ["", "m v=1 1767571200000000000\n"]]) {
      const { id } = await as("eve", `upload?bytes=${text.length}`, {});
      await as("eve", `upload/part?id=${id}`, text);
      same(await as("admin", "upload"), null);
      must((await as("eve", `upload/import?id=${id}`, { into: "own", flags: ["--errors-file=x"] })).error.includes("only flags that"), "a path is accepted");
      for (const [keyspace, state] of [["other", "failed"], ["own", "done"]]) {
        await as("eve", `upload/import?id=${id}`, { into: keyspace + table });
        const run = await until("the import ends", () => as("eve", "upload").then((now) => now.state !== "running" && now));
        must(run.state === state && /permission/i.test(run.error) === (state === "failed"), JSON.stringify(run));
      }
    }
    await as("eve", "upload?bytes=1", {});
    await kill();
    must(existsSync(join(folder, "127.0.0.2/upload")), "there is nothing to delete");
    await start("127.0.0.2");
    await until("the file is deleted", async () => !existsSync(join(folder, "127.0.0.2/upload")));
  }));

test("A dry run of an import creates nothing, names a sparse column that stays text, and rejects a type that does not fit", () =>
  withNodes(async ({ folder }) => {
    writeFileSync(join(folder, "t.csv"), "id;rain;v\n1;1,5;1\n2;;1.5\n3;;2\n");
    const run = (/** @type {string[]} */ ...flags) =>
      spawnSync(process.env.RINGLET_BINARY, ["import", "dry.t", join(folder, "t.csv"), "--create", "--dry-run", "--host", new URL(base).hostname, "--port", process.env.RINGLET_PORT, ...flags], { encoding: "utf8" });
    must(/CREATE TABLE dry.t .*\ncolumn rain is text, because line 2 has '1,5'; add --decimal-comma/.test(run().stdout), "there is no note");
    must(run("--type", "v=bigint").stderr.includes("line 3: column v"), "the type is changed");
    same((await cql("SELECT * FROM system_schema.keyspaces WHERE keyspace_name = 'dry'")).rows, []);
  }));
