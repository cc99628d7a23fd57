/** Chooses the days that a report covers, and keeps them in the page's address. */
import type { JSX, RenderableProps } from "preact";
import { addDays, isDay, today } from "./days.ts";
import { FilterForm } from "./forms.tsx";
import { useOffice, withQuery } from "./office.ts";
import { Link } from "./pieces.tsx";

/** Preset date ranges. Each computes its first and last day from today's date. */
const dateRangePresets = {
  Today: (day) => [day, day],
  Yesterday: (day) => [addDays(day, -1), addDays(day, -1)],
  "7 days": (day) => [addDays(day, -6), day],
  "30 days": (day) => [addDays(day, -29), day],
  "Last month": (day) => {
    const last = addDays(firstOfMonth(day), -1);
    return [firstOfMonth(last), last];
  },
} as const satisfies Readonly<Record<string, (day: string) => readonly [string, string]>>;

const firstOfMonth = (day: string): string => `${day.slice(0, -2)}01`;

/** Returns the first and the last day, and the name of their preset if they have one. */
export function chosenDays(
  query: URLSearchParams,
): Readonly<{ from: string; to: string; chosen: string | undefined }> {
  // The URL stores the preset's name instead of its dates, so that a bookmark stays relative to today.
  const preset = query.get("days") ?? "Today";
  const presetDays = dateRangePresets[preset as keyof typeof dateRangePresets] ?? dateRangePresets.Today;
  const [from = "", to = ""] = [query.get("from"), query.get("to") ?? query.get("from")].map((given, i) =>
    isDay(given) ? given : presetDays(today())[i],
  );
  return { from, to, chosen: query.has("from") ? undefined : preset };
}

/** `children` are the report, which is shown only for a valid period. */
export function PeriodChooser({ path, children }: RenderableProps<{ path: string }>): JSX.Element {
  const { from, to, chosen } = chosenDays(useOffice().query);
  return (
    <>
      <div class="period">
        <div class="tabs">
          {Object.keys(dateRangePresets).map((days) => (
            <Link key={days} to={withQuery(path, { days })} isCurrent={days === chosen}>
              {days}
            </Link>
          ))}
        </div>
        <FilterForm
          path={path}
          submit="Show"
          fields={[
            { label: "From", name: "from", type: "date", value: from, required: true },
            { label: "To", name: "to", type: "date", value: to, required: true },
          ]}
        />
      </div>
      {from <= to ? (
        children
      ) : (
        <p class="failure" role="alert">
          The period ends before it begins. Correct “From” or “To”.
        </p>
      )}
    </>
  );
}
