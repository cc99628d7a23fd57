/**
 * The definition of a market: its name, its settings and its initial items. The definition is in the log's first
 * command, so every replica bootstraps the same market. At later starts, its hash is compared with that of the market
 * file that the process was given.
 */

import type { ComponentsRequest, ProductRequest } from "../items/item-links.ts";
import { defaultLocation } from "../items/item-stock.ts";
import type { ItemTerms } from "../items/item-terms.ts";
import { foldName } from "../values/names.ts";

/**
 * The direction of an order, as the customer sees it: `buy` takes units out of the market's stock, and `sell` adds to
 * it.
 */
export type Side = "buy" | "sell";

export interface ItemDefinition {
  /** The name is unique, and in Unicode NFC. */
  readonly name: string;
  readonly title?: string;
  readonly topic?: string;
  /** Stock-keeping unit: the code on the goods, such as the digits of a barcode. Unique. */
  readonly sku?: string;
  /** The price in minor units of the currency. */
  readonly priceMinor: number;
  /** The stock at the location `default`. */
  readonly quantity: number;
  /** The item's terms of sale, such as limits and sale dates. Supported since rules version 4. */
  readonly terms?: ItemTerms;
  /** The product of which this item is a variant. This field and all fields below need rules version 7. */
  readonly product?: ProductRequest;
  readonly uses?: ComponentsRequest;
  /** Set for a bundle that has only components, and no stock of its own. It requires `uses`, and a quantity of 0. */
  readonly hasNoStock?: true;
  /** The stock at locations other than `default`. */
  readonly stocks?: readonly { readonly location: string; readonly quantity: number }[];
}

/** Converts units per location to the stock fields of an item definition. */
export function toStockFields(
  all: readonly { readonly name: string; readonly quantity: number }[],
): Pick<ItemDefinition, "quantity" | "stocks"> {
  const first = all.find(({ name }) => foldName(name) === defaultLocation);
  const stocks = all
    .filter((each) => each !== first)
    .map(({ name, quantity }) => ({ location: name, quantity }));
  return { quantity: first?.quantity ?? 0, ...(stocks.length > 0 && { stocks }) };
}

/** Whether the item has a product, bundle components or stock at other locations, which need rules version 7. */
export const hasStockFields = ({ product, uses, stocks }: ItemDefinition): boolean =>
  (product ?? uses ?? stocks) !== undefined;

export interface LocationDefinition {
  readonly name: string;
  readonly sells: boolean;
}

/** Every `everyTicks` ticks, items with a stock of at most `when` are filled up to `to`. */
export interface RestockRule {
  readonly everyTicks: number;
  readonly when: number;
  readonly to: number;
}

/** The default settings for new items and new sales. */
export interface ItemDefaults {
  readonly requiresShipping: boolean;
  readonly coversBundles?: true;
  /** The default `unitsPerBuyer` of a new sale whose items have no purchase limit. */
  readonly saleUnitsPerBuyer?: number;
}

/** The kinds of access, from the most open to the strictest. */
export const accessKinds = ["open", "shop", "private"] as const;
export type AccessKind = (typeof accessKinds)[number];

export interface MarketDefinition {
  /** The market's name: `stocks`, `toys`, `books`, or one that the operator chose. */
  readonly name: string;
  /** The path segment under which the API serves items: `GET /<resource>/<name>`. */
  readonly resource: string;
  /** The market's currency, as an ISO 4217 code such as `EUR`. */
  readonly currency: string;
  /** Decimals of amounts. If unset, `marketDecimals` in currency.ts derives them from the currency. */
  readonly decimals?: number;
  readonly sides: readonly Side[];
  /** The locations besides `default`. */
  readonly locations?: readonly LocationDefinition[];
  readonly items: readonly ItemDefinition[];
  /** The total number of initial items. Set if the list `items` is truncated (bootstrap.ts). */
  readonly itemCount?: number;
  readonly restock?: RestockRule;
  /** The maximum stock of one item. A sell order that would exceed it is refused. */
  readonly maxQuantity?: number;
  /** The maximum number of units of one item in one order. */
  readonly maxPerOrder?: number;
  /** This field and the two below are only initial values, which commands can change later. */
  readonly itemDefaults?: ItemDefaults;
  readonly hideSalesFigures?: true;
  /** A market without this field begins open. Market files cannot set it. */
  readonly access?: AccessKind;
}

/** The values of a definition that its market file need not state. */
export type MarketDefaults = Pick<MarketDefinition, "itemDefaults" | "hideSalesFigures" | "access">;

/** The defaults of every new market of one's own. */
export const shopDefaults = {
  access: "shop",
  hideSalesFigures: true,
  itemDefaults: { requiresShipping: true, coversBundles: true, saleUnitsPerBuyer: 2 },
} as const satisfies MarketDefaults;
