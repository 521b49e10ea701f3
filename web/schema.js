// The schema as far as the page needs it: tables with their columns, for completion and for a table's own view, those of the
// node's own too that it tells apart (telemetry, system_views). Read once, and again after a statement has changed it.
import { ask } from "./node.js";
import { quoted } from "./words.js";

const pagesMost = 50; // of 1,000 columns: of what is beyond it no name is offered
let known = null;

async function readFrom(keyspace, where, values) {
  const text = `SELECT keyspace_name, table_name, column_name, type, kind, position, clustering_order FROM ${keyspace}.columns ${where}`;
  const rows = [];
  let state = null;
  for (let page = 0; page < pagesMost && (page === 0 || state); page++) {
    const answer = await ask("/api/v1/query", { text, values, page_size: 1000, page_state: state });
    rows.push(...answer.rows);
    state = answer.page_state;
  }
  return rows;
}

async function read(where = "", values = []) {
  const tables = new Map();
  const rows = await Promise.all(["system_schema", "system_virtual_schema"].map((keyspace) => readFrom(keyspace, where, values)));
  for (const [keyspace, table, name, type, kind, position, order] of rows.flat()) {
    const key = `${quoted(keyspace)}.${quoted(table)}`;
    if (!tables.has(key)) tables.set(key, { keyspace, table, columns: [] });
    tables.get(key).columns.push({ name, type, kind, position: Number(position), order });
  }
  const ranks = { partition_key: 0, clustering: 1, static: 2, regular: 3 };
  for (const { columns } of tables.values())
    columns.sort((a, b) => ranks[a.kind] - ranks[b.kind] || a.position - b.position || (a.name < b.name ? -1 : 1));
  return tables;
}

/** Some tables as they are now, without reading the others. @type {(keyspace: string, names: string[]) => ReturnType<typeof read>} */
export const tablesNamed = (keyspace, names) => read(`WHERE keyspace_name = ? AND table_name IN (${names.map(() => "?")})`, [keyspace, ...names]);

export const forgetSchema = () => (known = null);
export function schema() {
  if (!known)
    known = read().catch((error) => {
      known = null;
      throw error;
    });
  return known;
}

// What may follow: tables after FROM and its like, columns of the tables that the text names elsewhere.
export function namesFor(tables, whole, before) {
  const wantsTable = /\b(from|into|update|table|truncate|describe|on)\s+$/i.test(before);
  const names = [...tables.keys()];
  const used = names.filter((key) => whole.includes(key)).flatMap((key) => tables.get(key).columns.map((c) => quoted(c.name)));
  const own = names.filter((key) => !key.startsWith("system")),
    system = names.filter((key) => key.startsWith("system"));
  return wantsTable ? [...own, ...system] : [...used, ...own, ...system];
}
