// InfluxQL as text, and its responses as tables. Pure. Numbers keep all their digits.

/**
 * @typedef {string | boolean | null | [string]} Value a number is its text in an array
 * @typedef {{ name?: string, tags?: Record<string, string>, columns?: string[], values?: Value[][] }} Series
 * @typedef {{ series?: Series[], error?: string, partial?: boolean, messages?: { text: string }[] }} Result
 */

const reserved = new Set(
  (
    "ALL ALTER ANALYZE AND ANY AS ASC BEGIN BY CARDINALITY CONTINUOUS CREATE DATABASE DATABASES DEFAULT DELETE DESC DESTINATIONS DIAGNOSTICS DISTINCT DROP " +
    "DURATION END EVERY EXACT EXPLAIN FALSE FIELD FOR FROM GRANT GRANTS GROUP GROUPS IN INF INSERT INTO KEY KEYS KILL LIMIT MEASUREMENT MEASUREMENTS NAME " +
    "OFFSET ON OR ORDER PASSWORD POLICIES POLICY PRIVILEGES QUERIES QUERY READ REPLICATION RESAMPLE RETENTION REVOKE SELECT SERIES SET SHOW SHARD SHARDS " +
    "SLIMIT SOFFSET STATS SUBSCRIPTION SUBSCRIPTIONS TAG TO TRUE USER USERS VALUES WHERE WITH WRITE"
  ).split(" "),
);

export const influxql = {
  name: "InfluxQL",
  keywords: new Set(
    (
      "SELECT FROM WHERE AND OR AS GROUP ORDER BY ASC DESC LIMIT OFFSET SLIMIT SOFFSET SHOW DATABASES MEASUREMENTS MEASUREMENT SERIES TAG FIELD KEYS KEY " +
      "VALUES RETENTION POLICIES ON WITH IN FILL NULL NONE PREVIOUS LINEAR TZ NOW TRUE FALSE COUNT SUM MEAN MIN MAX FIRST LAST MEDIAN PERCENTILE STDDEV " +
      "SPREAD DISTINCT TOP INTEGRAL DERIVATIVE DIFFERENCE NON_NEGATIVE_DERIVATIVE NON_NEGATIVE_DIFFERENCE CUMULATIVE_SUM MOVING_AVERAGE ABS ROUND"
    ).split(" "),
  ),
  // The groups are those of CQL's lexer. A slash that cannot be a division starts a regular expression, which counts as a string.
  lexer:
    /(--[^\n]*|\/\*[^]*?(?:\*\/|$))|('(?:[^'\\\n]|\\.)*'?|\/(?<=(?:[~=,(]|\D\.|\b(?:from|select|by))\s*\/)(?:[^/\\\n]|\\.)*\/?)|("(?:[^"\\\n]|\\.)*"?)|(\b\d[\w.]*)|([a-z_]\w*)|([^])/gi,
};

/** @param {string} name */
export const identifier = (name) =>
  /^[a-z_]\w*$/i.test(name) && !reserved.has(name.toUpperCase())
    ? name
    : `"${name.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;

/**
 * Converts a syntax error's place in its statement to the place in the whole text.
 * @type {(whole: string, statement: { text: string, at: number }, message: string) => { at: number, message: string } | null}
 */
export function placeOfError(whole, statement, message) {
  const [found, line, column] = / at line (\d+), char (\d+)/.exec(message) ?? [];
  if (!found) return null;
  const lines = statement.text.split("\n").slice(0, Number(line)),
    last = Array.from(lines.pop() ?? "")
      .slice(0, Number(column) - 1)
      .join("");
  const at = statement.at + [...lines, last].join("\n").length,
    before = whole.slice(0, at).split("\n");
  return {
    at,
    message: message.replace(
      found,
      ` at line ${before.length}, char ${Array.from(before[before.length - 1]).length + 1}`,
    ),
  };
}

/** @type {(line: string) => Result[]} */
export function parseChunk(line) {
  const chunk = JSON.parse(
    line.replace(/("[^"\\]*(?:\\.[^"\\]*)*")|-?\d[\d.eE+-]*/g, (number, string) => string ?? `["${number}"]`),
  );
  return chunk.results ?? [chunk];
}

/**
 * All series of a statement as one table. Its first `labels` columns name the series: the measurement, where that says something, and the tags.
 * @param {Series[]} all
 */
export function tableOfSeries(all) {
  const distinct = (/** @type {(series: Series) => string[]} */ namesOf) => [...new Set(all.flatMap(namesOf))];
  const tags = distinct((series) => Object.keys(series.tags ?? {})),
    isUniform = distinct((series) => [JSON.stringify(series.columns)]).length === 1,
    fields = isUniform ? (all[0].columns ?? []) : distinct((series) => series.columns ?? []),
    isNamed =
      distinct((series) => [series.name ?? ""]).length > 1 ||
      /^(tagKey|fieldKey,fieldType|key,value)$/.test(String(fields));
  const labels = [...(isNamed ? ["measurement"] : []), ...tags];
  const rows = all.flatMap((series) => {
    const own = new Map(Object.entries(series.tags ?? {})),
      key = [...(isNamed ? [series.name ?? ""] : []), ...tags.map((tag) => own.get(tag) ?? "")],
      places = fields.map((field, i) => (isUniform ? i : (series.columns ?? []).indexOf(field)));
    return (series.values ?? []).map((values) => [...key, ...places.map((i) => values[i] ?? null)]);
  });
  const taken = new Set();
  const columns = [...labels, ...fields].map((wanted, i) => {
    const isAll = (/** @type {string} */ type) => rows.every((row) => row[i] === null || typeof row[i] === type);
    let name = wanted;
    for (let n = 1; taken.has(name); n++) name = `${wanted}_${n}`;
    taken.add(name);
    return {
      name,
      type:
        i === labels.length && wanted === "time"
          ? "timestamp"
          : isAll("object")
            ? "number"
            : isAll("boolean")
              ? "boolean"
              : "text",
    };
  });
  return {
    columns,
    rows: rows.map((row) => row.map((value) => (value === null ? null : String(value)))),
    labels: labels.length,
  };
}
