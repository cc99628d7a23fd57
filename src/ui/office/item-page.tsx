/**
 * The page of one item: its stock at each location, its purchase limits and sale dates, and its latest stock movements.
 */
import type { JSX } from "preact";
import { formatInteger, plural } from "../shared/format.ts";
import { Section } from "../shared/parts.tsx";
import { noteOf, type Values } from "./form-values.ts";
import { DialogButton, Field, NoteField } from "./forms.tsx";
import { changeOf } from "./item-change.ts";
import { ItemFields } from "./item-form.tsx";
import { productLink, termPairs, unitsOf } from "./item-list.tsx";
import { Movements } from "./movements.tsx";
import { type Api, useList, useOffice, useRead, withQuery } from "./office.ts";
import { Await, DescriptionList, Heading, itemLink, Link, List } from "./pieces.tsx";
import { SaleWarnings } from "./sale-warnings.tsx";
import { NewSale } from "./sales.tsx";

type Item = Api["Item"];
type Stock = Api["LocationStock"];

const refreshMs = 5_000;

/** The item's own stock at each location. Empty for a bundle that has no stock apart from its components. */
function ownStocks({ locations, uses, ownQuantity, quantity, held, committed = 0 }: Item): readonly Stock[] {
  const own = uses === undefined ? quantity : ownQuantity;
  return locations ?? (own === undefined ? [] : [{ name: "default", quantity: own, held, committed }]);
}

const onHandOf = ({ quantity = 0, held = 0, committed = 0 }: Partial<Stock> = {}): number =>
  quantity + held + committed;

