/**
 * The built-in markets, which need no market file. Their items and prices come from the four published course systems,
 * so that those systems' clients work unchanged. `stocksMarket` has six additional items.
 */
import { equalHash } from "../../lib/hash128.ts";
import type { ItemDefinition, MarketDefinition } from "./definition.ts";
import { definitionHash } from "./definition-codec.ts";

function defineItem(name: string, priceMinor: number, quantity: number): ItemDefinition {
  return { name, priceMinor, quantity };
}

const stocksMarket: MarketDefinition = {
  name: "stocks",
  resource: "stocks",
  currency: "USD",
  sides: ["buy", "sell"],
  maxQuantity: 5_000,
  items: [
    defineItem("FishCo", 17_99, 1_000),
    defineItem("BoarCo", 28_59, 1_000),
    defineItem("MenhirCo", 38_69, 1_000),
    defineItem("GameStart", 15_99, 1_000),
    defineItem("HarborFreightways", 64_20, 500),
    defineItem("LanternWorks", 12_35, 2_000),
    defineItem("MossAndMoor", 7_80, 2_000),
    defineItem("NorthGlass", 91_15, 300),
    defineItem("OrchardRail", 143_50, 200),
    defineItem("QuarryBank", 219_05, 100),
  ],
};

/**
 * `maxQuantity` equals the initial stock, because in the original course system a sell order could not raise the stock
 * above its initial level.
 */
const numberedStocksMarket: MarketDefinition = {
  name: "numbered-stocks",
  resource: "stocks",
  currency: "USD",
  sides: ["buy", "sell"],
  maxQuantity: 100,
  items: Array.from({ length: 10 }, (_, i) => defineItem(`Stock${i + 1}`, i * 10_00 + 9_99, 100)),
};

const toysMarket: MarketDefinition = {
  name: "toys",
  resource: "products",
  currency: "USD",
  sides: ["buy"],
  restock: { everyTicks: 10, when: 0, to: 100 },
  items: [
    defineItem("tux", 25_99, 100),
    defineItem("whale", 19_99, 100),
    defineItem("elephant", 20_99, 100),
    defineItem("dolphin", 15_99, 100),
    defineItem("fox", 9_99, 100),
    defineItem("monopoly", 49_99, 100),
    defineItem("lego", 29_99, 100),
    defineItem("marbles", 4_99, 100),
    defineItem("frisbee", 2_49, 100),
    defineItem("bicycle", 99_99, 100),
  ],
};

/**
 * A book's name is its title, so clients find it by either field. The original project has prices in whole dollars.
 */
function defineBook(title: string, topic: string, dollars: number): ItemDefinition {
  return { name: title, title, topic, priceMinor: dollars * 100, quantity: 5 };
}

const booksMarket: MarketDefinition = {
  name: "books",
  resource: "books",
  currency: "USD",
  sides: ["buy"],
  items: [
    defineBook("How to get a good grade in 677 in 20 minutes a day", "ds", 100),
    defineBook("RPCs for Dummies", "ds", 200),
    defineBook("Xen and the Art of Surviving Graduate School", "gs", 300),
    defineBook("Cooking for the Impatient Graduate Student", "gs", 400),
    defineBook("How to finish Project 3 on time", "ds", 200),
    defineBook("Why theory classes are so hard", "gs", 300),
    defineBook("Spring in the Pioneer Valley", "gs", 400),
  ],
};

/** The built-in markets, keyed by the name that `--market` takes. */
export const builtinMarkets: ReadonlyMap<string, MarketDefinition> = new Map(
  [stocksMarket, numberedStocksMarket, toysMarket, booksMarket].map((market) => [market.name, market]),
);

/** Whether a market was created from a built-in definition. A market file that only has the name of one does not count. */
export function isBuiltinMarket(definition: MarketDefinition): boolean {
  const builtin = builtinMarkets.get(definition.name);
  return builtin !== undefined && equalHash(definitionHash(builtin), definitionHash(definition));
}
