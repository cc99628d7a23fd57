/**
 * The page of one item: its stock at each location, its purchase limits and sale dates, and its latest changes.
 */

import type { ComponentChildren, JSX } from "preact";
import { productTermNames, termsWith } from "../../market/items/term-declarations.ts";
import { formatInteger, plural } from "../shared/format.ts";
import { Section } from "../shared/parts.tsx";
import { type FormValues, noteFromForm } from "./form-values.ts";
import { DialogButton, Field, LocationField, NoteField } from "./forms.tsx";
import { itemChangeBody } from "./item-change.ts";
import { ItemFields } from "./item-form.tsx";
import { productLink, renderAvailableUnits, termRows } from "./item-list.tsx";
import { type Api, useApiGet, useApiList, useOffice, withQuery } from "./office.ts";
import { DataTable, DescriptionList, Heading, itemLink, Link, orderLink, WhenLoaded } from "./pieces.tsx";
import { SaleWarnings, saleLink } from "./sale-warnings.tsx";
import { NewSaleDialog, useSalesOfItem } from "./sales.tsx";
import { soldFigures } from "./sold-figures.ts";
import { StockMovements } from "./stock-movements.tsx";

type Item = Api["Item"];
type LocationStock = Api["LocationStock"];

const refreshMs = 5_000;

/** The item's own stock at each location. Empty for a bundle that has no stock apart from its components. */
function ownStockByLocation({
  locations,
  uses,
  ownQuantity,
  quantity,
  held,
  committed = 0,
}: Item): readonly LocationStock[] {
  const own = uses === undefined ? quantity : ownQuantity;
  return locations ?? (own === undefined ? [] : [{ name: "default", quantity: own, held, committed }]);
}

const unitsOnHand = ({ quantity = 0, held = 0, committed = 0 }: Partial<LocationStock> = {}): number =>
  quantity + held + committed;

function StockActions({ item }: { readonly item: Item }): JSX.Element | null {
  const { request } = useOffice();
  const { data: locations } = useApiGet<readonly Api["Location"][]>("locations");
  if (locations === undefined) return null;
  const stocks = ownStockByLocation(item);
  const stocked = stocks.filter((stock) => unitsOnHand(stock) > 0);
  // A location is preselected only if all the item's units lie there.
  const known = { among: locations, value: stocked.length === 1 ? stocked[0]?.name : "" };
  const change = async (values: FormValues, body: object): Promise<string> => {
    const { location } = values;
    const { data } = await request<Item>("PATCH", `items/${item.id}`, {
      ...body,
      location,
      ...noteFromForm(values),
    });
    return `${item.name} has ${plural(data.quantity, "available unit")} now.`;
  };
  const expected = ({ location = "default" }: FormValues): number =>
    unitsOnHand(stocks.find(({ name }) => name === location));
  const count = (values: FormValues): Promise<string> =>
    change(values, { onHand: Number(values.units), expected: expected(values) });
  const difference = (values: FormValues): string => {
    const more = Number(values.units) - expected(values);
    const sells = locations.find(({ name }) => name === values.location)?.sells !== false;
    if (values.units === "" || values.location === "") return "";
    const free = stocks.find(({ name }) => name === (values.location ?? "default"))?.quantity ?? 0;
    if (sells && -more > free)
      return `Expected: ${formatInteger(expected(values))}. Only ${formatInteger(free)} of them are neither held nor sold, so this count cannot be saved yet.`;
    return `Expected: ${formatInteger(expected(values))}. ${more === 0 ? "The count matches." : `Saving ${more > 0 ? "adds" : "removes"} ${plural(Math.abs(more), sells ? "available unit" : "unit")}.`}`;
  };
  const transfer = async ({ from, to, units, ...values }: FormValues): Promise<string> => {
    await request("POST", "transfers", {
      from,
      to,
      lines: [{ id: item.id, quantity: Number(units) }],
      ...noteFromForm(values),
    });
    return `${plural(Number(units), "unit")} moved from ${from} to ${to}.`;
  };
  const units = { name: "units", type: "number", required: true } as const;
  return (
    <div class="row">
      <DialogButton
        label="Add or remove units"
        submit="Save"
        run={(values) => change(values, { delta: Number(values.units) })}
      >
        <Field {...units} label="Units" hint="10 adds ten, -3 removes three" />
        <LocationField label="Location" name="location" {...known} />
        <NoteField />
      </DialogButton>
      <DialogButton label="Count" title="Enter a count" submit="Save" run={count} preview={difference}>
        <p>
          {item.committed === undefined
            ? "Count held units too. Leave out sold units that are still on the shelf, or they are sold again."
            : "Count all units on the shelf, including held and committed ones."}
        </p>
        <Field {...units} label="Units counted" min={0} />
        <LocationField label="Location" name="location" {...known} />
        <NoteField />
      </DialogButton>
      {locations.length > 1 && (
        <DialogButton label="Transfer" run={transfer}>
          <LocationField label="From" name="from" {...known} />
          <LocationField label="To" name="to" among={locations} />
          <Field {...units} label="Units" min={1} />
          <NoteField />
        </DialogButton>
      )}
    </div>
  );
}

const ordersWithoutShippingShownMax = 50;

/**
 * Lists the orders that were placed before the item was marked as requiring shipping. They do not appear on the "To
 * ship" screen.
 */
