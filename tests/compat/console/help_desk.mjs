// A help desk's login, limits that follow --memory, and the names of a ring's nodes.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { open, same, test } from "./browser.mjs";
import { call, goTo, press, until, withNodes } from "./nodes.mjs";

const password = "four words are good";

test("A help desk lists sites and mutes the alerts that it sees, and no wider grant gives that power", () =>
  withNodes(async ({ folder, start }) => {
    writeFileSync(join(folder, "password"), password, { mode: 0o600 });
    const { url } = await start("127.0.0.1", ["--admin-password-file", join(folder, "password")]),
      send = (name, path, body) =>
        fetch(url + path, { method: body ? "POST" : "GET", headers: { Authorization: `Basic ${btoa(`${name}:${password}`)}` }, body: body?.trim ? body : JSON.stringify(body) }),
      statusOf = async (...request) => (await send(...request)).status;
    await send("admin", "/write?db=k", "seen v=1\nhidden v=1");
    for (const name of ["seen", "hidden"]) await send("admin", "/api/v1/alerts", { name, kind: "above", limit: 5, keyspace: "k", table: name, column: "v" });
    same(await statusOf("admin", "/api/v1/sites", { action: "invite", name: "north", keyspaces: ["k"] }), 200);
    for (const text of [
      ...["ann", "wide"].map((name) => `CREATE ROLE ${name} WITH LOGIN = true AND PASSWORD = '${password}'`),
      ...["KEYSPACES", "MBEANS"].map((all) => `GRANT ALL ON ALL ${all} TO wide`),
      "CREATE ROLE desk",
      "GRANT SELECT ON MBEAN 'ringlet:type=Sites' TO desk",
      "GRANT EXECUTE ON MBEAN 'ringlet:type=Alerts' TO desk",
      "GRANT SELECT ON k.seen TO desk",
      "GRANT desk TO ann",
    ])
      same([text, await statusOf("admin", "/api/v1/query", { text })], [text, 200]);
    const mute = (name, rule) => statusOf(name, "/api/v1/alerts/mute", { name: rule, seconds: 60 });
    same([await statusOf("wide", "/api/v1/sites"), await mute("wide", "seen")], [403, 403]);
    same([await statusOf("ann", "/api/v1/sites"), await mute("ann", "seen"), await mute("ann", "hidden")], [200, 200, 404]);
    same([await statusOf("ann", "/api/v1/sites", { action: "revoke", name: "north" }), await statusOf("ann", "/api/v1/alerts/dismiss", { name: "seen" })], [403, 403]);
    await until("the audit log names her", async () => /ann from \S+ mute/.test(await (await send("admin", "/api/v1/log")).text()));

    const page = await open(`${url}/#/alerts`);
    await page.getByLabel("Name").fill("ann");
    await page.getByLabel("Password", { exact: true }).fill(password);
    await press(page, "Log in");
    await page.getByRole("button", { name: /^Unmute/ }).waitFor();
    await goTo(page, "System", "Sites");
    await press(page, "north");
    same(await page.getByRole("button", { name: /Invite|Revoke|Edit/ }).count(), 0);
  }));

test("A ring names its nodes, and one with little memory follows all links, adds no more, and says so", () =>
  withNodes(async ({ start }) => {
    const large = await start("127.0.0.1", ["--name", "cellar", "--memory", "256M"]),
      { token } = await call(large.url, "/api/v1/invitations", {}),
      small = await start("127.0.0.2", ["--name", "attic", "--memory", "56M", "--shards", "1", "--join", `127.0.0.1:${large.peerPort}`, "--token", token]),
      links = "/api/v1/overview/links",
      count = 219;
    await until("both have names", async () => String((await call(large.url, "/api/v1/ring")).nodes.map((node) => node.node_name).sort()) === "attic,cellar");
    for (let n = 0; n < count; n++) await call(large.url, links, { name: `l${n}` });
    await until("the small node has them", async () => (await call(small.url, links)).links.length === count);
    same(
      await call(small.url, links, { name: "more" }).catch(({ message }) => message),
      `${links}: there can be at most 218 display links with this --memory: remove one, or give every data node more`,
    );
    const warns = async ({ url }) => (await call(url, "/api/v1/health")).findings.some(({ code }) => code === "rules_exceed_memory");
    await until("it reports that", () => warns(small));
    same(await warns(large), false);
  }));
