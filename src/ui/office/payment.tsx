/** How an order was paid and how its payout ended, with the dialogs in which staff say so. */

import type { JSX } from "preact";
import { Section } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import {
  amountFieldText,
  type FormValues,
  movementFromForm,
  noteFromForm,
  parseAmountField,
} from "./form-values.ts";
import { DialogButton, Field, NoteField, type PreparedChange } from "./forms.tsx";
import { adviceFor, balanceSentence, unpaidOf, usesProvider } from "./money-needs.ts";
import { chargeOf, methodLabels } from "./money-remedies.ts";
import {
  FormerMethodField,
  type LoadedPurchase,
  MovementDialog,
  MovementReferenceField,
  type PurchaseProps,
  toChoose,
} from "./movement-dialog.tsx";
import { type Api, type Office, type Order, type Reply, useOffice, withQuery } from "./office.ts";
import { DescriptionList, orderLink, Receipt } from "./pieces.tsx";
import { useFormValues } from "./purchase-form.tsx";
import { orderReceipt } from "./receipt.ts";
import { checkFormerMethod } from "./record-money.ts";
import { Afterwards, checkHandOver, readBalanceSentence } from "./review.tsx";

type Payment = NonNullable<Api["Purchase"]["payments"]>[number];

/** The API's ways to pay, and the methods by which forms say `elsewhere`. */
export const wayLabels = {
  provider: "through the payment provider",
  cash: methodLabels.cash,
  bank: methodLabels.bank,
  elsewhere: "in cash or by bank transfer",
  unpaid: "not yet",
  unstated: "not stated",
} as const;
type Way = keyof typeof wayLabels;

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
  readonly ways?: readonly Way[];
  readonly value?: Way | undefined;
  readonly reference?: string | undefined;
  readonly hasId?: boolean;
}): JSX.Element {
  const { ways = ["provider", "cash", "bank", "unpaid"], value, reference, hasId = true } = props;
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
        options={[toChoose, ...options]}
      />
      {paid === "provider" && hasId && (
        <Field label="Payment's id" name="reference" required value={reference} />
      )}
      <MovementReferenceField method={paid} />
    </>
  );
}

/** What another statement takes out of the cash book. Movements stay. */
const statedElsewhere = ({ paid, amountMinor, movedMinor = 0 }: Payment): number =>
  paid === "elsewhere" ? Math.abs(amountMinor - movedMinor) : 0;

function CardAmountField({ payment }: { readonly payment: Payment }): JSX.Element | false {
  const { decimals } = useOffice().caller;
  const { paid = payment.paid } = useFormValues();
  const isOpen = payment.paid === "unpaid" || payment.movedMinor !== undefined;
  const minor = isOpen ? payment.unpaidMinor : payment.amountMinor;
  return (
    paid === "provider" && (
      <Field
        label="Amount"
        name="amount"
        required
        value={minor && amountFieldText(minor, decimals)}
        hint="What this payment has paid of this order, before refunds. An order has one such payment."
      />
    )
  );
}

