/**
 * How the four published designs differ. Each value stands beside what the system's documents state, or beside the
 * word "silent" if they leave it open and the value is our choice. Their routes and files are in published/wires.
 * The tiers in published/ run these designs, and the console draws them.
 */
import type { DialectName } from "./dialects.ts";

export interface Design {
  /**
   * What has several copies. With `orders`, one leader takes all orders and copies them to its followers. With
   * `catalogs`, there is no leader: all servers take requests in turn, and each catalog copies its writes to the others.
   */
  readonly replicates: "orders" | "catalogs";
  /** How often the front-end pings the servers that it uses. If absent, only a failed request reveals a dead server. */
  readonly heartbeatMs?: number;
  /** How often the front-end tries one order or query. Before each further attempt, it chooses a leader. */
  readonly attemptsMax: number;
  /** Whether the front-end exits if no order replica answers at its start. */
  readonly needsLeaderAtStart?: true;
  /** Whether the catalog is told who leads, although it has no use for that. */
  readonly tellsCatalogWhoLeads?: true;
  /**
   * Who checks that the stock suffices. The `catalog` checks and changes it in one call. The `order server` makes two
   * calls, so another order can take the same units between them.
   */
  readonly stockCheckedBy: "catalog" | "order server";
  /** Whether the catalog invalidates the cache before or after it changes an item. */
  readonly invalidates: "before the write" | "after the write";
  /** How long an entry stays in the cache. If absent, entries do not expire, and the least recently used is evicted. */
  readonly cacheExpiryMs?: number;
  readonly cachesSearches?: true;
  /** Whether the reply that there is no such item is cached too. */
  readonly cachesUnknownItems?: true;
  /** Whether each tier writes the duration of each request to a file. It does so only with `--exact`. */
  readonly writesTimes?: true;
  /** What a restarted order server copies from the others. */
  readonly catchesUpWith: "the leader" | "missed orders" | "the newest log" | "nothing";
}

const asterix: Design = {
  replicates: "orders",
  // The front-end repeats its choice of a leader when it finds the leader unresponsive, and hides that from the client.
  // The documents name no limit; three attempts is what its source makes.
  attemptsMax: 3,
  // If no replica is running, the front-end shows an error and terminates.
  needsLeaderAtStart: true,
  // The leader's log shows a call of the look-up service, and then one of the update service.
  stockCheckedBy: "order server",
  // The catalog's log shows the update, and then the invalidation.
  invalidates: "after the write",
  // Replies are cached with a fixed expiry time, and a full Redis evicts what expires first. Silent on the time.
  cacheExpiryMs: 10_000,
  // Every reply to a look-up is cached.
  cachesUnknownItems: true,
  // A revived replica asks the front-end who leads, and fetches the later orders from that leader.
  catchesUpWith: "the leader",
};

const toystore: Design = {
  replicates: "orders",
  // The leader's log has a heartbeat every three seconds, and the election follows the first one that fails.
  heartbeatMs: 3_000,
  // An order between the crash and that heartbeat gets 500.
  attemptsMax: 1,
  // The catalog's log shows `/accept_leader_info`.
  tellsCatalogWhoLeads: true,
  // Silent on both.
  stockCheckedBy: "catalog",
  invalidates: "after the write",
  // A restarted replica prints that it has fetched the missed orders. Silent on whom it asks.
  catchesUpWith: "missed orders",
};

const flask: Design = {
  replicates: "orders",
  // A thread pings the leader periodically, and starts an election if that fails. Silent on the period.
  heartbeatMs: 1_000,
  // Silent on an order that reaches a dead leader.
  attemptsMax: 1,
  // The catalog's `/trade` refuses an impossible trade, or else makes it and updates the cache. Silent on the order.
  stockCheckedBy: "catalog",
  invalidates: "after the write",
  // `sync_log` compares the times at which the replicas' files were modified, and takes the latest as its source.
  catchesUpWith: "the newest log",
};

const pygmy: Design = {
  // Requests go round robin to two catalogs and two order servers, and a catalog forwards each update to the other.
  replicates: "catalogs",
  // The front-end gets the states of all four servers every five seconds, and skips those that were down.
  heartbeatMs: 5_000,
  // Silent on a request that reaches a server which died after the last heartbeat.
  attemptsMax: 1,
  // `buy_order` queries the catalog, and updates the stock by -1 if the book is in stock.
  stockCheckedBy: "order server",
  // Replicas send their invalidations prior to any write, for the book and for its topic.
  invalidates: "before the write",
  cachesSearches: true,
  // `time_parser.py` takes the means of the files in the directory `times`.
  writesTimes: true,
  // Only catalogs are resynchronized. Each order server has a log of its own.
  catchesUpWith: "nothing",
};

export const designs: Readonly<Record<DialectName, Design>> = { asterix, toystore, pygmy, flask };

/** With `--exact`, the authors' programs decide the times on which their documents are silent. */
export const exactDesigns: typeof designs = {
  ...designs,
  asterix: { ...asterix, cacheExpiryMs: 600_000 },
  flask: { ...flask, heartbeatMs: 5_000 },
};
