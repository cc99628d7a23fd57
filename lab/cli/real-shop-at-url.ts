/** Recognizes a real shop (src/cli/diagnosis/real-shop.ts) by what it tells a caller without a key. */
import { realShopFailure } from "../../src/cli/diagnosis/real-shop.ts";
import { isBazaarError } from "../../src/client/bazaar-error.ts";
import { CommandFailure, exitCodes } from "../../src/lib/command-line/command-failure.ts";
import { builtinMarkets } from "../../src/market/definition/builtin-markets.ts";

const timeoutMs = 10_000;

interface Answer<Data> {
  readonly status: number;
  readonly data?: Data;
  readonly error?: unknown;
}

/** Returns undefined if the server cannot be reached, or sends no JSON. */
async function ask<Data>(url: string, path: string): Promise<Answer<Data> | undefined> {
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const response = await fetch(`${url.replace(/(\/api)?\/*$/, "")}/api/${path}`, { signal });
    return { ...((await response.json()) as object), status: response.status };
  } catch {
    if (signal.aborted) throw unknownMarketFailure(url);
    return undefined;
  }
}

const unknownMarketFailure = (url: string): CommandFailure =>
  new CommandFailure(exitCodes.unreachable, `${url} gives no usable answer, and may be a real shop.`, [
    "Try again, or add --real-shop.",
  ]);

/**
 * Throws `CommandFailure` if the server is a Bazaar market, unless it is open, and has the name and the items of a
 * built-in one. Other servers, such as a published system or the user's own, pass.
 */
export async function refuseRealShopAt(url: string): Promise<void> {
  const cluster = await ask<{ readonly market?: string; readonly resource?: string }>(url, "-/cluster");
  if (cluster === undefined || cluster.status === 404) return;
  if (isBazaarError(cluster.error, cluster.status))
    throw [401, 403].includes(cluster.status)
      ? realShopFailure(url, "keys", "buyers")
      : unknownMarketFailure(url);
  const { market, resource } = cluster.data ?? {};
  if (market === undefined) return;
  const builtin = builtinMarkets.get(market);
  const listed = builtin && (await ask<readonly { readonly name: string }[]>(url, `${resource}`))?.data;
  if (builtin && listed === undefined) throw unknownMarketFailure(url);
  if (!builtin?.items.every(({ name }) => listed?.some((item) => item.name === name)))
    throw realShopFailure(url, "own", "buyers");
}
