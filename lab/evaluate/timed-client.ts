/**
 * An HTTP client that sends one request at a time over one connection, and reports how long each tier (client,
 * front-end, catalog, order replica) took.
 */
import { Agent } from "node:http";
import { call } from "../harness/http.ts";

/** The time spent in each tier, in milliseconds. A tier that was not involved is absent. */
export interface TierTimes {
  /** The time from the moment when the front-end asks a catalog until it has the answer. */
  readonly catalog?: number;
  /** The time from the moment when the front-end asks an order replica until it has the answer. */
  readonly order?: number;
  /** The time from the request's arrival at the front-end until its reply is ready, including the tiers behind it. */
  readonly frontend: number;
  /** The time from before the request is sent until its whole reply has been read. */
  readonly client: number;
}

export interface TimedReply {
  readonly times: TierTimes;
  /** The reply's X-Cache header: `hit`, `miss` or `bypass`. Replies to orders have none. */
  readonly cache: string | undefined;
}

export const tiers = ["catalog", "order", "frontend", "client"] as const;

export const tierName = (tier: keyof TierTimes): string => (tier === "frontend" ? "front-end" : tier);

/** Converts tier times into the cells of a table row, one for each entry of `tiers`. */
export const tierCells = (times: TierTimes): readonly (number | undefined)[] =>
  tiers.map((tier) => times[tier]);

/**
 * Like `tierCells`, but returns strings, so that the report does not round figures quoted from the published systems.
 */
export const exactTierCells = (times: TierTimes): readonly (string | undefined)[] =>
  tierCells(times).map((value) => value?.toString());

/**
 * Parses a `Server-Timing` header into the time spent in each process. The returned `frontend` time includes the waits
 * for the catalog and the order replica, which the header lists separately. `client` is the latency that the client
 * measured. `isInclusive` says that the header's `frontend` already includes them, as on a published protocol.
 */
export function parseTierTimes(serverTiming: string, client: number, isInclusive = false): TierTimes {
  const own = new Map(
    Array.from(serverTiming.matchAll(/(\w+);dur=([\d.]+)/g), ([, tier, ms]) => [tier, Number(ms)]),
  );
  const catalog = own.get("catalog");
  const order = own.get("order");
  const frontend = (own.get("frontend") ?? 0) + (isInclusive ? 0 : (catalog ?? 0) + (order ?? 0));
  return {
    ...(catalog !== undefined && { catalog }),
    ...(order !== undefined && { order }),
    frontend,
    client,
  };
}

/**
 * Averages each tier's time over all requests. A request that did not reach a tier counts as 0 ms there. A tier that no
 * request reached is omitted.
 */
export function averageTimes(all: readonly TierTimes[]): TierTimes {
  const mean = (tier: keyof TierTimes): number =>
    all.reduce((sum, times) => sum + (times[tier] ?? 0), 0) / Math.max(1, all.length);
  const reached = (tier: "catalog" | "order") =>
    all.some((times) => times[tier] !== undefined) && { [tier]: mean(tier) };
  return { ...reached("catalog"), ...reached("order"), frontend: mean("frontend"), client: mean("client") };
}

export interface TimedClient {
  /** Sends a GET, or a POST if there is a body. Rejects if the status is not 200, or if the run has been stopped. */
  send(path: string, body?: object): Promise<TimedReply>;
}

/** The connection ends when the market stops. For `isInclusive`, see `parseTierTimes`. */
export function openTimedClient(url: string, signal: AbortSignal, isInclusive = false): TimedClient {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  return {
    async send(path, body) {
      signal.throwIfAborted();
      const { status, headers, tookMs } = await call(url + path, { body, agent });
      if (status !== 200)
        throw new Error(`the request to ${path} returned HTTP status ${status}; expected 200`);
      const times = parseTierTimes(headers.get("server-timing") ?? "", tookMs, isInclusive);
      return { times, cache: headers.get("x-cache") };
    },
  };
}
