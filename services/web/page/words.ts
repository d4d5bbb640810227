// SPDX-License-Identifier: GPL-2.0-or-later
// Times, durations and values in words. Times are in the time zone of the browser.

const formatter = (options: Intl.DateTimeFormatOptions) => new Intl.DateTimeFormat("en-GB", options);
const clock = formatter({hour: "2-digit", minute: "2-digit"});
const exactClock = formatter({hour: "2-digit", minute: "2-digit", second: "2-digit"});
const day = formatter({weekday: "short", day: "numeric", month: "short"});

export const zone = clock.resolvedOptions().timeZone;
export const timeOf = (ms: number) => clock.format(ms);
export const exactTimeOf = (ms: number) => exactClock.format(ms);
export const dayOf = (ms: number) => day.format(ms).replace(",", "");
export const dayAndTimeOf = (ms: number) => `${dayOf(ms)}, ${timeOf(ms)}`;

/** "0.4 s", "12 s", "3 min 5 s", "2 h 10 min", "3 days". */
export function duration(ms: number): string {
  const s = ms / 1000;
  if (s < 9.95) return `${Math.max(s, 0.1).toFixed(1)} s`;
  const pair = (value: number, large: string, small: string, ratio: number) => {
    const whole = Math.floor(value / ratio), rest = Math.round(value % ratio);
    if (rest === ratio) return `${whole + 1} ${large}`;
    return rest === 0 ? `${whole} ${large}` : `${whole} ${large} ${rest} ${small}`;
  };
  if (s < 59.5) return `${Math.round(s)} s`;
  if (s < 3570) return pair(s, "min", "s", 60);
  if (s < 48 * 3600) return pair(s / 60, "h", "min", 60);
  return `${Math.round(s / 86400)} days`;
}

/** "0.42", "3.5", "120": with two digits. */
export const number = (value: number) => String(Number(value.toFixed(value < 1 ? 2 : value < 10 ? 1 : 0)));

/** "512 MiB", "3.5 GiB". */
export function bytes(count: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(count, 1)) / 10));
  return `${number(count / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}
