/**
 * The dialog that erases a customer's personal data. It shows the unshipped orders and unpaid refunds for which the market
 * refuses that, unless the user insists.
 */
import type { JSX } from "preact";
import { plural } from "../shared/format.ts";
import type { FormValues } from "./form-values.ts";
import { DialogButton, Field } from "./forms.tsx";
import { type Api, useApiList, useOffice, withQuery } from "./office.ts";
import { WhenLoaded } from "./pieces.tsx";
import { UnsettledWarning } from "./unsettled.tsx";

const listedOrdersMax = 20;

function UnshippedWarning({ customer }: { readonly customer: string }): JSX.Element {
  const filter = { customer, fulfillment: "unfulfilled,partial", limit: listedOrdersMax };
  const open = useApiList<Api["Order"]>(
    (before) => withQuery("orders", { ...filter, before }),
    listedOrdersMax,
  );
  return (
    <WhenLoaded loaded={open}>
      {({ rows, next }) =>
        rows.length > 0 && (
          <p role="alert">
            <strong>
              Not yet shipped: {rows.map(({ number }) => `#${number}`).join(", ")}
              {next !== undefined && " and more"}.
            </strong>{" "}
            Ship or cancel these orders first, because an address in their metadata is erased too.
          </p>
        )
      }
    </WhenLoaded>
  );
}

const ForceField = (): JSX.Element => (
  <Field label="Erase even if an order is not shipped, or a refund is unpaid" name="force" type="checkbox" />
);

export function EraseCustomer({ order }: { readonly order: Api["Order"] }): JSX.Element {
  const { customer, number, fulfillment = "fulfilled" } = order;
  const { request } = useOffice();
  const erase = async (values: FormValues): Promise<string> => {
    let [orders, after]: [number, string | undefined] = [0, undefined];
    do {
      const body: object = {
        ...(customer === undefined ? { order: number } : { customer }),
        after,
        force: Boolean(values.force),
      };
      const { data } = await request<{ orders: number; next?: string }>("POST", "customers/forget", body);
      [orders, after] = [orders + data.orders, data.next];
    } while (after !== undefined);
    return `${customer === undefined ? "Personal data" : "The customer"} is erased from ${plural(orders, "order")}.`;
  };
  if (customer === undefined)
    return (
      <DialogButton label="Erase personal data" submit="Erase for good" kind="danger" isQuiet run={erase}>
        <p>
          This order names no customer. Its references, metadata, tracking and notes are removed, and so are
          those of its hold and its exchanges. The orders and their sums stay. This cannot be undone.
        </p>
        {fulfillment !== "fulfilled" && (
          <p role="alert">
            <strong>This order is not yet shipped.</strong> Ship or cancel it first, because an address in its
            metadata is erased too.
          </p>
        )}
        <UnsettledWarning order={`${number}`} />
        <ForceField />
      </DialogButton>
    );
  return (
    <DialogButton label="Erase the customer" submit="Erase for good" kind="danger" isQuiet run={erase}>
      <p>
        “{customer}” and their references, metadata and tracking are removed from this and every other order
        of theirs, and from their holds. Their offers from waiting lists end. The orders and their sums stay.
        This cannot be undone.
      </p>
      <UnshippedWarning customer={customer} />
      <UnsettledWarning customer={customer} />
      <ForceField />
    </DialogButton>
  );
}
