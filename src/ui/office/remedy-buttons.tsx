/** The buttons that carry out the remedies of a purchase whose money needs staff. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { balanceAfterPayment, previewSentence } from "./balance-preview.ts";
import { amountFieldText, type FormValues, noteFromForm, parseAmountField } from "./form-values.ts";
import { DialogButton, Field, NoteField, type PreparedChange } from "./forms.tsx";
import { balanceSentence, type Remedy } from "./money-needs.ts";
import {
  planRemedy,
  proposedPayment,
  type RemedyChoice,
  remedyCaution,
  remedySender,
  reviewPayment,
  type ShownPurchase,
} from "./money-remedies.ts";
import { type Office, type Order, useOffice } from "./office.ts";
import {
  PaidFields,
  PaymentDialog,
  SettleByHandDialog,
  sharedPaymentWarning,
  wayLabels,
} from "./payment.tsx";
import { Link, Receipt } from "./pieces.tsx";
import { refundRows } from "./refund-preview.ts";
import { CorrectDialog, RefundDialog } from "./refunds.tsx";
import { CancelDialog } from "./returns.tsx";
import { Afterwards, readBalanceSentence } from "./review.tsx";
import { ShownOrder } from "./shown-order.tsx";

/** `onRefusal` is called if no request can record what staff have entered. */
type RemedyProps = ShownPurchase & { readonly remedy: Remedy; onRefusal(message: string): void };

/** Returns a function that plans a remedy, or throws why it does not apply. Its result sends the requests, also in a retry. */
function useRemedyPlanner(props: RemedyProps): (choice: RemedyChoice) => PreparedChange["run"] {
  const { request, money } = useOffice();
  return (choice) => {
    const plan = planRemedy(choice, props, money);
    if (plan.kind === "refused") {
      props.onRefusal(plan.message);
      throw new Error(plan.message);
    }
    const send = remedySender(request, props.purchase, plan.requests);
    return () => send().then(() => plan.message);
  };
}

function RecordPaymentDialog(props: RemedyProps): JSX.Element {
  const { remedy, purchase } = props;
  const office = useOffice();
  const { decimals } = office.caller;
  const plan = useRemedyPlanner(props);
  const review = async ({ amount = "", reference, ...values }: FormValues): Promise<PreparedChange> => {
    const paid = values.paid as "provider" | "elsewhere";
    const amountMinor = parseAmountField("payment", amount, decimals);
    const addition = reviewPayment(amountMinor, props, office.money);
    const send = plan({
      kind: "record-payment",
      paid,
      amountMinor,
      ...(reference && { reference }),
      ...noteFromForm(values),
    });
    const sharing = await sharedPaymentWarning(office, reference, remedy.order);
    const balance = sharing ? undefined : balanceAfterPayment(purchase, amountMinor, paid);
    return {
      summary: [
        <Receipt rows={[[`Paid ${wayLabels[paid]}`, amountMinor, "total"]]} />,
        addition && <p>{addition}</p>,
        <Afterwards sentence={previewSentence(balance, office)} />,
        sharing,
      ],
      run: async () => `${await send()} ${await readBalanceSentence(office, remedy.order)}`,
    };
  };
  return (
    <DialogButton label={remedy.label} kind="primary" review={review}>
      <PaidFields ways={["provider", "elsewhere"]} />
      <Field
        label="Amount"
        name="amount"
        required
        value={amountFieldText(proposedPayment(purchase), decimals)}
      />
      <NoteField />
    </DialogButton>
  );
}

function ChargebackDialog(props: RemedyProps): JSX.Element {
  const { caller, money } = useOffice();
  const plan = useRemedyPlanner(props);
  const review = async ({ amount = "", ...values }: FormValues): Promise<PreparedChange> => {
    const amountMinor = parseAmountField("chargeback", amount, caller.decimals);
    return {
      summary: [
        <Receipt rows={[["Paid to the buyer by a chargeback", amountMinor, "total"]]} />,
        <Afterwards sentence="You owe the buyer nothing more." />,
      ],
      run: plan({ kind: "chargeback", amountMinor, ...noteFromForm(values) }),
    };
  };
  return (
    <DialogButton label={props.remedy.label} submit="Record chargeback" review={review}>
      <p>{remedyCaution("chargeback", props.purchase)}</p>
      {props.orders.map(
        ({ number, paidElsewhereMinor }) =>
          !!paidElsewhereMinor && (
            <p key={number} class="failure">
              #{number} already has refunds of {money(paidElsewhereMinor)} that were paid elsewhere. Enter
              only a chargeback that is not among them.
            </p>
          ),
      )}
      <Field
        label="Amount"
        name="amount"
        required
        hint="What the buyer got back, without your provider's fee"
      />
      <NoteField />
    </DialogButton>
  );
}

