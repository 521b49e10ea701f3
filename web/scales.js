// Axes and labels of charts over time. Pure. Times are milliseconds since 1970, and labels are in the browser's time zone.
import { clock, date } from "./words.js";

export const second = 1000,
  minute = 60 * second,
  hour = 60 * minute,
  day = 24 * hour;
const month = 30 * day;

// Up to a day, each interval divides a day, so that ticks are at round times.
const intervals = [
  ...[1, 2, 5, 10, 20, 50, 100, 200, 500],
  ...[1, 2, 5, 10, 15, 30].map((n) => n * second),
  ...[1, 2, 5, 10, 15, 30].map((n) => n * minute),
  ...[1, 2, 3, 6, 12].map((n) => n * hour),
  ...[1, 2, 7, 14].map((n) => n * day),
  ...[1, 2, 3, 6, 12].map((n) => n * month),
];

/**
 * The shortest round interval that divides `span` into at most `count` parts.
 * @param {number} span
 * @param {number} count
 */
const intervalFor = (span, count) =>
  intervals.find((interval) => span / interval <= count) ?? Math.ceil(span / count / (12 * month)) * 12 * month;

/** @typedef {{ at: number, label: string }} Tick */

/**
 * @param {number} from
 * @param {number} to
 * @param {number} count the most that fit
 * @returns {Tick[]}
 */
export function timeTicks(from, to, count) {
  const interval = intervalFor(to - from, count),
    months = interval >= month ? interval / month : 0,
    time = new Date(from);
  time.setHours(0, 0, 0, 0);
  if (months > 0) time.setMonth(0, 1);
  if (interval < hour) time.setTime(time.getTime() + Math.floor((from - time.getTime()) / interval) * interval);
  const ticks = [];
  while (time.getTime() <= to) {
    const at = time.getTime();
    if (at >= from) ticks.push({ at, label: tickLabel(time, interval) });
    if (months > 0) time.setMonth(time.getMonth() + months);
    else if (interval >= hour) time.setHours(time.getHours() + interval / hour);
    else time.setTime(at + interval);
    if (time.getTime() === at) time.setTime(at + interval); // a change of daylight saving time
  }
  return ticks;
}

/**
 * @param {Date} time
 * @param {number} interval
 */
function tickLabel(time, interval) {
  const at = time.getTime();
  if (interval >= month)
    return time.getMonth() === 0 ? String(time.getFullYear()) : time.toLocaleDateString("en-GB", { month: "short" });
  if (interval < second) return clock(at, true).slice(3) + milliseconds(time);
  if (interval >= day || clock(at, true) === "00:00:00") return date(at);
  return clock(at, interval < minute);
}

/** @param {Date} time */
const milliseconds = (time) => "." + String(time.getMilliseconds()).padStart(3, "0");

/**
 * "5 Jan 2026, 08:00", with as many digits as `precision` (ms) needs.
 * @param {number} at
 * @param {number} precision
 */
export function timeText(at, precision) {
  const time = new Date(at);
  return `${date(at)} ${time.getFullYear()}, ${clock(at, precision < minute)}${precision < second && time.getMilliseconds() > 0 ? milliseconds(time) : ""}`;
}

/**
 * Round values that enclose `low` and `high`.
 * @param {number} low
 * @param {number} high
 * @param {number} count about how many
 * @returns {Tick[]}
 */
export function valueTicks(low, high, count) {
  const size = Math.max(Math.abs(low), Math.abs(high));
  const margin = high - low > size * 1e-12 ? 0 : size / 10 || 1; // for a constant
  const rough = Math.max((high + margin) / count - (low - margin) / count, 1e-300),
    power = 10 ** Math.floor(Math.log10(rough));
  const step = power * ([1, 2, 5].find((n) => n * power >= rough) ?? 10);
  const first = Math.floor((low - margin) / step),
    last = Math.max(Math.ceil((high + margin) / step), first + 1);
  return Array.from({ length: last - first + 1 }, (_, i) => (first + i) * step).map((at) => ({
    at,
    label: valueText(at, 14, size >= 1e6),
  }));
}

/**
 * @param {number} value
 * @param {number} digits significant ones; whole numbers are never rounded
 * @param {boolean} isCompact as 1.5M
 */
export function valueText(value, digits = 6, isCompact = false) {
  const size = Math.abs(value),
    isExtreme = size >= 1e15 || (size > 0 && size < 1e-4);
  const notation = isExtreme ? "scientific" : isCompact ? "compact" : "standard";
  if (notation === "standard" && size >= 10 ** digits) return Math.round(value).toLocaleString("en");
  return (value || 0).toLocaleString("en", { notation, maximumSignificantDigits: digits });
}
