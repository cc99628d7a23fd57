/** The dialogs that take units back: return and exchange. */
import type { JSX } from "preact";
import { lineShares } from "../../market/changes/line-shares.ts";
import { formatInteger, plural } from "../shared/format.ts";
import { amountOf, noteOf, type Values } from "./form-values.ts";
import { DialogButton, Field, NoteField } from "./forms.tsx";
import { PurchaseFields, purchaseOf } from "./new-order.tsx";
import { type Api, useOffice, useRead } from "./office.ts";
import { returnedOf } from "./order-list.tsx";

type Order = Api["Order"];
type OfOrder = { readonly order: Order };

/** The units that the buyer still has. A line with shipped and unshipped units appears twice. */
function returnable(order: Order) {
  return order.lines
    .flatMap(({ name, quantity, fulfilled = 0, unfulfilled = 0 }, line) =>
      fulfilled > 0 && unfulfilled > 0
        ? [
            { line, label: `${name}, fulfilled`, max: fulfilled, fulfilled: true },
            { line, label: `${name}, unfulfilled`, max: unfulfilled, fulfilled: false },
          ]
        : [
            {
              line,
              label: name,
              max: quantity - returnedOf(order, line),
              fulfilled: undefined as boolean | undefined,
            },
          ],
    )
    .filter(({ max }) => max > 0);
}

function ReturnFields({ order }: OfOrder): JSX.Element {
  const { data: locations = [] } = useRead<readonly Api["Location"][]>("locations");
  const others =
    locations.length > 1 ? locations.map(({ name }) => [`at ${name}`, `at ${name}`] as const) : [];
  return (
    <>
      {returnable(order).map(({ label, max }, i) => (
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
        options={[["", "where they came from"], ...others, ["none", "no: write them off"]]}
      />
    </>
  );
}

function returnOf(order: Order, values: Values) {
  const lines = returnable(order)
    .map(({ line, fulfilled }, i) => ({ line, fulfilled, quantity: Number(values[`line-${i}`]) }))
    .filter(({ quantity }) => quantity > 0);
  if (lines.length === 0) throw new Error("Say how many units come back.");
  if (new Set(lines.map(({ line }) => line)).size < lines.length)
    throw new Error("Return an item's fulfilled and unfulfilled units one after the other.");
  const { place = "" } = values;
  const where = place === "none" ? { restock: false } : place && { location: place.slice("at ".length) };
  return { lines, ...where, ...noteOf(values) };
}

export const toRefund = (amount: string): string =>
  `Refund ${amount} with your payment provider, unless your shop does that by itself.`;

export function ReturnUnits({ order }: OfOrder): JSX.Element {
  const { request, money, caller } = useOffice();
  const run = async (values: Values): Promise<string> => {
    const body = {
      ...returnOf(order, values),
      ...(values.refund && { refundMinor: amountOf("refund", values.refund, caller.decimals) }),
    };
    const { data } = await request<Order>("POST", `orders/${order.number}/return`, body);
    const units = body.lines.reduce((sum, { quantity }) => sum + quantity, 0);
    return `${plural(units, "unit")} returned. ${toRefund(money(data.returns?.at(-1)?.refundMinor ?? 0))}`;
  };
  return (
    <DialogButton label="Return units" submit="Return them" run={run}>
      <ReturnFields order={order} />
      <Field label="Refund amount" name="refund" hint="By default what was paid for these units" />
      <NoteField />
    </DialogButton>
  );
}

/** The returned units' share of the order's discounts and taxes, rounded as their credit is. */
function carriedAdjustments(
  order: Order,
  returned: readonly { readonly line: number; readonly quantity: number }[],
): readonly Api["Adjustment"][] {
  const valueWith = (...kinds: readonly string[]): number => {
    const adjustments = (order.adjustments ?? []).flatMap(({ included, ...each }) =>
      !included && kinds.includes(each.kind) ? each : [],
    );
    const shares = lineShares({ lines: order.lines, details: { adjustments } });
    return returned.reduce((sum, { line, quantity }) => {
      const shareOf = (units: number): number =>
        Math.floor(
          ((shares[line] ?? 0) * (returnedOf(order, line) + units)) / (order.lines[line]?.quantity ?? 1),
        );
      return sum + shareOf(quantity) - shareOf(0);
    }, 0);
  };
  const [listed, paid] = [valueWith(), valueWith("discount", "tax")];
  const discounted = Math.min(valueWith("discount"), paid);
  const carried = [
    { kind: "discount", amountMinor: discounted - listed },
    { kind: "tax", amountMinor: paid - discounted },
  ] as const;
  return carried.filter(({ amountMinor }) => amountMinor !== 0);
}

export function Exchange({ order }: OfOrder): JSX.Element {
  const { request, money, caller, go } = useOffice();
  const run = async (values: Values): Promise<string> => {
    const { lines, ...returned } = returnOf(order, values);
    const purchase = purchaseOf(values, caller.decimals);
    if (values.carries) purchase.adjustments.push(...carriedAdjustments(order, lines));
    const { data } = await request<Order>("POST", `orders/${order.number}/exchange`, {
      ...returned,
      return: lines,
      ...purchase,
    });
    const difference = data.exchange?.differenceMinor ?? 0;
    const settlement = difference < 0 ? toRefund(money(-difference)) : `Collect ${money(difference)}.`;
    go(`/orders/${data.number}`);
    return `Exchanged for order #${data.number}. ${difference === 0 ? "Nothing is owed." : settlement}`;
  };
  return (
    <DialogButton label="Exchange" run={run}>
      <ReturnFields order={order} />
      <PurchaseFields label="New items" />
      {order.adjustments && (
        <Field
          label="Carry over the discount and tax of the returned units"
          name="carries"
          type="checkbox"
          value="on"
        />
      )}
      <Field label="Another customer" name="customer" hint="Only to hand the units on" />
      <NoteField />
    </DialogButton>
  );
}
