/**
 * The dialog that erases a customer's personal data. It shows the unshipped orders and the debts for which the market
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
const searchedOrdersMax = 500;
const alsoPrefix = "also:";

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

/** Names are case-sensitive, so another spelling may be the same person, or somebody else. */
function OtherSpellings({ customer }: { readonly customer: string }): JSX.Element {
  const found = useApiList<Api["Order"]>(
    (before) => withQuery("orders", { q: customer, before }),
    searchedOrdersMax,
  );
  const isOther = (name: string): boolean =>
    name !== customer && name.toLowerCase() === customer.toLowerCase();
  return (
    <WhenLoaded loaded={found}>
      {({ rows, next }) => [
        [...new Set(rows.map((order) => order.customer ?? ""))]
          .filter(isOther)
          .map((name) => (
            <Field key={name} label={`Also erase “${name}”`} name={alsoPrefix + name} type="checkbox" />
          )),
        next !== undefined && <p>Older orders are not searched for other spellings.</p>,
      ]}
    </WhenLoaded>
  );
}

const ForceField = (): JSX.Element => (
  <Field label="Erase even if an order is not shipped, or money is owed" name="force" type="checkbox" />
);

export function EraseCustomer({ order }: { readonly order: Api["Order"] }): JSX.Element {
  const { customer, number, fulfillment = "fulfilled" } = order;
  const { request } = useOffice();
  const erase = async (values: FormValues): Promise<string> => {
    const others = Object.keys(values).filter((name) => name.startsWith(alsoPrefix) && values[name]);
    // The page's own customer goes last, because after a refusal the dialog must still be there to try again.
    const subjects = [
      ...others.map((name) => ({ customer: name.slice(alsoPrefix.length) })),
      customer === undefined ? { order: number } : { customer },
    ];
    let orders = 0;
    for (const subject of subjects) {
      let after: string | undefined;
      do {
        const body = { ...subject, after, force: Boolean(values.force) };
        const { data } = await request<{ orders: number; next?: string }>("POST", "customers/forget", body);
        [orders, after] = [orders + data.orders, data.next];
      } while (after !== undefined);
    }
    return `${customer === undefined ? "Personal data" : "The customer"} is erased${orders > 0 ? ` from ${plural(orders, "order")}` : ""}.`;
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
      <OtherSpellings customer={customer} />
      <UnshippedWarning customer={customer} />
      <UnsettledWarning customer={customer} />
      <ForceField />
    </DialogButton>
  );
}
