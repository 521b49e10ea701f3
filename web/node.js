// The node as the page knows it: requests, who is logged in, and the live numbers that all charts share.
//
// One request a second while the page can be seen, none while its tab is hidden or the reader has paused it: a node has 64 connections
// for everybody. An answer that does not come within 10 seconds, or a connection refused, is a lost node; the page goes on asking.

export const points = 300; // of each series
export const pieceBytes = 512 * 1024; // of an update; the node gives each request ten seconds to arrive
export const live = {
  me: {}, // /api/v1/session
  health: null, // /api/v1/health
  recent: null, // history by the second
  chosen: null, // history with the step that the reader chose
  step: 1, // seconds between two points
  back: 0, // how many points the reader looks back
  paused: false,
  lostSince: 0, // ms; 0: the node answers
};

// What changes the node, beyond what is in it, is an administrator's; without passwords everybody is one.
export const mayManage = () => live.me.state === "open" || live.me.administrator === true;
export const mayMute = () => mayManage() || live.me.may_mute === true;
export const mayListSites = () => mayManage() || live.me.may_list_sites === true;

// A login that is limited to tag values sees its own readings and alerts, and nothing about the node.
export const isLimited = () => live.me.only?.length > 0;

export const mustLogIn = () => ["claim", "login"].includes(live.me.state);

export const mayCreate = () => live.me.state === "open" || live.me.may_create === true;

export class Refused extends Error {
  constructor(status, body) {
    super(body.error || `The node returned HTTP status ${status}.`);
    Object.assign(this, { status, body });
  }
}

const tell = (what) => document.dispatchEvent(new Event(what));

// Between a claim and its answer the node rejects requests, because the session's cookie has not arrived yet.
let claims = 0;

// The URL of one of the node's paths. It is relative to the page, which a reverse proxy may serve under a subpath.
export const urlOf = (path) => new URL("." + path, location.origin + location.pathname).href;

// A reverse proxy responds with a page of its own when it cannot reach the node.
const isProxyError = ({ status, headers }) => [502, 503, 504].includes(status) && /^(text\/html|$)/.test(headers.get("Content-Type") ?? "");

// Returns the response of a request that succeeded, with its body unread.
export async function send(path, body, method = body === undefined ? "GET" : "POST") {
  const headers = { "X-Ringlet-Token": live.me.token || "" };
  const isQuery = path === "/api/v1/query" || path.startsWith("/query?"),
    waits = method === "GET" || isQuery || path === "/api/v1/overview/display";
  const claim = Number(path === "/api/v1/claim");
  let answer;
  claims += claim;
  try {
    answer = await fetch(urlOf(path), {
      method,
      headers,
      body: body === undefined || body instanceof Blob || body instanceof URLSearchParams ? body : JSON.stringify(body),
      cache: "no-store",
      signal: waits ? AbortSignal.timeout(isQuery ? 30000 : 10000) : undefined,
    });
  } catch {
    throw new Error("The node is not responding.");
  } finally {
    claims -= claim;
  }
  if (isProxyError(answer)) throw new Error("The proxy cannot reach the node.");
  if (answer.status === 401 && claims === 0 && !/session|claim/.test(path)) tell("logged-out");
  if (!answer.ok) throw new Refused(answer.status, await jsonOf(answer));
  return answer;
}

async function jsonOf(answer) {
  const text = await answer.text();
  try {
    return JSON.parse(text);
  } catch {
    return { error: text.trim().slice(0, 300) };
  }
}

/**
 * @import { Bodies } from "./responses.js"
 * @type {<Path extends string>(path: Path, body?: Path extends keyof Bodies ? Bodies[Path] : unknown, method?: string) => ReturnType<typeof jsonOf>}
 */
export const ask = async (path, body, method) => jsonOf(await send(path, body, method));

// So many points there are between the end of what is known and that of the news; all, where the node's clock was set back.
function newPoints(known, news) {
  const count = known ? Math.round((news.until_ms - known.until_ms) / 1000 / news.step_seconds) : points;
  return count < 0 ? points : Math.min(count, points);
}
// What is new goes to the end of what is known. What the node does not know any more, or never did, stays empty.
export function joined(known, news) {
  const count = newPoints(known, news),
    series = {};
  for (const [name, values] of Object.entries(news.series)) {
    const told = count > 0 ? values.slice(-count) : [];
    series[name] = (known?.series[name] || []).concat(Array(count - told.length).fill(null), told).slice(-points);
  }
  return { ...news, series };
}

export async function load(step) {
  const grain = step === 1 ? "recent" : "chosen";
  const known = live[grain]?.step_seconds === step ? live[grain] : null;
  const missing = known ? Math.ceil((Date.now() - known.read_ms) / 1000 / step) + 2 : points;
  const last = (count) => ask(`/api/v1/history?step=${step}&last=${count}`);
  let news = await last(Math.min(points, missing));
  if (newPoints(known, news) > news.series.requests.length) news = await last(points); // the answer took longer than the pause before it
  live[grain] = { ...joined(known, news), read_ms: Date.now() };
  return news;
}
export const shownHistory = () => (live.step === 1 ? live.recent : live.chosen);

export async function loadHealth() {
  live.health = await ask("/api/v1/health");
  tell("health");
}

let asking = false,
  healthAt = 0;
export async function beat() {
  if (document.hidden || live.paused || document.body.dataset.at === "door" || location.hash.startsWith("#/display/") || mustLogIn()) return;
  if (asking) return tell("beat"); // time goes on while the node is silent
  if (isLimited()) return tell("beat");
  asking = true;
  try {
    const due = live.step > 1 && (!live.chosen || Date.now() - live.chosen.read_ms > live.step * 500);
    const news = await load(due ? live.step : 1);
    if (live.lostSince > 0) {
      live.lostSince = 0;
      healthAt = 0;
    }
    const codes = String(news.findings);
    if (codes !== live.codes || Date.now() - healthAt > 60000) {
      live.codes = codes;
      healthAt = Date.now();
      await loadHealth();
    }
  } catch (error) {
    if (!(error instanceof Refused) && live.lostSince === 0) {
      live.lostSince = Date.now();
      tell("health");
    }
  }
  asking = false;
  tell("beat");
}
