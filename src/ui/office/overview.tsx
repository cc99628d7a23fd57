/** The overview screen: net payments, net sales and taxes for a date range, best sellers, and low stock. */

import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { formatInteger, plural } from "../shared/format.ts";
import type { LoadState } from "../shared/market-data.ts";
import { Section } from "../shared/parts.tsx";
import { localCsv, periodQueryParams, timeZone } from "./days.ts";
import { lowStockThreshold, renderAvailableUnits } from "./item-list.tsx";
import { type Api, useApiGet, useOffice, useReloadedOnChange, withQuery } from "./office.ts";
import { chosenDays, PeriodChooser } from "./period-chooser.tsx";
import { DataTable, ExportButton, Heading, itemLink, Link, Receipt, WhenLoaded } from "./pieces.tsx";
import { netSales, periodReceipt, taxLabel } from "./receipt.ts";
import { WebhookWarning } from "./webhooks.tsx";

type Report = Api["SalesReport"];
type Period = Report["periods"][number];
type Tax = NonNullable<Report["total"]["taxes"]>[number];

const refreshMs = 15_000;
const lowStockRowsMax = 10;

function TaxTable(props: {
  readonly taxes: readonly Tax[];
  readonly exportButton: JSX.Element;
}): JSX.Element {
  const { taxes, exportButton } = props;
  const { money } = useOffice();
  const taxableText = ({ taxable }: Tax): ComponentChildren => [
    taxable ? money(taxable.netMinor) : "–",
    !!taxable?.undetermined && <small>{formatInteger(taxable.undetermined)} undetermined</small>,
  ];
  return (
    <Section title="Taxes on these days" aside={exportButton}>
      <DataTable<Tax>
        label="Taxes"
        rows={taxes}
        empty="No tax was collected or refunded on these days."
        columns={[
          ["Tax", (tax) => taxLabel(tax.other ? { ...tax, label: "All others" } : tax)],
          ["Collected", ({ collectedMinor }) => money(collectedMinor), "number extra"],
          ["Refunded", ({ refundedMinor }) => money(refundedMinor), "number extra"],
          ["Net tax", ({ netMinor }) => money(netMinor), "number"],
          ["Taxable sales", taxableText, "number"],
        ]}
      />
      {taxes.some(({ taxable }) => taxable?.undetermined) && (
        <p class="muted">
          Some orders do not say on what amount a tax was charged, so their payments and refunds are left out
          of the taxable sales. The export gives the reason for each in its column “undetermined”.
        </p>
      )}
    </Section>
  );
}

/** Shows a total above a bar chart with one bar per period. The pointer or the arrow keys choose a bar to read. */
function BarChartCard(props: {
  readonly title: string;
  readonly report: Report;
  read(totals: Omit<Period, "since">): number;
  write(value: number): string;
  nameOf(period: Period): string;
}): JSX.Element {
  const { title, read, report, write, nameOf } = props;
  const { periods } = report;
  const [chosen, setChosen] = useState<number>();
  const max = periods.reduce((most, period) => Math.max(most, Math.abs(read(period))), 1);
  const highest = periods.findIndex((period) => Math.abs(read(period)) === max);
  const at = Math.min(chosen ?? Math.max(0, highest), periods.length - 1);
  const [first, last, period] = [periods[0], periods.at(-1), periods[at]];
  const reading = period && `${nameOf(period)}: ${write(read(period))}`;
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (step !== undefined) setChosen(Math.max(0, at + step));
  };
  return (
    <section class="card sum" aria-label={title}>
      <h2>{title}</h2>
      <p class="amount">{write(read(report.total))}</p>
      <div
        class="bars"
        tabIndex={0}
        role="slider"
        aria-valuenow={at}
        aria-valuemax={periods.length - 1}
        aria-label={`${title} over time`}
        aria-valuetext={reading}
        onKeyDown={onKeyDown}
      >
        {periods.map((each, i) => (
          <span key={each.since} class={i === at ? "chosen" : ""} onPointerEnter={() => setChosen(i)}>
            <i
              class={read(each) < 0 ? "bad" : ""}
              style={{ height: `${(100 * Math.abs(read(each))) / max}%` }}
            />
          </span>
        ))}
      </div>
      <div class="ends">
        <span>{first && nameOf(first)}</span>
        <b>{(chosen !== undefined || highest >= 0) && reading}</b>
        <span>{last && nameOf(last)}</span>
      </div>
    </section>
  );
}

/** Finding what is unpaid can take too long for a long period. The report is then read without it. */
function useReport(path: string): LoadState<Report> {
  const { request } = useOffice();
  const read = async (query = ""): Promise<Report> => (await request<Report>("GET", path + query)).data;
  return useReloadedOnChange(path, () => read("&unpaid=true").catch(() => read()), refreshMs);
}

