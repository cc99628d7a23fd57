/** Generates docs/reference/limits.md. Each figure is read from the constant that Bazaar actually enforces. */

import {
  batchLimits,
  changeFeedLimits,
  exportLimits,
  httpLimits,
  listLimits,
  outboxLimits,
  queryLimits,
} from "../../src/api/http/request/limits.ts";
import { buyerHoldSecondsMax } from "../../src/api/routes/holds/limits.ts";
import { liveLimits } from "../../src/api/services/live/limits.ts";
import { latestRules, rulesOf } from "../../src/app/schema.ts";
import { marketFileBytesMax } from "../../src/cli/startup/market-choice.ts";
import { itemsPerBuyerMax } from "../../src/features/access/buyer-holds.ts";
import { apiKeysMax } from "../../src/features/access/tables.ts";
import { customerRules } from "../../src/features/customers/limit-counts.ts";
import { refusedPaymentsMax } from "../../src/features/holds/payment-outcomes.ts";
import { holdRequestLimits, holdRules } from "../../src/features/holds/requests.ts";
import { importRules } from "../../src/features/imports/rules.ts";
import { eventsOfKindMax } from "../../src/features/orders/amendments.ts";
import { waitingListLimits } from "../../src/features/waiting-lists/tables.ts";
import { saleLimits } from "../../src/features/waiting-room/tables.ts";
import { concurrencyMax } from "../../src/features/webhooks/limits.ts";
import { webhookRules } from "../../src/features/webhooks/tables.ts";
import { importLimits } from "../../src/imports/findings/limits.ts";
import { parcelRowsMax } from "../../src/imports/interpret/parcels/parcel-file.ts";
import { chunkBytes } from "../../src/imports/read/text-encoding.ts";
import { workbookLimits } from "../../src/imports/read/xlsx/workbook-limits.ts";
import { restockedItemsMax } from "../../src/market/definition/definition-validation.ts";
import { metadataLimits } from "../../src/market/values/metadata.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import { workPerExtraStockSource } from "../../src/market/values/work.ts";
import { orderReplicasMax } from "../../src/processes/supervisor/control/control.ts";
import { queuedQueriesMax } from "../../src/protocol/reads/list-queue.ts";
import { requestTimeouts } from "../../src/protocol/request-deadlines.ts";
import { queuedListsMax } from "../../src/storage/sqlite/list-reader.ts";
import { formatNumber, type MarkdownBlocks, markdownTable } from "./blocks.ts";

/**
 * One row of the limits table. `beyond` says what happens when the limit is exceeded: an HTTP status, or a description.
 */
type Limit = readonly [what: string, limit: number | string, beyond: number | string];

const formatBytes = (bytes: number): string =>
  bytes < 2 ** 20 ? `${bytes / 2 ** 10} KiB` : `${bytes / 2 ** 20} MiB`;
const formatSeconds = (ms: number): string => `${ms / 1_000} s`;
const formatDays = (seconds: number): string =>
  (seconds / 86_400).toLocaleString("en", { style: "unit", unit: "day", unitDisplay: "long" });

/**
 * A batch of orders is limited by its estimated processing cost (`work`). This expresses such a limit as a number of
 * parts, where a part is a bundle component or an extra location that an order line takes units from. It rounds down,
 * because the orders themselves have a cost too.
 */
const formatWorkLimitAsStockParts = (work: number): string =>
  `about ${formatNumber(Math.floor(work / workPerExtraStockSource / 100_000) * 100_000)}`;

const marketAtLatestRules = { rules: rulesOf(latestRules) };
const latestHoldRules = holdRules.of(marketAtLatestRules);
const latestCustomerRules = customerRules.of(marketAtLatestRules);

