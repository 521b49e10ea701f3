// What this browser keeps of a reader's statements: the text in the editor, and what was run. A text with a password is not kept; all of it
// goes with a logout, and before somebody else reads. Each tab has a draft of its own; a new one begins with the last of any.
import { forget, remember, storageKey } from "./elements.js";
import { isSecret } from "./cql.js";

const draftMost = 1e6, // characters: as many as the node takes
  pastMost = 50,
  pastTextMost = 20000; // a longer text is not kept: half a statement would be another one

// The tab's own value, undefined where it has none; `value` replaces it.
function own(name, value) {
  try {
    if (value === null) sessionStorage.removeItem(storageKey(name));
    else if (value !== undefined) sessionStorage.setItem(storageKey(name), JSON.stringify([remember("reader"), value]));
    const [reader, kept] = JSON.parse(sessionStorage.getItem(storageKey(name))) || [];
    return reader === remember("reader") ? kept : undefined;
  } catch {
    return undefined;
  }
}
const ownDraft = (text) => own("draft", text);

export function forgetReader() {
  ownDraft(null);
  own("influxql", null);
  forget("draft", "history", "keyspace", "database", "influxql", "reader");
}
export function keepFor(reader) {
  if (remember("reader") !== reader) forgetReader();
  remember("reader", reader);
  if (ownDraft() === undefined) ownDraft(null); // of who was logged in here before: another tab has seen them out
}

export const draft = () => ownDraft() ?? remember("draft");
export const isDraftInfluxql = () => own("influxql") ?? remember("influxql") === true;
export function keepDraft(text, isInfluxql) {
  own("influxql", isInfluxql);
  remember("influxql", isInfluxql);
  const kept = isSecret(text) || text.length > draftMost ? "" : text;
  ownDraft(kept);
  if (kept) remember("draft", kept);
  else forget("draft");
}

// [{ text, at, told, database? }, ...], newest first. Only InfluxQL has a database.
export const past = () => remember("history") || [];
export function keepPast(text, told, database) {
  if (isSecret(text) || text.length > pastTextMost) return;
  remember("history", [{ text, at: Date.now(), told, database }, ...past().filter((e) => e.text !== text)].slice(0, pastMost));
}
export const tellPastAnew = (text, told) => remember("history", past().map((e) => (e.text === text ? { ...e, told } : e)));
