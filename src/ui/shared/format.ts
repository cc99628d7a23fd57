/** Formats and parses numbers, times and prices for the console and the back office. */

/** Formats a Unix time in milliseconds as the local time of day, such as `14:05:09.123`. */
export function formatTimeOfDay(at: number, withMilliseconds = true): string {
  const date = new Date(at);
  const seconds = date.toTimeString().slice(0, 8);
  return withMilliseconds ? `${seconds}.${String(date.getMilliseconds()).padStart(3, "0")}` : seconds;
}

const integerFormat = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });

export const formatInteger = (value: number): string => integerFormat.format(value);

/** Formats a rate, with one decimal place if it is below 10. */
export const formatRate = (value: number): string => (value < 10 ? value.toFixed(1) : formatInteger(value));

export function formatDuration(ms: number): string {
  if (ms >= 1_000) return `${(ms / 1_000).toFixed(ms < 10_000 ? 2 : 1)} s`;
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;
}

export const plural = (count: number, one: string, many = `${one}s`): string =>
  `${formatInteger(count)} ${count === 1 ? one : many}`;

/**
 * Parses a typed price such as `9.50` or `9,50` into the currency's smallest unit. Returns `undefined` if the text is
 * not a number, or has more than `decimals` decimal places.
 */
export function parseMinorUnits(text: string, decimals: number): number | undefined {
  const [, units, fraction = ""] = /^(\d+)(?:[.,](\d+))?$/.exec(text.trim()) ?? [];
  if (units === undefined || fraction.length > decimals) return undefined;
  return Number(units + fraction.padEnd(decimals, "0"));
}

const mebibyte = 1024 * 1024;
export const formatMemory = (bytes: number): string => `${Math.round(bytes / mebibyte)} MiB`;
