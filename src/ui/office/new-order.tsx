/** The dialog for an order that staff enter, and the fields that it shares with an exchange. */
import type { JSX } from "preact";
import { amountOf, linesOf, unitsOfLine, type Values } from "./form-values.ts";
import { DialogButton, Field } from "./forms.tsx";
import { type Api, useOffice } from "./office.ts";

export const adjustmentNames = {
  shipping: "Shipping",
  fee: "Fee",
  tax: "Tax",
  discount: "Discount",
} as const;

const typedKinds = ["shipping", "discount", "tax"] as const;

export const PurchaseFields = ({ label }: { readonly label: string }): JSX.Element => (
  <>
    <Field label={label} name="items" type="lines" required hint="One on each line, such as “2 x Hoodie M”" />
    {typedKinds.map((kind) => (
      <Field key={kind} label={`${adjustmentNames[kind]} amount`} name={kind} />
    ))}
  </>
);

export function purchaseOf(values: Values, decimals: number) {
  const adjustments = typedKinds.flatMap((kind): Api["Adjustment"][] =>
    values[kind]
      ? [{ kind, amountMinor: (kind === "discount" ? -1 : 1) * amountOf(kind, values[kind], decimals) }]
      : [],
  );
  const lines = linesOf(values.items)
    .map(unitsOfLine)
    .map(({ name, units }) => ({ name, quantity: units }));
  return { lines, adjustments, customer: values.customer || undefined };
}

export function NewOrder(): JSX.Element {
  const { request, caller, money, go } = useOffice();
  const run = async (values: Values): Promise<string> => {
    const { reference, address } = values;
    const body = {
      ...purchaseOf(values, caller.decimals),
      ...(reference && { reference }),
      ...(address && { metadata: { address } }),
    };
    const { data } = await request<Api["Order"]>("POST", "orders", body);
    go(`/orders/${data.number}`);
    return `Order #${data.number} is placed. Collect ${money(data.grandTotalMinor ?? data.totalMinor)}.`;
  };
  return (
    <DialogButton label="Create order" kind="primary" run={run}>
      <PurchaseFields label="Items" />
      <Field label="Customer" name="customer" hint="Without one, the address cannot be erased" />
      <Field label="Reference" name="reference" />
      <Field label="Address" name="address" type="lines" />
    </DialogButton>
  );
}
