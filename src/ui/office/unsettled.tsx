/** Shows money that needs staff: as a list of all such purchases, on an order's page, and before an erasure. */
import type { ComponentChildren, JSX } from "preact";
import type { LoadState } from "../shared/market-data.ts";
import { formatDateTime } from "./days.ts";
import { adviceFor } from "./money-needs.ts";
import { type Api, type Order, type PagedRows, useApiList, useOffice, withQuery } from "./office.ts";
import { customerLink, DataTable, Heading, orderLink, Pager, WhenLoaded } from "./pieces.tsx";
import { RemedyButtons } from "./remedy-buttons.tsx";

type Purchase = Api["Purchase"];

const rowsPerPage = 50;
const refreshMs = 30_000;

const orderLinks = (numbers: readonly number[]): ComponentChildren =>
  numbers.map((number, i) => [i > 0 && ", ", orderLink(number)]);

const usePurchasesInNeed = (
  filter: Parameters<typeof withQuery>[1],
  everyMs?: number,
): LoadState<PagedRows<Purchase>> =>
  useApiList<Purchase>(
    (next) =>
      withQuery("purchases", {
        ...filter,
        limit: rowsPerPage,
        ...(next && { before: next }),
      }),
    rowsPerPage,
    everyMs,
    // An unfinished search must not look as if nothing were due.
    Number.POSITIVE_INFINITY,
  );

export function UnsettledScreen(): JSX.Element {
  const { query, money } = useOffice();
  const list = usePurchasesInNeed({ before: query.get("before") }, refreshMs);
  return (
    <div class="stack">
      <Heading title="Unsettled money" />
      <div class="card">
        <WhenLoaded loaded={list}>
          {({ rows, next }) => (
            <>
              <DataTable
                label="Unsettled money"
                rows={rows}
                empty="No refund is due, and no problem is known."
                columns={[
                  ["Orders", ({ orders }) => orderLinks(orders)],
                  ["Customer", ({ customer, debtor = customer }) => customerLink(debtor)],
                  ["Placed", ({ placedAt }) => placedAt && formatDateTime(placedAt)],
                  ["What is open", (purchase) => adviceFor(purchase, money)?.sentence],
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

/** One sentence and its remedies. `orders` are all orders of the purchase, and the page shows `shownOrder`. */
export function UnsettledMoney(props: {
  readonly purchase: Purchase;
  readonly orders: readonly Order[];
  readonly shownOrder: number;
}): JSX.Element | undefined {
  const { money, may } = useOffice();
  const advice = adviceFor(props.purchase, money, props.orders);
  // The page's heading already has the button that cancels its own order.
  const remedies = (advice?.remedies ?? []).filter(
    ({ kind, order }) => kind !== "cancel-order" || order !== props.shownOrder,
  );
  return (
    advice && (
      <section class="card stack unsettled" aria-label="Unsettled money">
        <p>
          <strong>{advice.sentence}</strong>
        </p>
        {may("checkout") && remedies.length > 0 && <RemedyButtons {...props} remedies={remedies} />}
      </section>
    )
  );
}

export function UnsettledWarning(
  filter: { readonly customer: string } | { readonly order: string },
): JSX.Element {
  const { money } = useOffice();
  return (
    <WhenLoaded loaded={usePurchasesInNeed(filter)}>
      {({ rows, next }) =>
        rows.length > 0 && (
          <div class="card stack unsettled" role="alert">
            <strong>Settle the money first. The buyer's name and the payments' ids are erased too.</strong>
            {rows.map((purchase) => (
              <p>
                #{purchase.orders.join(", #")}: {adviceFor(purchase, money)?.sentence}
              </p>
            ))}
            {next !== undefined && <p>Older orders are not checked.</p>}
          </div>
        )
      }
    </WhenLoaded>
  );
}
