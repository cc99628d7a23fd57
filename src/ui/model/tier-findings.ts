/** Compares what the tiers of a published system hold with each other, and with what clients were told. */

import { type ObservedCluster, reportedContents } from "../../health/observed-cluster.ts";
import type { ProcessRow } from "../../protocol/process.ts";
import type {
  ClientAnswer,
  ClientRequestKind,
  OrderLogContents,
  SeenOrder,
} from "../../protocol/tier-contents.ts";
import { type StockSum, stockSum } from "./stock-sums.ts";

/**
 * Tiers also differ while a message is on its way, and they are not observed at the same instant. So a difference is
 * stated only if it was also seen this long before. That is a little less than the time between two statuses.
 */
export const differenceLastsMs = 900;

export type Finding =
  | {
      readonly kind: "failing";
      readonly requestKind: ClientRequestKind;
      readonly count: number;
      readonly last: ClientAnswer;
    }
  /** The leader's log lacks an order that a client was told of, or has another one under its number. */
  | { readonly kind: "lost"; readonly server: string; readonly order: SeenOrder }
  /** One request has led to two orders, which may have the same number. */
  | {
      readonly kind: "twice";
      readonly server: string;
      readonly order: SeenOrder;
      readonly firstNumber: number;
    }
  /** The order exists, but its client was refused. */
  | { readonly kind: "refused"; readonly server: string; readonly order: SeenOrder }
  /** It has both counts, so it lasts only while the item is not traded. Orders on their way cause such differences too. */
  | ({ readonly kind: "wrong-sum"; readonly name: string } & StockSum["mismatches"][number])
  | { readonly kind: "oversold"; readonly server: string; readonly name: string }
  /** The orders have taken more than existed. Catalogs that are cut off from each other can each stay at zero meanwhile. */
  | { readonly kind: "negative-sum"; readonly name: string; readonly sum: number }
  | { readonly kind: "stale"; readonly name: string; readonly cached: number }
  /** A log ends so far behind another that it lacks more orders than that one shows. `last` is -1 if it is empty. */
  | { readonly kind: "behind"; readonly server: string; readonly last: number }
  | { readonly kind: "missing"; readonly server: string; readonly number: number }
  | { readonly kind: "differing"; readonly number: number }
  /** The log's size or hash shows that it lacks an order, or has another one, that is too old for its `latest`. */
  | { readonly kind: "older-orders"; readonly server: string }
  | { readonly kind: "unequal-stock"; readonly name: string; readonly spread: number };

/** The quantities of each item, by the name of each catalog that has reported the item. */
export function seenStock(rows: readonly ProcessRow[]): ReadonlyMap<string, ReadonlyMap<string, number>> {
  const stock = new Map<string, Map<string, number>>();
  for (const [server, { items }] of reportedContents(rows, "stock"))
    for (const { name, quantity } of items) stock.set(name, new Map(stock.get(name)).set(server, quantity));
  return stock;
}

/** Returns `null` if the log lacks this number, and `undefined` if that is unknown. */
export const orderIn = (log: OrderLogContents | undefined, number: number): SeenOrder | null | undefined =>
  log === undefined || number < log.from
    ? undefined
    : (log.latest.find((each) => each.number === number) ?? null);

/** The numbers of all orders that these logs show, the highest first. */
export const orderNumbers = (logs: Iterable<OrderLogContents>): readonly number[] =>
  [...new Set([...logs].flatMap(({ latest }) => latest.map(({ number }) => number)))].sort((a, b) => b - a);

const isSameOrder = (a: SeenOrder, b: SeenOrder): boolean =>
  a.name === b.name && a.side === b.side && a.quantity === b.quantity;

/** A server ignores its leader's order if it has another one under that number. */
export function hasOtherOrder(log: OrderLogContents | undefined, order: SeenOrder): boolean {
  return !isSameOrder(orderIn(log, order.number) ?? order, order);
}

