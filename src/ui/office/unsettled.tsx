/** Shows money that needs staff: as a list of all such purchases, on an order's page, and before an erasure. */

import type { ComponentChildren, JSX } from "preact";
import type { LoadState } from "../shared/market-data.ts";
import { formatDateTime, localCsv, today } from "./days.ts";
import { type FormValues, noteFromForm } from "./form-values.ts";
import { DialogButton, NoteField } from "./forms.tsx";
import { MoneyDialog, type PurchaseProps } from "./money-dialog.tsx";
import { adviceFor, balanceSentence, type Remedy } from "./money-words.ts";
import { type Api, type PagedRows, useApiList, useOffice, withQuery } from "./office.ts";
import { customerLink, DataTable, ExportButton, Heading, orderLink, Pager, WhenLoaded } from "./pieces.tsx";
import { reviewMoney } from "./review.tsx";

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
      <Heading title="Unsettled money">
        <ExportButton
          label="Export unsettled money"
          file={`unsettled-${today()}.csv`}
          path={withQuery("purchases", localCsv)}
        />
      </Heading>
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
                  [
                    "What is open",
                    (purchase) => [
                      balanceSentence(purchase.balance, money),
                      <small>{adviceFor(purchase, money)?.[0]}</small>,
                    ],
                  ],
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

/** The remedies that move no money. */
const decisions = {
  "try-again": {
    label: "Try again",
    route: "purchase/resume",
    effect: "What you owe is then refunded through your provider again, so do not pay it yourself as well.",
    message: "The refund can be tried again.",
  },
  looked: {
    label: "I have looked",
    route: "purchase/resume",
    effect: "This confirms that the list of money is right and complete. What you owe can then be paid.",
    message: "The list of money is confirmed.",
  },
  settle: {
    label: "Settle by hand",
    route: "purchase/settle",
    effect:
      "This gives up all that is owed now, and records no payment. If money changes hands, use “Record money”. To lower your sales by a buyer's debt, record a refund instead.",
    message: "The debt is given up.",
  },
} as const;

function RemedyButton({ remedy, ...props }: PurchaseProps & { readonly remedy: Remedy }): JSX.Element {
  const office = useOffice();
  if (remedy === "record" || remedy === "mark-refunded")
    return <MoneyDialog {...props} isCardRefund={remedy === "mark-refunded"} />;
  const { label, route, effect, message } = decisions[remedy];
  const { version } = props.purchase;
  const review = (values: FormValues) =>
    reviewMoney(office, props.order.number, route, { version, ...noteFromForm(values) }, message);
  return (
    <DialogButton label={label} isQuiet={remedy === "settle"} review={review}>
      <p>{effect}</p>
      <NoteField />
    </DialogButton>
  );
}

/** Says on an order's page who owes what, and what to do about it. */
export function UnsettledMoney(props: PurchaseProps): JSX.Element | undefined {
  const { money, may } = useOffice();
  const { balance, sharedWith } = props.purchase;
  const [sentence, ...remedies] = adviceFor(props.purchase, money) ?? [];
  if (sentence === undefined) return undefined;
  return (
    <section class="card stack unsettled" aria-label="Unsettled money">
      <p>
        <strong>{balanceSentence(balance, money)}</strong> {sentence}
        {sharedWith.length > 0 && [" See ", orderLinks(sharedWith), "."]}
      </p>
      {may("checkout") && remedies.length > 0 && (
        <div class="row">
          {remedies.map((remedy) => (
            <RemedyButton key={remedy} {...props} remedy={remedy} />
          ))}
        </div>
      )}
    </section>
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
                #{purchase.orders.join(", #")}: {balanceSentence(purchase.balance, money)}
              </p>
            ))}
            {next !== undefined && <p>Older orders are not checked.</p>}
          </div>
        )
      }
    </WhenLoaded>
  );
}
