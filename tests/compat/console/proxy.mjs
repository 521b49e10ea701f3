// The console under subpaths of Debian's nginx, with the configuration that the manual gives.
import { execFileSync, spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { browser, complaints, open, same, test } from "./browser.mjs";
import { call, freePort, inspect, press, until, withNodes } from "./nodes.mjs";

/** @typedef {import("playwright-core").Page} Page */

const [, documented] = /```nginx\n([^`]+)```/.exec(readFileSync("web/security.md", "utf8"));
const administrator = { name: "ada", password: "four words are good" };

/** @type {(path: string, url: string) => string} */
const locationFor = (path, url) => documented.replaceAll("/ringlet", path).replace("http://127.0.0.1:8080", url);

/** @type {(folder: string, directives: string, run: (site: string) => Promise<void>) => Promise<void>} */
async function withNginx(folder, directives, run) {
  const address = `127.0.0.1:${await freePort()}`,
    certify = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=proxy -keyout key.pem -out cert.pem",
    scratch = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`).join(" ");
  execFileSync("openssl", certify.split(" "), { cwd: folder, stdio: "pipe" });
  writeFileSync(
    `${folder}/nginx.conf`,
    `daemon off; master_process off; pid nginx.pid; error_log stderr crit; events {}
     http { access_log off; ${scratch} server { listen ${address} ssl; ssl_certificate cert.pem; ssl_certificate_key key.pem; ${directives} } }`,
  );
  const nginx = spawn("nginx", ["-p", folder, "-c", "nginx.conf", "-e", "stderr"], { stdio: "inherit" }),
    ended = new Promise((end) => nginx.on("exit", end));
  try {
    await until("nginx listens", () => fetch(`http://${address}/`));
    await run(`https://${address}`);
  } finally {
    for (const context of browser.contexts()) await context.close();
    nginx.kill("SIGKILL");
    await ended;
  }
}

/** @param {Page} page */
async function logIn(page) {
  await page.getByLabel("Name").fill(administrator.name);
  await page.getByLabel("Password", { exact: true }).fill(administrator.password);
  await press(page, "Log in");
  await page.getByRole("heading", { name: "Ready for your first readings." }).waitFor();
}

test("Two nodes work under subpaths of one nginx, each with its own login and drafts, and a dead one is reported", () =>
  withNodes(async ({ folder, start }) => {
    const [north, south] = await Promise.all([start(), start("127.0.0.2")]);
    for (const { url } of [north, south]) await call(url, "/api/v1/claim", administrator);
    const verify = "proxy_ssl_verify on; proxy_ssl_trusted_certificate 127.0.0.2/certs/ca.pem;";
    await withNginx(folder, verify + locationFor("/plant/north", north.url) + locationFor("/south", south.url.replace("http", "https")), async (site) => {
      const context = await browser.newContext({ ignoreHTTPSErrors: true }),
        root = `${site}/plant/north`,
        page = await open(root, { context }),
        other = await open(`${site}/south/`, { context });
      await logIn(page);
      await logIn(other);
      const cookies = async () => (await context.cookies()).map(({ path, secure }) => [path, secure]).sort();
      same(await cookies(), [["/plant/north", true], ["/south", true]]);

      await page.goto(`${root}/#/flows/line`);
      await page.getByText(`${root}/write?db=plant`).waitFor();
      const credentials = new URLSearchParams({ u: administrator.name, p: administrator.password }),
        write = async (headers = {}) => (await context.request.post(`${root}/write?db=plant&${credentials}`, { data: "boiler temp=71.5", headers })).status();
      same([await write(), await write({ Origin: "https://127.0.0.1:1", "Sec-Fetch-Site": "same-site" })], [204, 403]);
      await page.goto(`${root}/#/query`);
      await page.getByRole("radio", { name: "InfluxQL" }).check();
      await page.getByLabel("Database").selectOption("plant");
      await page.getByRole("textbox", { name: "InfluxQL" }).fill("SHOW MEASUREMENTS");
      await press(page, "Run");
      await page.getByRole("gridcell", { name: "boiler" }).waitFor();
      await other.goto(`${site}/south/#/query`);
      same((await other.getByRole("textbox", { name: "CQL" }).inputValue()).includes("MEASUREMENTS"), false);
      await other.evaluate(() => fetch("api/v1/session", { method: "DELETE" }).then(() => {}));
      await other.close();
      same(await cookies(), [["/plant/north", true]]);

      // A request outside the subpath gets 404, which fails the test as one of the browser's complaints.
      for (const view of ["latest", "alerts", "ring", "tables", "backups", "access", "log", "manual/tutorial", "health"]) {
        await page.goto(`${root}/#/${view}`);
        await page.locator(`body[data-at=${view.split("/")[0]}]`).waitFor();
      }
      await inspect(page, "proxy");
      await north.kill();
      await page.getByRole("heading", { name: "The console cannot reach the node." }).waitFor();
    });
    same(complaints.splice(0).filter((text) => !text.includes("status of 502")), []);
  }));
