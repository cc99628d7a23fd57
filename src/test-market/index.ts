/// <reference lib="esnext.disposable" preserve="true" />
/** The exports of `bazaar/testing`: a temporary market for a shop's tests. */
import { randomUUID } from "node:crypto";
import { BazaarClient } from "../client/client.ts";
import type { NewItem, NewItemWithoutQuantity } from "../client/types.ts";
import { MarketProcess } from "./market-process.ts";

/**
 * The maximum number of days that `advanceTime` may skip, which is enough for any of the market's timeouts. A limit is
 * needed because every skipped second becomes a command in the log.
 */
const advanceDaysMax = 40;
const dayMs = 86_400_000;

/** Like a built-in sample, a test market has none of the defaults that a market file gets from `up`. */
const plainMarket = {
  name: "test",
  resource: "items",
  items: [],
  hideSalesFigures: false,
  itemDefaults: { requiresShipping: false, coversBundles: false, saleUnitsPerBuyer: null },
} as const;

export interface TestMarketOptions {
  /** The market's items, as in a market definition file. They replace any items in `market`. */
  readonly items?: readonly (NewItem | NewItemWithoutQuantity)[];
  /**
   * The fields of a market definition file. By default `name` is `test` and `resource` is `items`. A shop's
   * `itemDefaults` and `hideSalesFigures` apply only if they are stated here.
   */
  readonly market?: object;
  /** Further flags of `bazaar up`, such as `["--access", "shop"]`. */
  readonly flags?: readonly string[];
}

export interface TestMarket extends AsyncDisposable {
  readonly url: string;
  /** The secret of an API key with the scope `admin`. */
  readonly adminKey: string;
  /** A client that uses `adminKey`. `stop` closes it. */
  readonly client: BazaarClient;
  /**
   * Moves the market's clock forward by `ms`, rounded up to whole seconds, plus one more second. Resolves when the
   * holds that were due in that time have expired. Rejects with a `RangeError` unless `ms` is between 0 and 40 days.
   */
  advanceTime(ms: number): Promise<void>;
  /** Stops the market and deletes its data. It may be called repeatedly. Rejects with the market's errors if it has crashed. */
  stop(): Promise<void>;
}

async function addAdminKey(url: string, token: string): Promise<string> {
  const operator = new BazaarClient({ url, token });
  const result = await operator.addKey({ name: "test", scopes: ["admin"] }).finally(() => operator.close());
  if (result.kind === "refused")
    throw new Error(`The test market refused to create an admin API key: ${result.message}`);
  return result.secret;
}

/** Starts a standalone market on a free port, in a process of its own. Rejects with the market's message if it cannot start. */
export async function startMarket({
  items,
  market,
  flags = [],
}: TestMarketOptions = {}): Promise<TestMarket> {
  const token = randomUUID();
  const stated = { ...plainMarket, ...market, ...(items && { items }) };
  const definition = { ...stated, itemDefaults: { ...plainMarket.itemDefaults, ...stated.itemDefaults } };
  const running = new MarketProcess(JSON.stringify(definition), token, flags);
  const url = await running.url;
  const adminKey = await addAdminKey(url, token).catch(async (error: unknown) => {
    await running.close();
    throw error;
  });
  const client = new BazaarClient({ url, token: adminKey });
  const stop = (): Promise<void> => {
    client.close();
    return running.close();
  };
  const advanceTime = async (ms: number): Promise<void> => {
    if (!(ms >= 0 && ms <= advanceDaysMax * dayMs))
      throw new RangeError(
        `advanceTime takes 0 to ${advanceDaysMax * dayMs} milliseconds (${advanceDaysMax} days), but got ${ms}.`,
      );
    await running.advance(Math.ceil(ms / 1_000));
  };
  return { url, adminKey, client, advanceTime, stop, [Symbol.asyncDispose]: stop };
}
