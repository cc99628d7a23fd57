/** Revenue, orders and units of any days, what sells best, and what runs low. */
import { h, type JSX } from "preact";
import { useState } from "preact/hooks";
import { formatInteger } from "../shared/format.ts";
import { Section } from "../shared/parts.ts";
import { addDays, isDay, periodOf, timeZone, today } from "./days.ts";
import { Filters } from "./forms.ts";
import { lowStock, unitsOf } from "./item-list.ts";
import { type Api, useOffice, useRead, withQuery } from "./office.ts";
import { ExportButton, heading, itemLink, Link, List, screen, shown } from "./pieces.ts";

interface Sums {
  readonly revenueMinor: number;
  readonly orders: number;
  readonly units: number;
}
type Period = Sums & { readonly since: string };
interface Report {
  readonly total: Sums & { readonly returnedMinor: number };
  readonly periods: readonly Period[];
  readonly bestSellers: readonly (Omit<Sums, "orders"> & { readonly id: number; readonly name: string })[];
}

const refreshMs = 15_000;
const lowShown = 10;
/** The first and the last day, counted from today. */
const presets = { Today: [0, 0], Yesterday: [-1, -1], "7 days": [-6, 0], "30 days": [-29, 0] } as const;

/** A sum, above a bar for each period. The pointer or the arrow keys choose a bar to read. */
function Bars(props: {
  readonly title: string;
  readonly field: keyof Sums;
  readonly report: Report;
  write(value: number): string;
  nameOf(period: Period): string;
}): JSX.Element {
  const { title, field, report, write, nameOf } = props;
  const { periods } = report;
  const [chosen, setChosen] = useState<number>();
  const max = periods.reduce((most, period) => Math.max(most, period[field]), 1);
  const highest = periods.findIndex((period) => period[field] === max);
  const at = Math.min(chosen ?? Math.max(0, highest), periods.length - 1);
  const [first, last, period] = [periods[0], periods.at(-1), periods[at]];
  const reading = period && `${nameOf(period)}: ${write(period[field])}`;
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (step !== undefined) setChosen(Math.max(0, at + step));
  };
  const slider = { role: "slider", "aria-valuenow": at, "aria-valuemax": periods.length - 1 } as const;
  return h(
    "section",
    { class: "card sum", "aria-label": title },
    h("h2", null, title),
    h("p", { class: "amount" }, write(report.total[field])),
    h(
      "div",
      {
        class: "bars",
        tabIndex: 0,
        ...slider,
        "aria-label": `${title} over time`,
        "aria-valuetext": reading,
        onKeyDown,
      },
      periods.map((each, i) =>
        h(
          "span",
          { key: each.since, class: i === at ? "chosen" : "", onPointerEnter: () => setChosen(i) },
          h("i", { style: { height: `${(100 * each[field]) / max}%` } }),
        ),
      ),
    ),
    h(
      "div",
      { class: "ends" },
      h("span", null, first && nameOf(first)),
      h("b", null, (chosen !== undefined || highest >= 0) && reading),
      h("span", null, last && nameOf(last)),
    ),
  );
}

export function Overview(): JSX.Element {
  const { query, money } = useOffice();
  const [from = "", to = ""] = ["from", "to"]
    .map((name) => {
      const given = query.get(name) ?? query.get("from");
      // A preset is kept as such, so that its bookmark moves with the date.
      const days = presets[(query.get("days") ?? "Today") as keyof typeof presets] ?? presets.Today;
      return isDay(given) ? given : addDays(today(), days[name === "from" ? 0 : 1]);
    })
    .sort();
  const by = from === to ? "hour" : "day";
  const report = useRead<Report>(withQuery("reports/sales", { from, to, timeZone, by }), refreshMs);
  const low = useRead<readonly Api["Item"][]>(
    `items?sort=stock&maxQuantity=${lowStock}&limit=${lowShown}`,
    refreshMs,
  );
  const names = new Intl.DateTimeFormat(
    undefined,
    by === "hour" ? { timeStyle: "short" } : { month: "short", day: "numeric" },
  );
  const nameOf = ({ since }: Period): string => names.format(new Date(since));
  const chosen = query.has("from") ? undefined : (query.get("days") ?? "Today");
  const table = withQuery("orders", { format: "csv", revenue: "true", ...periodOf(from, to) });
  return screen(
    heading(
      "Overview",
      h(ExportButton, { label: "Export these orders", file: `orders-${from}-${to}.csv`, path: table }),
    ),
    h(
      "div",
      { class: "period" },
      h(
        "div",
        { class: "tabs" },
        Object.keys(presets).map((days) =>
          h(Link, { key: days, to: withQuery("/", { days }), isCurrent: days === chosen }, days),
        ),
      ),
      h(Filters, {
        path: "/",
        submit: "Show",
        fields: [
          { label: "From", name: "from", type: "date", value: from, required: true },
          { label: "To", name: "to", type: "date", value: to, required: true },
        ],
      }),
    ),
    shown(report, (data) => [
      h(
        "div",
        { class: "columns sums", key: from + to },
        h(Bars, { title: "Revenue", field: "revenueMinor", report: data, write: money, nameOf }),
        h(Bars, { title: "Orders", field: "orders", report: data, write: formatInteger, nameOf }),
        h(Bars, { title: "Units", field: "units", report: data, write: formatInteger, nameOf }),
      ),
      h(
        "p",
        { class: "muted", key: "note" },
        `Days in ${timeZone}. Cancellations and returns of these orders, ${money(data.total.returnedMinor)} so far, are taken off, also in the export's column “revenue”. `,
        h(Link, { to: withQuery("/orders", { from, to }) }, "List these orders"),
      ),
    ]),
    h(
      "div",
      { class: "columns" },
      h(
        Section,
        { title: "Best sellers" },
        shown(report, ({ bestSellers }) =>
          h(List<Report["bestSellers"][number]>, {
            label: "Best sellers",
            rows: bestSellers,
            empty: "Nothing was sold on these days.",
            columns: [
              ["Item", itemLink],
              ["Units", ({ units }) => formatInteger(units), "number"],
              ["Revenue", ({ revenueMinor }) => money(revenueMinor), "number"],
            ],
          }),
        ),
      ),
      h(
        Section,
        { title: "Running low", aside: h(Link, { to: "/items?show=low&sort=stock" }, "All that run low") },
        shown(low, (rows) =>
          h(List<Api["Item"]>, {
            label: "Running low",
            rows,
            empty: `Every item has more than ${lowStock} units.`,
            columns: [
              ["Item", itemLink],
              ["Available", unitsOf, "number"],
              ["Held", ({ held }) => formatInteger(held), "number"],
            ],
          }),
        ),
      ),
    ),
  );
}
