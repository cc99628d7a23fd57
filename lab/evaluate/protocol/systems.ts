/** The two systems that `evaluate --protocol` compares. Both serve the same API and items to the same clients. */
import { marketOfDialect } from "../../../src/cli/startup/up-options.ts";
import type { DialectName } from "../../../src/protocol/dialects.ts";
import type { Market, MarketOptions } from "../../harness/market.ts";
import type { ShopOptions } from "../../shopper/options.ts";
import type { ShopReport } from "../../shopper/report.ts";
import { experimentItems, experimentMarketOptions, type MarketPair } from "../experiment-market.ts";
import { workloadClientCount } from "../workload.ts";

export const systems = ["protocol", "bazaar"] as const;
export type System = (typeof systems)[number];
export type ComparedMarkets = Readonly<Record<System, MarketPair>>;

const itemCount = 10;
const protocolNames = {
  asterix: "Asterix's protocol",
  toystore: "The toy store's protocol",
  pygmy: "Pygmy's protocol",
  flask: "Flask's protocol",
} as const satisfies Record<DialectName, string>;

export const itemNames: readonly string[] = experimentItems(itemCount).map(({ name }) => name);

/** Pygmy's clients know an item by its id, which counts from 1. */
export const itemNameOf = (nameOrId: string): string => itemNames[Number(nameOrId) - 1] ?? nameOrId;

export const systemName = (system: System, protocol: DialectName): string =>
  system === "bazaar" ? "Bazaar" : protocolNames[protocol];

export function systemOptions(
  system: System,
  protocol: DialectName,
  options: MarketOptions = {},
): MarketOptions {
  const { resource, sides } = marketOfDialect(protocol);
  return {
    ...options,
    definition: { ...experimentMarketOptions(itemCount).definition, resource, sides },
    words: [
      "--dialect",
      protocol,
      ...(system === "protocol" ? ["--log", "course", "--protocol", protocol] : []),
    ],
  };
}

export function clientOptions({ url }: Market, dialect: DialectName): Partial<ShopOptions> {
  const items = itemNames.map((name, i) => (dialect === "pygmy" ? `${i + 1}` : name));
  return { url, dialect, items, clients: workloadClientCount };
}

export type ClientCounts = ReturnType<typeof clientCounts>;

export function clientCounts(report: ShopReport) {
  const refused = Object.values(report.ordersRefused).reduce((sum, count) => sum + count, 0);
  return {
    orders: report.ordersPlaced,
    /** Requests without a usable answer. The stock is ample, so refused orders count too. */
    errors: report.errors + report.ordersUnknown + refused,
    mismatches: report.mismatchesTotal,
  };
}
