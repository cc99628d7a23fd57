/** The dialogs that take units back: a return and a cancellation. The exchange dialog reuses the return's fields. */
import type { JSX } from "preact";
import { sum } from "../../market/money/allocation/line-shares.ts";
import { formatInteger, plural } from "../shared/format.ts";
import {
  type FormValues,
  markFromForm,
  noteFromForm,
  parseAmountField,
  restockFromForm,
} from "./form-values.ts";
import { DialogButton, Field, NoteField, WriteOffField } from "./forms.tsx";
import { type Order, type OrderProps, useOffice } from "./office.ts";
import { type RefundRequest, returnedUnitsOfLine } from "./refund-preview.ts";
import { PaidBackFields, restOfRefund } from "./refunds.tsx";
import { reviewRefund } from "./review.tsx";
import { useLocationOptions } from "./shipping.tsx";

/**
 * The order's lines with the number of units not yet returned. A partly shipped line is split into shipped and
 * unshipped.
 */
function returnableLines(
  order: Order,
): readonly Readonly<{ line: number; label: string; max: number; state: { fulfilled?: boolean } }>[] {
  return order.lines
    .flatMap(({ name, quantity, fulfilled = 0, unfulfilled = 0 }, line) =>
      fulfilled > 0 && unfulfilled > 0
        ? [
            { line, label: `${name}, fulfilled`, max: fulfilled, state: { fulfilled: true } },
            { line, label: `${name}, unfulfilled`, max: unfulfilled, state: { fulfilled: false } },
          ]
        : [{ line, label: name, max: quantity - returnedUnitsOfLine(order, line), state: {} }],
    )
    .filter(({ max }) => max > 0);
}

/** `amount` is the label of the field that replaces the proposed amount. */
export function ReturnFields({ order, amount }: OrderProps & { readonly amount: string }): JSX.Element {
  const others = useLocationOptions().map(([name]) => [`at ${name}`, `at ${name}`] as const);
  const shelves = others.map(([place]) => [`missing ${place}`, `no: they are missing ${place}`] as const);
  return (
    <>
      {returnableLines(order).map(({ label, max }, i) => (
        <Field
          key={i}
          label={label}
          name={`line-${i}`}
          type="number"
          min={0}
          max={max}
          hint={`Units to return, up to ${formatInteger(max)}`}
        />
      ))}
      <Field
        label="Restock"
        name="place"
        options={[["", "where they came from"], ...others, ["none", "no: write them off"], ...shelves]}
      />
      <Field
        label={amount}
        name="refund"
        hint="By default what was paid for these units, less earlier refunds"
      />
    </>
  );
}

/** An exchange reads the form while the user types, so this leaves out the numbers that the form would not submit. */
export const returnedLines = (order: Order, values: FormValues): NonNullable<RefundRequest["lines"]> =>
  returnableLines(order).flatMap(({ line, state, max }, i) => {
    const quantity = Number(values[`line-${i}`]);
    return Number.isInteger(quantity) && quantity > 0 && quantity <= max ? { line, ...state, quantity } : [];
  });

export function returnRequestBody(order: Order, values: FormValues, decimals: number): RefundRequest {
  const lines = returnedLines(order, values);
  if (lines.length === 0)
    throw new Error("No units are selected. Enter how many units the customer returns.");
  if (new Set(lines.map(({ line }) => line)).size < lines.length)
    throw new Error(
      "One return cannot contain both fulfilled and unfulfilled units of the same item. Record them as two returns.",
    );
  const { place = "" } = values;
  const [, isMissing, location = ""] = /^(missing )?at (.*)/s.exec(place) ?? [];
  const named = isMissing ? { restock: false, missingAt: location } : location && { location };
  const where = place === "none" ? { restock: false } : named;
  const amount = values.refund && { refundMinor: parseAmountField("refund", values.refund, decimals) };
  return { lines, ...where, ...amount, ...markFromForm(values), ...noteFromForm(values) };
}

export function ReturnUnitsDialog({ order }: OrderProps): JSX.Element {
  const office = useOffice();
  const review = (values: FormValues) => {
    const body = returnRequestBody(order, values, office.caller.decimals);
    const units = plural(sum(returnedLines(order, values).map(({ quantity }) => quantity)), "unit");
    return reviewRefund(office, order, "return", body, `${units} returned.`);
  };
  return (
    <DialogButton label="Return units" submit="Return them" review={review} rest={restOfRefund}>
      <ReturnFields order={order} amount="Refund amount" />
      <PaidBackFields />
      <NoteField />
    </DialogButton>
  );
}

export function CancelDialog({
  order,
  label = "Cancel the order",
}: OrderProps & { readonly label?: string }): JSX.Element {
  const office = useOffice();
  const review = (values: FormValues) => {
    const body = { ...noteFromForm(values), ...restockFromForm(values), ...markFromForm(values) };
    return reviewRefund(office, order, "cancellation", body, `Order #${order.number} is cancelled.`);
  };
  return (
    <DialogButton
      label={label}
      title={`Cancel order #${order.number}`}
      kind="danger"
      review={review}
      rest={restOfRefund}
    >
      <p>Bazaar moves no money. The review shows who owes what afterwards, and where the units go.</p>
      {order.type === "buy" && [<WriteOffField />, <PaidBackFields />]}
      <NoteField />
    </DialogButton>
  );
}
