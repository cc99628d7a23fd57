/** `GET /reports/cash-book`: the money that bypassed the payment provider, as a list and as an export. */

import { debtors } from "../../../market/money/book/balance.ts";
import { bookedMethods } from "../../../market/tables/book-change.ts";
import { respondCollectedPage, type SearchStep } from "../../http/collected-page.ts";
import { csvStyleParameters, withExport } from "../../http/exported.ts";
import { type Cell, type CsvStyle, csvLineFormatter } from "../../http/exports/csv-table.ts";
import type { TableTextGenerator } from "../../http/exports/export-table.ts";
import type { Period, TableReads } from "../../http/exports/table-reads.ts";
import { periodParameters, resolvePeriod } from "../../http/period.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { rejectRequest } from "../../http/request/http-context.ts";
import { route } from "../../http/route.ts";
import { actorReply } from "../../http/schemas/actor-reply.ts";
import { describe } from "../../http/schemas/reader.ts";
import {
  integer,
  namedSchema,
  page,
  reply,
  string,
  stringEnum,
  timestamp,
} from "../../http/schemas/replies.ts";
import { limit, parameter, queryInteger } from "../../http/schemas/url.ts";
import { type CashBookRow, cashRowKinds, readCashBook } from "./read-cash-book.ts";

const rowReply = namedSchema(
  "CashBookRow",
  reply(
    {
      position: describe("The log position of the change.", integer),
      at: describe(
        "When the change was entered. Bazaar does not know when the money itself moved.",
        timestamp,
      ),
      kind: describe(
        "A `settlement` is a settlement by hand, which does not say how the money went. The other kinds are movements of money.",
        stringEnum(...cashRowKinds),
      ),
      order: describe("The order's number. A settlement names the first order of its purchase.", integer),
    },
    {
      customer: describe("The order's customer, unless they were erased.", string),
      amountMinor: describe(
        "What the shop received, or, if negative, paid out. It is the sum of the next four fields, so it is 0 for a corrected method. A settlement has no amount.",
        integer,
      ),
      cashMinor: describe("The change of the money in the till.", integer),
      bankMinor: describe("The change of the money in the bank account.", integer),
      chargebackMinor: describe("The change by chargebacks.", integer),
      unspecifiedMinor: describe("The change of the money for which no request has named a method.", integer),
      reference: describe(
        "The movement's reference, or else the refund's, such as a bank transfer's id.",
        string,
      ),
      settled: describe(
        "The debt that a settlement has written off. Only those of release 2.0 and earlier ones can be `unknown`, or have `providerRefundsMinor`.",
        reply(
          { owedBy: stringEnum(...debtors, "unknown") },
          { amountMinor: integer, providerRefundsMinor: integer },
        ),
      ),
      by: actorReply,
      note: describe("The note that was sent with the change.", string),
    },
  ),
);

const listQuery = {
  ...periodParameters,
  after: parameter(
    "Only rows after this log position. The URL in the reply's `Link` header sets it for the next page.",
    queryInteger(0),
  ),
  limit,
};

async function* searchCashBook(
  reads: TableReads,
  period: Period,
  after: number | undefined,
): AsyncGenerator<SearchStep, void> {
  // A command has at most one row, so a page can end at any row's position.
  for await (const { rows, next } of readCashBook(reads, period, after))
    yield { found: rows.map((row) => ({ row, cursor: row.position })), next };
}

const amountCell = (minor: number | undefined): Cell => (minor === undefined ? undefined : { minor });

const csvColumns: Readonly<Record<string, (row: CashBookRow, currency: string) => Cell>> = {
  at: ({ at }) => at,
  kind: ({ kind }) => kind,
  order_number: ({ order }) => order,
  customer: ({ customer }) => customer,
  amount: ({ amountMinor }) => amountCell(amountMinor),
  currency: (_, currency) => currency,
  reference: ({ reference }) => reference,
  settled_owed_by: ({ settled }) => settled?.owedBy,
  settled_debt: ({ settled }) => amountCell(settled?.amountMinor),
  settled_provider_refunds: ({ settled }) => amountCell(settled?.providerRefundsMinor),
  key: ({ by }) => by?.key,
  key_id: ({ by }) => by?.keyId,
  note: ({ note }) => note,
  position: ({ position }) => position,
  ...Object.fromEntries(
    bookedMethods.map((method) => [method, (row: CashBookRow) => amountCell(row[`${method}Minor`])]),
  ),
};

async function* exportCashBook(
  ...[reads, { digits, currency }, options]: Parameters<TableTextGenerator<Period & CsvStyle>>
): AsyncGenerator<string, void> {
  const formatCsvLine = csvLineFormatter(digits, options);
  const format = (row: CashBookRow): string =>
    options.format === "csv"
      ? formatCsvLine(Object.values(csvColumns).map((cell) => cell(row, currency)))
      : `${JSON.stringify(row)}\n`;
  if (options.format === "csv") yield formatCsvLine(Object.keys(csvColumns));
  for await (const { rows } of readCashBook(reads, options)) yield rows.map(format).join("");
}

export const cashBookRoute = withExport(
  route("GET /reports/cash-book", {
    summary:
      "List the payments, refunds and corrections that bypassed the payment provider, such as cash and bank transfers, in the order in which they were entered. Each settlement by hand is listed too, with the debt that it ended.",
    allow: allowOperators("read"),
    query: listQuery,
    reply: page(rowReply),
    handle(call) {
      const period = resolvePeriod(call.query);
      if ("status" in period) return rejectRequest(call.http, period);
      return respondCollectedPage(call, "after", (reads) =>
        searchCashBook(reads, period.value, call.query.after),
      );
    },
  }),
  { ...periodParameters, ...csvStyleParameters },
  exportCashBook,
);
