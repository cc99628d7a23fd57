/** Shows money that needs staff: as a list of all such purchases, on an order's page, and before an erasure. */
import type { ComponentChildren, JSX } from "preact";
import { FilterForm } from "./forms.tsx";
import { describeNeed } from "./money-needs.ts";
import { type Api, useApiList, useOffice, withQuery } from "./office.ts";
import { type PurchaseProps, SettleByHandDialog } from "./payment.tsx";
import { DataTable, Heading, orderLink, Pager, WhenLoaded } from "./pieces.tsx";
import { refundRows } from "./refund-preview.ts";
import { CorrectDialog } from "./refunds.tsx";

type Purchase = Api["Purchase"];

const rowsPerPage = 50;
const refreshMs = 30_000;

const orderLinks = (numbers: readonly number[]): ComponentChildren =>
  numbers.map((number, i) => [i > 0 && ", ", orderLink(number)]);

const usePurchasesInNeed = (filter: Parameters<typeof withQuery>[1], everyMs?: number) =>
  useApiList<Purchase>(
    (next) => withQuery("purchases", { ...filter, limit: rowsPerPage, ...(next && { before: next }) }),
    rowsPerPage,
    everyMs,
  );

export function UnsettledScreen(): JSX.Element {
  const { query, money } = useOffice();
  const list = usePurchasesInNeed(
    { unconfirmed: query.get("unconfirmed"), before: query.get("before") },
    refreshMs,
  );
  const options = Object.entries({ "": "known problems", true: "also unconfirmed refunds" });
  return (
    <div class="stack">
      <Heading title="Unsettled money" />
      <div class="card">
        <FilterForm
          path="/unsettled"
          submit="Show"
          fields={[{ label: "List", name: "unconfirmed", options }]}
        />
        <WhenLoaded loaded={list}>
          {({ rows, next }) => (
            <>
              <DataTable
                label="Unsettled money"
                rows={rows.flatMap(({ orders, need, ...facts }) =>
                  need ? { orders, ...describeNeed(need, facts, money) } : [],
                )}
                empty={
                  next === undefined
                    ? "No problem is known. A failed transfer appears here if your payout program reports it."
                    : "None was found so far. The next page searches older orders."
                }
                columns={[
                  ["Orders", ({ orders }) => orderLinks(orders)],
                  ["What to do", ({ problem, remedy }) => [problem, <small>{remedy}</small>]],
                ]}
              />
              <Pager path="/unsettled" cursor="before" next={next} />
            </>
          )}
        </WhenLoaded>
      </div>
    </div>
  );
}

/** Also shows what a program that records no outcomes has noted in the metadata key `payout`. */
export function UnsettledMoney({ order, purchase }: PurchaseProps): JSX.Element | false {
  const { money } = useOffice();
  const { need, sharedWith = [], settledByHand } = purchase;
  const texts = need && describeNeed(need, purchase, money);
  const note = !settledByHand?.current && order.payoutNote;
  const isShared = sharedWith.length > 0 && !settledByHand;
  const reversed = refundRows(order).filter((row) => row.owedMinor);
  return (
    !!(texts || note || isShared) && (
      <section class="card stack unsettled" aria-label="Unsettled money">
        {note && (
          <p>
            <strong>Check the payout.</strong> {note}
          </p>
        )}
        {texts && (
          <p>
            <strong>{texts.problem}</strong> {texts.remedy}
          </p>
        )}
        {isShared && (
          <p>
            The same payment's id is on {orderLinks(sharedWith)}. No refund is paid out until that is
            corrected. If that order is not found, a restore has dropped it: look it up in dropped-orders.csv,
            and save “Edit payment” here, even with the same id.
          </p>
        )}
        <div class="row">
          {reversed.map((row) => (
            <CorrectDialog
              key={row.refundId}
              order={order}
              row={row}
              label={`Settle refund ${row.refundId}`}
            />
          ))}
          <SettleByHandDialog order={order} purchase={purchase} />
        </div>
      </section>
    )
  );
}

export function UnsettledWarning(
  filter: { readonly customer: string } | { readonly order: string },
): JSX.Element {
  const { money } = useOffice();
  return (
    <WhenLoaded loaded={usePurchasesInNeed({ ...filter, unconfirmed: "true" })}>
      {({ rows, next }) =>
        (rows.length > 0 || next !== undefined) && (
          <div class="card stack unsettled" role="alert">
            <strong>Settle the money first. Without the payments' ids, no program can pay it out.</strong>
            {rows.map(({ orders, need, ...facts }) => (
              <p>
                #{orders.join(", #")}: {need && describeNeed(need, facts, money).problem}
              </p>
            ))}
            {next !== undefined && <p>Older orders are not checked.</p>}
          </div>
        )
      }
    </WhenLoaded>
  );
}
