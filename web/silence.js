// Decides when a series is silent, and where its line has gaps. Pure. Times are milliseconds.
import { day, hour, minute } from "./scales.js";

/** @typedef {import("./plot.js").Point} Point */

export const paceReadings = 60;
const missedMost = 3;

/** @type {(times: number[], share: number) => number} the distance that this share of neighbouring times does not exceed */
function usualDistance(times, share) {
  const distances = times
    .slice(1)
    .map((at, i) => at - times[i])
    .filter((distance) => distance > 0);
  return distances.sort((a, b) => a - b)[Math.floor((distances.length - 1) * share)] ?? 0;
}

/** The usual time between the last readings, which an earlier outage does not change. @param {number[]} times ascending */
export const paceOf = (times) => usualDistance(times.slice(-paceReadings), 0.95);

/**
 * "silent for 2 h" if a series has missed three readings and was quiet for five minutes, otherwise "".
 * @param {{ newest: number, pace: number }} series
 * @param {number} now
 */
export function silenceOf({ newest, pace }, now) {
  const quiet = now - newest;
  if (!Number.isFinite(quiet) || quiet <= Math.max(missedMost * pace, 5 * minute)) return "";
  const [unit, name] =
    quiet >= 730 * day
      ? [365 * day, "y"]
      : quiet >= 2 * day
        ? [day, "d"]
        : quiet >= 2 * hour
          ? [hour, "h"]
          : [minute, "min"];
  return `silent for ${Math.floor(quiet / unit)} ${name}`;
}

/**
 * Splits points where readings are missing. If there are enough points, their own spacing counts too, because a pace can change.
 * @param {Point[]} points
 * @param {{ pace?: number, interval?: number }} known the series' pace, and the time that one point covers
 */
export function runsOf(points, { pace = 0, interval = 0 } = {}) {
  const usual =
    pace > 0 && points.length < 5
      ? 0
      : usualDistance(
          points.map(({ at }) => at),
          0.75,
        );
  const limit =
    interval > 0
      ? Math.max(interval + missedMost * pace, 1.5 * Math.max(interval, usual))
      : (missedMost + 0.5) * Math.max(pace, usual);
  /** @type {Point[][]} */
  const runs = [];
  points.forEach((point, i) =>
    i === 0 || point.followsGap || point.at - points[i - 1].at > limit
      ? runs.push([point])
      : runs[runs.length - 1].push(point),
  );
  return runs;
}