function logDifferences(rows: readonly ProcessRow[], leader: string | null): readonly Finding[] {
  const logs = reportedContents(rows, "log");
  const all = [...logs.values()];
  const found = orderNumbers(all).flatMap((number): readonly Finding[] => {
    const copies = all.flatMap((log) => orderIn(log, number) ?? []);
    const lacking = [...logs.keys()].filter((server) => orderIn(logs.get(server), number) === null);
    const differs = copies.some((a) => copies.some((b) => !isSameOrder(a, b)));
    return [
      ...(differs ? [{ kind: "differing", number } as const] : []),
      ...lacking.map((server) => ({ kind: "missing", server, number }) as const),
    ];
  });
  // Under load, no number is shown for long enough to count as missing. But the end of a log that gets no orders stays.
  const behind = [...logs].flatMap(([server, { latest }]): readonly Finding[] => {
    const last = latest[0]?.number ?? -1;
    return all.some(({ from }) => from > last + 1) ? [{ kind: "behind", server, last }] : [];
  });
  // While orders arrive, the logs end at different numbers, and only their counts of skipped numbers can be compared.
  const gaps = ({ size, latest }: OrderLogContents): number => (latest[0]?.number ?? Number.NaN) - size;
  const older = [...logs]
    .filter(([, a]) => all.some((b) => gaps(a) > gaps(b) || (a.size === b.size && a.hash !== b.hash)))
    .map(([server]): Finding => ({ kind: "older-orders", server }));
  const [clients] = reportedContents(rows, "clients").values();
  const lost = (clients?.confirmed ?? []).flatMap((order): readonly Finding[] => {
    const kept = orderIn(logs.get(leader ?? ""), order.number);
    if (leader === null || kept === undefined || (kept !== null && isSameOrder(kept, order))) return [];
    return [{ kind: "lost", server: leader, order }];
  });
  return [...lost, ...behind, ...found, ...(found.length === 0 ? older : [])];
}

/** Compares the orders with the requests. A former front-end's requests do not count, because their ids are in use again. */
function requestDifferences(rows: readonly ProcessRow[]): readonly Finding[] {
  const [{ startedAt = Number.POSITIVE_INFINITY, refused = [] } = {}] = reportedContents(
    rows,
    "clients",
  ).values();
  const logs = reportedContents(rows, "log");
  return [...reportedContents(rows, "executions")].flatMap(([server, { latest, repeated }]) => [
    ...repeated
      .filter(
        (pair) => pair[0].at >= startedAt && !pair.every((order) => hasOtherOrder(logs.get(server), order)),
      )
      .map(([first, order]): Finding => ({ kind: "twice", server, order, firstNumber: first.number })),
    ...latest
      .filter(({ at, request }) => at >= startedAt && refused.includes(request))
      .filter((order) => !hasOtherOrder(logs.get(server), order))
      .map((order): Finding => ({ kind: "refused", server, order })),
  ]);
}

/** The differences in one observation. Without a leader, each order server has orders of its own, so logs are not compared. */
export function findDifferences(cluster: ObservedCluster): readonly Finding[] {
  const { processes, leader, isLeaderless } = cluster;
  const stock = seenStock(processes);
  const [cache] = reportedContents(processes, "cache").values();
  const stale = (cache?.first ?? [])
    .flatMap(({ items }) => items)
    .filter(
      ({ name, quantity }) => stock.has(name) && ![...(stock.get(name)?.values() ?? [])].includes(quantity),
    )
    .map(({ name, quantity }): Finding => ({ kind: "stale", name, cached: quantity }));
  const ofStock = [...stock].flatMap(([name, quantities]): readonly Finding[] => {
    const spread = Math.max(...quantities.values()) - Math.min(...quantities.values());
    const { expected: sum = 0, mismatches } = stockSum(cluster, name);
    return [
      ...(sum < 0 ? [{ kind: "negative-sum", name, sum } as const] : []),
      ...[...quantities].flatMap(([server, units]) =>
        units < 0 ? [{ kind: "oversold", server, name } as const] : [],
      ),
      ...(spread > 0 ? [{ kind: "unequal-stock", name, spread } as const] : []),
      ...mismatches.map((counts): Finding => ({ kind: "wrong-sum", name, ...counts })),
    ];
  });
  return [
    ...(isLeaderless ? [] : logDifferences(processes, leader)),
    ...requestDifferences(processes),
    ...ofStock,
    ...stale,
  ];
}

/** Wrong orders and wrong stock are worse than a failed request, because their clients are not told. */
export const severityRank: Readonly<Record<Finding["kind"], number>> = {
  ...{ lost: 0, twice: 0, refused: 0, oversold: 1, "negative-sum": 1, differing: 2, "unequal-stock": 3 },
  ...{ "wrong-sum": 4, failing: 5, behind: 6, missing: 6, "older-orders": 6, stale: 7 },
};

/** The requests that fail, and the differences that have lasted, the worst first. */
export function lastingFindings(cluster: ObservedCluster): readonly Finding[] {
  const [clients] = reportedContents(cluster.processes, "clients").values();
  const failing = (["order", "look-up", "search", "query"] as const).flatMap(
    (requestKind): readonly Finding[] => {
      const run = clients?.failing[requestKind];
      return run === undefined ? [] : [{ kind: "failing", requestKind, ...run }];
    },
  );
  const earlier = findDifferences({ ...cluster, processes: cluster.earlierProcesses ?? [] });
  const before = new Set(earlier.map((finding) => JSON.stringify(finding)));
  // Removing each match also drops repetitions: an item can be cached alone, and in the reply to a search.
  return [
    ...failing,
    ...findDifferences(cluster).filter((finding) => before.delete(JSON.stringify(finding))),
  ].sort((a, b) => severityRank[a.kind] - severityRank[b.kind]);
}
