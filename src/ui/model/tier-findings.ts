/** Compares what the tiers of a published system hold with each other, and with what clients were told. */

import { type ObservedCluster, unknownProcesses } from "../../health/observed-cluster.ts";
import type { ProcessRow } from "../../protocol/process.ts";
import type {
  ClientAnswer,
  ClientRequestKind,
  OrderLogContents,
  SeenOrder,
  TierContents,
} from "../../protocol/tier-contents.ts";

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
  | { readonly kind: "oversold"; readonly server: string; readonly name: string }
  | { readonly kind: "stale"; readonly name: string; readonly cached: number }
  /** A log ends so far behind another that it lacks more orders than that one shows. `last` is -1 if it is empty. */
  | { readonly kind: "behind"; readonly server: string; readonly last: number }
  | { readonly kind: "missing"; readonly server: string; readonly number: number }
  | { readonly kind: "differing"; readonly number: number }
  /** The logs' sizes or hashes show a difference that is too old for their `latest`. */
  | { readonly kind: "older-orders" }
  | { readonly kind: "unequal-stock"; readonly name: string; readonly spread: number };

/** All servers of a tier, including those that are not observed. */
export const serverNames = (cluster: ObservedCluster, tier: "order" | "catalog"): readonly string[] =>
  [...cluster.processes, ...unknownProcesses(cluster)]
    .filter(({ role }) => role === tier)
    .sort((a, b) => a.id - b.id)
    .map(({ name }) => name);

/** One part of the contents, by the name of each tier that has reported it. A stopped tier's last report may be outdated. */
export function seenContents<Part extends keyof TierContents>(
  rows: readonly ProcessRow[],
  part: Part,
): ReadonlyMap<string, NonNullable<TierContents[Part]>> {
  return new Map(
    rows.flatMap(({ name, up, silent, contents }) => {
      const seen = up && !silent ? contents?.[part] : undefined;
      return seen === undefined ? [] : [[name, seen] as const];
    }),
  );
}

/** The quantities of each item, by the name of each catalog that has reported the item. */
export function seenStock(rows: readonly ProcessRow[]): ReadonlyMap<string, ReadonlyMap<string, number>> {
  const stock = new Map<string, Map<string, number>>();
  for (const [server, { items }] of seenContents(rows, "stock"))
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

function logDifferences(rows: readonly ProcessRow[], leader: string | null): readonly Finding[] {
  const logs = seenContents(rows, "log");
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
  const hasOlder = all.some((a) =>
    all.some((b) => gaps(a) > gaps(b) || (a.size === b.size && a.hash !== b.hash)),
  );
  const [clients] = seenContents(rows, "clients").values();
  const lost = (clients?.confirmed ?? []).flatMap((order): readonly Finding[] => {
    const kept = orderIn(logs.get(leader ?? ""), order.number);
    if (leader === null || kept === undefined || (kept !== null && isSameOrder(kept, order))) return [];
    return [{ kind: "lost", server: leader, order }];
  });
  return [
    ...lost,
    ...behind,
    ...found,
    ...(hasOlder && found.length === 0 ? [{ kind: "older-orders" } as const] : []),
  ];
}

/** The differences in one observation. Without a leader, each order server has orders of its own, so logs are not compared. */
export function findDifferences({ processes, leader, isLeaderless }: ObservedCluster): readonly Finding[] {
  const stock = seenStock(processes);
  const [cache] = seenContents(processes, "cache").values();
  const stale = (cache?.first ?? [])
    .flatMap(({ items }) => items)
    .filter(
      ({ name, quantity }) => stock.has(name) && ![...(stock.get(name)?.values() ?? [])].includes(quantity),
    )
    .map(({ name, quantity }): Finding => ({ kind: "stale", name, cached: quantity }));
  const ofStock = [...stock].flatMap(([name, quantities]): readonly Finding[] => {
    const spread = Math.max(...quantities.values()) - Math.min(...quantities.values());
    return [
      ...[...quantities].flatMap(([server, units]) =>
        units < 0 ? [{ kind: "oversold", server, name } as const] : [],
      ),
      ...(spread > 0 ? [{ kind: "unequal-stock", name, spread } as const] : []),
    ];
  });
  return [...(isLeaderless ? [] : logDifferences(processes, leader)), ...ofStock, ...stale];
}

const severityRank: Readonly<Record<Finding["kind"], number>> = {
  ...{ failing: 0, lost: 1, oversold: 2, differing: 3 },
  ...{ behind: 4, missing: 4, "older-orders": 4, "unequal-stock": 4, stale: 5 },
};

/** The requests that fail, and the differences that have lasted, the worst first. */
export function lastingFindings(cluster: ObservedCluster): readonly Finding[] {
  const [clients] = seenContents(cluster.processes, "clients").values();
  const failing = (["order", "look-up", "search", "query"] as const).flatMap(
    (requestKind): readonly Finding[] => {
      const run = clients?.failing[requestKind];
      return run === undefined ? [] : [{ kind: "failing", requestKind, ...run }];
    },
  );
  const earlier = findDifferences({ ...cluster, processes: cluster.earlier ?? [] });
  const before = new Set(earlier.map((finding) => JSON.stringify(finding)));
  // Removing each match also drops repetitions: an item can be cached alone, and in the reply to a search.
  return [
    ...failing,
    ...findDifferences(cluster).filter((finding) => before.delete(JSON.stringify(finding))),
  ].sort((a, b) => severityRank[a.kind] - severityRank[b.kind]);
}
