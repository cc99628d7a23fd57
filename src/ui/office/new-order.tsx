/** The dialog in which staff enter an order by hand. It shows the amounts for review before placing the order. */
import type { JSX } from "preact";
import type { FormValues } from "./form-values.ts";
import { DialogButton, Field, type PreparedChange } from "./forms.tsx";
import { type Api, useOffice } from "./office.ts";
import {
  lookUpEnteredLines,
  PurchaseFields,
  PurchaseSummary,
  purchaseRequestBody,
  purchaseTotalMinor,
} from "./purchase-form.tsx";
import { computeAdjustments } from "./quote.ts";

export function NewOrderDialog(): JSX.Element {
  const { request, caller, money, go } = useOffice();
  const review = async (values: FormValues): Promise<PreparedChange> => {
    const { reference, address } = values;
    const lines = await lookUpEnteredLines(request, values);
    const purchase = { lines, adjustments: computeAdjustments(lines, values, caller.decimals) };
    const body = {
      ...purchaseRequestBody(purchase, values),
      ...(reference && { reference }),
      ...(address && { metadata: { address } }),
    };
    return {
      summary: (
        <PurchaseSummary {...purchase} ending={[["The customer pays", purchaseTotalMinor(purchase)]]} />
      ),
      async run() {
        const { data } = await request<Api["Order"]>("POST", "orders", body);
        go(`/orders/${data.number}`);
        return `Order #${data.number} is placed. Collect ${money(data.grandTotalMinor ?? data.totalMinor)}.`;
      },
    };
  };
  return (
    <DialogButton label="Create order" kind="primary" review={review}>
      <PurchaseFields label="Items" taxes={1} />
      <Field label="Customer" name="customer" hint="Without one, the address cannot be erased" />
      <Field label="Reference" name="reference" />
      <Field label="Address" name="address" type="lines" />
    </DialogButton>
  );
}
