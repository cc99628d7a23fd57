/**
 * Adds item changes to the simulation: simulated clients change prices and stock, and add items. In some runs, items
 * also have sale dates.
 */

import type { SimCluster } from "../../sim/market/cluster.ts";
import { type KnownItem, pickItem } from "../../sim/market/order-requests.ts";
import { writeWithNewKey } from "../../sim/market/retried-write.ts";
import { type Simulation, type SimulationContext, shareOfSeeds } from "../../sim/market/simulated-feature.ts";
import { findSkuViolation } from "../orders/invariants.ts";
import { findPriceViolation, findSupplyViolation } from "./invariants.ts";
import { addItemWrite, changeItemWrite } from "./requests.ts";
import { datedItems, dateSituations, startSaleDateClient } from "./sale-dates.ts";

const situations = [
  ...dateSituations,
  "an item was changed",
  "a change would have brought too much",
  "an item was added",
  "an item's name was taken",
] as const;
type Situation = (typeof situations)[number];

/** The maximum number of items that clients add during one simulated run. */
const addedItemsMax = 3;

export const hasSaleDates = shareOfSeeds(0.2, 0x64_617465);

export const simulation: Simulation<Situation> = {
  situations,
  items: (seed) => (hasSaleDates(seed) ? datedItems : []),
  join: (scene) => ({
    start() {
      if (hasSaleDates(scene.seed)) startSaleDateClient(scene);
    },
    actions: [
      { rank: 3, chance: 0.05, run: (client) => changeItem(scene, client) },
      { rank: 4, chance: 0.01, run: (client) => addItem(scene, client) },
    ],
    answered({ op, status, reason }) {
      if (op !== "change") return;
      if (status === 200) scene.reached("an item was changed");
      else if (reason === "name-taken") scene.reached("an item's name was taken");
      else if (reason === "max-quantity-exceeded") scene.reached("a change would have brought too much");
    },
    finalProblem: (rows) =>
      findSupplyViolation(rows, scene.cluster.wholeDefinition) ??
      findPriceViolation(rows, scene.cluster.wholeDefinition) ??
      findSkuViolation(rows, scene.cluster.wholeDefinition),
  }),
};

function changeItem({ cluster, clients }: SimulationContext<Situation>, client: number): void {
  const { schedule, definition } = cluster;
  const item = pickItem(schedule, clients.items);
  const priceMinor = schedule.between(100, 9_999);
  const delta = drawStockDelta(cluster, item);
  const what = schedule.pick([{ priceMinor }, { delta }, { delta }, { delta, priceMinor }]);
  // Clients order by the skus that they know, so only the other items get new ones.
  const sku = item.sku === undefined && priceMinor % 2 === 0 ? `${item.id}-${priceMinor}` : undefined;
  void writeWithNewKey(clients, client, changeItemWrite(definition.resource, item.name, what, sku));
}

/**
 * Picks a random change of an item's stock. It is either small, or aims just above or just below one of the stock's
 * bounds: zero and the market's maximum.
 */
function drawStockDelta({ schedule, definition }: SimCluster, { quantity }: KnownItem): number {
  const what = schedule.random();
  if (what < 0.25) return (definition.maxQuantity ?? quantity) - quantity + schedule.between(-6, 2);
  if (what < 0.5) return -quantity + schedule.between(-1, 6);
  return schedule.between(-10, 12);
}

/** Sometimes two clients add the same item at the same time, and one of them must be refused. */
function addItem({ cluster, clients, reached }: SimulationContext<Situation>, client: number): void {
  const { schedule, definition } = cluster;
  if (clients.addedItemNames.size >= addedItemsMax) return;
  const name = `Parcel-${clients.addedItemNames.size + 1}`;
  clients.addedItemNames.add(name);
  for (let i = schedule.chance(0.3) ? 2 : 1; i > 0; i--) {
    const sku = `sku of ${name}`;
    const [quantity, priceMinor] = [schedule.between(1, 30), schedule.between(100, 9_999)];
    const write = addItemWrite(definition.resource, { name, sku, quantity, priceMinor }, (shown) => {
      reached("an item was added");
      clients.items.add({ ...shown, sku });
    });
    void writeWithNewKey(clients, client, write);
  }
}
