// The jobs of a box without a shell, done by the console's forms against real nodes.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { complaints, must, open, same, test } from "./browser.mjs";
import { call, goTo, inspect, press, query, submit, until, withNodes } from "./nodes.mjs";

const tablePath = `/#/tables/${encodeURIComponent('["plant","readings"]')}`;
const createKeyspace = (name, url) => query(`CREATE KEYSPACE ${name} WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}`, {}, url);
async function createReadings(url, keyspace = "plant") {
  await createKeyspace(keyspace, url);
  await query(`CREATE TABLE ${keyspace}.readings (sensor text, ts timestamp, value double, PRIMARY KEY (sensor, ts))`, {}, url);
  await query(`INSERT INTO ${keyspace}.readings (sensor, ts, value) VALUES (?, '2025-01-01', 2)`, { values_list: Array.from({ length: 40 }, (_, n) => [`s${n}`]) }, url);
}
const count = async (table, url) => (await query(`SELECT count(*) FROM ${table}`, {}, url)).rows[0][0];

test("Forms set retention, and add and remove a roll-up, an uplink and an encrypted backup schedule, and restore from that", () =>
  withNodes(async ({ folder, start }) => {
    const [node, central] = await Promise.all([start(), start("127.0.0.2")]);
    await createReadings(node.url);
    await createKeyspace("plant", central.url);
    const page = await open(node.url + tablePath, { width: 390, height: 844 });
    await page.getByText("1 to 25 of 40 series").waitFor();
    await press(page, "Retention");
    await page.getByLabel("Maximum age").fill("30");
    await page.getByLabel("Maximum size").fill("2");
    await inspect(page, "retention-phone");
    await submit(page, "Save");
    await page.getByRole("dialog").getByText("30 days").waitFor();
    await submit(page, "Done");
    await page.getByText("2.0 GiB or 30 days").waitFor();

    await page.getByRole("link", { name: "Flows" }).click();
    await press(page, "Add a roll-up");
    await submit(page, "Add roll-up");
    await until("the roll-up is filled", async () => (await count("plant.readings_3600s", node.url)) === 40);

    await press(page, "Add an uplink");
    await page.getByLabel("Host of the target").fill("127.0.0.2");
    await page.getByLabel("Port").fill(String(central.cqlPort));
    await page.getByLabel("CA certificate").setInputFiles(join(folder, "127.0.0.2/certs/ca.pem"));
    await page.getByRole("button", { name: "Add uplink" }).click();
    await page.getByRole("alert").getByText("Choose at least one table.").waitFor();
    await page.getByLabel("plant.readings", { exact: true }).check();
    await inspect(page, "uplink-phone");
    await submit(page, "Add uplink");
    await until("the stored rows reach the target", async () => (await count("plant.readings", central.url)) === 40);
    await page.setViewportSize({ width: 1280, height: 800 });
    await inspect(page, "flows");
    for (const [part, verb, list] of [["Uplinks", "Remove", "uplinks"], ["Roll-ups", "Stop", "rollups"]]) {
      await press(page.getByRole("region", { name: part }), verb);
      await submit(page, verb);
      same((await call(node.url, `/api/v1/${list}`))[list], []);
    }

    const destination = join(folder, "usb");
    await page.getByRole("link", { name: "Backups" }).click();
    await press(page, "Add a schedule");
    await page.getByLabel("Destination").fill(destination);
    await page.getByLabel("Time of day").fill("02:00");
    await page.getByLabel("Time zone").fill("Europe/Berlin");
    same(await page.getByLabel("Encrypt").isChecked(), true);
    const [key] = await Promise.all([page.waitForEvent("download"), submit(page, "Add schedule")]);
    await page.getByRole("dialog").getByText("on the same disk").waitFor();
    await submit(page, "Done");
    await page.getByRole("heading", { name: /^The latest backup is/ }).waitFor();
    await page.getByText(/encrypted\. The last backup is/).waitFor();
    await page.getByText("at 02:00 (Europe/Berlin), keeping").waitFor();
    await inspect(page, "backups");
    await goTo(page, "System");
    await page.locator(".checks .warn").getByText("on a schedule, to the same disk").waitFor();
    await until("the backup has released its snapshot", async () => (await call(node.url, "/api/v1/snapshots")).snapshots.length === 0);
    await page.getByRole("link", { name: "Backups" }).click();
    await page.getByRole("heading", { name: /^The latest backup is/ }).waitFor();
    const [{ last_backup }] = (await call(node.url, "/api/v1/remote-backups")).schedules;
    const flags = ["--from", destination, "--key-file", await key.path(), "--host", new URL(central.url).host];
    await query("DROP KEYSPACE plant", {}, central.url);
    const restored = spawnSync(process.env.RINGLET_BINARY, ["restore", last_backup, "plant", ...flags], { encoding: "utf8" });
    same([restored.stderr, await count("plant.readings", central.url)], ["", 40]);

    await press(page, "Back up now");
    same(await page.getByLabel("Destination").inputValue(), destination);
    same(await page.getByLabel("Key file").isVisible(), false); // the schedule has the key
    await submit(page, "Back up");
    await submit(page, "Done");
    same((await call(node.url, "/api/v1/remote-backups/list", { destination, scheduled: true })).backups.map(({ encrypted }) => encrypted), [true, true]);
    await press(page.getByRole("region", { name: "Schedules" }), "Verify…");
    await submit(page, "Verify");
    const { last } = await call(node.url, "/api/v1/remote-backups");
    same([last.kind, last.problem, last.ended_ms > 0], ["verify", "", true]);
    const listed = spawnSync(process.env.RINGLET_BINARY, ["backup", "list", "--host", new URL(node.url).host], { encoding: "utf8" });
    same([listed.stderr, listed.stdout.match(/full, encrypted/g)?.length], ["", 2]);

    await press(page.getByRole("region", { name: "Schedules" }), "Restore…");
    await page.getByLabel("Keyspace").fill("plant");
    await page.getByLabel("Table", { exact: true }).fill("readings");
    await page.getByLabel("How").selectOption("aside");
    await submit(page, "Restore");
    same(await count("plant.readings_restored", node.url), 40);

    await query("DROP KEYSPACE plant", {}, central.url);
    const other = await open(central.url + "/#/backups", { width: 390, height: 844 });
    await press(other, "Restore a backup");
    await other.getByLabel("Destination").fill(destination);
    await other.getByLabel("Key file").setInputFiles(await key.path());
    await submit(other, "List backups");
    await other.getByLabel("Backup", { exact: true }).selectOption(last_backup);
    await inspect(other, "restore-phone");
    await submit(other, "Restore");
    await other.getByRole("dialog").getByText(`Restored ${last_backup}`).waitFor();
    same(await count("plant.readings", central.url), 40);
  }));

