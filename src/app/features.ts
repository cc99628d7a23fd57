/**
 * The list of all features. Add a new feature at the end, because the list's order determines the order in which
 * features run at each clock tick, and the encoding of the state. One folder may export several features, so that an
 * extension of an old feature can also go at the end.
 */
import { access } from "../features/access/feature.ts";
import { customers } from "../features/customers/feature.ts";
import { holds } from "../features/holds/feature.ts";
import { payments } from "../features/holds/payments.ts";
import { stockDeliveries } from "../features/imports/deliveries.ts";
import { imports } from "../features/imports/feature.ts";
import { itemSources } from "../features/imports/sources.ts";
import { items } from "../features/items/feature.ts";
import { itemDefaults } from "../features/items/item-defaults.ts";
import { locations } from "../features/items/locations.ts";
import { products } from "../features/items/products.ts";
import { amendments } from "../features/orders/amendments.ts";
import { corrections } from "../features/orders/corrections.ts";
import { exchanges } from "../features/orders/exchanges.ts";
import { orders } from "../features/orders/feature.ts";
import { fulfillments } from "../features/orders/fulfillments.ts";
import { movements } from "../features/orders/legacy/movements.ts";
import { payouts } from "../features/orders/legacy/payouts.ts";
import { money } from "../features/orders/money/feature.ts";
import { returns } from "../features/orders/returns.ts";
import { waitingLists } from "../features/waiting-lists/feature.ts";
import { unitsWantedByWaitingLists } from "../features/waiting-lists/offers.ts";
import { waitingRoom } from "../features/waiting-room/feature.ts";
import { webhooks } from "../features/webhooks/feature.ts";

export const sales = waitingRoom(unitsWantedByWaitingLists);

export const features = [
  items,
  orders,
  returns,
  holds,
  customers,
  imports,
  webhooks,
  access,
  locations,
  products,
  sales,
  waitingLists,
  payments,
  itemSources,
  amendments,
  corrections,
  fulfillments,
  exchanges,
  itemDefaults,
  payouts,
  stockDeliveries,
  movements,
  money,
] as const;
