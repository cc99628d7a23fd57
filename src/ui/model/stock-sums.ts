/** A shopkeeper's sum for each item of a published system: its first stock, its refills and its orders. */

import {
  type ObservedCluster,
  reportedContents,
  serverNames,
  unobservedProcesses,
} from "../../health/observed-cluster.ts";
import type { OrderedUnits, StockedItem } from "../../protocol/tier-contents.ts";

/** What is not known is `undefined`. */
export interface StockSum {
  readonly first: number | undefined;
  readonly refills: number | undefined;
  /** The units that the orders have added; negative if they have taken some. */
  readonly orders: number | undefined;
  readonly expected: number | undefined;
  /** The catalogs that have `traded` other units than were `ordered`. Both count purchases and sales. */
  readonly mismatches: readonly {
    readonly server: string;
    readonly traded: number;
    readonly ordered: number;
  }[];
}

/** The item's units in the leader's log, or without a leader in all logs together. */
function orderedUnits(cluster: ObservedCluster, name: string): OrderedUnits | undefined {
  // A user's own catalog does not tell its twins which of its changes are trades.
  if (unobservedProcesses(cluster).some(({ role }) => role === "catalog")) return undefined;
  const logs = reportedContents(cluster.processes, "log");
  const sum = { name, buy: 0, sell: 0 };
  for (const server of cluster.isLeaderless ? serverNames(cluster, "order") : [cluster.leader ?? ""]) {
    const totals = logs.get(server)?.totals;
    const units = totals?.items.find((each) => each.name === name);
    if (totals === undefined || (units === undefined && totals.size > totals.items.length)) return undefined;
    sum.buy += units?.buy ?? 0;
    sum.sell += units?.sell ?? 0;
  }
  return sum;
}

/**
 * The catalogs' files hold no refills, but they count the traded units. So a catalog is compared with the orders by that
 * count, and if the two agree, the rest of its change is refills.
 */
export function stockSum(cluster: ObservedCluster, name: string): StockSum {
  const copies = [...reportedContents(cluster.processes, "stock")].flatMap(([server, { items }]) =>
    items
      .filter((item) => item.name === name)
      .map((item): StockedItem & { server: string } => ({ ...item, server })),
  );
  const { first, refills: counted } = copies.find(({ refills }) => refills !== undefined) ?? copies[0] ?? {};
  const units = orderedUnits(cluster, name);
  if (units === undefined || first === undefined)
    return { first, refills: counted, orders: undefined, expected: undefined, mismatches: [] };
  const [ordered, orders] = [units.buy + units.sell, units.sell - units.buy];
  const agreeing = copies.find(({ volume }) => volume === ordered);
  const refills = counted ?? (agreeing && agreeing.quantity - first - orders);
  const mismatches = copies.flatMap(({ server, volume: traded = ordered }) =>
    traded === ordered ? [] : [{ server, traded, ordered }],
  );
  return {
    first,
    refills,
    orders,
    expected: refills === undefined ? undefined : first + refills + orders,
    mismatches,
  };
}
