/** The dialog that adds to a purchase's money, and the fields that it shares with other dialogs. */
import type { JSX } from "preact";
import {
  amountFieldText,
  type FormValues,
  movementFromForm,
  noteFromForm,
  parseAmountField,
} from "./form-values.ts";
import { DialogButton, Field, NoteField, type PreparedChange } from "./forms.tsx";
import { assumedPayment, handLabels, type Movement, methodLabels } from "./money-words.ts";
import { type Api, type OrderProps, useOffice } from "./office.ts";
import { useFormValues } from "./order-form.tsx";
import { reviewMoney } from "./review.tsx";

export type PurchaseProps = OrderProps & { readonly purchase: Api["Purchase"] };

export const toChoose = ["", "Choose …"] as const;

/** The ways in which a whole order is paid. */
export const wayLabels = {
  provider: methodLabels.provider,
  cash: handLabels.cash,
  bank: handLabels.bank,
  unpaid: "not yet",
} as const;

export const MovementReferenceField = (props: {
  readonly method: string | undefined;
  readonly value?: string | undefined;
}): JSX.Element | false =>
  (props.method === "bank" || props.method === "chargeback") && (
    <Field
      label={props.method === "bank" ? "Bank's reference" : "Dispute's id"}
      name="movementReference"
      value={props.value}
    />
  );

/** Asks how an order was paid. No way is preselected. */
export function PaidFields({ ways = wayLabels }: { readonly ways?: Record<string, string> }): JSX.Element {
  const { paid } = useFormValues();
  const hint = "Choose “not yet” until all the money has arrived";
  return (
    <>
      <Field label="Paid" name="paid" hint={hint} required options={[toChoose, ...Object.entries(ways)]} />
      {paid === "provider" && <Field label="Payment's id" name="reference" required />}
      <MovementReferenceField method={paid} />
    </>
  );
}

/** What the fields of a movement show at first. */
export type Proposal = Readonly<{
  direction: "in" | "out" | "";
  method?: string;
  amountMinor?: number | undefined;
  reference?: string | undefined;
}>;

export function MovementFields(props: Readonly<{ proposal: Proposal; isUnchecked?: boolean }>): JSX.Element {
  const { proposal, isUnchecked } = props;
  const { decimals } = useOffice().caller;
  const { direction = proposal.direction, method = proposal.method } = useFormValues();
  const isCardRefund = direction === "out" && method === "provider";
  // Staff type what they have refunded, because only they have seen it.
  const minor = direction === proposal.direction && !isCardRefund ? proposal.amountMinor : undefined;
  const directions = Object.entries({ in: "comes in", out: "goes out" });
  const methods = Object.entries({ ...handLabels, provider: methodLabels.provider });
  return (
    <>
      <Field
        label="Money"
        name="direction"
        required
        value={proposal.direction}
        options={[toChoose, ...directions]}
      />
      <Field label="Method" name="method" required value={proposal.method} options={[toChoose, ...methods]} />
      <Field
        key={minor}
        label={isCardRefund ? "Amount that you refunded" : "Amount"}
        name="amount"
        required
        value={minor && amountFieldText(minor, decimals)}
        hint={method === "chargeback" ? "What the buyer got back, without your provider's fee" : ""}
      />
      {method === "provider" && !isCardRefund && (
        <Field label="Payment's id" name="movementReference" required value={proposal.reference} />
      )}
      <MovementReferenceField method={method} value={proposal.reference} />
      {(direction === "in" || isCardRefund) && (
        <Field label="This is more than was owed" name="overpaid" type="checkbox" />
      )}
      {isUnchecked && direction === "out" && !isCardRefund && (
        <Field label="The buyer already has this money" name="overpaid" type="checkbox" />
      )}
    </>
  );
}

export type NewMovement = Readonly<{
  amountMinor: number;
  method: Movement["method"];
  reference?: string;
  overpaid?: true;
}>;

/** Reads `MovementFields`. */
export function newMovementFromForm(values: FormValues, decimals: number): NewMovement {
  const { direction, method, amount = "", movementReference, overpaid } = values;
  const minor = parseAmountField("amount", amount, decimals);
  return {
    amountMinor: direction === "in" ? minor : -minor,
    method: method as Movement["method"],
    ...(movementReference && { reference: movementReference }),
    ...(overpaid && { overpaid: true }),
  };
}

export const movementRow = ({ amountMinor, method }: NewMovement) =>
  [`${amountMinor > 0 ? "Received" : "Paid back"} ${methodLabels[method]}`, amountMinor] as const;

function proposalFor({ owedBy, amountMinor, byHandMinor }: Api["Purchase"]["balance"]): Proposal {
  if (owedBy === "buyer") return { direction: "in", amountMinor };
  return owedBy === "shop" ? { direction: "out", amountMinor: byHandMinor } : { direction: "" };
}

/** While a payment is only assumed, the market accepts no other money, so the dialog asks how that order was paid. */
export function MoneyDialog(props: PurchaseProps & { readonly isCardRefund?: boolean }): JSX.Element {
  const { order, purchase, isCardRefund } = props;
  const office = useOffice();
  const { money, caller } = office;
  const assumed = assumedPayment(purchase);
  const review = (values: FormValues): Promise<PreparedChange> => {
    const common = { version: purchase.version, ...noteFromForm(values) };
    if (assumed) {
      const described = movementFromForm(values.paid, values);
      const paid = described.movement ? "elsewhere" : values.paid;
      const body = { paid, reference: values.reference, ...described, ...common };
      return reviewMoney(office, assumed.order, "payment", body, "The payment is recorded.");
    }
    const movement = newMovementFromForm(values, caller.decimals);
    const { amountMinor, method } = movement;
    // Staff pay last, because until the debt is recorded as paid, a colleague or a program may pay it too.
    const isToPay = amountMinor < 0 && !movement.overpaid && (method === "cash" || method === "bank");
    const message = `It is recorded.${isToPay ? ` Now pay ${money(-amountMinor)} ${methodLabels[method]}.` : ""}`;
    return reviewMoney(office, order.number, "movements", { ...movement, ...common }, message, [
      movementRow(movement),
    ]);
  };
  return (
    <DialogButton label={isCardRefund ? "Mark as refunded" : "Record money"} kind="primary" review={review}>
      <p>
        {assumed
          ? `Order #${assumed.order} does not say how its ${money(assumed.amountMinor)} were paid. If they came in parts, choose “not yet”, and then record each part.`
          : "Record money that comes in, or a refund at your provider, once it has happened. Pay out cash or a bank transfer only once it is recorded."}
      </p>
      {assumed ? (
        <PaidFields />
      ) : (
        <MovementFields
          isUnchecked={purchase.balance.stop === "unchecked"}
          proposal={isCardRefund ? { direction: "out", method: "provider" } : proposalFor(purchase.balance)}
        />
      )}
      <NoteField />
    </DialogButton>
  );
}
