/** The one dialog for money that comes in or goes out past the payment provider, and the fields that name its method. */
import type { JSX } from "preact";
import { amountFieldText, type FormValues, noteFromForm, parseAmountField } from "./form-values.ts";
import { DialogButton, Field, NoteField, type PreparedChange } from "./forms.tsx";
import { balanceSentence, transferCaution } from "./money-needs.ts";
import { insteadOfText, type Method, methodLabels } from "./money-remedies.ts";
import { type Api, type Order, type OrderProps, useOffice } from "./office.ts";
import { Receipt } from "./pieces.tsx";
import { useFormValues } from "./purchase-form.tsx";
import { previewMovement } from "./record-money.ts";
import { Afterwards, readBalanceSentence } from "./review.tsx";

export type PurchaseProps = OrderProps & { readonly purchase: Api["Purchase"] };

/** `orders` are all orders of the purchase. Only a purchase that needs staff must have them. */
export type LoadedPurchase = PurchaseProps & { readonly orders: readonly Order[] };

export const toChoose = ["", "Choose …"] as const;

/** Asks under which method the cash book has an entry that is being corrected. */
export const FormerMethodField = ({ name }: { readonly name: string }): JSX.Element => (
  <Field
    label="It was entered as paid"
    name={name}
    required
    options={[toChoose, ...Object.entries(methodLabels), ["unspecified", "without a method"]]}
    hint="The cash book shows this. If the method was corrected since, choose the corrected one."
  />
);

export const MovementReferenceField = ({
  method,
}: {
  readonly method: string | undefined;
}): JSX.Element | false =>
  (method === "bank" || method === "chargeback") && (
    <Field label={method === "bank" ? "Bank's reference" : "Dispute's id"} name="movementReference" />
  );

const directions = { in: "comes in", out: "goes out" };
const mistakes = {
  "": "no",
  entry: "yes: take back an entry",
  method: "yes: an entry has the wrong method",
};

function MovementFields({ purchase }: Pick<PurchaseProps, "purchase">): JSX.Element {
  const { decimals } = useOffice().caller;
  const { owedBy, amountMinor } = purchase.balance ?? {};
  const proposed = owedBy === "buyer" ? "in" : owedBy === "shop" ? "out" : "";
  const { direction = proposed, method, mistake } = useFormValues();
  const methods = Object.entries(methodLabels).filter(
    ([each]) => direction === "out" || each !== "chargeback",
  );
  return (
    <>
      <Field
        label="Money"
        name="direction"
        required
        value={proposed}
        options={[toChoose, ...Object.entries(directions)]}
        hint={mistake ? "As the wrong entry has it" : ""}
      />
      <Field
        label="Amount"
        name="amount"
        required
        value={amountMinor && amountFieldText(amountMinor, decimals)}
        hint={method === "chargeback" ? "What the buyer got back, without your provider's fee" : ""}
      />
      <Field
        label="Method"
        name="method"
        required
        options={[toChoose, ...methods]}
        hint={direction === "in" ? "A payment by card goes under “Edit payment”" : ""}
      />
      <MovementReferenceField method={method} />
      <Field label="This corrects a mistake" name="mistake" options={Object.entries(mistakes)} />
      {mistake === "method" && <FormerMethodField name="formerMethod" />}
      <NoteField />
    </>
  );
}

export function MovementDialog({
  order,
  purchase,
  orders,
  isQuiet = false,
}: LoadedPurchase & { readonly isQuiet?: boolean }): JSX.Element {
  const office = useOffice();
  const review = async (values: FormValues): Promise<PreparedChange> => {
    const { amount = "", direction, mistake, formerMethod, movementReference } = values;
    const method = values.method as Method;
    const minor = parseAmountField("amount", amount, office.caller.decimals);
    if (minor === 0) throw new Error("Enter an amount above zero.");
    if (formerMethod === method)
      throw new Error("Under “Method”, choose the right one, not the one that was entered.");
    const amountMinor = (direction === "in") === (mistake !== "entry") ? minor : -minor;
    const { path, body, balance, message } = await previewMovement(office, { purchase, orders }, order, {
      amountMinor,
      method,
      ...(movementReference && { reference: movementReference }),
      ...(mistake === "entry" && { correction: true }),
      ...(formerMethod && { formerMethod }),
      ...noteFromForm(values),
    });
    const what = mistake ? "Correction" : direction === "in" ? "Received" : "Paid back";
    return {
      summary: [
        <Receipt
          rows={[[`${what}, ${methodLabels[method]}${insteadOfText(formerMethod)}`, amountMinor, "total"]]}
        />,
        <Afterwards sentence={balanceSentence({ ...purchase, balance }, office.money)} />,
      ],
      async run() {
        await office.request("POST", path, body);
        return `${message} Afterwards: ${await readBalanceSentence(office, order.number)}`;
      },
    };
  };
  return (
    <DialogButton label="Record money" kind="primary" isQuiet={isQuiet} review={review}>
      <p>
        {transferCaution(purchase)} Record money that comes in once you have it. Pay money out only once it is
        recorded.
      </p>
      <MovementFields purchase={purchase} />
    </DialogButton>
  );
}
