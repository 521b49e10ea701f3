// Numbers, sizes and times as people read them. Pure.

export const number = (n) => Math.round(n).toLocaleString("en");
export const short = (n) =>
  n >= 1e9
    ? (n / 1e9).toFixed(1) + " G"
    : n >= 1e6
      ? (n / 1e6).toFixed(n < 1e7 ? 1 : 0) + " M"
      : n >= 1e4
        ? (n / 1e3).toFixed(0) + " k"
        : n > 0 && n < 1
          ? n.toFixed(1)
          : number(n);
export const plural = (n, one, more = one + "s") => (n === 1 ? one : more);
export const many = (n, one, more) => `${number(n)} ${plural(n, one, more)}`;
export function bytes(n) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let unit = 0;
  while (n >= 1000 && unit < 4) {
    n /= 1024;
    unit++;
  }
  return `${unit === 0 || n >= 100 ? n.toFixed(0) : n.toFixed(1)} ${units[unit]}`;
}
export const millis = (ms) => (ms >= 100 ? ms.toFixed(0) : ms >= 10 ? ms.toFixed(1) : ms.toFixed(2)) + " ms";
export function span(ms) {
  const seconds = Math.max(0, Math.round(ms / 1000));
  for (const [size, one] of [
    [86400, "day"],
    [3600, "hour"],
    [60, "minute"],
  ])
    if (seconds >= size * 1.5 || seconds === size) return many(Math.round(seconds / size), one);
  return many(seconds, "second");
}
// Exact durations, as the command line writes them: "90s", "5m".
const durationUnits = { d: 86400, h: 3600, m: 60, s: 1 };
export function duration(seconds) {
  const [unit, size] = Object.entries(durationUnits).find(([, size]) => seconds >= size && seconds % size === 0) ?? ["s", 1];
  return `${seconds / size}${unit}`;
}
export const secondsOf = (text) => parseFloat(text) * (durationUnits[text.at(-1)] ?? 1);
export const ago = (ms) => (Date.now() - ms < 1500 ? "now" : span(Date.now() - ms) + " ago");
export const clock = (ms, exact) => new Date(ms).toTimeString().slice(0, exact ? 8 : 5);
export const date = (ms) => new Date(ms).toLocaleDateString("en-GB", { day: "numeric", month: "short" });
export const when = (ms, exact) =>
  Math.abs(Date.now() - ms) < 20 * 3600e3 && new Date(ms).getDate() === new Date().getDate()
    ? clock(ms, exact)
    : `${date(ms)}, ${clock(ms, exact)}`;

// Names as a statement needs them: quoted where they are more than small letters, digits and underscores.
const reserved = new Set(
  ("add allow alter and apply asc authorize batch begin by columnfamily create delete desc describe drop entries execute from full " +
    "grant if in index infinity insert into is keyspace limit materialized modify nan norecursive not null of on or order primary " +
    "rename revoke schema select set table to token truncate unlogged update use using view where with").split(" "),
);
export const quoted = (name) =>
  /^[a-z][a-z0-9_]*$/.test(name) && !reserved.has(name) ? name : `"${name.replace(/"/g, '""')}"`;

// One of the node's messages as a sentence. A name at its start, such as plant.readings, keeps its case.
export const sentence = (text) => text.replace(/^[a-z]+(?=[,:]? |'s|$)/, (word) => word[0].toUpperCase() + word.slice(1)).replace(/\.?$/, ".");