test("An uplink that lacks its target's CA is repaired with Edit, and keeps its backlog, its filter and the name of its table", () =>
  withNodes(async ({ folder, start }) => {
    const [node, central] = await Promise.all([start(), start("127.0.0.2")]);
    await createReadings(node.url);
    await query("CREATE TABLE plant.events (id int PRIMARY KEY) WITH cdc = true", {}, node.url);
    await createKeyspace("plant", central.url);
    const tables = [{ keyspace: "plant", table: "readings", to_table: "north", where: "sensor = 's1'" }];
    await call(node.url, "/api/v1/uplinks", { name: "central", to: [{ host: "127.0.0.2", port: central.cqlPort }], tables, tls: true, create_tables: true });
    await query("INSERT INTO plant.readings (sensor, ts, value) VALUES (?, '2025-01-02', 3)", { values_list: [["s1"], ["s2"]] }, node.url);
    const page = await open(node.url + "/#/flows");
    await page.getByText("press Edit, and choose the target's CA certificate").waitFor();
    await press(page, "Edit…");
    await page.getByLabel("CA certificate").setInputFiles(join(folder, "127.0.0.2/certs/ca.pem"));
    same(await page.getByLabel("plant.events_cdc_log").count(), 0);
    await page.getByLabel("plant.events").check();
    await inspect(page, "uplink-edit");
    await submit(page, "Save");
    await until("the waiting row reaches the target", async () => (await count("plant.north", central.url)) === 1);
    const [uplink] = (await call(node.url, "/api/v1/uplinks")).uplinks;
    same(uplink.tables.map(({ to_table, where }) => [to_table, where]).sort(), [["events", ""], ["north", "sensor = 's1'"]]);
  }));

