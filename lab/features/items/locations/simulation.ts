/**
 * In a quarter of the simulated runs, the market also has linked items (bundles, variants and locations; see shop.ts),
 * with clients of their own. Every run checks that all units of every item are accounted for at every location.
 *
 * The feature's own tests cover what is not simulated: sell orders, stocktakes, and a variant that joins or leaves a
 * product with limits.
 */
import { type ItemDefinition, toStockFields } from "../../../../src/market/definition/definition.ts";
import { type Simulation, shareOfSeeds, toUses } from "../../../sim/market/simulated-feature.ts";
import { createCustomers } from "./customers.ts";
import { findOversoldItem, findUnaccountedUnits } from "./invariants.ts";
import {
  createLinkedItemsContext,
  initialLinkedState,
  itemNames,
  itemReads,
  type LinkedItemsContext,
} from "./shop.ts";
import { type BundleOrLocationSituation, situations } from "./situations.ts";
import { addSouthLocationLater, drawStaffChange } from "./staff.ts";

export const hasLinkedItems = shareOfSeeds(0.25, 0x6c_69705e);

const items = initialLinkedState.items.map(
  ({ item: name, priceMinor, product, uses, free }): ItemDefinition => {
    const used = toUses(uses);
    const terms = initialLinkedState.limits[product ?? ""];
    return {
      ...{ name, priceMinor },
      ...toStockFields(
        Object.entries(free ?? {}).map(([location, quantity]) => ({ name: location, quantity })),
      ),
      ...(product !== undefined && { product: { name: product, ...(terms && { terms }) } }),
      ...(used.length > 0 && { uses: used }),
      ...(free === undefined && { hasNoStock: true }),
    };
  },
);

const locations = initialLinkedState.locations.slice(1).map(({ location: name, sells }) => ({ name, sells }));

export const simulation: Simulation<BundleOrLocationSituation> = {
  situations,
  items: (seed) => (hasLinkedItems(seed) ? items : []),
  locations: (seed) => (hasLinkedItems(seed) ? locations : []),
  join(scene) {
    const invariants = { problem: findOversoldItem, finalProblem: findUnaccountedUnits };
    if (!hasLinkedItems(scene.seed)) return invariants;
    const shop = createLinkedItemsContext(scene);
    return {
      ...invariants,
      header: { linked: initialLinkedState },
      ownItems: itemNames,
      start: () => startClients(shop),
      takeOrder: ({ linked }) => linked !== undefined,
      async readEverything() {
        await Promise.all(itemReads.map((read) => shop.readAtAllFrontends(0, read)));
      },
    };
  },
};

function startClients(shop: LinkedItemsContext): void {
  const { schedule } = shop.clients;
  const takeRandomAction = createCustomers(shop);
  const pauseMs = schedule.pick([100, 400]);
  for (let i = 0; i < 3; i++) void shop.runClient(pauseMs, takeRandomAction);
  void shop.runClient(pauseMs, (client) => shop.write(client, drawStaffChange(shop)));
  void addSouthLocationLater(shop, 0);
  void shop.runClient(1_000, (client) => {
    const filter = schedule.pick([{ customer: shop.drawCustomer() }, { item: schedule.pick(itemNames) }]);
    return shop.read(client, { kind: "read-holds", ...filter });
  });
  shop.clients.repeat(150, () => void shop.read(0, schedule.pick(itemReads)));
}
