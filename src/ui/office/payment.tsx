/** How an order was paid and how its payout ended, with the dialogs in which staff say so. */

import type { JSX } from "preact";
import { Section } from "../shared/parts.tsx";
import { balanceAfterEdit, previewSentence } from "./balance-preview.ts";
import { formatDateTime } from "./days.ts";
import { amountFieldText, type FormValues, noteFromForm, parseAmountField } from "./form-values.ts";
import { DialogButton, Field, NoteField, type PreparedChange } from "./forms.tsx";
import { adviceFor, balanceSentence, unpaidOf, usesProvider } from "./money-needs.ts";
import { chargeOf, checkPaymentAmount, remedyCaution } from "./money-remedies.ts";
import {
  type Api,
  type Office,
  type Order,
  type OrderProps,
  type Reply,
  useOffice,
  withQuery,
} from "./office.ts";
import { DescriptionList, orderLink, Receipt } from "./pieces.tsx";
import { useFormValues } from "./purchase-form.tsx";
import { orderReceipt } from "./receipt.ts";
import { Afterwards, readBalanceSentence } from "./review.tsx";

export type PurchaseProps = OrderProps & { readonly purchase: Api["Purchase"] };
type Payment = NonNullable<Api["Purchase"]["payments"]>[number];

export const wayLabels: Readonly<Record<Payment["paid"], string>> = {
  provider: "through the payment provider",
  elsewhere: "in cash or by bank transfer",
  unpaid: "not yet",
  unstated: "not stated",
};

/** Warns if an order has this payment's id, unless it belongs to the same purchase as the order `own`. */
export async function sharedPaymentWarning(
  { request }: Office,
  typed = "",
  own?: number,
): Promise<JSX.Element | false> {
  if (typed === "") return false;
  const reference = typed.normalize("NFC");
  const related =
    own === undefined ? [] : (await request<Api["Purchase"]>("GET", `orders/${own}/purchase`)).data.orders;
  let before: Reply<unknown>["next"];
  do {
    const { data, next } = await request<readonly Order[]>("GET", withQuery("orders", { reference, before }));
    // The search also finds orders that had this id before a correction.
    const other = data.find(
      (it) => it.type === "buy" && it.reference === reference && !related.includes(it.number),
    );
    if (other)
      return (
        <p class="failure">
          Order #{other.number} already has this payment's id. Check the id, and that you are not entering an
          order twice. While two orders share a payment, no refund is paid out for either.
        </p>
      );
    before = next;
  } while (before !== undefined);
  return false;
}

/** Asks how something was paid, and for the id of a payment through the provider. Without `value`, no way is preselected. */
export function PaidFields(props: {
  readonly ways?: readonly Payment["paid"][];
  readonly value?: Payment["paid"];
  readonly reference?: string | undefined;
  readonly hasId?: boolean;
}): JSX.Element {
  const { ways = ["provider", "elsewhere", "unpaid"], value, reference, hasId = true } = props;
  const { paid = value } = useFormValues();
  const options = ways.map((way) => [way, wayLabels[way]] as const);
  return (
    <>
      <Field
        label="Paid"
        name="paid"
        hint={ways.includes("unpaid") ? "Choose “not yet” until the money has arrived" : ""}
        required
        value={value}
        options={[["", "Choose …"], ...options]}
      />
      {paid === "provider" && hasId && (
        <Field label="Payment's id" name="reference" required value={reference} />
      )}
    </>
  );
}

/**
 * Records how a new order is paid, if `paid` is given, and says who owes what. It never rejects, or staff would place
 * the order again.
 */
export async function stateNewPayment(
  office: Office,
  { number, revision = 0 }: Order,
  paid?: string,
): Promise<string> {
  try {
    if (paid) await office.request("POST", `orders/${number}/payment`, { paid, ifRevision: revision });
  } catch {
    return "How it is paid may not be saved, so check that under “Payment”.";
  }
  return readBalanceSentence(office, number);
}

function AmountPaidField({ payment }: { readonly payment: Payment }): JSX.Element | false {
  const { decimals } = useOffice().caller;
  const { paid = payment.paid } = useFormValues();
  const minor = payment.paid === "unpaid" ? payment.unpaidMinor : payment.amountMinor;
  const value = minor === undefined ? "" : amountFieldText(minor, decimals);
  return (
    paid !== "unpaid" && (
      <Field
        label="Amount"
        name="amount"
        required
        value={value}
        hint="All that the buyer has paid for this order, before refunds"
      />
    )
  );
}

