// The form that adds or edits an MQTT rule. The node shows what the rule would store for a sample message.
import { button, h, prose, say } from "./elements.js";
import {
  areaField,
  checkField,
  folded,
  form,
  reportDone,
  selectField,
  sideBySide,
  textField,
  wordsOf,
} from "./form.js";
import { ask } from "./node.js";
import { many } from "./words.js";

/**
 * @typedef {{ filter: string, keyspace: string, table: string | null, flatten: boolean, time_member: string, time_zone: string, unknown_members: string, key: string[], points: string, arrival_time: boolean, sources: string[], source_column: string }} Settings
 * @typedef {{ table: string, columns: { name: string, type: string, value: string, new: boolean }[] }} Row
 */

const path = "/api/v1/mqtt";
/** @type {Settings} */
const defaults = {
  filter: "",
  keyspace: "plant",
  table: "readings",
  flatten: true,
  time_member: "time",
  time_zone: "UTC",
  unknown_members: "",
  key: [],
  points: "",
  arrival_time: false,
  sources: [],
  source_column: "",
};

/** A topic that the filter matches. @param {string} filter */
const topicFor = (filter) => filter.replace(/^\$share\/[^/]+\/|[{}]/g, "").replace(/[+#]/g, "any");

/** @param {Row} row */
function rowTable({ table, columns }) {
  const lines = columns.map((column) =>
    h(
      "tr",
      {},
      h("th", { scope: "row" }, say(column.name), " ", h("small", {}, say(column.type), column.new && ", new")),
      h("td", {}, h("code", {}, say(column.value))),
    ),
  );
  return h("table", { class: "list sample" }, h("caption", {}, say(`A row of ${table}`)), h("tbody", {}, lines));
}

/** @param {{ points: number, rows: Row[], rejection: string, skipped: string[], suggestions?: string[] }} preview */
function outcomeOf({ points, rows, rejection, skipped, suggestions = [] }) {
  return h(
    "div",
    { class: "fields" },
    rejection !== "" &&
      h("p", { class: "failed" }, prose(`${points > 0 ? "Partly rejected" : "Rejected"}: ${rejection}`)),
    skipped.map((reason) => h("p", { class: "warned" }, prose(`Skipped: ${reason}`))),
    suggestions.map((text) => h("p", { class: "warned" }, prose(text))),
    points > 1 && h("p", {}, `The message has ${many(points, "reading")}.`),
    rows.map(rowTable),
  );
}

/** @param {() => { filter: string }} request the rule as the form would send it */
function samplePart(request) {
  const topic = textField("Sample topic", { placeholder: "Any that matches the filter" }),
    payload = areaField("Sample message", { placeholder: '{"temperature": 21.5}' }),
    outcome = h("div", { role: "status" });
  let turn = 0;
  function clear() {
    turn++;
    outcome.replaceChildren();
  }
  async function preview() {
    const mine = ++turn,
      rule = request();
    const sample = { topic: topic.value() || topicFor(rule.filter), payload: payload.control.value };
    const shown = await ask(`${path}/preview`, { ...rule, ...sample }).then(outcomeOf, (/** @type {Error} */ error) =>
      h("p", { class: "failed" }, prose(error.message)),
    );
    if (mine !== turn) return;
    outcome.replaceChildren(shown);
    shown.scrollIntoView({ block: "nearest" });
  }
  return {
    element: h(
      "div",
      { class: "fields trial" },
      sideBySide(payload, topic),
      h("div", {}, button("Preview", preview)),
      outcome,
    ),
    clear,
  };
}

/** @param {Settings} [rule] the one to edit */
export function ruleForm(rule) {
  const before = { ...defaults, ...rule };
  /** @type {[string, string][]} */
  const policies = [
    ["add", "Add a column"],
    ["ignore", "Ignore the member"],
    ["reject", "Reject the message"],
  ];
  const filter = textField(
      "Topic filter",
      { required: true, value: before.filter, placeholder: "plant/{site}/{sensor}" },
      "A level in braces becomes a key column. + and # match without one.",
    ),
    payload = selectField(
      "Payload",
      [
        ["auto", "A number or a JSON object"],
        ["line", "Line protocol, with a table for each measurement"],
      ],
      before.table ? "auto" : "line",
    ),
    keyspace = textField(
      "Keyspace",
      { required: true, value: before.keyspace },
      "A missing keyspace or table is created.",
    ),
    table = textField("Table", { required: true, value: before.table }),
    flatten = checkField("Give each value in nested JSON its own column", before.flatten),
    key = textField(
      "Members that identify a series",
      { value: before.key.join(", ") },
      "For devices that share a topic (--key). Separate several with commas.",
    ),
    points = textField("Array with the points", { value: before.points }, "Each object in it is a row (--points)."),
    arrival = checkField("Ignore the device's clock, and store the time of arrival", before.arrival_time),
    sources = textField(
      "Only from these sources",
      { value: before.sources.join(", "), placeholder: "All" },
      "Separate several with commas. @listener stands for devices that publish straight to Ringlet.",
    ),
    sourceColumn = textField(
      "Key column for the source's name",
      { value: before.source_column },
      "Keeps apart devices that have the same topic at different brokers.",
    ),
    member = textField(
      "JSON member with the time",
      { required: true, value: before.time_member },
      "Without it, the time of arrival is stored.",
    ),
    zone = textField(
      "Time zone",
      { required: true, value: before.time_zone, list: "zones" },
      "Of times that name none.",
    ),
    unknown = selectField(
      "When a member has no column",
      rule ? policies : [["", "Automatic"], ...policies],
      before.unknown_members,
    ),
    zones = h(
      "datalist",
      { id: "zones" },
      ["UTC", ...Intl.supportedValuesOf("timeZone")].map((value) => h("option", { value })),
    );
  const enable = () =>
    [table, flatten, key, points, member, zone, unknown].forEach(
      ({ control }) => (control.disabled = payload.value() === "line"),
    );
  payload.control.addEventListener("change", enable);
  enable();

  // An edit sends only what it changes, so that it undoes nobody else's change.
  function request() {
    const target = { keyspace: keyspace.value(), table: table.control.disabled ? "" : table.value() };
    const always = {
      arrival_time: arrival.control.checked,
      sources: sources.value() === before.sources.join(", ") ? before.sources : wordsOf(sources),
      source_column: sourceColumn.value(),
    };
    const names = key.value().split(",");
    const settings = {
      ...always,
      key: key.value() === before.key.join(", ") ? before.key : names.map((name) => name.trim()).filter(Boolean),
      points: points.value(),
      flatten: flatten.control.checked,
      time_member: member.value(),
      time_zone: zone.value(),
      unknown_members: unknown.value(),
    };
    const changed = Object.entries(target.table ? settings : always).filter(
      ([name, value]) => value !== rule?.[/** @type {keyof Settings} */ (name)],
    );
    const isMoved = target.keyspace !== rule?.keyspace || target.table !== (rule.table ?? "");
    return { filter: rule?.filter ?? filter.value(), ...(isMoved && target), ...Object.fromEntries(changed) };
  }
  const sample = samplePart(request);
  const parts = [
    !rule && filter,
    !rule && payload,
    sideBySide(keyspace, table),
    flatten,
    sideBySide(key, points),
    sideBySide(member, zone),
    arrival,
    zones,
    unknown,
    folded("Several brokers", sources, sourceColumn),
    sample,
  ];
  const made = form(
    rule ? ["Edit ", say(rule.filter)] : "Add an MQTT rule",
    parts,
    rule ? "Save" : "Add rule",
    async () => {
      const { created, warnings } = await ask(rule ? `${path}/change` : path, request());
      const outcome = `Rule ${rule ? "saved" : "added"}${created ? `, and ${keyspace.value()}.${table.value()} created` : ""}.`;
      reportDone(outcome, warnings);
    },
  );
  made.classList.add("broad", "rule");
  made.addEventListener("input", sample.clear);
}
