/** The buttons that carry out the remedies of a purchase whose money needs staff. */
import type { ComponentChildren, JSX } from "preact";
import { type FormValues, parseAmountField } from "./form-values.ts";
import { DialogButton, Field } from "./forms.tsx";
import { adviceFor, type Remedy } from "./money-needs.ts";
import { plainRemedies } from "./money-remedies.ts";
import { MovementDialog } from "./movement-dialog.tsx";
import { type Api, type Order, useOffice } from "./office.ts";
import { PaymentDialog, SettleByHandDialog } from "./payment.tsx";
import { Link } from "./pieces.tsx";
import { refundRows } from "./refund-preview.ts";
import { CorrectDialog, RefundDialog } from "./refunds.tsx";
import { CancelDialog } from "./returns.tsx";
import { ShownOrder } from "./shown-order.tsx";

/** `orders` are all orders of the purchase, oldest first. */
type RemedyProps = Readonly<{ purchase: Api["Purchase"]; orders: readonly Order[]; remedy: Remedy }>;

/** The dialog of a remedy that moves no money. */
function PlainDialog({
  kind,
  purchase,
  remedy,
}: RemedyProps & { readonly kind: keyof typeof plainRemedies }): JSX.Element {
  const { request, money, caller } = useOffice();
  const run = async ({ lacking }: FormValues): Promise<string> => {
    const lackingMinor = lacking ? parseAmountField("excess", lacking, caller.decimals) : 0;
    const { method, path, body, message } = plainRemedies[kind](purchase, remedy.order, lackingMinor);
    await request(method, path, body);
    return message;
  };
  const payments =
    purchase.references.length > 0 ? ` for payment “${purchase.references.join("” and “")}”` : "";
  return (
    <DialogButton label={remedy.label} run={run}>
      {kind === "check-again" && (
        <p>The payout program compares the figures again, and may then pay what is due.</p>
      )}
      {kind === "mark-refunded" && [
        <p>{adviceFor(purchase, money)?.sentence}</p>,
        <p>
          This moves no money. Save it only once your provider shows that{payments}.
          {!purchase.cardRefunds &&
            " If a refund is missing, ask who makes your card refunds: a payout program may be about to."}
        </p>,
        <Field
          label="Refunded in excess"
          name="lacking"
          hint="Only if your provider has refunded more, or holds less. The buyer then owes this."
        />,
      ]}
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
    "record-money": <MovementDialog order={order} purchase={purchase} orders={orders} />,
    "check-again": <PlainDialog {...props} kind="check-again" />,
    "mark-refunded": <PlainDialog {...props} kind="mark-refunded" />,
    "remove-note": <PlainDialog {...props} kind="remove-note" />,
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

export const RemedyButtons = (
  props: Omit<RemedyProps, "remedy"> & { readonly remedies: readonly Remedy[] },
): JSX.Element => <div class="row">{props.remedies.map((remedy) => renderRemedy({ ...props, remedy }))}</div>;