/** Replaces what is stated about one order's payment. Movements are not affected. */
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
  const review = async (values: FormValues): Promise<PreparedChange> => {
    const { reference, amount } = values;
    const way = values.paid as Way;
    const paid = way === "cash" || way === "bank" ? "elsewhere" : way;
    const amountMinor = amount ? parseAmountField("payment", amount, caller.decimals) : chargedMinor;
    const path = `orders/${order.number}/payment`;
    const body = {
      paid,
      ...(reference && { reference }),
      // Without an amount, the market would keep the one that was stated before.
      ...(paid !== "unpaid" &&
        chargedMinor > 0 &&
        [amountMinor, payment.amountMinor].some((minor) => minor !== chargedMinor) && { amountMinor }),
      ...movementFromForm(values.method ?? way, values),
      ...noteFromForm(values),
    };
    await checkFormerMethod(office, order, Math.sign(chargedMinor) * statedElsewhere(payment), values.method);
    const { data: after } = await request<Order>("POST", `${path}?dryRun=true`, body);
    if (paid === "elsewhere" && chargedMinor < 0) checkHandOver(after.balance, money);
    const sharing = await sharedPaymentWarning(office, reference, order.number);
    const mayPayOut = !!after.balance?.providerRefundsMinor && purchase.cardRefunds !== "staff";
    const warnings = [
      payment.paid === "provider" &&
        payment.reference &&
        payment.reference !== reference &&
        chargedMinor > 0 &&
        `This replaces the payment “${payment.reference}”. It does not add to it.`,
      statedElsewhere(payment) > 0 &&
        `This takes the ${money(statedElsewhere(payment))} that were entered as paid out of the cash book. If they did change hands, enter them again with “Record money”.`,
      mayPayOut &&
        !sharing &&
        "Your payout program may then pay the refunds that are still open. If the buyer got that money in another way, first press “Correct” beside the refund.",
    ];
    return {
      summary: [
        <Receipt
          rows={[[paid === "unpaid" ? "Not paid" : `Paid ${wayLabels[way]}`, Math.abs(amountMinor), "total"]]}
        />,
        sharing || (
          <Afterwards
            sentence={balanceSentence(
              {
                ...purchase,
                payments: purchase.payments?.filter((each) => each !== payment),
                balance: after.balance,
              },
              money,
            )}
          />
        ),
        warnings.map((text) => text && <p class="failure">{text}</p>),
      ],
      async run() {
        await request("POST", path, body);
        return `The payment is saved. ${await readBalanceSentence(office, order.number)}`;
      },
    };
  };
  const hasOnlyMovements = payment.movedMinor !== undefined && statedElsewhere(payment) === 0;
  // Further cash for an order that has some is a movement, and “not yet” would take no movement back.
  const ways: readonly Way[] = [
    "provider",
    ...(payment.paid === "elsewhere" ? [] : (["cash", "bank"] as const)),
    ...(chargedMinor < 0 || hasOnlyMovements ? [] : (["unpaid"] as const)),
  ];
  const title =
    chargedMinor < 0
      ? `How does the buyer get #${order.number}'s difference of ${money(-chargedMinor)}?`
      : `How was #${order.number}'s ${order.exchange ? "difference" : "total"} of ${money(chargedMinor)} paid?`;
  // The provider pays a negative difference by refunding an earlier payment, so that has no id of its own.
  return (
    <DialogButton label={label} title={title} submit="Save" review={review}>
      {!!purchase.movedMinor && (
        <p>
          What was entered under “Record money” stays, {money(purchase.movedMinor)} in all. If that was a
          mistake, take it back there.
        </p>
      )}
      <PaidFields
        value={ways.find((way) => way === payment.paid)}
        reference={payment.paid === "provider" ? payment.reference : ""}
        hasId={chargedMinor > 0}
        ways={ways}
      />
      {chargedMinor > 0 && <CardAmountField payment={payment} />}
      {statedElsewhere(payment) > 0 && <FormerMethodField name="method" />}
      <NoteField />
    </DialogButton>
  );
}

export function SettleByHandDialog(props: PurchaseProps & { readonly isQuiet?: boolean }): JSX.Element {
  const { order, purchase, isQuiet = false } = props;
  const { version, orders, payout } = purchase;
  const office = useOffice();
  const run = async (values: FormValues): Promise<string> => {
    await office.request("POST", `orders/${order.number}/purchase/settle`, {
      version,
      ...noteFromForm(values),
    });
    return `The money of order #${orders.join(", #")} is settled by hand.`;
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
        <strong>{balanceSentence(purchase, office.money)}</strong>
      </p>
      <p>
        This gives up all that is open for #{orders.join(", #")}, and records no money. If money changes
        hands, use “Record money”. <strong>No payout program will ever pay for this purchase</strong>, so you
        must pay later refunds yourself. This cannot be undone.
      </p>
      <p>
        Reports stop counting the purchase as unpaid, and their other figures stay. To lower your sales by a
        debt, record a refund instead.
      </p>
      <NoteField />
    </DialogButton>
  );
}

function payoutText({ outcome, byHand, at, current }: NonNullable<Api["Purchase"]["payout"]>): string {
  const result = byHand ? "settled by hand" : outcome === "unknown" ? "needs a check" : outcome;
  return `${result}, ${formatDateTime(at)}${current ? "" : ", before the last change"}`;
}

export function PaymentSection({ order, purchase, orders }: LoadedPurchase): JSX.Element {
  const office = useOffice();
  const { payments = [], payout } = order.type === "buy" ? purchase : {};
  const isSettled = purchase.balance?.owedBy === "nobody" && purchase.need === undefined;
  const advice = adviceFor(purchase, office.money);
  const edit = order.type === "buy" && office.may("checkout") && (
    <div class="row">
      {!isSettled && <SettleByHandDialog order={order} purchase={purchase} isQuiet />}
      {!advice?.remedies.some(({ kind }) => kind === "record-money") && (
        <MovementDialog order={order} purchase={purchase} orders={orders} isQuiet />
      )}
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
          ["Recorded money", !!purchase.movedMinor && `${office.money(purchase.movedMinor)} in all`],
          ["Balance", order.type === "buy" && !advice && balanceSentence(purchase, office.money)],
          // The balance says what a shortfall means, and every unpaid order has one.
          ["Last check", payout && payout.outcome !== "shortfall" && payoutText(payout)],
        ]}
      />
    </Section>
  );
}