/** Replaces what is recorded about one order's payment. */
export function PaymentDialog({
  order,
  purchase,
  label,
}: PurchaseProps & { readonly label: string }): JSX.Element | false {
  const office = useOffice();
  const { money, request, caller } = office;
  const payment = purchase.payments?.find((each) => each.order === order.number);
  if (payment === undefined) return false;
  const chargedMinor = chargeOf(order);
  const review = async ({ paid, reference, amount, ...values }: FormValues): Promise<PreparedChange> => {
    const amountMinor = amount ? parseAmountField("payment", amount, caller.decimals) : chargedMinor;
    checkPaymentAmount(amountMinor, chargedMinor, money);
    const mayPayOut =
      (!!purchase.payableMinor || chargedMinor < 0) &&
      !purchase.settledByHand &&
      purchase.cardRefunds !== "staff" &&
      (paid === "provider" || (purchase.orders.length > 1 && purchase.references.length > 0));
    const way = paid === "unpaid" ? "Not paid" : `Paid ${wayLabels[paid as Payment["paid"]]}`;
    const sharing = await sharedPaymentWarning(office, reference, order.number);
    const edit = { paid: paid as Payment["paid"], amountMinor, reference };
    return {
      summary: [
        <Receipt rows={[[way, Math.abs(amountMinor), "total"]]} />,
        <Afterwards
          sentence={previewSentence(sharing ? undefined : balanceAfterEdit(purchase, edit), office)}
        />,
        sharing ||
          (mayPayOut && (
            <p class="failure">
              Your payout program may then pay the refunds that are still open. If the buyer got that money in
              another way, first mark it as paid elsewhere.
            </p>
          )),
      ],
      async run() {
        await request("POST", `orders/${order.number}/payment`, {
          paid,
          ...(reference && { reference }),
          ...(amount && amountMinor !== payment.amountMinor && { amountMinor }),
          ...noteFromForm(values),
        });
        return `The payment is saved. ${await readBalanceSentence(office, order.number)}`;
      },
    };
  };
  const title =
    chargedMinor < 0
      ? `How does the buyer get #${order.number}'s difference of ${money(-chargedMinor)}?`
      : `How was #${order.number}'s ${order.exchange ? "difference" : "total"} of ${money(chargedMinor)} paid?`;
  // The provider pays a negative difference by refunding an earlier payment, so that has no id of its own.
  return (
    <DialogButton label={label} title={title} submit="Save" review={review}>
      <PaidFields
        value={payment.paid}
        reference={payment.paid === "provider" ? payment.reference : ""}
        hasId={chargedMinor > 0}
        {...(chargedMinor < 0 && { ways: ["provider", "elsewhere"] })}
      />
      {chargedMinor > 0 && <AmountPaidField payment={payment} />}
      <NoteField />
    </DialogButton>
  );
}

/** `refusal` says why another remedy was refused. It names what to pay, so it is repeated after saving. */
export function SettleByHandDialog(
  props: PurchaseProps & Readonly<{ isQuiet?: boolean; refusal?: string }>,
): JSX.Element {
  const { order, purchase, isQuiet = false, refusal } = props;
  const { version, orders, payout } = purchase;
  const office = useOffice();
  const run = async (values: FormValues): Promise<string> => {
    await office.request("POST", `orders/${order.number}/purchase/settle`, {
      version,
      ...noteFromForm(values),
    });
    return `The money of order #${orders.join(", #")} is settled by hand.${refusal ? ` The advice was: ${refusal}` : ""}`;
  };
  return (
    <DialogButton label="Settle by hand" submit="Settle for good" isQuiet={isQuiet} run={run}>
      {payout?.reason === "transferring" && (
        <p role="alert">
          A transfer is under way, and this does not stop it. Look in your provider's dashboard before you
          pay.
        </p>
      )}
      <p>
        <strong>{refusal ?? balanceSentence(purchase, office.money)}</strong>{" "}
        {remedyCaution("pay-another-way", purchase)}
      </p>
      <p>
        This records that you pay or collect yourself all that is open for #{orders.join(", #")}.{" "}
        <strong>No payout program will ever pay for this purchase</strong>, so you must pay later refunds
        yourself. This cannot be undone.
      </p>
      <p>
        Reports stop counting the purchase as unpaid, and their other figures stay, so first record a refund
        for any money that the buyer keeps. The cash book lists this settlement with its debt, but not what
        you then pay or collect, so enter that in your own books.
      </p>
      <NoteField />
    </DialogButton>
  );
}

function payoutText({ outcome, byHand, at, current }: NonNullable<Api["Purchase"]["payout"]>): string {
  const result = byHand ? "settled by hand" : outcome === "unknown" ? "needs a check" : outcome;
  return `${result}, ${formatDateTime(at)}${current ? "" : ", before the last change"}`;
}

export function PaymentSection({ order, purchase }: PurchaseProps): JSX.Element {
  const office = useOffice();
  const { payments = [], payout } = order.type === "buy" ? purchase : {};
  const isSettled = purchase.balance?.owedBy === "nobody" && purchase.need === undefined;
  const edit = order.type === "buy" && office.may("checkout") && (
    <div class="row">
      {!isSettled && <SettleByHandDialog order={order} purchase={purchase} isQuiet />}
      <PaymentDialog order={order} purchase={purchase} label="Edit payment" />
    </div>
  );
  const ways = payments.map(({ order: number, amountMinor, paid }) => {
    // The balance says whether a difference that nobody has handed over is refunded, owed or set off.
    const isCredit = amountMinor < 0 && paid !== "elsewhere";
    const way =
      isCredit && !usesProvider(purchase)
        ? "credited to the buyer"
        : paid === "unpaid" && unpaidOf(purchase, number) === 0
          ? "no payment is recorded or due"
          : wayLabels[isCredit ? "provider" : paid];
    const text =
      paid === "unpaid" || (paid === "unstated" && amountMinor >= 0)
        ? way
        : `${office.money(amountMinor)}, ${way}`;
    return ["Paid", payments.length === 1 ? text : [orderLink(number), `: ${text}`]] as const;
  });
  return (
    <Section title="Payment" aside={edit}>
      <Receipt rows={orderReceipt(order)} />
      <DescriptionList
        kind="facts"
        pairs={[
          ...ways,
          [
            "Balance",
            order.type === "buy" &&
              !adviceFor(purchase, office.money) &&
              balanceSentence(purchase, office.money),
          ],
          // The balance says what a shortfall means, and every unpaid order has one.
          ["Last check", payout && payout.outcome !== "shortfall" && payoutText(payout)],
        ]}
      />
    </Section>
  );
}
