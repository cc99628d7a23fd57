/** Days and times in the viewer's time zone. A day is written as in a date field: `2027-03-01`. */

const two = (value: number): string => `${value}`.padStart(2, "0");

const dayOf = (date: Date): string =>
  `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;

export const isDay = (text: string | null): text is string =>
  /^\d{4}-\d\d-\d\d$/.test(text ?? "") && !Number.isNaN(Date.parse(`${text}T12:00`));

export const today = (): string => dayOf(new Date());

export function addDays(day: string, days: number): string {
  const noon = new Date(`${day}T12:00`);
  noon.setDate(noon.getDate() + days);
  return dayOf(noon);
}

/** The API's parameters for these days, both included. */
export function periodOf(from: string | null, to: string | null): { since?: string; until?: string } {
  const start = (day: string): string => new Date(`${day}T00:00`).toISOString();
  return { ...(isDay(from) && { since: start(from) }), ...(isDay(to) && { until: start(addDays(to, 1)) }) };
}

/** Formats a time for a field of the type `datetime-local`. */
export function localTime(iso: string | undefined): string {
  const date = new Date(iso ?? 0);
  return iso === undefined ? "" : `${dayOf(date)}T${two(date.getHours())}:${two(date.getMinutes())}`;
}

const moments = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });

export const when = (iso: string): string => moments.format(new Date(iso));

const shortDays = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric" });

export const shortDay = (iso: string): string => shortDays.format(new Date(iso));

export const timeZone = moments.resolvedOptions().timeZone;