function StockActions({ item }: { readonly item: Item }): JSX.Element {
  const { request } = useOffice();
  const { data: locations = [] } = useRead<readonly Api["Location"][]>("locations");
  const stocks = ownStocks(item);
  const choice = (label: string, name: string, value = stocks[0]?.name): JSX.Element | false =>
    locations.length > 1 && (
      <Field
        label={label}
        name={name}
        value={value}
        options={locations.map((each) => [each.name, each.name] as const)}
      />
    );
  const change = async (values: Values, body: object): Promise<string> => {
    const { location } = values;
    const { data } = await request<Item>("PATCH", `items/${item.id}`, {
      ...body,
      location,
      ...noteOf(values),
    });
    return `${item.name} has ${plural(data.quantity, "available unit")} now.`;
  };
  const expected = ({ location = "default" }: Values): number =>
    onHandOf(stocks.find(({ name }) => name === location));
  const count = (values: Values): Promise<string> =>
    change(values, { onHand: Number(values.units), expected: expected(values) });
  const difference = (values: Values): string => {
    const more = Number(values.units) - expected(values);
    if (values.units === "") return "";
    return `Expected: ${formatInteger(expected(values))}. ${more === 0 ? "The count matches." : `Saving ${more > 0 ? "adds" : "removes"} ${plural(Math.abs(more), "available unit")}.`}`;
  };
  const transfer = async ({ from, to, units, ...values }: Values): Promise<string> => {
    await request("POST", "transfers", {
      from,
      to,
      lines: [{ id: item.id, quantity: Number(units) }],
      ...noteOf(values),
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
        {choice("Location", "location")}
        <NoteField />
      </DialogButton>
      <DialogButton label="Count" title="Enter a count" submit="Save" run={count} preview={difference}>
        <p>
          {item.committed === undefined
            ? "Count held units too. Leave out sold units that are still on the shelf, or they are sold again."
            : "Count all units on the shelf, including held and committed ones."}
        </p>
        <Field {...units} label="Units counted" min={0} />
        {choice("Location", "location")}
        <NoteField />
      </DialogButton>
      {locations.length > 1 && (
        <DialogButton label="Transfer" run={transfer}>
          {choice("From", "from")}
          {choice("To", "to", locations.find(({ name }) => name !== stocks[0]?.name)?.name)}
          <Field {...units} label="Units" min={1} />
          <NoteField />
        </DialogButton>
      )}
    </div>
  );
}

const missedOrdersShownMax = 50;

/** Lists the orders placed before the item was marked as requiring shipping, which the "To ship" screen omits. */
function MissedOrders({ item }: { readonly item: Item }): JSX.Element | null {
  const filter = { uses: item.name, shippingMissed: "true" };
  const { data } = useList<Api["Order"]>(
    (before) => withQuery("orders", { ...filter, limit: missedOrdersShownMax, before }),
    missedOrdersShownMax,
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
      <p class="row">
        {data.rows.map(({ number }) => (
          <Link key={number} to={`/orders/${number}`}>
            #{number}
          </Link>
        ))}
      </p>
    </Section>
  );
}

function Details({ item }: { readonly item: Item }): JSX.Element {
  const { money, may } = useOffice();
  const { name, options = {}, uses } = item;
  const stocks = ownStocks(item);
  const lists = { orders: "/orders", holds: "/holds", "waiting list": "/waiting" };
  return (
    <div class="stack">
      <div class="card">
        <DescriptionList
          kind="figures"
          pairs={[
            ["Price", money(item.priceMinor)],
            ["Available", unitsOf(item)],
            ["Held", formatInteger(item.held)],
            ["Sold", formatInteger(item.unitsSold ?? 0)],
          ]}
        />
        <DescriptionList
          kind="facts"
          pairs={[
            ["Title", item.title],
            ["SKU", item.sku],
            ["Topic", item.topic],
            ["Unit", item.unit],
            ["Product", productLink(item.product)],
            [
              "Options",
              Object.entries(options)
                .map(([option, value]) => `${option}: ${value}`)
                .join(", "),
            ],
            [
              "Each unit uses",
              uses?.map((used, i) => [i > 0 && ", ", `${formatInteger(used.units)} × `, itemLink(used)]),
            ],
            ...termPairs(item),
            [
              "Product limit",
              (item.productTerms?.maxPerOrder ?? item.productTerms?.maxPerCustomer) &&
                `${item.product} limits all its variants together. A higher limit on this variant has no effect.`,
            ],
            ["Shipping", item.requiresShipping && "Sold units stay committed until they are fulfilled"],
            [
              "Related",
              may("read") &&
                Object.entries(lists).map(([text, path], i) => (
                  <>
                    {i > 0 && ", "}
                    <Link to={withQuery(path, { item: name })}>{text}</Link>
                  </>
                )),
            ],
          ]}
        />
      </div>
      {item.requiresShipping && may("read") && <MissedOrders item={item} />}
      <Section title="Stock" aside={may("stock") && stocks.length > 0 && <StockActions item={item} />}>
        <List<Stock>
          label="Stock"
          rows={stocks}
          empty={
            uses === undefined
              ? "It has no units anywhere."
              : "It has no stock of its own, only that of the items which it uses."
          }
          columns={[
            ["Location", (stock) => (stock.sells === false ? `${stock.name} (not for sale)` : stock.name)],
            ["Available", ({ quantity }) => formatInteger(quantity), "number"],
            ["Held", ({ held }) => formatInteger(held), "number"],
            item.committed !== undefined && [
              "Committed",
              ({ committed = 0 }) => formatInteger(committed),
              "number",
            ],
            item.committed !== undefined && ["On hand", (stock) => formatInteger(onHandOf(stock)), "number"],
          ]}
        />
      </Section>
      {may("read") && <Movements item={item} />}
    </div>
  );
}

export function ItemPage({ id }: { readonly id: string }): JSX.Element {
  const { request, may, caller } = useOffice();
  const loaded = useRead<Item>(`items/${id}`, refreshMs);
  const item = loaded.data;
  const run = async ({ product = "", options = "" }: Values, edited: Values): Promise<string> => {
    // The API requires a variant's `product` and `options` together, so send both if either was edited.
    const variant = (edited.product ?? edited.options) !== undefined &&
      product !== "" && { product, options };
    const { data } = await request<Item>(
      "PATCH",
      `items/${id}`,
      changeOf({ ...edited, ...variant }, caller.decimals),
    );
    const missesOrders = edited.requiresShipping && data.unitsSold;
    return `${data.name} is saved.${missesOrders ? ' Its earlier orders do not appear under "To ship".' : ""}`;
  };
  return (
    <div class="stack">
      <Heading title={item?.name ?? "Item"}>
        {item && may("stock") && (
          <DialogButton label="Edit" title={`Edit ${item.name}`} submit="Save" kind="primary" run={run}>
            <ItemFields item={item} />
          </DialogButton>
        )}
        {item && <NewSale item={item.name} />}
      </Heading>
      {item && <SaleWarnings item={item.id} />}
      <Await loaded={loaded}>{(data) => <Details item={data} />}</Await>
    </div>
  );
}
