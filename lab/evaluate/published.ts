/**
 * The figures that the published systems' documents give, as data. Times are averages in milliseconds.
 *
 * "Pygmy": the report "Turning the Pygmy into an Amazon" (B. Narasimhan, R. Zala, 2019), tables 2 to 4 and section
 * 4.3; its five servers ran on three laboratory machines. "Asterix": the output document of "Asterix and Double
 * Trouble" (A. Malgonde, S. Jindal, 2023), a client's log. "Toy store": the outputs of T. P. Joshi and M. Singh (2024),
 * with the times of their front-end's log.
 */
import type { TierTimes } from "./timed-client.ts";

export const publishedPygmyTimes = {
  uncached: {
    search: { catalog: 0.974, frontend: 8.715, client: 15.91 },
    lookup: { catalog: 0.929, frontend: 8.633, client: 15.78 },
    buy: { catalog: 15.623, order: 32.284, frontend: 41.205, client: 48.42 },
  },
  cached: {
    search: { catalog: 0.012, frontend: 0.531, client: 8.202 },
    lookup: { catalog: 0.005, frontend: 0.6, client: 7.896 },
    buy: { catalog: 15.338, order: 31.505, frontend: 40.23, client: 47.408 },
  },
  buyWithoutInvalidation: { catalog: 9.749, order: 26.131, frontend: 35.014, client: 42.236 },
  buyWithInvalidation: { catalog: 11.55, order: 27.891, frontend: 36.735, client: 43.99 },
  /** The client's latency, in milliseconds, for the first read of an item after an order has changed it. */
  firstRead: { search: 15.84, lookup: 15.87 },
} as const satisfies Record<string, TierTimes | Record<string, TierTimes | number>>;

/**
 * The latencies in milliseconds of individual requests in the Asterix client's log. The client ran on the servers'
 * machine.
 */
export const publishedAsterixTimes = {
  lookup: [33.2870483, 4.8940182],
  order: [47.1129417, 16.6940689],
  query: [4.2529106, 3.2801628],
} as const;

/** What the toy store's authors observed when they killed the leader while a client was ordering. */
export const publishedToyStoreFailover = {
  failedOrders: 1,
  /**
   * The seconds from the failed order to the first look-up after the election. This is an upper bound for the
   * election's duration. The toy store's log has only whole seconds.
   */
  seconds: 3,
} as const;
