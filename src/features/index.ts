/**
 * The features of a market. Add a new one at the end: their order decides in which order they act at a tick, and how a
 * state is encoded.
 */
import { access } from "./access/feature.ts";
import { changes } from "./changes/feature.ts";
import { customers } from "./customers/feature.ts";
import { holds } from "./holds/feature.ts";
import { imports } from "./imports/feature.ts";
import { items } from "./items/feature.ts";
import { live } from "./live/feature.ts";
import { locations } from "./locations/feature.ts";
import { orders } from "./orders/feature.ts";
import { payments } from "./payments/feature.ts";
import { products } from "./products/feature.ts";
import { reports } from "./reports/feature.ts";
import { returns } from "./returns/feature.ts";
import { sales } from "./sales/feature.ts";
import { waitingLists } from "./waiting-lists/feature.ts";
import { webhooks } from "./webhooks/feature.ts";

export const features = [
  items,
  orders,
  returns,
  holds,
  customers,
  imports,
  changes,
  webhooks,
  access,
  locations,
  products,
  sales,
  waitingLists,
  payments,
  live,
  reports,
] as const;
