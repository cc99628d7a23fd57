/** The dialog in which staff enter an order by hand. It shows the amounts for review before placing the order. */
import type { JSX } from "preact";
import type { Values } from "./form-values.ts";
import { DialogButton, Field, type Review } from "./forms.tsx";
import { type Api, useOffice } from "./office.ts";
import { bodyOf, PurchaseFields, PurchaseSummary, readLines, totalOf } from "./purchase-form.tsx";
import { adjustmentsOf } from "./quote.ts";

export function NewOrder(): JSX.Element {
  const { request, caller, money, go } = useOffice();
  const review = async (values: Values): Promise<Review> => {
    const { reference, address } = values;
    const lines = await readLines(request, values);
    const purchase = { lines, adjustments: adjustmentsOf(lines, values, caller.decimals) };
    const body = {
      ...bodyOf(purchase, values),
      ...(reference && { reference }),
      ...(address && { metadata: { address } }),
    };
    return {
      summary: <PurchaseSummary {...purchase} ending={[["The customer pays", totalOf(purchase)]]} />,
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
