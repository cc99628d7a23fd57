/**
 * A client that looks for stale reads while the leader changes. The ordinary shoppers seldom read the right item at the
 * right front-end in the fraction of a second for which a former leader's lease lasts.
 */
import { engineTimes } from "../../../src/replication/external/port/engine-times.ts";
import { leaseTimes } from "../../../src/replication/raft/lease-times.ts";
import type { Clients } from "./clients.ts";
import { singleItemOrder } from "./order-requests.ts";
import { readItem } from "./reads.ts";
import type { Shoppers } from "./shoppers.ts";

const readEveryMs = 25;

/** Orders an item at `orderPort`, and reads it at all other front-ends for the length of a lease. */
export async function readDuringFailover(
  clients: Clients,
  shoppers: Shoppers,
  orderPort: number,
  hasEngine: boolean,
): Promise<void> {
  const { schedule, http, ports, items } = clients;
  if (clients.isStopped || clients.isBusy) return;
  const client = shoppers.newClientId();
  const { name } = schedule.pick(items.all);
  const read = (): void => {
    for (const port of ports) if (port !== orderPort) void readItem(clients, client, port, name);
  };
  void shoppers.placeOrder(orderPort, singleItemOrder(name, schedule.pick(["buy", "sell"] as const), 1));
  const { leaseMs } = hasEngine ? engineTimes : leaseTimes;
  for (let ms = 0; ms < leaseMs && !clients.isStopped; ms += readEveryMs) {
    read();
    await http.wait(readEveryMs);
  }
}