const limitsByTopic: Readonly<Record<string, readonly Limit[]>> = {
  "Market and items": [
    ["items", marketAtLatestRules.rules.itemsMax, 422],
    ["variants of a product", requestLimits.variantsPerProduct, 422],
    ["`options` of an item", requestLimits.optionsPerItem, 400],
    ["items that one bundle lists in `uses`", requestLimits.usesPerItem, 400],
    ["locations, including `default`", requestLimits.locationsMax, 422],
    ["API keys that are not revoked", apiKeysMax, 409],
    ["webhooks", webhookRules.of(marketAtLatestRules).webhooksMax, 409],
    ["a webhook's `concurrency` (simultaneous deliveries)", concurrencyMax, 400],
    ["order replicas", orderReplicasMax, "`member add` fails"],
  ],
  "Orders and holds": [
    ["lines of an order, hold or transfer", requestLimits.linesPerOrder, 400],
    ["units of an order's line", requestLimits.quantityMax, 400],
    ["adjustments (charges, taxes and discounts) of an order", requestLimits.adjustmentsPerOrder, 400],
    [
      "metadata",
      `${metadataLimits.keys} keys of ${metadataLimits.keyCodePoints} characters; ${metadataLimits.valueCodePoints} characters in a value; ${formatBytes(metadataLimits.bytes)} in all`,
      "400; 422 if adding to stored metadata exceeds the limit",
    ],
    [
      "[parts](../build/stock.md#parts-of-an-order) (such as lines) of an order or hold",
      requestLimits.partsPerOrder,
      422,
    ],
    [
      "[parts](../build/stock.md#parts-of-an-order) (lines and bundle components) of an order's returns",
      requestLimits.returnedPartsPerOrder,
      "422, unless the request returns all remaining units",
    ],
    [
      "[parts](../build/stock.md#parts-of-an-order) (lines and bundle components) that an order's fulfillments list, plus those that their cancellations list",
      requestLimits.shippedPartsPerOrder,
      "409, unless the request ships all remaining units",
    ],
    [
      "older orders that wait for a short shelf, if the [pick list](../office/shipping.md#ship-from-several-locations) sends a parcel's units elsewhere",
      requestLimits.ordersAhead,
      "409, unless the parcel has `location` or `parts`",
    ],
    [
      "an order's partial refunds, partial fulfillments and corrections, each kind counted separately",
      eventsOfKindMax,
      409,
    ],
    ["orders of a batch", requestLimits.ordersPerBatch, 400],
    [
      "[parts](../build/stock.md#parts-of-an-order) of a batch",
      formatWorkLimitAsStockParts(batchLimits.work),
      413,
    ],
    [
      "duration of a hold",
      `${formatDays(holdRequestLimits.ticksByDefault)}; ${formatDays(holdRequestLimits.ticksMax)} with \`--longest-hold\`; ${buyerHoldSecondsMax} s with a buyer's token`,
      "400 or 409",
    ],
    ["different items for which `--seconds-per-item` tracks one buyer's holds", itemsPerBuyerMax, 429],
    ["payments that Bazaar has refused for one hold", refusedPaymentsMax, 409],
    [
      "[parts](../build/stock.md#parts-of-an-order) of all active holds",
      latestHoldRules.activeHoldLinesMax,
      409,
    ],
    [
      "[parts](../build/stock.md#parts-of-an-order) (lines and bundle components) of ended holds in memory",
      `${formatNumber(latestHoldRules.endedHoldLinesMax)}; each hold stays for at most ${formatDays(latestHoldRules.endedHoldTicks)}`,
      "older holds are [only on disk](../build/holds.md#late-payments)",
    ],
  ],
  "Sales and waiting lists": [
    ["running sales", saleLimits.running, 409],
    ["contents of a sale", `${saleLimits.items} items and ${saleLimits.products} products`, 400],
    [
      "admissions that your server has issued for presales, in all running sales together",
      saleLimits.issued,
      409,
    ],
    [
      "admissions that buyers have used for an order or hold, in all running sales together",
      saleLimits.uses,
      422,
    ],
    [
      "entries in waiting lists",
      `${formatNumber(waitingListLimits.entries)}; ${waitingListLimits.perCustomer} for each customer`,
      409,
    ],
    [
      "purchase counts, of which Bazaar keeps one for each customer of each item that has `maxPerCustomer`",
      latestCustomerRules.purchaseCountsMax,
      `Bazaar answers 422 if a purchase needs a new count, as when a customer buys such an item for the first time. Bazaar starts to make room above ${formatNumber(latestCustomerRules.purchaseCountsKept)} counts. It deletes the counts of items that are retired, past their \`availableUntil\` or no longer limited, beginning with the oldest item. If such an item is sold again, its customers' earlier purchases no longer count towards its limit.`,
    ],
  ],
  Files: [
    ["imported file", formatBytes(importLimits.fileBytes), 413],
    [
      "headings of an imported table",
      `${formatNumber(importLimits.columnsMax)}, within the first ${formatBytes(chunkBytes)}`,
      422,
    ],
    ["row of an imported table", formatBytes(importLimits.rowCharacters), 422],
    [
      "workbook",
      `${formatBytes(workbookLimits.unpackedBytes)} unpacked; ${formatBytes(workbookLimits.textBytes)} of text; ${formatNumber(workbookLimits.cells)} cells; ${workbookLimits.heapMiB} MiB of heap to read it`,
      422,
    ],
    [
      "items whose stock one import lowers, counting an item once for each location",
      importRules.of(marketAtLatestRules).importRemovalsMax,
      422,
    ],
    [
      "names of imported deliveries, over the market's whole life",
      importRules.of(marketAtLatestRules).deliveriesMax,
      "422 for new names",
    ],
    ["concurrent imports", "one", 409],
    ["rows in a table of parcels", parcelRowsMax, 422],
    [
      "the file that defines a new market (`--market`)",
      `${formatBytes(marketFileBytesMax)}; ${formatNumber(restockedItemsMax)} items in all if the file sets \`restock\``,
      "`up` fails",
    ],
  ],
  Requests: [
    [
      "body",
      `${formatBytes(requestLimits.bodyBytes)}; ${formatBytes(httpLimits.buyerBodyBytes)} for buyers`,
      413,
    ],
    ["headers", formatBytes(httpLimits.headerBytes), 431],
    ["characters of a name, title, topic, customer or reference", requestLimits.nameCodePoints, 400],
    ["characters of a sku", requestLimits.skuCodePoints, 400],
    ["results on one page of a list", requestLimits.pageMax, 400],
    ["time to answer an order", formatSeconds(requestTimeouts.deadlineMs), 504],
    ["time to answer a read", formatSeconds(requestTimeouts.readDeadlineMs), 503],
    [
      "time to submit a batch",
      `${formatSeconds(requestTimeouts.deadlineMs)}, plus up to ${formatSeconds(batchLimits.queuedMsMax)} in a queue behind other requests larger than ${formatBytes(httpLimits.largeBodyBytes)}`,
      "503 for the remaining orders",
    ],
    ["time without a leader", formatSeconds(requestTimeouts.leaderlessMs), "new orders get 503 at once"],
    [
      "age of an idempotency key",
      `${formatDays(marketAtLatestRules.rules.answerLifetimeTicks)} of the market's running time`,
      "a repeated request is executed again; 422 if Bazaar issued the key, as it does for a request that comes without one",
    ],
    ["requests for lists of items that are queued at a catalog or replica", queuedQueriesMax, 503],
    ["requests for other lists, histories and reports that are queued at a replica", queuedListsMax, 503],
  ],
  "Each front-end": [
    [
      "[connections](../operate/deploy.md#connections)",
      `${formatNumber(httpLimits.connections)}, or fewer under a low \`ulimit -n\``,
      "an idle connection is closed to make room; if none can be, the new connection gets 503 or is closed",
    ],
    [
      "idle connection",
      `${formatSeconds(httpLimits.keepAliveMs)} (\`--keep-alive\`); ${formatSeconds(httpLimits.headersTimeoutMs)} if it was never used`,
      "closed",
    ],
    [
      "orders in progress",
      `${formatNumber(outboxLimits.pendingOrders)}, or ${formatBytes(outboxLimits.pendingBytes)}`,
      429,
    ],
    [
      "[parts](../build/stock.md#parts-of-an-order) of batches in progress",
      formatWorkLimitAsStockParts(batchLimits.admittedWork),
      "429 for further batches",
    ],
    ["reads in progress", queryLimits.pending, 503],
    [
      "requests for lists in progress, for each kind of list",
      `${listLimits.concurrent}, and ${listLimits.waiting} waiting`,
      503,
    ],
    [
      "exports in progress",
      `${exportLimits.producing} that are being produced; ${exportLimits.open} with those that wait for a slow client; ${exportLimits.spooled} over HTTP/1.0`,
      503,
    ],
    ["sales reports in progress", listLimits.reports, 503],
    ["readers of the change feed", changeFeedLimits.concurrent, 503],
    [
      "watching [live stock](../build/live-stock.md)",
      `${formatNumber(liveLimits.streams)} different items and products; watchers may use ${liveLimits.connectionShare * 100} % of the limit on connections`,
      503,
    ],
    ["memory for request bodies that have not fully arrived", formatBytes(httpLimits.partialBodyBytes), 429],
    [
      "memory for replies that clients have not read yet",
      formatBytes(httpLimits.unreadReplyBytes),
      "503 for long lists",
    ],
  ],
};

const formatCell = (cell: number | string): string => (typeof cell === "number" ? formatNumber(cell) : cell);

export const limitsPage = (): MarkdownBlocks => [
  "# Limits",
  "The last column of each table says what happens when a limit is exceeded. A number there is the HTTP status with which Bazaar refuses the request. [Objects](objects.md) has the range of each field, and [Access](../build/access.md#what-can-go-wrong) the limits that you set for buyers.",
  ...Object.entries(limitsByTopic).flatMap(([topic, limits]) => [
    `## ${topic}`,
    markdownTable(
      ["what", "limit", "HTTP status or effect if exceeded"],
      limits.map((limit) => limit.map(formatCell)),
    ),
  ]),
];
