// How many rows a table has and when its newest reading was taken, for the rows of the list that are in sight.
//
// Only a small table is read whole. Of a large one, at most one row of each series is read, and the node's estimate stands for the count.
import { layoutOf } from "./layout.js";
import { ask } from "./node.js";
import { always, listSeries, readingsOf } from "./readings.js";
import { tablesNamed } from "./schema.js";
import { quoted } from "./words.js";

/**
 * @typedef {import("./layout.js").Table} Table
 * @typedef {{ id: string, keyspace: string, table: string, rows_estimate: number, sstable_bytes: number, tombstones: number }} Listed
 * @typedef {{ rows?: number, newest?: number, isPartial?: boolean, hasFailed?: boolean }} Extent `isPartial`: some series were not read
 */

const countedRowsMost = 30000,
  countedBytesMost = 4 * 2 ** 20,
  probesMost = 20,
  keptMs = 60000;

/**
 * @param {Listed} listed
 * @param {Table} table
 * @returns {Promise<Extent>}
 */
async function extentOf(listed, table) {
  const from = `FROM ${quoted(table.keyspace)}.${quoted(table.table)}`,
    time = table.columns.find(({ name }) => table.series.has_readings && name === table.series.time),
    selected = time && (time.type === "timeuuid" ? `toTimestamp(${quoted(time.name)})` : quoted(time.name));
  /** @type {(text: string) => Promise<{ rows: string[][], page_state: string | null }>} */
  const query = (text) => ask("/api/v1/query", { text, page_size: 1000 });
  if (listed.rows_estimate + listed.tombstones <= countedRowsMost && listed.sstable_bytes <= countedBytesMost) {
    const [[rows, newest]] = (await query(`SELECT count(*)${selected ? `, max(${selected})` : ""} ${from}`)).rows;
    return { rows: Number(rows), newest: Date.parse(newest) };
  }
  if (!time) return {};
  if (time.order === "desc" && time === table.columns.find(({ kind }) => kind === "clustering")) {
    const { rows, page_state } = await query(`SELECT ${selected} ${from} PER PARTITION LIMIT 1`);
    return { newest: Math.max(...rows.flat().map(Date.parse).filter(Number.isFinite)), isPartial: Boolean(page_state) };
  }
  const layout = layoutOf(table);
  if (!layout) return { hasFailed: true };
  const { all, isComplete } = await listSeries(layout, 1000, 2 * probesMost);
  const times = [];
  for (const series of all.slice(0, probesMost)) times.push(...(await readingsOf(layout, series, [], always, 1)).times);
  return { newest: Math.max(...times), isPartial: !isComplete || all.length > probesMost };
}

/**
 * Reads each table at most once a minute, one after the other, and only while it is in sight.
 * @param {() => Listed[]} inSight
 * @param {(listed: Listed) => void} learned
 */
export function extents(inSight, learned) {
  /** @type {Map<string, Extent>} */
  const known = new Map();
  const missing = () => inSight().filter(({ id }) => !known.has(id));
  let isBusy = false,
    since = Date.now();
  async function read() {
    if (isBusy) return;
    isBusy = true;
    if (Date.now() - since > keptMs) {
      known.clear();
      since = Date.now();
    }
    for (let wanted = missing(); wanted.length > 0; wanted = missing()) {
      const [{ keyspace }] = wanted,
        batch = wanted.filter((listed) => listed.keyspace === keyspace);
      const tables = await tablesNamed(
        keyspace,
        batch.map(({ table }) => table),
      ).catch(() => new Map());
      for (const listed of batch) {
        if (!missing().includes(listed)) continue;
        const table = tables.get(`${quoted(keyspace)}.${quoted(listed.table)}`);
        known.set(listed.id, (table && (await extentOf(listed, table).catch(() => null))) ?? { hasFailed: true });
        learned(listed);
      }
    }
    isBusy = false;
  }
  return { known, read };
}
