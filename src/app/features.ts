/**
 * The list of all features. Add a new one at the end: the order of the list decides in which order features run at a
 * tick, and how the state is encoded. One folder may export several features, so that a later addition can go at the
 * end.
 */
import { access } from "../features/access/feature.ts";
import { customers } from "../features/customers/feature.ts";
import { holds } from "../features/holds/feature.ts";
import { payments } from "../features/holds/payments.ts";
import { imports } from "../features/imports/feature.ts";
import { itemSources } from "../features/imports/sources.ts";
import { items } from "../features/items/feature.ts";
import { itemDefaults } from "../features/items/item-defaults.ts";
import { locations } from "../features/items/locations.ts";
import { products } from "../features/items/products.ts";
import { amendments } from "../features/orders/amendments.ts";
import { exchanges } from "../features/orders/exchanges.ts";
import { orders } from "../features/orders/feature.ts";
import { fulfillments } from "../features/orders/fulfillments.ts";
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
  fulfillments,
  exchanges,
  itemDefaults,
] as const;
