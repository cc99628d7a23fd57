/** The dialogs that record and correct a refund, and the list of an order's refunds. */

import type { JSX } from "preact";
import { Section } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import {
  amountFieldText,
  type FormValues,
  markFromForm,
  movementFromForm,
  noteFromForm,
  parseAmountField,
} from "./form-values.ts";
import { DialogButton, Field, NoteField } from "./forms.tsx";
import { MovementReferenceField, toChoose } from "./money-dialog.tsx";
import { handLabels } from "./money-words.ts";
import { type Api, type OrderProps, useOffice } from "./office.ts";
import { useFormValues } from "./order-form.tsx";
import { DataTable } from "./pieces.tsx";
import { breakdownRows } from "./receipt.ts";
import { netPayment, originalOf, type RefundRequest, type RefundRow, refundRows } from "./refund-preview.ts";
import { moneyAdvice, reviewRefund } from "./review.tsx";

/** Handing back a deposit takes a second write. */
export const restOfRefund = ({ paidBack }: FormValues): string | undefined =>
  paidBack ? moneyAdvice : undefined;

/** A refund's own dialog has a field for its reference, which the cash book shows too. */
export function PaidBackFields({ hasReference = true }: { readonly hasReference?: boolean }): JSX.Element {
  const { paidBack } = useFormValues();
  return (
    <>
      <Field
        label="Paid back"
        name="paidBack"
        options={[["", "not yet, or through the payment provider"], ...Object.entries(handLabels)]}
        hint="Choose a method only if the buyer really gets this money in that way"
      />
      {hasReference && <MovementReferenceField method={paidBack} />}
    </>
  );
}

function CorrectionFields({
  row,
  hasLaterRefund,
}: Readonly<{ row: RefundRow; hasLaterRefund: boolean }>): JSX.Element {
  const { freed, paidBack, unmarks } = useFormValues();
  return (
    <>
      {row.paidElsewhere ? (
        <>
          <Field label="The buyer did not get this money from you" name="unmarks" type="checkbox" />
          {!unmarks && (
            <Field
              label="Paid back"
              name="method"
              options={[["", "as it was recorded"], ...Object.entries(handLabels)]}
            />
          )}
        </>
      ) : (
        <PaidBackFields hasReference={false} />
      )}
      {hasLaterRefund && (
        <Field
          label="If the later return or cancellation now refunds more, the buyer already has that money"
          name="freed"
          type="checkbox"
        />
      )}
      {!row.paidElsewhere && freed && !paidBack && (
        <Field
          label="The buyer got it"
          name="method"
          required
          options={[toChoose, ...Object.entries(handLabels)]}
        />
      )}
    </>
  );
}

/** Asks what a refund applies to. The field's value is the request's `of` or `line`, and empty for the whole order. */
function PartField({ order, row }: OrderProps & { readonly row?: RefundRow }): JSX.Element {
  const isOffered = (of: string) => of === row?.of || order.adjustments?.some(({ kind }) => kind === of);
  const options = [
    ["", "the whole order"] as const,
    ...[...["shipping", "fee"].filter(isOffered), "goods"].map((of) => [of, `the ${of}`] as const),
    ...order.lines.map(({ name }, line) => [`${line}`, name] as const),
  ];
  const hint = "This decides which taxes are refunded, and what a later return refunds";
  return <Field label="Applies to" name="part" value={row?.of ?? row?.line} options={options} hint={hint} />;
}

const refundFromForm = (
  { refund = "", part, reference, ...values }: FormValues,
  decimals: number,
): RefundRequest => ({
  refundMinor: parseAmountField("refund", refund, decimals),
  ...(part && (/^\d/.test(part) ? { line: Number(part) } : { of: part })),
  ...(reference && { reference }),
  ...markFromForm(values),
  ...noteFromForm(values),
});

export function RefundDialog({ order }: OrderProps): JSX.Element {
  const office = useOffice();
  const review = (values: FormValues) =>
    reviewRefund(
      office,
      order,
      "refund",
      refundFromForm(values, office.caller.decimals),
      "The refund is recorded.",
    );
  return (
    <DialogButton label="Refund" title="Refund without a return" review={review} rest={restOfRefund}>
      <p>If goods came back or will not be sent, record the return or cancellation instead.</p>
      <Field
        label="Refund amount"
        name="refund"
        required
        hint={`Up to ${office.money(netPayment(order))}, with tax`}
      />
      <PartField order={order} />
      <PaidBackFields hasReference={false} />
      <Field label="Reference" name="reference" hint="The id of the transfer or chargeback" />
      <NoteField />
    </DialogButton>
  );
}

