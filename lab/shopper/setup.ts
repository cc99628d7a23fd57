/** Prepares a run: connects to the service, lists its items, and checks that the options fit. */
import { assert } from "../../src/lib/assert.ts";
import type { HistoryHeader } from "../check/history.ts";
import { createDialectService } from "./dialect-service.ts";
import { resolveDialect } from "./dialects/all.ts";
import type { ShopOptions } from "./options.ts";
import type { ItemListing, ReportedItem, ShopService } from "./port/service.ts";
import { createPublicApiService } from "./public-api.ts";

/** Time limit for the first connection to the service. */
const connectTimeoutMs = 5_000;
/** The maximum number of item names listed in an error message. */
const namesListedMax = 10;

export interface ShopSetup {
  /** The items to shop for, at least one. */
  readonly items: readonly ReportedItem[];
  /** The header of the recorded history. */
  readonly header: HistoryHeader;
}

export function openService(options: ShopOptions, deadlineMs = options.deadlineMs): ShopService {
  const { url, token, clients: connections, dialect } = options;
  const access = { url, connections, deadlineMs, ...(token !== undefined && { token }) };
  return dialect === undefined ? createPublicApiService(access) : createDialectService(dialect, access);
}

/**
 * Connects to the service under test, and selects the items for a run of simulated shoppers. Rejects with a
 * `RangeError` if the options do not fit the service.
 */
export async function prepareShopRun(options: ShopOptions): Promise<ShopSetup> {
  const service = openService(options, Math.min(options.deadlineMs, connectTimeoutMs));
  try {
    const fault = findUnsupportedOption(options, service);
    if (fault !== undefined) throw new RangeError(fault);
    // If the user described the server's API in a mapping file, all items listed there must exist. A built-in API
    // description (a dialect) only lists possible items, so those are not required.
    const mapped = typeof options.dialect === "object" ? options.dialect.items : undefined;
    const requested = typeof options.items === "string" ? mapped : options.items;
    const listing = await service.list(requested);
    const chosen = selectItems(requested, listing, service);
    const items = options.record === undefined ? chosen : withoutBundles(chosen, requested !== undefined);
    return { items, header: buildHistoryHeader(options, items, listing) };
  } finally {
    service.close();
  }
}

/** The first option that this service does not support, with advice. */
function findUnsupportedOption(
  { mode, record, sides }: ShopOptions,
  service: ShopService,
): string | undefined {
  const { name, search, query } = service;
  if (mode === "search" && search === undefined) return `${name} has no search; choose another mode`;
  if (mode === "query" && query === undefined) return `${name} has no order queries; choose another mode`;
  if (record !== undefined && !service.numbered)
    return `${name} returns no order numbers, without which a history cannot be verified; leave out the recording`;
  if (sides !== "mix" && !service.sides.includes(sides))
    return `${name} takes no orders of type ${sides}; choose another side`;
  return undefined;
}

function selectItems(
  requested: readonly string[] | undefined,
  { items: listed, firstMissing }: ItemListing,
  { name: service }: ShopService,
): readonly ReportedItem[] {
  if (firstMissing !== undefined && (requested !== undefined || listed.length === 0))
    throw new RangeError(
      `an item was not found; check its name, and the URL path that ${service} uses to look items up. Request and reply: ${firstMissing}`,
    );
  if (requested === undefined) {
    if (listed.length === 0)
      throw new RangeError(
        `${service} lists no items to shop for; specify the names of the items to buy, or add items to the service`,
      );
    return listed;
  }
  return requested.map((name) => {
    const item = listed.find((known) => known.name === name);
    if (item !== undefined) return item;
    const names = listed.slice(0, namesListedMax).map((known) => known.name);
    const others =
      names.length === 0 ? "" : `; it has ${names.join(", ")}${listed.length > namesListedMax ? ", …" : ""}`;
    throw new RangeError(`${service} has no item ${name}${others}`);
  });
}

/**
 * Removes bundles from the items of a recorded run, and throws if the user named one. A history does not say which
 * items share stock, so `bazaar verify` would mistake a bundle's sale for an error in its component's stock.
 */
function withoutBundles(chosen: readonly ReportedItem[], areNamed: boolean): readonly ReportedItem[] {
  const items = chosen.filter(({ uses }) => uses === undefined);
  const bundle = chosen.find(({ uses }) => uses !== undefined);
  if (bundle === undefined || (items.length > 0 && !areNamed)) return items;
  throw new RangeError(
    `${bundle.name} uses other items, so a recording of its orders cannot be verified; choose items that are not bundles, or leave out --record`,
  );
}

function buildHistoryHeader(
  { alone, dialect, restock = dialect && resolveDialect(dialect).restock }: ShopOptions,
  items: readonly ReportedItem[],
  { positions }: ItemListing,
): HistoryHeader {
  const told = positions ? {} : { positions };
  if (!alone) return { complete: false, ...told };
  assert(items.length > 0, "a complete history needs its items");
  const initial = items.map(({ name, quantity, volume = 0, priceMinor }) => {
    if (quantity < 0)
      throw new RangeError(
        `${name} is already oversold: its stock is ${quantity}. Reset the server's stock before you use --record`,
      );
    return { item: name, quantity, volume, ...(priceMinor !== undefined && { priceMinor }) };
  });
  // Put the market's rule for automatic restocking into the history's header, so that the checker
  // (lab/check/restocks.ts) can allow for restocks.
  const rules: object | undefined = restock && { restock };
  return { complete: true, ...told, ...(rules && { rules }), initial };
}
