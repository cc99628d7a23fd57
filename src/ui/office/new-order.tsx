/** The dialog in which staff enter an order by hand. It shows the amounts for review before placing the order. */
import type { JSX } from "preact";
import type { FormValues } from "./form-values.ts";
import { DialogButton, Field, type PreparedChange } from "./forms.tsx";
import { hasConnectorRules, useOffice } from "./office.ts";
import { PaidFields, sharedPaymentWarning, stateNewPayment } from "./payment.tsx";
import { PurchaseFields, PurchaseSummary } from "./purchase-form.tsx";
import { computeAdjustments, lookUpEnteredLines, purchaseRequestBody, stockWarnings } from "./quote.ts";
import { prepare } from "./review.tsx";

export function NewOrderDialog(): JSX.Element {
  const office = useOffice();
  const { request, caller, go } = office;
  const review = async (values: FormValues): Promise<PreparedChange> => {
    const { shown, save } = await prepare(office, async () => {
      const lines = await lookUpEnteredLines(request, values);
      const purchase = { lines, adjustments: computeAdjustments(lines, values, caller.decimals) };
      return { path: "orders", body: purchaseRequestBody(purchase, values), shown: purchase };
    });
    const warnings = await stockWarnings(request, shown.lines);
    return {
      summary: [
        <PurchaseSummary {...shown} />,
        warnings.map((text) => <p class="failure">{text}</p>),
        await sharedPaymentWarning(office, values.reference),
      ],
      async run() {
        const data = await save();
        const owed = await stateNewPayment(office, data, values.reference ? undefined : values.paid);
        go(`/orders/${data.number}`);
        return `Order #${data.number} is placed. ${owed}`;
      },
    };
  };
  return (
    <DialogButton label="Create order" kind="primary" review={review}>
      <PurchaseFields label="Items" />
      <Field
        label="Customer"
        name="customer"
        hint="Your shop's id for the buyer. Leave it empty for a guest."
      />
      <Field label="Address" name="address" type="lines" />
      {hasConnectorRules(office) ? <PaidFields /> : <Field label="Payment's id" name="reference" />}
    </DialogButton>
  );
}
