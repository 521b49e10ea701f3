// The forms that add a roll-up or an uplink.
import { h, notice, say } from "./elements.js";
import { checkField, form, selectField, sideBySide, textField } from "./form.js";
import { ask } from "./node.js";
import { schema } from "./schema.js";

/** @typedef {import("./readings.js").Table} Table */

/** @returns {Promise<Table[]>} telemetry comes last */
async function userTables() {
  const all = [...(await schema()).values()].filter(({ keyspace }) => !keyspace.startsWith("system"));
  return all.sort((a, b) => Number(a.keyspace === "telemetry") - Number(b.keyspace === "telemetry"));
}

/** @param {Table} table */
const nameOf = ({ keyspace, table }) => `${keyspace}.${table}`;

export async function addRollup() {
  const tables = (await userTables()).filter(({ columns }) => columns.some(({ kind, type }) => kind === "clustering" && /^(timestamp|timeuuid|bigint)$/.test(type)));
  const source = selectField("Table", tables.map((table, i) => [i, nameOf(table)])),
    window = selectField("One row per", [[10, "10 seconds"], [60, "minute"], [300, "5 minutes"], [900, "15 minutes"], [3600, "hour"], [86400, "day"]], 3600);
  const figures = Object.entries({ avg: "Mean", min: "Minimum", max: "Maximum", sum: "Sum", last: "Last value" }).map(([id, label], i) => ({ id, ...checkField(label, i < 3) }));
  const kept = h("fieldset", { class: "columns" }, h("legend", {}, "Figures for each column"), figures.map((figure) => figure.element));
  const about = h("p", {}, "The roll-up is a new table. It is filled from the existing rows and then kept up to date. With mean, minimum and maximum, it also speeds up charts of long ranges.");
  form("Add a roll-up", [about, sideBySide(source, window), kept], "Add roll-up", async () => {
    const { keyspace, table } = tables[Number(source.value())],
      keep = figures.filter(({ control }) => control.checked).map(({ id }) => id);
    if (keep.length === 0) throw new Error("Choose at least one figure.");
    await ask("/api/v1/rollups", { keyspace, table, every_seconds: Number(window.value()), keep });
    notice("Roll-up added.");
  });
}

export async function addUplink() {
  const tables = (await userTables()).map((table) => ({ table, ...checkField(say(nameOf(table))) }));
  const name = textField("Name", { required: true, value: "central" }),
    host = textField("Host of the target", { required: true, placeholder: "db.example.com" }),
    port = textField("Port", { type: "number", min: 1, max: 65535, value: 9042, required: true }),
    user = textField("Role at the target"),
    password = textField("Password", { type: "password", autocomplete: "new-password" }),
    tls = checkField("Use TLS", true),
    authority = textField("CA certificate", { type: "file" }, "The target's ca.pem. Not needed if a public CA signed its certificate."),
    create = checkField("Create missing tables and columns at the target", true),
    appendOnly = checkField("Nobody deletes these rows, so let them wait for longer than 10 days"),
    copy = checkField("Also send the rows that are already stored", true);
  tls.control.addEventListener("change", () => (authority.element.hidden = !tls.control.checked));
  const list = h("fieldset", { class: "marks tables" }, h("legend", {}, "Tables"), tables.map((one) => one.element));
  form("Add an uplink", [name, sideBySide(host, port), sideBySide(user, password), tls, authority, list, create, copy, appendOnly], "Add uplink", async () => {
    const chosen = tables.filter(({ control }) => control.checked).map(({ table }) => ({ keyspace: table.keyspace, table: table.table }));
    if (chosen.length === 0) throw new Error("Choose at least one table.");
    /** @type {{ settings_differ: boolean, checks: { table: string, result: string, detail: string }[] }} */
    const { settings_differ, checks } = await ask("/api/v1/uplinks", {
      name: name.value(),
      to: [{ host: host.value(), port: Number(port.value()) }],
      tables: chosen,
      user: user.value(),
      password: password.value(),
      tls: tls.control.checked,
      authority: tls.control.checked ? await authority.control.files?.[0]?.text() : undefined,
      create_tables: create.control.checked,
      append_only: appendOnly.control.checked,
    });
    if (settings_differ) throw new Error(`An uplink named ${name.value()} exists with other settings. Choose another name, or remove it first.`);
    if (copy.control.checked) await ask("/api/v1/uplinks", { name: name.value(), copy: true });
    const failed = checks.find(({ result }) => result !== "ok" && result !== "created");
    notice(failed ? `Uplink added, but ${failed.table} cannot be sent yet: ${failed.detail || failed.result}` : "Uplink added. The target has all its tables.");
  });
}
