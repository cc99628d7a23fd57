/**
 * `GET /reports/sales`. The front-end converts the requested days into time ranges, and a follower sums the orders in
 * each.
 */

import { quarterHourMs } from "../../../lib/iso-time.ts";
import { marketNow } from "../../../lib/market-clock.ts";
import { addCash, type CashTotals, zeroCashTotals } from "../../../market/revenue/cash-totals.ts";
import { addExact, type ExactSum } from "../../../market/revenue/exact-sum.ts";
import {
  type PeriodBounds,
  type RevenueReport,
  revenueReport,
} from "../../../market/revenue/revenue-report.ts";
import { addTotals, type RevenueTotals, zeroRevenueTotals } from "../../../market/revenue/revenue-sums.ts";
import {
  addTaxTotals,
  type ReportedTax,
  type TaxTotals,
  totalsByPeriod,
  zeroTaxTotals,
} from "../../../market/revenue/tax-totals.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { failureResponder } from "../../http/handler-failure.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import { failReadWith, uncachedHeaders, withLinearizableFreshness } from "../../http/reads/read-services.ts";
import {
  addPositionHeader,
  rejectRequest,
  respondData,
  respondProblem,
} from "../../http/request/http-context.ts";
import { listLimits } from "../../http/request/limits.ts";
import { problem, tooManyListRequests } from "../../http/request/problem.ts";
import type { Call } from "../../http/route.ts";
import type { ValuesOf } from "../../http/schemas/reader.ts";
import { type reportQuery, requestedPeriods } from "./report-query.ts";
import { readUnpaidTotals, type UnpaidTotals } from "./unpaid-totals.ts";

const reportUnavailableProblem = problem(
  "unavailable",
  "No replica could make the report in time. The replicas may be busy with a sale. After an upgrade or a restore, they first sum the earlier orders, which may take some minutes. Try again shortly.",
);

const unpaidUnavailableProblem = problem(
  "unavailable",
  "The unpaid orders of these days could not be added up in time. Try again, choose a shorter period, or leave out unpaid=true.",
);

type ReportCall = Call<undefined, ValuesOf<typeof reportQuery>>;

export class RevenueReports {
  #activeReportCount = 0;

  read(call: ReportCall): void {
    const { http, query } = call;
    if (this.#activeReportCount >= listLimits.reports) return respondProblem(http, tooManyListRequests);
    const bounds = requestedPeriods(query, marketNow());
    if ("status" in bounds) return rejectRequest(http, bounds);
    this.#activeReportCount++;
    return void answerReport(call, bounds)
      .catch(failureResponder(call, unpaidUnavailableProblem))
      .finally(() => this.#activeReportCount--);
  }
}

async function answerReport({ context, http, query }: ReportCall, bounds: PeriodBounds): Promise<void> {
  const report = await new Promise<RevenueReport | undefined>((resolve) =>
    askForReport(context, bounds, resolve),
  );
  if (report === undefined) return failReadWith(http, reportUnavailableProblem);
  const unpaid = query.unpaid ? await readUnpaidTotals(context, bounds) : undefined;
  const headers = addPositionHeader(uncachedHeaders(context, http, false), report.position);
  return respondData(http, renderReport(context.renderer.currency, bounds, report, unpaid), headers);
}

/** Calls `answer` once, and without a report if no replica makes it in time. */
function askForReport(
  context: Call["context"],
  bounds: PeriodBounds,
  answer: (report?: RevenueReport) => void,
): void {
  withLinearizableFreshness(context, (freshness) => {
    if (freshness === undefined) return answer();
    const withinMs = requestTimeouts.readDeadlineMs;
    const asked = {
      kind: "sales-report",
      bounds,
      withinMs,
      withCash: true,
      withTaxes: true,
      withTaxable: true,
    } as const;
    return context.replicas.askList(asked, freshness, context.now() + withinMs, (found) =>
      answer(found.kind === "rows" ? tryReadRows(found.rows, revenueReport)?.[0] : undefined),
    );
  });
}

/**
 * Computes the amounts that buyers paid and were refunded. Revenue excludes returned goods, so their value is added
 * back to get the amount paid.
 */
function renderPayments(
  { revenueMinor, returnedMinor }: RevenueTotals,
  { exchangedMinor, ...cash }: CashTotals,
) {
  const { discountMinor, shippingMinor, feeMinor, taxMinor } = cash;
  const paidMinor = [
    revenueMinor,
    returnedMinor,
    discountMinor,
    shippingMinor,
    feeMinor,
    taxMinor,
    -exchangedMinor,
  ].reduce(addExact);
  const refundedMinor = addExact(cash.refundedMinor, -exchangedMinor);
  return { ...cash, paidMinor, refundedMinor, netMinor: addExact(paidMinor, -refundedMinor) };
}

function withNet(collectedMinor: ExactSum, refundedMinor: ExactSum): object {
  return { collectedMinor, refundedMinor, netMinor: addExact(collectedMinor, -refundedMinor) };
}

function renderTax({ label, included, other, taxable }: ReportedTax, totals: TaxTotals): object {
  const { collectedMinor, refundedMinor, taxableCollectedMinor, taxableRefundedMinor, undetermined } = totals;
  return {
    label,
    included,
    other,
    ...withNet(collectedMinor, refundedMinor),
    taxable: taxable && { ...withNet(taxableCollectedMinor, taxableRefundedMinor), undetermined },
  };
}

/**
 * Renders the report as JSON. A sum beyond 2^53 is rounded to the nearest double, as most JSON parsers would do anyway.
 */
function renderReport(
  currency: string,
  bounds: PeriodBounds,
  { periods, bestSellers, cash, taxes }: RevenueReport,
  unpaid: UnpaidTotals | undefined,
): string {
  const times = bounds.map((quarter) => new Date(quarter * quarterHourMs).toISOString());
  const total = zeroRevenueTotals();
  for (const period of periods) addTotals(total, period);
  const totalCash = zeroCashTotals();
  for (const period of cash ?? []) addCash(totalCash, period);
  const totalTaxes = taxes?.map((tax) =>
    renderTax(tax, totalsByPeriod(tax).reduce(addTaxTotals, zeroTaxTotals)),
  );
  const periodTaxes = periods.map((): object[] => []);
  for (const tax of taxes ?? [])
    for (const totals of totalsByPeriod(tax)) periodTaxes[totals.period]?.push(renderTax(tax, totals));
  const shown = {
    currency,
    since: times[0],
    until: times.at(-1),
    total: { ...total, ...(cash && renderPayments(total, totalCash)), taxes: totalTaxes, ...unpaid?.total },
    periods: periods.map((period, i) => ({
      since: times[i],
      revenueMinor: period.revenueMinor,
      orders: period.orders,
      units: period.units,
      ...(cash?.[i] && renderPayments(period, cash[i])),
      taxes: taxes && periodTaxes[i],
      ...unpaid?.periods[i],
    })),
    bestSellers,
  };
  return JSON.stringify(shown, (_, value: unknown) => (typeof value === "bigint" ? Number(value) : value));
}
