// The flags of `ringlet import` as fields of a form. The node's messages name flags, so each field shows its own.
import { h, say } from "./elements.js";
import { checkField, sideBySide, textField } from "./form.js";

/**
 * @typedef {{ name: string, type: string, example: string }} Column
 * @typedef {object} Plan what `ringlet import --dry-run --json` prints; only a new table has the optional members
 * @property {string} format
 * @property {string[]} notes
 * @property {number} [rows]
 * @property {string} [statement]
 * @property {string} [needed_flags]
 * @property {Column[]} [columns]
 * @property {string[]} [partition_key]
 * @property {string[]} [clustering]
 * @typedef {{ flag: string, value: string }} Advice
 */

const textFlags = {
  "time-zone": "Time zone",
  "max-errors": "Rejected lines to tolerate",
  "skip-lines": "Lines to skip at the top",
  encoding: "Encoding",
  precision: "Unit of line protocol's times",
  "default-policy": "Default retention policy",
  "date-format": "Date format",
  "join-time": "Fields of a date and its time",
  points: "JSON array that holds the rows",
  null: "Words for null, with commas",
  thousands: "Thousands separator",
  booleans: "Words for true and false",
  delimiter: "Delimiter",
  columns: "Names of the fields",
  "skip-rows": "Rows to skip below the header",
  "skip-columns": "Columns to skip",
  key: "Primary key",
  set: "Constant, as COLUMN=VALUE",
};
const switchFlags = {
  "decimal-comma": "Numbers have a decimal comma",
  "skip-header": "Replace the header by those names",
  "short-rows": "Rows may leave out their last fields",
  overwrite: "The file also wins over deletions and later edits",
};
const anyFormat = ["max-errors", "skip-lines", "encoding"],
  plainFormats = ["CSV", "JSON"],
  onlyLines = ["precision", "default-policy"];
/** @type {(flag: string, format: string) => boolean} */
const appliesTo = (flag, format) =>
  flag === "overwrite"
    ? !plainFormats.includes(format)
    : flag === "time-zone"
      ? plainFormats.includes(format)
      : anyFormat.includes(flag) || onlyLines.includes(flag) === (format === "line protocol");
const types = {
    text: "text",
    double: "number",
    bigint: "whole number",
    timestamp: "time",
    boolean: "true or false",
    uuid: "UUID",
  },
  uses = { series: "Key: series", time: "Key: time or order", value: "Value", skip: "Skip" };

/**
 * The flags with a definite value that a message suggests.
 * @param {string} message
 * @returns {Advice[]}
 */
export function adviceIn(message) {
  const pattern =
    /(?:add|or|try|as) --(?:(decimal-comma|short-rows)|(date-format|time-zone|thousands|null|encoding|precision|delimiter|skip-lines|join-time|points) (?:'([^']+)'|"(')"|(%[%\w]+|\d+|windows-1252|[num]?s\b)))/g;
  return [...message.matchAll(pattern)].map(([, alone, flag = alone, ...values]) => ({
    flag,
    value: values.find(Boolean) ?? "",
  }));
}

