// Runs InfluxQL on the node. A result has no pages there, so it is read in chunks up to a limit, and one that was cut says so.
import { identifier, parseChunk, tableOfSeries } from "./influxql.js";
import { send } from "./node.js";
import { many } from "./words.js";

const rowsMost = 50000,
  charactersMost = 20e6,
  namesMost = 10000;

/**
 * Stops reading at the first row beyond `most`.
 * @param {Response} response one JSON object per line
 * @param {number} most
 */
export async function readResult(response, most) {
  const reader = (response.body ?? new Blob().stream()).pipeThrough(new TextDecoderStream()).getReader(),
    broken = new Error("The node did not finish its response. Try again, or ask for a shorter range.");
  /** @type {import("./influxql.js").Result[]} */
  const results = [];
  let rest = "",
    characters = 0,
    count = 0;
  const isCut = () => count > most || characters > charactersMost;
  for (let isDone = false; !isDone && !isCut();) {
    const { value = "\n", done } = await reader.read().catch(() => Promise.reject(broken)),
      lines = value.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    isDone = done;
    characters += value.length;
    for (const result of lines.filter(Boolean).flatMap(parseChunk)) {
      results.push(result);
      for (const { values = [] } of result.series ?? []) count += values.length;
    }
  }
  await reader.cancel();
  const error = results.find((result) => result.error)?.error;
  if (error) throw new Error(error);
  if (!isCut() && results.at(-1)?.partial) throw broken;
  const table = tableOfSeries(results.flatMap((result) => result.series ?? [])),
    rows = table.rows.slice(0, most),
    warnings = [...new Set(results.flatMap(({ messages = [] }) => messages.map(({ text }) => text)))];
  if (isCut())
    warnings.push(
      `The result was cut after ${many(rows.length, "row")}, also in the chart and in saved files. Ask for a shorter range, or use \`GROUP BY time()\`.`,
    );
  return { ...table, rows, warnings, isCut: isCut() };
}

/** @type {(q: string, db: string, most: number) => ReturnType<typeof readResult>} */
const query = async (q, db, most) =>
  readResult(
    await send(
      `/query?${new URLSearchParams({ db, chunked: "true", chunk_size: "1000" })}`,
      new URLSearchParams({ q }),
    ),
    most,
  );

/**
 * The first page of one statement's result, shaped like a page of CQL. Its `page` returns the others from memory.
 * @param {string} text
 * @param {string} database
 * @param {number} pageSize
 */
export async function runInfluxql(text, database, pageSize) {
  const started = performance.now(),
    result = await query(text, database, rowsMost);
  const page = async (/** @type {string} */ state, /** @type {number} */ size) => {
    const end = Number(state) + size;
    return { rows: result.rows.slice(Number(state), end), page_state: end < result.rows.length ? String(end) : null };
  };
  return {
    ...result,
    ...(await page("0", pageSize)),
    page,
    all: result.rows,
    micros: (performance.now() - started) * 1000,
  };
}

export const listDatabases = async () =>
  (await query("SHOW DATABASES", "", rowsMost)).rows.map(([name]) => String(name));

/**
 * Completion for a database: measurements after FROM, and elsewhere the tags and fields of those that the text names.
 * @param {string} database
 * @returns {Promise<(whole: string, before: string) => string[]>}
 */
export async function completionFor(database) {
  const show = async (/** @type {string} */ what) => (await query(`SHOW ${what} KEYS`, database, namesMost)).rows;
  const keys = [...(await show("FIELD")), ...(await show("TAG"))].map((row) =>
    row.map((name) => identifier(String(name))),
  );
  return (whole, before) =>
    /\bfrom\s+$/i.test(before)
      ? keys.map(([measurement]) => measurement)
      : keys.filter(([measurement]) => whole.includes(measurement)).map(([, key]) => key);
}