function UnpaidLine({ total: { unpaidMinor, unpaidUnknown } }: Pick<Report, "total">): JSX.Element | false {
  const { money } = useOffice();
  if (unpaidMinor === undefined)
    return <p class="odd">What is unpaid could not be read. Choose a shorter period to see it.</p>;
  return (
    !!(unpaidMinor || unpaidUnknown) && (
      <p class="card unsettled">
        {unpaidMinor > 0 && [
          <strong>Still unpaid today: {money(unpaidMinor)}</strong>,
          " of these days' orders. The figures above count it as paid. ",
        ]}
        {!!unpaidUnknown && `For ${plural(unpaidUnknown, "order")}, it is not known what is unpaid. `}
        <Link to="/unsettled">See who owes what</Link>
      </p>
    )
  );
}

export function OverviewScreen(): JSX.Element {
  const { query, money, may } = useOffice();
  const { from, to } = chosenDays(query);
  const by = from === to ? "hour" : "day";
  const report = useReport(withQuery("reports/sales", { from, to, timeZone, by }));
  const low = useApiGet<readonly Api["Item"][]>(
    `items?sort=stock&maxQuantity=${lowStockThreshold}&limit=${lowStockRowsMax}`,
    refreshMs,
  );
  const names = new Intl.DateTimeFormat(
    undefined,
    by === "hour" ? { timeStyle: "short" } : { month: "short", day: "numeric" },
  );
  const nameOf = ({ since }: Period): string => names.format(new Date(since));
  const exportButton = (label: string, file: string, kind: Readonly<Record<string, string>>): JSX.Element => {
    const path = withQuery("orders", { ...localCsv, ...kind, ...periodQueryParams(from, to) });
    return <ExportButton label={label} file={`${file}-${from}-${to}.csv`} path={path} />;
  };
  const exportTaxes = exportButton("Export taxes", "taxes", { payments: "true", breakdown: "taxes" });
  const chart = (data: Report, title: string, read: typeof netSales, write = formatInteger): JSX.Element => (
    <BarChartCard title={title} report={data} read={read} write={write} nameOf={nameOf} />
  );
  return (
    <div class="stack">
      <Heading title="Overview">
        {exportButton("Export these orders", "orders", { revenue: "true" })}
        {exportButton("Export payments and refunds", "payments", { payments: "true", breakdown: "parts" })}
      </Heading>
      {may("admin") && <WebhookWarning />}
      <PeriodChooser path="/">
        <WhenLoaded loaded={report}>
          {(data) => (
            <>
              <div class="columns sums" key={from + to}>
                {data.total.netMinor !== undefined &&
                  chart(data, "Net payments", (sums) => sums.netMinor ?? 0, money)}
                {data.total.taxes && chart(data, "Net sales", netSales, money)}
                {chart(data, "Orders", ({ orders }) => orders)}
                {chart(data, "Units", ({ units }) => units)}
              </div>
              <UnpaidLine total={data.total} />
              <p class="muted">
                Net sales are the net payments without tax, so they include shipping and fees. Both count a
                refund on its own day, in {timeZone}, and never change afterwards. A later cancellation or
                return does lower orders, units, best sellers and the export's column “revenue”, which is{" "}
                {money(data.total.revenueMinor)} for goods before discounts.{" "}
                <Link to={withQuery("/orders", { from, to })}>List these orders</Link>
              </p>
              <div class="columns books">
                {data.total.netMinor !== undefined && (
                  <Section title="Payments and refunds on these days">
                    <Receipt rows={periodReceipt(data.total)} />
                  </Section>
                )}
                {data.total.taxes && <TaxTable taxes={data.total.taxes} exportButton={exportTaxes} />}
              </div>
            </>
          )}
        </WhenLoaded>
      </PeriodChooser>
      <div class="columns">
        <Section title="Best sellers">
          <WhenLoaded loaded={report}>
            {({ bestSellers }) => (
              <DataTable<Report["bestSellers"][number]>
                label="Best sellers"
                rows={bestSellers}
                empty="Nothing was sold on these days."
                columns={[
                  ["Item", itemLink],
                  ["Units", ({ units }) => formatInteger(units), "number"],
                  ["Before discounts", ({ revenueMinor }) => money(revenueMinor), "number"],
                ]}
              />
            )}
          </WhenLoaded>
        </Section>
        <Section title="Running low" aside={<Link to="/items?show=low&sort=stock">All that run low</Link>}>
          <WhenLoaded loaded={low}>
            {(rows) => (
              <DataTable<Api["Item"]>
                label="Running low"
                rows={rows}
                empty={`Every item has more than ${lowStockThreshold} units.`}
                columns={[
                  ["Item", itemLink],
                  ["Available", renderAvailableUnits, "number"],
                  ["Held", ({ held }) => formatInteger(held), "number"],
                ]}
              />
            )}
          </WhenLoaded>
        </Section>
      </div>
    </div>
  );
}
