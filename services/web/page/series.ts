// SPDX-License-Identifier: GPL-2.0-or-later
// Draws a series of measured values as an SVG path, and looks up its values.

import {Series} from "./api";
import {number} from "./words";

interface Curve {
  path: string;
  gapMs: number;  // there is no data between points that are further apart
}

const curves = new WeakMap<Series, Curve>();

const originOf = ({points}: Series) => points[0]?.[0] ?? 0;

/** Draws in seconds since the first point, and in negative values, because SVG's y axis points down. */
export function curveOf(series: Series): Curve {
  const known = curves.get(series);
  if (known) return known;
  const {points} = series;
  const steps = points.slice(1).map(([ms], i) => ms - points[i][0]).sort((a, b) => a - b);
  const gapMs = 3 * (steps[steps.length >> 1] ?? 60_000);
  let path = "";
  points.forEach(([ms, value], i) => {
    const isStart = i === 0 || ms - points[i - 1][0] > gapMs;
    path += `${isStart ? "M" : "L"}${Math.round((ms - originOf(series)) / 1000)} ${-value}${isStart ? "h0" : ""}`;
  });
  curves.set(series, {path, gapMs});
  return {path, gapMs};
}

/** Returns the part of the path's coordinates that shows this time, and values from 0 to `most`. */
export function viewBoxOf(series: Series, fromMs: number, toMs: number, most: number): string {
  return `${(fromMs - originOf(series)) / 1000} ${-1.06 * most} ${(toMs - fromMs) / 1000} ${1.12 * most}`;
}

/** Returns the upper end of the scale: the next of 1, 2, 5, 10, 20 … above all values since `fromMs`. */
export function scaleOf({points}: Series, fromMs: number): number {
  const most = Math.max(0, ...points.filter(([ms]) => ms >= fromMs).map(([, value]) => value)) || 1;
  const power = 10 ** Math.floor(Math.log10(most));
  return power * ([1, 2, 5].find((step) => step * power >= most) ?? 10);
}

/** Returns the value at this time, or the latest one. */
export function valueAt(series: Series, ms: number | null): string {
  const {points, unit} = series;
  if (points.length === 0) return "no data";
  const distance = (point: [number, number]) => Math.abs(point[0] - (ms ?? Infinity));
  const nearest = ms === null ? points[points.length - 1]
    : points.reduce((best, point) => (distance(point) < distance(best) ? point : best));
  if (ms !== null && distance(nearest) > curveOf(series).gapMs) return "no data";
  return `${number(nearest[1])} ${unit}`;
}
