import { preferences } from "./preferences";

const units = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
  ["second", 1000],
] as const;

let clockOffset = 0;

/** Ages are measured against the server's clock, because the browser's may be wrong. */
export function setServerTime(time: string) {
  clockOffset = Date.parse(time) - Date.now();
}

export const millisUntil = (time: string) => Date.parse(time) - Date.now() - clockOffset;

const format = (value: number, options?: Intl.NumberFormatOptions) =>
  value.toLocaleString(preferences.language, options);

/** Chinese text has a space between digits and characters, which `Intl` leaves out. */
const spaced = (text: string) => text.replace(/(\d)(\p{Script=Han})/u, "$1 $2");

export const count = (value: number) => format(value);

export const compactCount = (value: number) => format(value, { notation: "compact" });

export const percent = (rate: number) => format(rate, { style: "percent", maximumFractionDigits: 1 });

/** A count that the server stops at `limit`. */
export const limitedCount = (value: number, limit: number) => count(value) + (value >= limit ? "+" : "");

export const partialCount = ({ records, complete }: { records: number; complete: boolean }) =>
  count(records) + (complete ? "" : "+");

export function duration(millis: number): string {
  const [unit, size] = units.find(([, size]) => millis >= size) ?? ["millisecond", 1];
  const value = millis / size;
  return spaced(format(value, { style: "unit", unit, maximumFractionDigits: value < 10 ? 1 : 0 }));
}

export function relativeTime(time: string): string {
  const millis = millisUntil(time);
  const [unit, size] = units.find(([, size]) => Math.abs(millis) >= size) ?? ["second", 1000];
  const value = Math.trunc(millis / size);
  const options = { style: "short", numeric: value === 0 ? "auto" : "always" } as const;
  return spaced(new Intl.RelativeTimeFormat(preferences.language, options).format(value, unit));
}

/** Returns "2026-01-31 09:30:00" in the browser's time zone, or nothing for an invalid time. */
export function localTime(time: string | number): string {
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return "";
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19).replace("T", " ");
}