test("The form adds an uplink to a URL, and an edit keeps the URL without showing it", () =>
  withNodes(async ({ start }) => {
    const { url } = await start();
    await createReadings(url);
    await createReadings(url, "mirror");
    await query("TRUNCATE mirror.readings", {}, url);
    const page = await open(url + "/#/flows");
    await press(page, "Add an uplink");
    await page.getByLabel("Forward to").selectOption("line-protocol");
    await page.getByLabel("URL", { exact: true }).fill(url + "/write?db=mirror");
    await page.getByLabel("plant.readings").check();
    await page.getByLabel("Also send the rows").uncheck();
    await inspect(page, "uplink-url");
    await submit(page, "Add uplink");
    await page.getByText("/*** (line-protocol)").waitFor();
    await press(page, "Edit…");
    await page.getByLabel("Also send the rows").check();
    await submit(page, "Save");
    await until("the rows reach the URL", async () => (await count("mirror.readings", url)) === 40);
  }));

test("Nodes are invited with replicas of every row, and a dead one is removed only after its loss of rows was accepted", () =>
  withNodes(async ({ start }) => {
    const { url } = await start();
    await createReadings(url);
    const page = await open(url + "/#/ring");
    const unavailable = [];
    page.on("response", (response) => response.status() === 503 && unavailable.push(response.url()));
    await press(page, "Invite a node");
    await page.getByLabel("Number of new nodes").fill("2");
    same(await page.getByLabel("Keep a copy of").isChecked(), true);
    await submit(page, "Create invitation");
    const flags = (await page.getByRole("dialog").locator("pre").first().textContent()).split(" ").slice(-4);
    await inspect(page, "invitation");
    await page.keyboard.press("Escape");
    const nodesAre = (states) => until(states, async () => String((await call(url, "/api/v1/ring")).nodes.map((node) => node.state).sort()) === states);
    await start("127.0.0.2", flags);
    await nodesAre("up,up");
    const third = await start("127.0.0.3", flags);
    await nodesAre("up,up,up");
    await page.getByRole("row", { name: /^127\.0\.0\.3 up.* [KMGT]iB$/ }).waitFor();
    await createReadings(url, "lone");
    await third.kill();
    await nodesAre("down,up,up");
    same(await count("plant.readings", url), 40);

    await page.goto(`${url}/#/tables/${encodeURIComponent('["lone","readings"]')}`);
    await page.getByRole("alert").getByText("(down: 127.0.0.3)").waitFor();
    await page.getByText("These figures are this node's share.").waitFor();
    await goTo(page, "System");
    await page.getByRole("heading", { name: "Disk", exact: true }).waitFor();
    await page.getByRole("navigation", { name: "System" }).getByRole("link", { name: "Ring" }).waitFor();
    await page.getByRole("link", { name: "Replace or remove the node" }).waitFor();
    await inspect(page, "dead-node");
    await page.getByRole("link", { name: "Replace or remove the node" }).click();
    await page.locator(".lead", { hasText: /lone\.readings are stored only on 127\.0\.0\.3/ }).waitFor();
    await inspect(page, "ring");
    await press(page, "Remove…");
    await page.getByRole("button", { name: "Remove", exact: true }).click();
    await page.getByRole("alert").getByText("lone.readings").waitFor();
    await page.getByLabel("Give up these rows").check();
    await inspect(page, "removal");
    await submit(page, "Remove");
    await nodesAre("up,up");
    await page.getByRole("heading", { name: "All 2 nodes are up." }).waitFor();
    // The page may ask for the disk of a node that is still starting, or is not yet known to be dead.
    same(unavailable.filter((address) => !/\/nodes\/[^/]+\/disk$/.test(address)), []);
    must(complaints.every((text) => /status of (409|500|503)/.test(text)), complaints.join("\n"));
    complaints.length = 0; // the browser's, about the rejected requests
  }));
