// The forms that add a roll-up, and add or edit an uplink.
import { h, notice, say } from "./elements.js";
import { checkField, durationField, form, selectField, sideBySide, textField } from "./form.js";
import { ask } from "./node.js";
import { schema } from "./schema.js";

/**
 * @typedef {import("./layout.js").Table} Table
 * @import { ForwardedTable, PostUplinks, Uplink } from "./responses.js"
 */

/** @returns {Promise<Table[]>} the node's own come last */
export async function userTables() {
  const isChangeLog = (/** @type {Table} */ { table, columns }) =>
    table.endsWith("_cdc_log") && columns.some(({ name }) => name.startsWith("cdc$"));
  const all = [...(await schema()).values()].filter(
    (table) => !table.keyspace.startsWith("system") && !isChangeLog(table),
  );
  const rank = (/** @type {Table} */ { keyspace }) =>
    keyspace.startsWith("ringlet_") ? 2 : Number(keyspace === "telemetry");
  return all.sort((a, b) => rank(a) - rank(b));
}

/** @param {Pick<ForwardedTable, "keyspace" | "table">} table */
export const nameOf = ({ keyspace, table }) => `${keyspace}.${table}`;

export async function addRollup() {
  const tables = (await userTables()).filter(({ series }) => series.has_readings || series.ticks !== null);
  const source = selectField(
      "Table",
      tables.map((table, i) => [i, nameOf(table)]),
    ),
    window = selectField(
      "One row per",
      [
        [10, "10 seconds"],
        [60, "minute"],
        [300, "5 minutes"],
        [900, "15 minutes"],
        [3600, "hour"],
        [86400, "day"],
      ],
      3600,
    );
  const figures = Object.entries({ avg: "Mean", min: "Minimum", max: "Maximum", sum: "Sum", last: "Last value" }).map(
    ([id, label], i) => ({ id, ...checkField(label, i < 3) }),
  );
  const kept = h(
    "fieldset",
    { class: "columns" },
    h("legend", {}, "Figures for each column"),
    figures.map((figure) => figure.element),
  );
  const about = h(
    "p",
    {},
    "The roll-up is a new table. It is filled from the existing rows and then kept up to date. With mean, minimum and maximum, it also speeds up charts of long ranges.",
  );
  form("Add a roll-up", [about, sideBySide(source, window), kept], "Add roll-up", async () => {
    const { keyspace, table } = tables[Number(source.value())],
      keep = figures.filter(({ control }) => control.checked).map(({ id }) => id);
    if (keep.length === 0) throw new Error("Choose at least one figure.");
    await ask("/api/v1/rollups", { keyspace, table, every_seconds: Number(window.value()), keep });
    notice("Roll-up added.");
  });
}

