/**
 * The screens for warehouse staff: the unshipped orders with a pick list, and the parcels of one order. Neither shows
 * prices.
 */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { formatInteger, plural } from "../shared/format.ts";
import { Section, Select } from "../shared/parts.tsx";
import { splitAddress } from "./address.ts";
import { formatDateTime } from "./days.ts";
import type { FormValues } from "./form-values.ts";
import { DialogButton, FilterForm, repeatForRest } from "./forms.tsx";
import { type Api, type RequestRefusedError, useApiList, useOffice, withQuery } from "./office.ts";
import { DataTable, DescriptionList, ExportButton, Heading, Link, Pager, WhenLoaded } from "./pieces.tsx";
import {
  Fulfillments,
  packingLocationKey,
  pickedFrom,
  renderLocationField,
  unitsText,
  unshippedLines,
  useLocationOptions,
} from "./shipping.tsx";
import { requestAsShown, ShownOrder, useShownOrder } from "./shown-order.tsx";
import { TrackingImport } from "./tracking-import.tsx";

type Order = Api["PackingOrder"];

const rowsPerPage = 500;

function renderRecipient({ customer = "–", metadata }: Order): ComponentChildren {
  const { address, rest } = splitAddress(metadata);
  const others = rest.map(([key, text]) => <small key={key}>{`${key}: ${text}`}</small>);
  return address ? [<address>{address}</address>, <small>{customer}</small>, others] : [customer, others];
}

/** Prints one part of the screen "To ship". The style sheet hides the other. */
function printOnly(part: "picks" | "orders"): void {
  document.body.dataset.prints = part;
  print();
}

/** What to pack for an order: all that is left, or in a list that is limited to `location`, that location's share. */
const parcelOf = (order: Order, location?: string): Order["parcel"] =>
  location
    ? order.parcel
    : { lines: unshippedLines(order).map(({ line, quantity }) => ({ line, quantity })), parts: order.parts };

function renderParcel(order: Order, location?: string): ComponentChildren {
  const parcel = parcelOf(order, location);
  const fetched = parcel?.parts.filter((part) => location && part.location !== order.parts[0]?.location);
  return [
    parcel?.lines.map((each) => <div>{unitsText(order, [each])}</div>) ??
      "Parts for a bundle that another location packs",
    fetched?.map((part, i) => (
      <small key={i}>{`Fetch ${part.quantity} × ${part.name} from ${part.location}`}</small>
    )),
    order.unpaid && <small class="failure">Unpaid</small>,
    order.unpaidUnknown && <small class="failure">Check payment</small>,
    order.fullyRefunded && <small class="failure">Fully refunded</small>,
  ];
}

/** The units to take from the shelves, by location and item. */
function PickList({ orders }: { readonly orders: readonly Order[] }): JSX.Element {
  const picks = new Map<string, Order["parts"][number]>();
  for (const part of orders.flatMap(({ parts }) => parts)) {
    const key = `${part.id} ${part.location}\n${part.sku ?? ""}`;
    picks.set(key, { ...part, quantity: part.quantity + (picks.get(key)?.quantity ?? 0) });
  }
  return (
    <Section title={`Pick list for ${plural(orders.length, "order")}`}>
      <DataTable
        label="Pick list"
        rows={[...picks.values()].sort(
          (a, b) => a.location.localeCompare(b.location) || a.name.localeCompare(b.name),
        )}
        empty="There is nothing to pick."
        columns={[
          ["Item", ({ name }) => name],
          [...picks.values()].some(({ sku }) => sku) && ["SKU", ({ sku }) => sku, "wraps"],
          ["Location", ({ location }) => location],
          ["Units", ({ quantity }) => formatInteger(quantity), "number"],
        ]}
      />
    </Section>
  );
}

function OrderParcels({ number }: { readonly number: string }): JSX.Element {
  const { request } = useOffice();
  const loaded = useShownOrder(number, () => request<Order>("GET", `to-ship/${encodeURIComponent(number)}`));
  return (
    <div class="stack">
      <Heading title={`Parcels of order #${number}`} />
      <WhenLoaded loaded={loaded}>
        {({ data: order }) => (
          <>
            <div class="card">
              <DescriptionList
                kind="facts"
                pairs={[
                  ["Customer", renderRecipient(order)],
                  ["To ship", renderParcel(order)],
                ]}
              />
            </div>
            <ShownOrder isReloading={loaded.isReloading} order={order}>
              <Fulfillments order={order} />
            </ShownOrder>
            <PickList orders={[order]} />
          </>
        )}
      </WhenLoaded>
    </div>
  );
}

