/** The back office's global search box and its results screen, which find both orders and items. */
import type { JSX, TargetedEvent } from "preact";
import { Section } from "../shared/parts.tsx";
import { readFormValues } from "./form-values.ts";
import { productLink, renderAvailableUnits } from "./item-list.tsx";
import { type Api, useFoundRows, useOffice, withQuery } from "./office.ts";
import { OrderTable } from "./order-list.tsx";
import { Heading, itemLinkWithHiddenBadge, Link, LoadedTable, WhenLoaded } from "./pieces.tsx";

const resultsPerQueryMax = 20;

export function SearchBox(): JSX.Element {
  const { go, query } = useOffice();
  const onSubmit = (event: TargetedEvent<HTMLFormElement>): void => {
    event.preventDefault();
    go(withQuery("/search", readFormValues(event.currentTarget)));
  };
  return (
    <form class="search" key={query.get("for")} onSubmit={onSubmit}>
      <input
        type="search"
        name="for"
        required
        defaultValue={query.get("for") ?? ""}
        aria-label="Search everything"
        placeholder="Search by order number, SKU, product, customer, address or tracking"
      />
    </form>
  );
}

export function SearchResultsScreen(): JSX.Element {
  const { query, may } = useOffice();
  const text = query.get("for") ?? "";
  const by = (list: string, filters: readonly string[]): readonly string[] =>
    filters.map((filter) =>
      withQuery(list, { [filter]: text, ...(filter !== "sku" && { limit: resultsPerQueryMax }) }),
    );
  const numbered = /^#?\d+$/.test(text) ? [`orders/${text.replace("#", "")}`] : [];
  const orderPaths = [
    ...numbered,
    ...by("orders", may("read") ? ["customer", "reference", "q"] : ["customer", "reference"]),
  ];
  const orders = useFoundRows<Api["Order"]>(
    may("read", "checkout") ? orderPaths : [],
    ({ number }) => number,
  );
  const itemPaths = [
    ...by("items", ["sku", "product"]),
    `${by("items", ["q"])}&searchSkus=true&searchWords=true`,
  ];
  const items = useFoundRows<Api["Item"]>(itemPaths, ({ id }) => id);
  return (
    <div class="stack">
      <Heading title={`Results for “${text}”`} />
      {may("read", "checkout") && (
        <Section
          title="Orders"
          aside={may("read") && <Link to={withQuery("/orders", { q: text })}>Search older orders too</Link>}
        >
          <WhenLoaded loaded={orders}>
            {(rows) => <OrderTable rows={rows} empty="No recent order matches." />}
          </WhenLoaded>
        </Section>
      )}
      <Section title="Items">
        <LoadedTable<Api["Item"]>
          label="Items"
          loaded={items}
          empty="No item matches."
          columns={[
            ["Item", itemLinkWithHiddenBadge],
            ["Product", ({ product }) => productLink(product), "wraps extra"],
            ["SKU", ({ sku }) => sku, "wraps extra"],
            may("read") && [
              "Orders",
              ({ name }) => <Link to={withQuery("/orders", { uses: name })}>View orders</Link>,
            ],
            ["Available", renderAvailableUnits, "number"],
          ]}
        />
      </Section>
    </div>
  );
}