/** The node's advice names a flag of the command line. @param {string} trouble */
export const uplinkAdvice = (trouble) =>
  trouble.replace(
    /( \([^()]*--to-ca[^()]*\)|; or name the target's CA with --to-ca)/g,
    " (press Edit, and choose the target's CA certificate)",
  );

/** @param {Uplink} [uplink] */
function clusterFields(uplink) {
  const placeholder = uplink && "Unchanged";
  const host = textField("Host of the target", {
      required: true,
      placeholder: "db.example.com",
      value: uplink?.to[0].host,
    }),
    port = textField("Port", { type: "number", min: 1, max: 65535, value: uplink?.to[0].port ?? 9042, required: true }),
    user = textField("Role at the target", { placeholder }),
    password = textField("Password", { type: "password", autocomplete: "new-password", placeholder }),
    tls = checkField("Use TLS", uplink?.tls ?? true),
    authority = textField(
      "CA certificate",
      { type: "file" },
      `The target's ca.pem. ${uplink ? "Without a file it stays unchanged." : "Not needed if a public CA signed its certificate."}`,
    );
  const showAuthority = () => (authority.element.hidden = !tls.control.checked);
  tls.control.addEventListener("change", showAuthority);
  showAuthority();
  return {
    parts: [sideBySide(host, port), sideBySide(user, password), tls, authority],
    settings: async () => ({
      to: [{ host: host.value(), port: Number(port.value()) }, ...(uplink?.to.slice(1) ?? [])],
      user: user.value() || undefined,
      password: password.value() || undefined,
      tls: tls.control.checked,
      ...(tls.control.checked
        ? { authority: await authority.control.files?.[0]?.text() }
        : { authority: "", certificate: "", key: "" }),
    }),
  };
}

/** @param {Uplink} [uplink] */
function urlFields(uplink) {
  const url = textField(
      "URL",
      { type: "url", required: !uplink, placeholder: uplink?.url ?? "http://localhost:8086/write?db=plant" },
      uplink ? "Leave it empty to keep it." : "It may begin with USER:PASSWORD@ after the scheme.",
    ),
    authorization = textField(
      "Authorization header",
      { type: "password", autocomplete: "new-password", placeholder: uplink && "Unchanged" },
      "For InfluxDB 2, the word Token, a space and the token.",
    ),
    authority = textField(
      "CA certificate",
      { type: "file" },
      "Not needed if a public CA signed the target's certificate.",
    ),
    acceptsAny = checkField("Count every 2xx response as delivery, even a web page", uplink?.accept_any_2xx);
  return {
    parts: [url, authorization, authority, acceptsAny],
    settings: async () => ({
      accept_any_2xx: acceptsAny.control.checked,
      url: url.value() || undefined,
      authorization: authorization.value() || undefined,
      authority: url.value().startsWith("http:") ? "" : await authority.control.files?.[0]?.text(),
    }),
  };
}

/** @type {[NonNullable<PostUplinks["format"]>, string][]} */
const FORMATS = [
  ["cql", "Ringlet, Cassandra or ScyllaDB"],
  ["line-protocol", "InfluxDB or VictoriaMetrics"],
  ["json", "Any receiver of JSON lines"],
];

/**
 * @param {Uplink | undefined} uplink it cannot change between CQL and a URL
 * @param {HTMLElement} onlyForCql
 */
function connectionFields(uplink, onlyForCql) {
  const formats = FORMATS.filter(([format]) => !uplink || (format === "cql") === !uplink.url),
    kind = selectField("Forward to", formats, uplink?.format),
    cluster = clusterFields(uplink),
    url = urlFields(uplink),
    omitsText = checkField("Leave out text, which VictoriaMetrics stores as 0", uplink?.omit_text),
    isCql = () => kind.value() === "cql",
    sendsPoints = () => kind.value() === "line-protocol";
  const elementsOf = (/** @type {typeof cluster | typeof url} */ { parts }) =>
    parts.map((part) => ("element" in part ? part.element : part));
  onlyForCql.hidden = !isCql();
  omitsText.element.hidden = !sendsPoints();
  kind.control.addEventListener("change", () => {
    for (const element of elementsOf(isCql() ? url : cluster)) element.remove();
    kind.element.after(...elementsOf(isCql() ? cluster : url));
    onlyForCql.hidden = !isCql();
    omitsText.element.hidden = !sendsPoints();
  });
  return {
    isCql,
    parts: [formats.length > 1 && kind, ...(isCql() ? cluster : url).parts, omitsText],
    settings: async () => ({
      format: formats[kind.control.selectedIndex][0],
      omit_text: sendsPoints() && omitsText.control.checked,
      ...(await (isCql() ? cluster : url).settings()),
    }),
  };
}

/** @param {Uplink} [uplink] the one to edit; its tables keep their filters and their names at the target */
export async function uplinkForm(uplink) {
  const sent = uplink?.tables ?? [],
    all = await userTables(),
    wildcards = [...new Set(all.map(({ keyspace }) => keyspace))].map((keyspace) => ({ keyspace, table: "*" })),
    others = wildcards
      .flatMap((whole) => [whole, ...all.filter(({ keyspace }) => keyspace === whole.keyspace)])
      .filter((table) => !sent.some((one) => nameOf(one) === nameOf(table)))
      .map(({ keyspace, table }) => ({ keyspace, table })),
    tables = [...sent, ...others].map((table) => ({
      table,
      ...checkField(
        say(nameOf(table) + (table.table === "*" ? " (all tables, also future ones)" : "")),
        sent.some((one) => one === table),
      ),
    }));
  const name = textField("Name", { required: true, value: uplink?.name ?? "central" }),
    every = durationField(
      "Send every",
      uplink?.every_seconds ?? 0,
      "Rows that are sent together need fewer bytes. 0 sends at once.",
    ),
    budget = textField(
      "MiB per month",
      {
        type: "number",
        min: 0,
        step: "any",
        value: (uplink?.bytes_per_month ?? 0) / 2 ** 20 || "",
        placeholder: "No limit",
      },
      "Beyond it, rows wait.",
    ),
    site = textField(
      "Site",
      { value: uplink?.site, placeholder: "None" },
      "It leads the key at the target, so that several sites can share a table.",
    ),
    create = checkField("Create missing tables and columns at the target", uplink?.adds_columns ?? true),
    connection = connectionFields(uplink, create.element),
    appendOnly = checkField("Nobody deletes these rows, so let them wait for longer than 10 days", uplink?.append_only),
    copy = checkField("Also send the rows that are already stored", !uplink),
    loss = h(
      "p",
      { class: "warned", role: "status", hidden: true },
      "The waiting rows of a table that you remove are never sent.",
    );
  const onchange = () => (loss.hidden = tables.slice(0, sent.length).every(({ control }) => control.checked));
  const list = h(
    "fieldset",
    { class: "marks tables", onchange },
    h("legend", {}, "Tables"),
    tables.map((one) => one.element),
  );
  const parts = [
    !uplink && name,
    ...connection.parts,
    list,
    loss,
    sideBySide(every, budget),
    site,
    create,
    copy,
    appendOnly,
  ];
  form(uplink ? ["Edit ", say(uplink.name)] : "Add an uplink", parts, uplink ? "Save" : "Add uplink", async () => {
    const chosen = tables.filter(({ control }) => control.checked).map(({ table }) => table);
    if (chosen.length === 0) throw new Error("Choose at least one table.");
    /** @type {{ settings_differ?: boolean, checks: { table: string, result: string, detail: string, notes: string[] }[] }} */
    const { settings_differ, checks } = await ask("/api/v1/uplinks", {
      name: name.value(),
      change: Boolean(uplink),
      ...(await connection.settings()),
      tables: JSON.stringify(chosen) === JSON.stringify(sent) ? undefined : chosen,
      every_seconds: every.seconds(),
      bytes_per_month: Math.ceil(Number(budget.value()) * 2 ** 20),
      site: site.value(),
      create_tables: connection.isCql() && create.control.checked,
      append_only: appendOnly.control.checked,
    });
    if (settings_differ)
      throw new Error(
        `An uplink named ${name.value()} exists with other settings. Choose another name, or edit that uplink.`,
      );
    if (copy.control.checked) await ask("/api/v1/uplinks", { name: name.value(), copy: true });
    const failed = checks.find(({ result }) => result !== "ok" && result !== "created"),
      done = uplink ? "Uplink saved" : "Uplink added",
      note = checks.flatMap(({ notes }) => notes)[0];
    notice(
      failed
        ? `${done}, but ${failed.table} cannot be sent yet: ${uplinkAdvice(failed.detail || failed.result)}`
        : `${done}. The target ${connection.isCql() ? "has all its tables" : "accepts writes"}.${note ? ` Note: ${note}.` : ""}`,
    );
  });
}