function UnshippedOrders(): JSX.Element {
  const locations = useLocationOptions();
  const office = useOffice();
  const { query, may, caller, go } = office;
  const [remembered, remember] = useState(localStorage.getItem(packingLocationKey(caller)) ?? "");
  const location = query.get("location") ?? remembered;
  // The list does not refresh by itself, so that no order is added between printing it and marking it shipped.
  const list = useApiList<Order>(
    (after = query.get("after") ?? "") => withQuery("to-ship", { limit: rowsPerPage, after, location }),
    rowsPerPage,
  );
  const [numbers, select] = useState<readonly number[]>([]);
  /** Why orders of the last selection were not fulfilled. */
  const [skipped, setSkipped] = useState<readonly string[]>([]);
  const chooseLocation = (name: string): void => {
    localStorage.setItem(packingLocationKey(caller), name);
    remember(name);
    select([]);
    if (query.size > 0) go("/ship");
  };
  const rows = list.data?.rows ?? [];
  const due = rows.filter(({ fullyRefunded }) => !fullyRefunded);
  const selected = rows.filter(({ number }) => numbers.includes(number));
  const picked = selected.length === 0 ? due : selected;
  // Orders are removed from this set as they are fulfilled, so that a retry resumes with the order that failed.
  const packed = selected.filter((order) => parcelOf(order, location));
  const left = new Set(packed);
  const unpaid = packed
    .filter((order) => order.unpaid || order.unpaidUnknown)
    .map(({ number }) => `#${number}`);
  const changed: string[] = [];
  const run = async (values: FormValues): Promise<string> => {
    for (const order of left) {
      const { lines, parts = [] } = parcelOf(order, location) ?? {};
      const from = values.location
        ? { location: values.location }
        : locations.length > 0 && pickedFrom(parts);
      await requestAsShown(office, order)("POST", `to-ship/${order.number}/fulfillments`, {
        lines,
        ...from,
      }).catch(({ message, details }: RequestRefusedError) => {
        if (details.reason === "order-changed")
          return changed.push(`Order #${order.number} was not marked as fulfilled. ${message}`);
        throw new Error(
          `Fulfilling order #${order.number} failed, which leaves ${plural(left.size, "order")} to do. ${message}`,
        );
      });
      left.delete(order);
      setSkipped((shown) => (`${shown}` === `${changed}` ? shown : [...changed]));
    }
    select([]);
    return `${plural(packed.length - changed.length, "order")} fulfilled${changed.length > 0 ? `, ${changed.length} skipped` : ""}.`;
  };
  const labelsPath = withQuery("orders", { format: "csv", shipping: "true", location });
  const choice = ({ number }: Order): JSX.Element => (
    <span class="row">
      <input
        type="checkbox"
        aria-label={`Select order #${number}`}
        checked={numbers.includes(number)}
        onChange={({ currentTarget }) =>
          select(currentTarget.checked ? [...numbers, number] : numbers.filter((each) => each !== number))
        }
      />
      <Link to={may("read") ? `/orders/${number}` : `/ship?order=${number}`}>#{number}</Link>
    </span>
  );
  return (
    <div class="stack to-ship">
      <Heading title={location ? `To ship from ${location}` : "To ship"}>
        <button
          type="button"
          onClick={() => select(selected.length === 0 ? due.map(({ number }) => number) : [])}
        >
          {selected.length === 0 ? "Select all" : "Select none"}
        </button>
        <button type="button" onClick={() => printOnly("picks")}>
          Print pick list
        </button>
        <button type="button" onClick={() => printOnly("orders")}>
          Print orders
        </button>
        <ExportButton label="Export for labels" file="to-ship.csv" path={labelsPath} />
        <ExportButton
          label="Export as typed"
          file="not-for-spreadsheets.csv"
          path={`${labelsPath}&raw=true`}
        />
        {may("checkout", "fulfill") && packed.length > 0 && (
          <DialogButton label="Mark as fulfilled" kind="primary" run={run} rest={repeatForRest}>
            <p>
              This records {plural(packed.length, "parcel")}. The packed units no longer count as on hand.
            </p>
            {unpaid.length > 0 && <p class="failure">Not recorded as paid: {unpaid.join(", ")}.</p>}
            {location === "" && renderLocationField(locations)}
          </DialogButton>
        )}
      </Heading>
      {skipped.length > 0 && (
        <div class="card stack unsettled" role="alert">
          <strong>Check these parcels before they leave.</strong>
          {skipped.map((text) => (
            <p key={text}>{text}</p>
          ))}
        </div>
      )}
      <div class="filters">
        {(locations.length > 0 || location !== "") && (
          <Select
            label="Location"
            value={location}
            options={[["", "All"], ...locations]}
            choose={chooseLocation}
          />
        )}
        <FilterForm
          path="/ship"
          submit="Open"
          fields={[{ label: "Order number", name: "order", type: "number", min: 0 }]}
        />
      </div>
      {may("checkout", "fulfill") && <TrackingImport />}
      <WhenLoaded loaded={list}>
        {({ next }) => (
          <div class="card">
            {next !== undefined && <p class="odd">Newer orders are on the next page.</p>}
            <DataTable<Order>
              label="Orders to ship"
              rows={rows}
              keyOf={({ number }) => number}
              empty="There is nothing to ship. Orders appear here if their items require shipping."
              columns={[
                ["Order", choice, "plain"],
                ["Placed", ({ at }) => formatDateTime(at), "extra"],
                ["Customer", renderRecipient],
                ["Items", (order) => renderParcel(order, location)],
              ]}
            />
            <Pager path="/ship" cursor="after" next={next} />
          </div>
        )}
      </WhenLoaded>
      {picked.length > 0 && <PickList orders={picked} />}
    </div>
  );
}

export function ToShipScreen(): JSX.Element {
  const number = useOffice().query.get("order");
  return number === null ? <UnshippedOrders /> : <OrderParcels key={number} number={number} />;
}
