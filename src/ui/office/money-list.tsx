/** The list of a purchase's money on an order's page. Staff correct it by choosing an entry. */
import type { ComponentChildren, JSX } from "preact";
import { Section } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import { type FormValues, noteFromForm } from "./form-values.ts";
import { DialogButton, Field, NoteField, type PreparedChange } from "./forms.tsx";
import {
  MoneyDialog,
  MovementFields,
  movementRow,
  newMovementFromForm,
  type PurchaseProps,
} from "./money-dialog.tsx";
import { adviceFor, balanceSentence, type Movement, methodLabels } from "./money-words.ts";
import { useOffice } from "./office.ts";
import { useFormValues } from "./order-form.tsx";
import { DataTable, Link, orderLink } from "./pieces.tsx";
import { refundRows } from "./refund-preview.ts";
import { CorrectDialog } from "./refunds.tsx";
import { reviewMoney } from "./review.tsx";

type EntryProps = PurchaseProps & { readonly entry: Movement };

function entryText(
  { amountMinor, method, takesBack, of, reference }: Movement,
  { movements }: PurchaseProps["purchase"],
): string {
  if (takesBack) return `Correction, ${methodLabels[method]}`;
  // A refund has an id of its own.
  if (reference && movements.some((payment) => payment.id === of && payment.reference === reference))
    return "The provider has received another amount";
  if (method === "assumed") return "Assumed to be paid";
  return method === "written-off" ? "Settled by hand" : movementRow({ amountMinor, method })[0];
}

function ReplacementFields({ entry }: Pick<EntryProps, "entry">): JSX.Element {
  const { amountMinor, method, reference } = entry;
  const direction = amountMinor > 0 ? "in" : "out";
  return (
    <>
      <Field label="Record the right entry instead" name="replaces" type="checkbox" />
      {useFormValues().replaces && (
        <MovementFields proposal={{ direction, method, reference, amountMinor: Math.abs(amountMinor) }} />
      )}
    </>
  );
}

function TakeBackDialog({ purchase, entry }: EntryProps): JSX.Element {
  const office = useOffice();
  const review = (values: FormValues): Promise<PreparedChange> => {
    const right = values.replaces ? newMovementFromForm(values, office.caller.decimals) : undefined;
    const body = { takesBack: entry.id, ...right, version: purchase.version, ...noteFromForm(values) };
    return reviewMoney(office, entry.order, "movements", body, "The entry is taken back.", [
      ["Taken back", -entry.amountMinor],
      ...(right ? [movementRow(right)] : []),
    ]);
  };
  const title = `Take back: ${entryText(entry, purchase)}, ${office.money(entry.amountMinor)}`;
  return (
    <DialogButton label="Take back" title={title} review={review}>
      <p>This is for an entry that was a mistake. If money changes hands now, use “Record money”.</p>
      <ReplacementFields entry={entry} />
      <NoteField />
    </DialogButton>
  );
}

function renderCorrection(props: EntryProps): ComponentChildren {
  const { order, entry } = props;
  if (entry.takesBack || entry.takenBackBy || entry.state === "failed" || entry.method === "assumed") return;
  if (entry.refundId === undefined) return <TakeBackDialog {...props} />;
  if (entry.order !== order.number)
    return <Link to={`/orders/${entry.order}`}>Correct on #{entry.order}</Link>;
  const row = refundRows(order).find(({ refundId }) => refundId === entry.refundId);
  return row && <CorrectDialog order={order} row={row} />;
}

export function MoneyList(props: PurchaseProps): JSX.Element {
  const { purchase } = props;
  const { money, may } = useOffice();
  const describe = (entry: Movement): ComponentChildren => [
    entryText(entry, purchase),
    [entry.reference, entry.state !== "done" && entry.state, entry.takenBackBy && "taken back"].map(
      (detail) => detail && <small>{detail}</small>,
    ),
  ];
  // The box above the list may already have this button.
  const add = may("checkout") && !adviceFor(purchase, money)?.includes("record") && (
    <MoneyDialog {...props} />
  );
  return (
    <Section title="Money" aside={add}>
      <DataTable<Movement>
        label="Money"
        rows={purchase.movements}
        empty="No money has come in."
        keyOf={({ id }) => id}
        columns={[
          ["Entry", describe],
          purchase.orders.length > 1 && ["Order", ({ order }) => orderLink(order), "extra"],
          ["Date", ({ at }) => formatDateTime(at), "extra"],
          [
            "Amount",
            ({ amountMinor, state }) =>
              state === "failed" ? <s>{money(amountMinor)}</s> : money(amountMinor),
            "number",
          ],
          may("checkout") && ["Correction", (entry) => renderCorrection({ ...props, entry })],
        ]}
      />
      {!purchase.need && <p>{balanceSentence(purchase.balance, money)}</p>}
    </Section>
  );
}
