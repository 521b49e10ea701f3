// The schema as far as the page needs it: tables with their columns, for completion and for a table's own view, those of the
// node's own too that it tells apart (telemetry, system_views). Read once, and again after a statement has changed it.
import { ask, isLimited } from "./node.js";
import { quoted } from "./words.js";

const pagesMost = 50; // of 256 KiB: of what is beyond it no name is offered
let known = null;

/** @type {(wanted?: Record<string, string>) => Promise<Map<string, import("./responses.js").SchemaTable>>} by their names in CQL */
async function read(wanted = {}) {
  const tables = new Map();
  for (let page = 0, from = ""; page < pagesMost && from !== null; page++) {
    const answer = await ask(`/api/v1/schema?${new URLSearchParams({ ...wanted, from })}`);
    for (const table of answer.tables) tables.set(`${quoted(table.keyspace)}.${quoted(table.table)}`, table);
    from = answer.next;
  }
  return tables;
}

/** Some tables as they are now, without reading the others. @type {(keyspace: string, names: string[]) => ReturnType<typeof read>} */
export const tablesNamed = (keyspace, names) => read({ keyspace, tables: names.join() });

/**
 * The names that a table's writer gave it and its keyspace.
 * @param {string} keyspace
 * @param {string} name
 */
export async function originalNames(keyspace, name) {
  if (isLimited()) return [keyspace, name];
  /** @type {{ tables: { keyspace: string, table: string, original_keyspace: string | null, original_name: string | null }[] }} */
  const { tables } = await ask(`/api/v1/tables?${new URLSearchParams({ find: `${keyspace}.${name}` })}`);
  const found = tables.find((one) => one.keyspace === keyspace && one.table === name);
  return [found?.original_keyspace ?? keyspace, found?.original_name ?? name];
}

// Whether a table is the user's, and not one that the node keeps for itself.
export const isUsers = (/** @type {{ keyspace: string }} */ { keyspace }) => !/^(telemetry|ringlet_(alerts|fleet)|system(_.*)?)$/.test(keyspace);

export const forgetSchema = () => (known = null);
/** @returns {ReturnType<typeof read>} */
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