function OrdersWithoutShipping({ item }: { readonly item: Item }): JSX.Element | null {
  const filter = { uses: item.name, shippingMissed: "true" };
  const { data } = useApiList<Api["Order"]>(
    (before) => withQuery("orders", { ...filter, limit: ordersWithoutShippingShownMax, before }),
    ordersWithoutShippingShownMax,
  );
  if (!data?.rows.length) return null;
  return (
    <Section
      title="Orders placed without shipping"
      aside={<Link to={withQuery("/orders", filter)}>List all</Link>}
    >
      <p>
        These orders are from before the item required shipping, so "To ship" does not list them. Check that
        they were sent, and leave their units out of counts.
      </p>
      <p class="row">{data.rows.map(({ number }) => orderLink(number))}</p>
    </Section>
  );
}

const commaList = (parts: readonly ComponentChildren[]): ComponentChildren =>
  parts.length > 0 && parts.map((part, i) => [i > 0 && ", ", part]);

const countColumn = (title: string, count: (stock: LocationStock) => number) =>
  [title, (stock: LocationStock) => formatInteger(count(stock)), "number"] as const;

function ItemDetails({ item }: { readonly item: Item }): JSX.Element {
  const { money, may, caller } = useOffice();
  const { name, options = {}, uses = [] } = item;
  const stocks = ownStockByLocation(item);
  const sales = useSalesOfItem(item);
  const lists = { orders: "/orders", holds: "/holds", "waiting list": "/waiting" };
  const related = Object.entries(lists).map(([text, path]) => (
    <Link key={path} to={withQuery(path, { item: name })}>
      {text}
    </Link>
  ));
  return (
    <div class="stack">
      <div class="card">
        <DescriptionList
          kind="figures"
          pairs={[
            ["Price", money(item.priceMinor)],
            ["Available", renderAvailableUnits(item)],
            ["Held", formatInteger(item.held)],
            ...soldFigures(caller).map(([title, read]) => [title, read(item)] as const),
          ]}
        />
        <DescriptionList
          kind="facts"
          pairs={[
            ["Sale", commaList(sales.map((sale) => saleLink(sale.name)))],
            ["Title", item.title],
            ["SKU", item.sku],
            ["Topic", item.topic],
            ...termRows(termsWith("merge", "none"), item),
            ["Product", productLink(item.product)],
            ["Options", commaList(Object.entries(options).map((option) => option.join(": ")))],
            [
              "Each unit uses",
              commaList(uses.map((used) => [`${formatInteger(used.units)} × `, itemLink(used)])),
            ],
            ...termRows(productTermNames, item),
            [
              "Product limit",
              (item.productTerms?.maxPerOrder ?? item.productTerms?.maxPerCustomer) &&
                `${item.product} limits all its variants together. A higher limit on this variant has no effect.`,
            ],
            ["Related", may("read") && commaList(related)],
          ]}
        />
      </div>
      {item.requiresShipping && may("read") && <OrdersWithoutShipping item={item} />}
      <Section title="Stock" aside={may("stock") && stocks.length > 0 && <StockActions item={item} />}>
        {item.ownQuantity === 0 && (
          <p class="odd">
            This bundle is sold out because its own stock is 0, however many components there are. Add units
            here, or replace it by a bundle that is created without a quantity.
          </p>
        )}
        <DataTable<LocationStock>
          label="Stock"
          rows={stocks}
          empty={
            uses.length === 0
              ? "It has no units anywhere."
              : "It has no stock of its own, only that of the items which it uses."
          }
          columns={[
            ["Location", (stock) => (stock.sells === false ? `${stock.name} (not for sale)` : stock.name)],
            countColumn("Available", ({ quantity }) => quantity),
            countColumn("Held", ({ held }) => held),
            item.committed !== undefined && countColumn("Committed", ({ committed = 0 }) => committed),
            item.committed !== undefined && countColumn("On hand", unitsOnHand),
          ]}
        />
      </Section>
      {may("read") && <StockMovements item={item} />}
    </div>
  );
}

export function ItemPage({ id }: { readonly id: string }): JSX.Element {
  const { edit, may, caller } = useOffice();
  const loaded = useApiGet<Item>(`items/${id}`, refreshMs);
  const item = loaded.data;
  const save = async (shown: Item, edited: FormValues): Promise<string> => {
    const data = await edit(`items/${id}`, shown, itemChangeBody(edited, caller.decimals, shown.product));
    const missesOrders = edited.requiresShipping && data.unitsSold;
    return `${data.name} is saved.${missesOrders ? ' Its earlier orders do not appear under "To ship".' : ""}`;
  };
  return (
    <div class="stack">
      <Heading title={item?.name ?? "Item"}>
        {item && may("stock") && (
          <DialogButton
            label="Edit"
            title={`Edit ${item.name}`}
            submit="Save"
            kind="primary"
            run={(_, edited) => save(item, edited)}
          >
            <ItemFields item={item} />
          </DialogButton>
        )}
        {item && <NewSaleDialog item={item.name} />}
      </Heading>
      {item && <SaleWarnings item={item.id} />}
      <WhenLoaded loaded={loaded}>{(data) => <ItemDetails item={data} />}</WhenLoaded>
    </div>
  );
}
