// What the tests share: the browser, pages that complain, sentences that are counted, and the node's CQL through its own page's API.
import { chromium } from "playwright-core";
import { execFileSync } from "node:child_process";

export const base = `http://${process.env.RINGLET_HOST || "127.0.0.1"}:${process.env.RINGLET_HTTP_PORT || 8080}`;
// The headless shell has Chromium's engine without its windows, which cost more than the pages in them.
const found = execFileSync("bash", ["-c", "command -v chromium-headless-shell"]).toString().trim();

// Without these a browser looks for its maker's hosts at every start.
const quiet = ["--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"];
// An emulated GPU and the optimising compilers do not pay off for pages that live a few seconds.
const cheap = ["--disable-gpu", "--disable-software-rasterizer", "--js-flags=--no-turbofan --no-maglev"];
export const browser = await chromium.launch({ executablePath: found, args: [...quiet, ...cheap] });

export const complaints = []; // errors of the console, and requests that would leave the node
export async function open(path = "/", { width = 1280, height = 800, scheme = "light", zone, context, before } = {}) {
  const page = await (context || browser).newPage(context ? {} : { viewport: { width, height }, colorScheme: scheme, timezoneId: zone });
  page.setDefaultTimeout(15000);
  const own = new URL(path, base).origin;
  const refused = /status of 40[013]/; // a wrong statement, a wrong login, a right that is missing: an error to the browser, shown by the page
  page.on("console", (message) => message.type() === "error" && !refused.test(message.text()) && complaints.push(message.text()));
  page.on("pageerror", (error) => complaints.push(error.stack));
  page.on("request", (request) => {
    const url = request.url();
    if (!url.startsWith(own) && !url.startsWith("blob:" + own)) complaints.push(`a request to ${url}`);
  });
  await before?.(page);
  await page.goto(new URL(path, base).href);
  return page;
}

export async function cql(text) {
  const answer = await fetch(`${base}/api/v1/query`, { method: "POST", body: JSON.stringify({ text }) });
  const body = await answer.json();
  if (!answer.ok) throw new Error(`${text}: ${body.error}`);
  return body;
}

const tests = [];
// RINGLET_ONLY is a pattern for the sentences of the tests to run.
export const test = (sentence, run) => new RegExp(process.env.RINGLET_ONLY ?? "").test(sentence) && tests.push([sentence, run]);
export const must = (holds, what) => {
  if (!holds) throw new Error(what);
};
export const same = (got, wanted) => must(JSON.stringify(got) === JSON.stringify(wanted), `${JSON.stringify(got)} is not ${JSON.stringify(wanted)}`);

export async function runAll() {
  let passed = 0;
  for (const [sentence, run] of tests) {
    complaints.length = 0;
    try {
      await run();
      must(complaints.length === 0, complaints.join("\n"));
      passed++;
    } catch (error) {
      console.log(`FAILED: ${sentence}\n  ${error.stack}`);
    }
    for (const context of browser.contexts()) await context.close();
  }
  await browser.close();
  console.log(`${passed} passed, ${tests.length - passed} failed`);
  process.exit(passed === tests.length ? 0 : 1);
}
