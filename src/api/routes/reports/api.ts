/** The HTTP routes for the sales report and the cash book. */

import { featureApi } from "../../http/feature-api.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { route } from "../../http/route.ts";
import { describe, optional } from "../../http/schemas/reader.ts";
import {
  array,
  boolean,
  data,
  integer,
  namedSchema,
  reply,
  string,
  timestamp,
} from "../../http/schemas/replies.ts";
import { cashBookRoute } from "./cash-book-route.ts";
import { reportQuery } from "./report-query.ts";
import { RevenueReports } from "./revenue-reports.ts";

const salesFields = { revenueMinor: integer, orders: integer, units: integer };

const taxAmounts = { collectedMinor: integer, refundedMinor: integer, netMinor: integer };
const undetermined = describe(
  "The number of payments and refunds that `taxable` leaves out, because Bazaar cannot tell on what amount their tax was charged (docs/office/reports.md#taxable-amounts).",
  integer,
);

const taxSchema = reply(
  { included: boolean, ...taxAmounts },
  {
    label: string,
    other: describe(
      "If there are more than 100 different taxes, the 100 largest are listed, and one more element with `other: true` sums the rest.",
      boolean,
    ),
    taxable: describe(
      "The amounts on which this tax was charged. They exclude the tax itself, so a sale of 10.00 plus 1.90 of tax counts as 10.00.",
      reply({ ...taxAmounts, undetermined }),
    ),
  },
);

const optionalAmount = (meaning: string) => optional(describe(meaning, integer));
const paymentFields = {
  discountMinor: optionalAmount("Discounts, as a negative amount."),
  shippingMinor: optionalAmount("Charges for shipping."),
  feeMinor: optionalAmount("Fees."),
  taxMinor: optionalAmount(
    "Tax that was added to the prices, before refunds. It does not include `includedTaxMinor`.",
  ),
  includedTaxMinor: optionalAmount("Tax that the prices contain, before refunds."),
  paidMinor: optionalAmount(
    "Payments for this period's orders. For an exchange, only the price difference counts.",
  ),
  refundedMinor: optionalAmount("Refunds in this period, for orders of any date, minus reversals."),
  netMinor: optionalAmount("Payments minus refunds."),
  taxes: optional(describe("Each tax that was collected or refunded in this period.", array(taxSchema))),
  unpaidMinor: optionalAmount(
    "The amount that buyers still owe today for this period's orders. Request the report with `unpaid=true` to get this field.",
  ),
  unpaidUnknown: optional(
    describe(
      "The number of orders for which Bazaar cannot tell how much the buyer still owes. `unpaidMinor` leaves these orders out. Both fields need the query parameter `unpaid=true`.",
      integer,
    ),
  ),
};

const salesReportSchema = reply({
  currency: string,
  since: timestamp,
  until: timestamp,
  total: reply({ ...salesFields, returnedMinor: integer, returnedUnits: integer, ...paymentFields }),
  periods: array(reply({ since: timestamp, ...salesFields, ...paymentFields })),
  bestSellers: array(reply({ id: integer, name: string, units: integer, revenueMinor: integer })),
});

export const api = featureApi({
  start: () => ({ reports: new RevenueReports() }),
  routes: [
    route("GET /reports/sales", {
      summary:
        "Get the revenue, orders and units for each day or hour of a period, which begins and ends today by default, and the ten items with the most revenue. The report counts orders of type `buy`. If Monday's order is returned or cancelled on Friday, Monday's revenue falls. The report shows payments and refunds separately from revenue: that order's payment still counts for Monday, and its refund for Friday.",
      allow: allowOperators("read"),
      query: reportQuery,
      reply: data(namedSchema("SalesReport", salesReportSchema)),
      handle: (call, { reports }: { readonly reports: RevenueReports }) => reports.read(call),
    }),
    cashBookRoute,
  ],
});