/** The dialog of a remedy that needs no input. */
function ConfirmDialog(props: RemedyProps & { readonly choice: RemedyChoice }): JSX.Element {
  const plan = useRemedyPlanner(props);
  const { money } = useOffice();
  const { choice, purchase } = props;
  let send: PreparedChange["run"] | undefined;
  const run = (): Promise<string> => {
    send ??= plan(choice);
    return send();
  };
  return (
    <DialogButton label={props.remedy.label} run={run}>
      {choice.kind === "pay-another-way" && (
        <p>
          {balanceSentence(purchase, money)} This records that you pay it in cash or by bank transfer. Pay
          only once it is recorded.
        </p>
      )}
      {choice.kind === "pay-another-way" &&
        purchase.payments?.map(
          ({ order, paid, amountMinor }) =>
            paid === "elsewhere" &&
            amountMinor > 0 && (
              <p key={order}>
                This assumes that the buyer paid {money(amountMinor)} for #{order}. If they paid less, use
                “Edit payment” instead.
              </p>
            ),
        )}
      {choice.kind === "mark-refunded" && <p>{balanceSentence(purchase, money)}</p>}
      <p>{remedyCaution(choice.kind, purchase)}</p>
    </DialogButton>
  );
}

/** Offers the refunds that are most likely wrong: reversed ones with a debt, else those paid elsewhere, else all. */
function renderCorrections(order: Order): ComponentChildren {
  const rows = refundRows(order).filter((row) => !row.reversedAt || row.owedMinor);
  const suspects = [rows.filter((row) => row.owedMinor), rows.filter((row) => row.paidElsewhere)];
  return (suspects.find(({ length }) => length > 0) ?? rows).map((row) => (
    <CorrectDialog key={row.refundId} order={order} row={row} label={`Correct refund ${row.refundId}`} />
  ));
}

function renderRemedy(props: RemedyProps): ComponentChildren {
  const { purchase, orders, remedy } = props;
  const { kind, label } = remedy;
  const order = orders.find(({ number }) => number === remedy.order);
  if (kind === "open-order" || order === undefined)
    return <Link to={`/orders/${remedy.order}`}>{label}</Link>;
  const dialogs: Record<typeof kind, ComponentChildren> = {
    "record-payment": <RecordPaymentDialog {...props} />,
    chargeback: <ChargebackDialog {...props} />,
    "pay-another-way": <ConfirmDialog {...props} choice={{ kind: "pay-another-way" }} />,
    "check-again": <ConfirmDialog {...props} choice={{ kind: "check-again" }} />,
    "mark-refunded": <ConfirmDialog {...props} choice={{ kind: "mark-refunded" }} />,
    "remove-note": <ConfirmDialog {...props} choice={{ kind: "remove-note" }} />,
    settle: <SettleByHandDialog order={order} purchase={purchase} />,
    "edit-payment": <PaymentDialog order={order} purchase={purchase} label={label} />,
    "cancel-order": <CancelDialog order={order} label={`${label} #${order.number}`} />,
    "correct-refund": renderCorrections(order),
    "record-refund": <RefundDialog order={order} label={label} amountMinor={purchase.balance?.amountMinor} />,
  };
  return (
    <ShownOrder key={`${kind} ${order.number}`} order={order}>
      {dialogs[kind]}
    </ShownOrder>
  );
}

/** Why a remedy is refused whatever staff enter. A further payment in cash is the one that is refused least. */
function certainRefusal({ kind }: Remedy, shown: ShownPurchase, money: Office["money"]): string | undefined {
  if (kind !== "record-payment" && kind !== "pay-another-way") return undefined;
  const plan = planRemedy(kind === "record-payment" ? { kind, paid: "elsewhere" } : { kind }, shown, money);
  return plan.kind === "refused" ? plan.message : undefined;
}

/** Settling by hand replaces a remedy that cannot succeed, and is added once one has been refused. */
export function RemedyButtons(props: ShownPurchase & { readonly remedies: readonly Remedy[] }): JSX.Element {
  const { purchase, orders, remedies } = props;
  const { money } = useOffice();
  const refusals = remedies.map((remedy) => certainRefusal(remedy, props, money));
  const [refusal = refusals.find(Boolean), onRefusal] = useState<string>();
  const offered = remedies.filter(({ kind }, i) => !(kind === "settle" ? refusal : refusals[i]));
  return (
    <div class="row">
      {offered.map((remedy) => renderRemedy({ purchase, orders, remedy, onRefusal }))}
      {refusal && orders[0] && <SettleByHandDialog order={orders[0]} purchase={purchase} refusal={refusal} />}
    </div>
  );
}
