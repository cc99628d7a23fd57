/**
 * Draws the changes that a shop's staff makes to stock, prices, bundles and locations, while customers order and hold
 * the same items.
 */
import type { RequestOf } from "../../../check/linked-history.ts";
import type { BundleOrLocationWrite } from "./requests.ts";
import { itemNames, type LinkedItemsContext } from "./shop.ts";

const stockedItems = ["Hall", "Hall", "Wine", "Wine", "Box", "Poster", "Air-41", "Air-42"];
const bundleNames = ["Seat", "Table", "Box"];
const componentChoices = [{ Hall: 1 }, { Hall: 3 }, { Wine: 1 }, { Hall: 1, Wine: 2 }, { Wine: 1, Hall: 2 }];

export async function addSouthLocationLater(shop: LinkedItemsContext, client: number): Promise<void> {
  const { http, schedule } = shop.clients;
  await http.wait(schedule.random() * 10_000);
  if (await shop.write(client, { kind: "add-location", location: "south", sells: true }))
    shop.sellingLocations.push("south");
}

/**
 * Draws a random edit of a bundle's components. Some edits remove all components, which gives the item a stock of its
 * own. The bundle named "Seat" always keeps components.
 */
export function drawBundleEdit({ clients: { schedule } }: LinkedItemsContext): RequestOf<"edit"> {
  const item = schedule.pick(bundleNames);
  return {
    kind: "edit",
    item,
    uses: item !== "Seat" && schedule.chance(0.2) ? {} : schedule.pick(componentChoices),
  };
}

export function drawStaffChange(shop: LinkedItemsContext): BundleOrLocationWrite {
  const { schedule } = shop.clients;
  const restock = (): BundleOrLocationWrite => {
    const delta = schedule.pick([-2, 2, 3, 4, 6]);
    const item = schedule.pick(schedule.chance(0.9) ? stockedItems : bundleNames);
    return { kind: "restock", item, location: shop.drawTargetLocation(Math.abs(delta)), delta };
  };
  const transfer = (): BundleOrLocationWrite => {
    const lines = shop.drawLines(stockedItems);
    const to = shop.drawTargetLocation(2 * lines.length);
    const from = schedule.pick([...shop.sellingLocations, "damaged"].filter((location) => location !== to));
    return { kind: "transfer", from, to, lines };
  };
  const reprice = (): BundleOrLocationWrite => ({
    kind: "edit",
    item: schedule.pick(itemNames),
    priceMinor: schedule.between(100, 9_999),
  });
  const regroup = (): BundleOrLocationWrite => ({
    kind: "edit",
    item: "Poster",
    product: schedule.pick(["Concert", null]),
  });
  const limit = (): BundleOrLocationWrite => {
    const [maxPerOrder, maxPerCustomer] = [schedule.between(2, 4), schedule.between(1, 6)];
    return { kind: "limit", product: "Air", maxPerOrder, maxPerCustomer };
  };
  const releaseMany = (): BundleOrLocationWrite => {
    const [customer, item, holds] = [
      shop.drawCustomer(),
      schedule.pick(itemNames),
      shop.holdIds.slice(-4, -1),
    ];
    const filter = schedule.pick([
      { customer },
      { item },
      { customer, item },
      holds.length > 0 ? { holds } : { item },
    ]);
    return { kind: "release-many", ...filter };
  };
  const often = [restock, restock, transfer, reprice];
  return schedule.pick([...often, ...often, regroup, regroup, limit, releaseMany])();
}