/** @param {() => void} changed */
export function uploadOptions(changed) {
  const zone = textField(
      "Time zone",
      { placeholder: "UTC", list: "upload-zones", onchange: changed },
      "For times that state none, such as Europe/Berlin or UTC-07:00",
    ),
    zones = new Set([Intl.DateTimeFormat().resolvedOptions().timeZone, ...Intl.supportedValuesOf("timeZone")]);
  const texts = Object.fromEntries(
      Object.entries(textFlags).map(([flag, label]) => [
        flag,
        flag === "time-zone" ? zone : textField(label, {}, `--${flag}`),
      ]),
    ),
    switches = Object.fromEntries(
      Object.entries(switchFlags).map(([flag, label]) => [flag, checkField(`${label} (--${flag})`)]),
    ),
    all = Object.entries({ ...texts, ...switches });
  /** @type {Map<string, string>} */
  const chosenTypes = new Map();
  const element = h(
    "details",
    { class: "upload-options", onchange: changed },
    h("summary", {}, "Options"),
    sideBySide(...all.map(([, field]) => field).filter((field) => field !== zone)),
    h(
      "datalist",
      { id: "upload-zones" },
      [...zones].map((value) => h("option", { value })),
    ),
  );
  const listed = (/** @type {string} */ flag) =>
    texts[flag]
      .value()
      .split(",")
      .map((word) => word.trim())
      .filter(Boolean);

  /** @param {Advice} advice */
  function apply({ flag, value }) {
    if (switches[flag]) switches[flag].control.checked = true;
    else texts[flag].control.value = flag === "null" ? [...listed(flag), value].join(",") : value;
  }

  function flags() {
    const valuesOf = (/** @type {string} */ flag) =>
      flag === "null" ? listed(flag) : [texts[flag].control.value].filter(Boolean);
    return [
      ...all.flatMap(([flag, field]) =>
        field.element.hidden
          ? []
          : texts[flag]
            ? valuesOf(flag).map((value) => `--${flag}=${value}`)
            : field.control.checked
              ? [`--${flag}`]
              : [],
      ),
      ...[...chosenTypes]
        .filter(([name]) => !listed("skip-columns").includes(name))
        .map(([name, type]) => `--type=${name}=${type}`),
    ];
  }

  /** Hides the fields that do not apply. @param {string} format empty if it is not known */
  function showFor(format) {
    for (const [flag, field] of all) field.element.hidden = format !== "" && !appliesTo(flag, format);
  }

  function reset() {
    for (const [, { control }] of all) Object.assign(control, { value: "", checked: false });
    chosenTypes.clear();
    showFor("");
  }

  /** A row for each column, whose choices set the flags. @param {Plan} plan */
  function columnRows({ format, columns = [], partition_key = [], clustering = [] }) {
    const skipped = listed("skip-columns"),
      constant = texts.set.value().split("=")[0];
    const useOf = new Map(
      [
        ...partition_key.map((name) => [name, "series"]),
        ...clustering.map((name) => [name, "time"]),
        ...skipped.map((name) => [name, "skip"]),
      ].map(([name, use]) => [name, use]),
    );
    const named = (/** @type {string} */ use) => [...useOf.keys()].filter((name) => useOf.get(name) === use);
    /** @type {(name: string, use: string) => void} */
    const setUse = (name, use) => {
      const changesKey = [use, useOf.get(name)].some((one) => one === "series" || one === "time");
      useOf.set(name, name === constant && use === "skip" ? "value" : use);
      if (name === constant && use === "skip") texts.set.control.value = "";
      if (changesKey) texts.key.control.value = [...named("series"), ...named("time")].join(",");
      texts["skip-columns"].control.value = named("skip").join(",");
    };
    /** @type {(label: string, options: Record<string, string>, chosen: string, choose: (value: string) => unknown) => HTMLElement} */
    const select = (label, options, chosen, choose) => {
      const control = h(
        "select",
        { "aria-label": label },
        Object.entries(options).map(([value, text]) => h("option", { value, selected: value === chosen }, text)),
      );
      control.addEventListener("change", () => {
        choose(control.value);
        changed();
      });
      return control;
    };
    return [...columns, ...skipped.map((name) => ({ name, type: "", example: "" }))].map(({ name, type, example }) =>
      h(
        "tr",
        {},
        h("th", { scope: "row" }, say(name), h("small", {}, say(example))),
        h(
          "td",
          {},
          plainFormats.includes(format) && type in types && name !== constant
            ? select(`Type of ${name}`, types, type, (value) => chosenTypes.set(name, value))
            : type,
        ),
        h(
          "td",
          {},
          select(`Use of ${name}`, uses, useOf.get(name) ?? "value", (use) => setUse(name, use)),
        ),
      ),
    );
  }

  return { element, zone, apply, flags, showFor, reset, columnRows };
}
