/** The section of an order's page that lists its fulfillments (parcels), and lets staff add, edit and cancel them. */
import type { JSX } from "preact";
import { formatInteger } from "../shared/format.ts";
import { Section } from "../shared/parts.tsx";
import { formatDateTime } from "./days.ts";
import type { FormValues } from "./form-values.ts";
import { DialogButton, Field } from "./forms.tsx";
import { type Api, useApiGet, useOffice, useReloadedOnChange } from "./office.ts";
import { Badge, DataTable } from "./pieces.tsx";

type Order = Pick<Api["PackingOrder"], "number" | "lines" | "fulfillments" | "revision">;

export const unshippedLines = ({ lines }: Order) =>
  lines.flatMap((each, line) => (each.unfulfilled ? { ...each, line, quantity: each.unfulfilled } : []));

/** Describes some units of an order's lines: “2 × Tea, 1 × Cup”. */
export const unitsText = (order: Order, units: Api["Fulfillment"]["lines"]): string =>
  units.map(({ line, quantity }) => `${formatInteger(quantity)} × ${order.lines[line]?.name}`).join(", ");

/** Returns the market's locations as the options of a drop-down, or none if there is only one. */
export function useLocationOptions(): readonly (readonly [string, string])[] {
  const { data = [] } = useApiGet<readonly Api["Location"][]>("locations");
  return data.length > 1 ? data.map(({ name }) => [name, name] as const) : [];
}

/** The `localStorage` key of the location at which this browser's user packs. */
export const packingLocationKey = ({ market }: Api["Caller"]): string =>
  `bazaar packing location in ${market}`;

/** Returns a "Shipped from" drop-down, or `false` if there is no choice. */
export const renderLocationField = (options: ReturnType<typeof useLocationOptions>): JSX.Element | false =>
  options.length > 0 && (
    <Field label="Shipped from" name="location" options={[["", "As in the pick list"], ...options]} />
  );

/**
 * Returns the fields of a fulfillment that say where the pick list has these `parts`. If they lie at several locations,
 * the lines that `isWhole` rejects are left to the market, since the list does not say which of their units are meant.
 */
export function pickedFrom(
  parts: Api["PackingOrder"]["parts"],
  isWhole = (_line: number): boolean => true,
): Pick<Api["NewFulfillment"], "location" | "parts"> {
  const [location, ...others] = new Set(parts.map((part) => part.location));
  if (location !== undefined && others.length === 0) return { location };
  const named = parts.filter(({ line }) => isWhole(line));
  return named.length === 0 ? {} : { parts: named };
}

export function Fulfillments({ order }: { readonly order: Order }): JSX.Element {
  const { request, may, caller } = useOffice();
  const path = `to-ship/${order.number}/fulfillments`;
  const locationField = renderLocationField(useLocationOptions());
  const packing = useReloadedOnChange(`${order.number} ${order.revision}`, () =>
    request<Api["PackingOrder"]>("GET", `to-ship/${order.number}`),
  );
  const parts = packing.data?.data.parts ?? [];
  const isAllHere = pickedFrom(parts).location === localStorage.getItem(packingLocationKey(caller));
  const open = unshippedLines(order);
  const fulfill = async ({ tracking, location, ...values }: FormValues): Promise<string> => {
    const lines = open
      .map(({ line }) => ({ line, quantity: Number(values[`line-${line}`]) }))
      .filter(({ quantity }) => quantity > 0);
    if (lines.length === 0) throw new Error("The parcel is empty. Enter how many units it contains.");
    const packed = (line: number): number | undefined => lines.find((each) => each.line === line)?.quantity;
    const listed = parts.filter(({ line }) => locationField && packed(line));
    const from = location
      ? { location }
      : pickedFrom(listed, (line) => packed(line) === order.lines[line]?.unfulfilled);
    await request("POST", path, { lines, ...(tracking && { tracking }), ...from });
    return "The units are fulfilled.";
  };
  const correct = async (id: number, { tracking }: FormValues): Promise<string> => {
    await request("POST", `${path}/tracking`, { id, tracking: tracking || null });
    return "The tracking is saved.";
  };
  const wasReturned = ({ line, quantity }: Api["Fulfillment"]["lines"][number]): boolean =>
    quantity > (order.lines[line]?.fulfilled ?? 0);
  const actions = ({ id, lines, tracking, cancelledAt }: Api["Fulfillment"]): JSX.Element | false =>
    cancelledAt === undefined ? (
      may("checkout", "fulfill") && (
        <div class="row">
          <DialogButton label="Edit tracking" submit="Save" run={(values) => correct(id, values)}>
            <Field label="Tracking" name="tracking" value={tracking} />
          </DialogButton>
          {!lines.some(wasReturned) && (
            <DialogButton
              label="Cancel fulfillment"
              run={() =>
                request("POST", `${path}/cancel`, { id }).then(() => "The fulfillment is cancelled.")
              }
            >
              <p>Do this only if the parcel has not left. Its units count as on hand again.</p>
            </DialogButton>
          )}
        </div>
      )
    ) : (
      <Badge status="cancelled" />
    );
  const action = may("checkout", "fulfill") && open.length > 0 && (
    <DialogButton label="Mark as fulfilled" kind="primary" run={fulfill}>
      {open.map(({ line, name, quantity }) => (
        <Field
          key={line}
          label={name}
          name={`line-${line}`}
          type="number"
          min={0}
          max={quantity}
          value={quantity}
        />
      ))}
      {!isAllHere && locationField}
      <Field label="Tracking" name="tracking" />
    </DialogButton>
  );
  return (
    <Section title="Fulfillments" aside={action}>
      <DataTable<Api["Fulfillment"]>
        label="Fulfillments"
        rows={order.fulfillments ?? []}
        empty="Nothing is fulfilled yet."
        columns={[
          ["Items", ({ lines }) => unitsText(order, lines)],
          (order.fulfillments ?? []).some(({ location, parts }) => location ?? parts) && [
            "From",
            ({ location, parts = [] }) =>
              location ?? [...new Set(parts.map((part) => part.location))].join(", "),
          ],
          ["Tracking", ({ tracking }) => tracking],
          ["Date", ({ at }) => formatDateTime(at), "extra"],
          ["Actions", actions, "actions"],
        ]}
      />
    </Section>
  );
}
