// SPDX-License-Identifier: GPL-2.0-or-later
// Draws a series of measured values as an SVG path, and looks up its values.

import {Series} from "./api";
import {number} from "./words";

const paths = new WeakMap<Series, string>();

const originOf = ({points}: Series) => points[0]?.[0] ?? 0;

/**
 * Draws in seconds since the first point, and in negative values, because SVG's y axis points down. A step without a
 * value leaves a gap.
 */
export function pathOf(series: Series, stepMs: number): string {
  const path = paths.get(series) ?? series.points.map(([ms, value], i, points) => {
    const isStart = i === 0 || ms - points[i - 1][0] > stepMs;
    return `${isStart ? "M" : "L"}${Math.round((ms - originOf(series)) / 1000)} ${-value}${isStart ? "h0" : ""}`;
  }).join("");
  paths.set(series, path);
  return path;
}

/** Returns the part of the path's coordinates that shows this time, and values from 0 to `most`. */
export function viewBoxOf(series: Series, fromMs: number, toMs: number, most: number): string {
  return `${(fromMs - originOf(series)) / 1000} ${-1.06 * most} ${(toMs - fromMs) / 1000} ${1.12 * most}`;
}

/** Returns the upper end of the scale: the next of 1, 2, 5, 10, 20 … above all values since `fromMs`. */
export function scaleOf({points, unit}: Series, fromMs: number): number {
  if (unit === "%") return 100;
  const most = Math.max(0, ...points.filter(([ms]) => ms >= fromMs).map(([, value]) => value)) || 1;
  const power = 10 ** Math.floor(Math.log10(most));
  return power * ([1, 2, 5].find((step) => step * power >= most) ?? 10);
}

/** Returns the value of the step that contains this time. The newest step may lag behind `ms` by `lateMs`. */
export function valueAt({points, unit}: Series, stepMs: number, ms: number, lateMs: number): string {
  const point = points.filter(([begin]) => begin <= ms).pop();
  if (!point || ms >= point[0] + stepMs + lateMs) return "unknown";
  return unit === "s" && point[1] < 1 ? "< 1 s" : withUnit(point[1], unit);
}

export const withUnit = (value: number, unit: string) => `${number(value)}${unit[0] === "/" ? "" : " "}${unit}`;
