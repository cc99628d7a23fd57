/**
 * A scenario that catches stale reads from a front-end's cache. When a front-end forwards an order, it acknowledges the
 * resulting cache invalidation in advance (an *announcement*; see docs/internals/caches.md). From then on it must not answer from
 * its cache for that item.
 *
 * Here the leader's messages to that front-end are delayed, but not so long that it loses its lease. A client sees the
 * order's effect at another front-end, and at once reads at the delayed one. This hardly ever occurs by chance.
 */
import type { Clients } from "./clients.ts";
import type { SimCluster } from "./cluster.ts";
import { type KnownItem, type OrderRequest, singleItemOrder } from "./order-requests.ts";
import { readItem, readList, readOrder } from "./reads.ts";
import type { Shoppers } from "./shoppers.ts";

const scenarioIntervalMs = 200;
/**
 * How long the leader's messages to the front-end are delayed. This is shorter than the front-end's time limit for
 * acknowledging an invalidation.
 */
const leaderMessageDelayMs = 80;

/** Whether the run with this seed includes the stale-cache scenario (`runStaleCacheScenario`). Every third seed does. */
export const hasStaleCacheScenario = (seed: number): boolean => seed % 3 === 0;

export function runStaleCacheScenario(
  cluster: SimCluster,
  clients: Clients,
  shoppers: Shoppers,
  isOver: () => boolean,
): void {
  const { schedule, network, coverage, frontendPorts } = cluster;
  const client = shoppers.newClientId();

  /**
   * Orders the item `first` through the delayed front-end (`late`), which thereby acknowledges in advance the cache
   * invalidation for that item. Sometimes a second item is ordered too, in a way that the acknowledgement does not
   * cover: by SKU, or through the `other` front-end.
   */
  const order = async (late: number, other: number, first: KnownItem, { name, sku }: KnownItem) => {
    const side = schedule.pick(["buy", "sell"] as const);
    let request: OrderRequest = singleItemOrder(first.name, side, 1);
    if (sku !== undefined && schedule.chance(0.5)) {
      const lines = [...request.lines, { item: name, quantity: 1, by: { sku } }];
      request = { side, lines, short: false };
    } else if (schedule.chance(0.4)) {
      void shoppers.placeOrder(other, singleItemOrder(name, side, 1));
      await clients.http.wait(2);
    }
    void shoppers.placeOrder(late, request);
  };

  const overtake = async (): Promise<void> => {
    const leader = cluster.replicas.find(({ leads }) => leads)?.machine;
    if (leader === undefined || isOver() || clients.isBusy) return;
    const late = schedule.pick(frontendPorts);
    const other = schedule.pick(frontendPorts.filter((port) => port !== late));
    const items = [schedule.pick(clients.items.all), schedule.pick(clients.items.all)] as const;
    const read = (port: number) =>
      Promise.all(items.map(({ name }) => readItem(clients, client, port, name)));
    const [before] = await Promise.all([read(other), schedule.chance(0.7) && read(late)]);
    if (schedule.chance(0.5)) await readList(clients, client, late);
    if (isOver()) return;
    const number = clients.nextOrderNumber;
    network.delayLink(leader, network.machineAt(late), leaderMessageDelayMs);
    await order(late, other, ...items);
    await clients.http.wait(schedule.between(5, leaderMessageDelayMs / 2));
    const after = await read(other);
    if (after.every((position, i) => position === before[i])) return;
    coverage.reached("news of an order overtook its result");
    await Promise.all([
      read(late),
      readList(clients, client, late),
      readOrder(clients, client, late, number),
    ]);
  };

  if (frontendPorts.length > 1) clients.repeat(scenarioIntervalMs, () => void overtake());
}