export function CorrectDialog({ order, row }: OrderProps & { readonly row: RefundRow }): JSX.Element | false {
  const office = useOffice();
  const { money, caller, may } = office;
  const { refundId, refundMinor, reversedAt, owedMinor, reference } = row;
  const isOpen = row.exchangedFor === undefined && (!reversedAt || owedMinor);
  if (!isOpen || !may("checkout")) return false;
  const rows = refundRows(order);
  const original = originalOf(rows, row);
  const review = (values: FormValues) => {
    const body = {
      refundId,
      ...(values.part === "" && { of: "order" }),
      ...(values.reallocate && { reallocate: true }),
      ...(values.freed && { freedPaidElsewhere: true }),
      ...(row.paidElsewhere && { paidElsewhere: !values.unmarks }),
      ...movementFromForm(values.method, values),
      ...refundFromForm(values, caller.decimals),
    };
    return reviewRefund(office, order, "correction", body, "The refund is corrected.");
  };
  return (
    <DialogButton
      label="Correct"
      title={`Correct refund ${refundId} of ${money(refundMinor)}`}
      review={review}
    >
      <Field
        label="Right amount"
        name="refund"
        required
        value={amountFieldText(owedMinor ?? refundMinor, caller.decimals)}
        hint={reversedAt ? "What is still to be paid of this reversed refund" : "0 withdraws the refund"}
      />
      {original.kind === "refund" && !original.freedBy && <PartField order={order} row={row} />}
      {rows.some(({ corrects }) => corrects) && (
        <Field
          label="Allocate it anew: a wrong refund made it take from other parts"
          name="reallocate"
          type="checkbox"
        />
      )}
      <CorrectionFields
        row={row}
        hasLaterRefund={rows.some((later) => later.kind !== "refund" && later.refundId > original.refundId)}
      />
      <Field
        label="Reference"
        name="reference"
        hint={reference ? `If empty, “${reference}” stays, unless you change how it was paid` : ""}
      />
      <NoteField />
    </DialogButton>
  );
}

function causeText({ kind, exchangedFor, corrects, freedBy }: RefundRow): string {
  if (corrects) return `Correction of ${corrects}`;
  if (freedBy) return `More for returned or cancelled units, after correction ${freedBy}`;
  if (kind === "return") return exchangedFor === undefined ? "Return" : "Exchange";
  return kind === "refund" ? "Without a return" : "Cancellation";
}

export function RefundList({ order }: OrderProps): JSX.Element | false {
  const { money } = useOffice();
  const partsText = (breakdown: Api["RefundBreakdown"]): string =>
    breakdownRows(breakdown)
      .map(([name, minor]) => `${name} ${money(minor)}`)
      .join("; ");
  const cause = (row: RefundRow) => [
    [`${row.refundId}. ${causeText(row)}`, row.paidElsewhere && "paid elsewhere", row.reference]
      .filter(Boolean)
      .join(", "),
    row.breakdown && <small>{partsText(row.breakdown)}</small>,
  ];
  const amount = ({ refundMinor, reversedAt }: RefundRow) =>
    reversedAt ? <s>{money(refundMinor)}</s> : money(refundMinor);
  const correction = (row: RefundRow) => [
    row.reversedAt && <small>{row.correctedBy ? `replaced by ${row.correctedBy}` : "reversed"}</small>,
    row.owedMinor && <small class="failure">not made again</small>,
    <CorrectDialog order={order} row={row} />,
  ];
  const rows = refundRows(order);
  return (
    rows.length > 0 && (
      <Section title="Refunds">
        <DataTable<RefundRow>
          label="Refunds"
          rows={rows}
          empty=""
          columns={[
            ["Refund", cause],
            ["Date", ({ at }) => at && formatDateTime(at), "extra"],
            ["Amount", amount, "number"],
            ["Correction", correction],
          ]}
        />
      </Section>
    )
  );
}
