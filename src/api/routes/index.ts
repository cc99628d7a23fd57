/**
 * Collects every feature's HTTP routes, and the code that renders its replies. OpenAPI lists the routes in this order.
 */

import { schema } from "../../app/schema.ts";
import { assert } from "../../lib/assert.ts";
import type { MetricFamily } from "../../lib/metric.ts";
import type { Views } from "../http/writes/change-context.ts";
import { api as access } from "./access/api.ts";
import { api as changes } from "./changes/api.ts";
import { api as customers } from "./customers/api.ts";
import { api as holds } from "./holds/api.ts";
import { api as payments } from "./holds/payments-api.ts";
import { api as imports } from "./imports/api.ts";
import { api as items } from "./items/api.ts";
import { api as itemDefaults } from "./items/defaults-api.ts";
import { api as locations } from "./items/locations-api.ts";
import { api as products } from "./items/products-api.ts";
import { api as live } from "./live/api.ts";
import { api as office } from "./office/api.ts";
import { api as orders } from "./orders/api.ts";
import { api as amendments } from "./orders/refunds/amendments-api.ts";
import { api as exchanges } from "./orders/refunds/exchanges-api.ts";
import { api as returns } from "./orders/refunds/returns-api.ts";
import { api as fulfillments } from "./orders/shipping/fulfillments-api.ts";
import { api as packing } from "./packing/api.ts";
import { api as purchases } from "./purchases/api.ts";
import { api as reports } from "./reports/api.ts";
import { api as waitingLists } from "./waiting-lists/api.ts";
import { api as waitingRoom } from "./waiting-room/api.ts";
import { api as saleWarnings } from "./waiting-room/warnings-api.ts";
import { api as webhooks } from "./webhooks/api.ts";

export const featureApis = [
  items,
  itemDefaults,
  orders,
  returns,
  amendments,
  fulfillments,
  packing,
  exchanges,
  purchases,
  holds,
  customers,
  imports,
  changes,
  webhooks,
  access,
  office,
  locations,
  products,
  waitingRoom,
  saleWarnings,
  waitingLists,
  payments,
  live,
  reports,
] as const;

export const replyRenderers: Views = {
  replies: Object.assign({}, ...featureApis.map(({ replies }) => replies)),
  refusals: Object.assign({}, ...featureApis.map(({ refusals }) => refusals)),
};

export const changeCounters = featureApis.flatMap(({ routes }) =>
  routes.flatMap(({ changes }) => changes?.counter ?? []),
);

/** The Prometheus metrics that the features add to a front-end. */
export const featureMetrics: Readonly<Record<string, MetricFamily>> = Object.assign(
  Object.fromEntries(
    changeCounters.map(({ name, help }) => [name, { type: "counter", labels: ["outcome"], help }]),
  ),
  ...featureApis.map(({ metrics }) => metrics),
);

const renderedChangeKinds = featureApis.flatMap(({ changes = {} }) => Object.keys(changes));
const submittedCommands = featureApis.flatMap(({ routes }) =>
  routes.flatMap(({ changes }) => changes?.commands ?? []),
);

for (const { name, refusals, replies, changes } of schema.commands) {
  const check = (
    what: string,
    kinds: readonly { readonly name: string }[],
    described: readonly string[],
  ): void => {
    for (const kind of kinds)
      assert(
        described.includes(kind.name),
        `no API in src/api/routes has "${kind.name}" in its ${what}; ${name} needs it`,
      );
  };
  check("refusals", refusals, Object.keys(replyRenderers.refusals));
  check(
    "changes",
    changes.filter(({ shownAs }) => !shownAs),
    renderedChangeKinds,
  );
  if (submittedCommands.some((kind) => kind === name))
    check("replies", replies, Object.keys(replyRenderers.replies));
}
