/**
 * The routes with which warehouse staff list orders to ship, record parcels and upload tracking numbers. No reply has
 * prices.
 */

import { parcelFields } from "../../../imports/interpret/parcels/parcel-columns.ts";
import { parcelRowsMax } from "../../../imports/interpret/parcels/parcel-file.ts";
import { present } from "../../../lib/assert.ts";
import type { OrderNumber } from "../../../lib/units.ts";
import { type PackingOrder, packingOrder } from "../../../market/changes/packing-order.ts";
import { parcelAtLocation } from "../../../market/changes/parcel-at-location.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { TableReads } from "../../http/exports/table-reads.ts";
import { featureApi } from "../../http/feature-api.ts";
import { failureResponder } from "../../http/handler-failure.ts";
import { respondPage } from "../../http/pages/next-link.ts";
import { ConcurrencyLimiter } from "../../http/reads/concurrency-limiter.ts";
import { uncachedHeaders } from "../../http/reads/read-services.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { addPositionHeader, respondData, respondProblem } from "../../http/request/http-context.ts";
import { listLimits } from "../../http/request/limits.ts";
import { problem, readTimedOut } from "../../http/request/problem.ts";
import { type Call, route } from "../../http/route.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { text } from "../../http/schemas/fields.ts";
import { describe } from "../../http/schemas/reader.ts";
import {
  array,
  boolean,
  data,
  integer,
  namedSchema,
  page,
  reply,
  string,
  timestamp,
} from "../../http/schemas/replies.ts";
import { limit, parameter, queryBoolean, queryInteger } from "../../http/schemas/url.ts";
import {
  choicesSchema,
  fileRefusedError,
  fileWarningSchema,
  findingFields,
} from "../imports/finding-replies.ts";
import { answerParameter, columnParameter, importOptions } from "../imports/import-parameters.ts";
import { ImportSlot } from "../imports/import-slot.ts";
import { notImportedProblem } from "../imports/import-submission.ts";
import { columnTableSchema, sheetSchema, tableBody, tableReadingFields } from "../imports/reading-schemas.ts";
import { orderOptionalFields, orderPathParameter, soldSkuField } from "../orders/fields/schemas.ts";
import { readUnpaidMark } from "../orders/reading/read-unpaid.ts";
import { fulfillmentRoutes } from "../orders/shipping/fulfillments-api.ts";
import { readLocationName, readUnshippedOrders, StockPicker } from "../orders/shipping/unshipped-orders.ts";
import { importParcels } from "./import-parcels.ts";

const itemUnitsFields = { id: integer, name: string, quantity: integer };
const { metadata, fulfillment, fulfillments, revision } = orderOptionalFields;

const partsReply = array(reply({ line: integer, ...itemUnitsFields, location: string }, soldSkuField));

const parcelReply = describe(
  "If you asked for one `location`: the units that this location packs. Send this object as the body of the request that records the parcel. A bundle is packed at one location, even if its components are stored at several. The packing location's `parcel` then includes the components from the other locations. A location that only supplies components has no `parcel`.",
  reply({ lines: array(reply({ line: integer, quantity: integer })), parts: partsReply }),
);

const unpaidFields = {
  unpaid: describe(
    "True if the buyer still owes money for this order, or for an earlier order that was exchanged for it. The reply to a request that changes the order omits this field.",
    boolean,
  ),
  unpaidUnknown: describe(
    "True if the order is not recorded as fully paid, and Bazaar cannot tell how much the buyer still owes. For example, if two unrelated orders name the same payment, Bazaar cannot tell which order the money belongs to. It is also true if a payout program has found too little money at the provider. An order never has both `unpaid` and `unpaidUnknown`.",
    boolean,
  ),
};

const packingReply = namedSchema(
  "PackingOrder",
  reply(
    {
      number: integer,
      at: timestamp,
      lines: array(reply(itemUnitsFields, { ...soldSkuField, unfulfilled: integer, fulfilled: integer })),
      parts: describe(
        "The pick list: which units to take from which location. Before you pack, fetch this list with a `GET` request, such as `GET /to-ship`. In replies to other requests, the list can be outdated: it shows where the units were reserved, even if you have since sent them to another buyer (docs/office/shipping.md#ship-from-several-locations).",
        partsReply,
      ),
      fullyRefunded: describe("True if the order's whole payment has been refunded.", boolean),
    },
    { customer: string, metadata, fulfillment, fulfillments, revision, parcel: parcelReply, ...unpaidFields },
  ),
);

const importReply = namedSchema(
  "ImportedParcels",
  reply(
    {
      dryRun: boolean,
      shipped: describe("The number of parcels that this import records.", integer),
      tracked: describe(
        "The number of parcels that had been recorded without a tracking text, and get one from this import.",
        integer,
      ),
      unchanged: describe(
        "The number of parcels that change nothing, because their order already has a parcel with that tracking text.",
        integer,
      ),
      skipped: describe(
        "The number of rows that were skipped because their tracking text is missing, or because they have a status such as `Void`.",
        integer,
      ),
      partial: describe(
        "The numbers of the orders for which the imported file lists a parcel, but which still have other units to ship.",
        array(integer),
      ),
      problems: describe(
        "The parcels that could not be recorded, each with its line in the file.",
        array(
          reply(
            { line: integer, order: integer, problem: string },
            { choices: choicesSchema, ...findingFields },
          ),
        ),
      ),
      warnings: describe(
        "Warnings about contents of the imported file that Bazaar skipped.",
        array(fileWarningSchema),
      ),
      ...tableReadingFields,
    },
    { sheet: sheetSchema, columnTable: columnTableSchema },
  ),
);

/** Returns the order as the packers at `location` see it, or nothing if they have no part of it. */
function limitToLocation(order: PackingOrder, location: string): readonly PackingOrder[] {
  const parts = order.parts.filter((part) => part.location === location);
  const packed = parcelAtLocation(order, location);
  const lines = packed.map(({ line, quantity }) => ({ line, quantity }));
  const parcel = lines.length > 0 && { parcel: { lines, parts: packed.flatMap((each) => each.parts) } };
  return parts.length === 0 ? [] : [{ ...order, parts, ...parcel }];
}

/** A page ends early once it has this many parts, because it is serialized without yielding to other requests. */
const partsPerPage = 50_000;

type PackingFilter = { readonly limit?: number; readonly after?: number; readonly location?: string };

async function listOrdersToShip({ context, http, query }: Call<undefined, PackingFilter>): Promise<void> {
  const { limit: given, location: named, ...conditions } = query;
  let wanted = given ?? requestLimits.pageDefault;
  const reads = await TableReads.open(context, http);
  const location = await readLocationName(reads, named);
  const picker = new StockPicker(reads);
  const found: PackingOrder[] = [];
  let parts = 0;
  for await (const states of readUnshippedOrders(reads, conditions)) {
    const { orders: all } = await picker.pick(states);
    const shown = location === undefined ? all : all.flatMap((order) => limitToLocation(order, location));
    if (parts >= partsPerPage && shown.length > 0) wanted = Math.min(wanted, found.length);
    for (const order of shown) parts += order.parts.length;
    const byNumber = new Map(states.map((state) => [state.order.number, state]));
    for (const order of shown.slice(0, wanted - found.length))
      Object.assign(
        order,
        await readUnpaidMark(reads, present(byNumber.get(order.number), "a picked order")),
      );
    if (found.push(...shown) > wanted) break;
  }
  const orders = found.slice(0, wanted);
  const next = found.length > wanted ? `${orders.at(-1)?.number}` : undefined;
  respondPage(
    http,
    JSON.stringify({ data: orders, next }),
    addPositionHeader(uncachedHeaders(context, http, false), reads.position),
  );
}

async function showOrderToShip({ context, http, parameter: number }: Call<OrderNumber>): Promise<void> {
  const reads = await TableReads.open(context);
  const state = await reads.order(number);
  const headers = addPositionHeader(uncachedHeaders(context, http, false), reads.position);
  if (state?.order.details?.shipping === undefined)
    return respondProblem(
      http,
      problem("order-not-found", `There is no order ${number} with items that require shipping.`),
      headers,
    );
  const { orders } = await new StockPicker(reads).pick([state]);
  return respondData(
    http,
    JSON.stringify({ ...orders[0], ...(await readUnpaidMark(reads, state)) }),
    headers,
  );
}

function createPackingState({ changeMonitor }: RouteContext) {
  const lists = new ConcurrencyLimiter(listLimits, changeMonitor);
  return { lists, imports: new ImportSlot(), tick: (nowMs: number) => lists.tick(nowMs) };
}
type PackingState = ReturnType<typeof createPackingState>;

export const api = featureApi({
  start: createPackingState,
  routes: [
    route("GET /to-ship", {
      summary:
        "List the orders that have units to ship, oldest first. If the orders are large, a page may have fewer of them than `limit` allows.",
      allow: allowOperators("read", "fulfill"),
      query: {
        after: parameter(
          "Only orders with a higher number. The URL in the reply's `Link` header sets it for the next page.",
          queryInteger(0),
        ),
        limit,
        location: parameter(
          "Only orders with units to pick at this location. Each order's pick list (`parts`) then shows only those units.",
          text,
        ),
      },
      reply: page(packingReply),
      handle: (call, { lists }: PackingState) =>
        lists.run(call.http, () => void listOrdersToShip(call).catch(failureResponder(call, readTimedOut))),
    }),
    route("GET /to-ship/:number", {
      summary:
        "Get what a packer needs to know of an order, without its amounts. This also works after the order was shipped.",
      allow: allowOperators("read", "checkout", "fulfill"),
      parameter: orderPathParameter,
      query: {},
      reply: data(packingReply),
      errors: ["order-not-found"],
      handle: (call, { lists }: PackingState) =>
        lists.run(call.http, () => void showOrderToShip(call).catch(failureResponder(call, readTimedOut))),
    }),
    route("POST /to-ship/import", {
      summary: `Record parcels from a table of up to ${parcelRowsMax} rows, as text or an .xlsx workbook. Its columns are \`order\` and \`tracking\`, and optionally \`location\`, \`line\`, \`quantity\` and \`status\`. Importing it again changes nothing.`,
      allow: allowOperators("checkout", "fulfill"),
      query: {
        dryRun: parameter(
          "If true, Bazaar checks the table against the orders, and records nothing. This does not check that each location has the units.",
          queryBoolean,
        ),
        column: columnParameter(parcelFields, "tracking", "Consignment Number"),
        encoding: importOptions.encoding,
        sheet: importOptions.sheet,
        answer: answerParameter,
      },
      unreadBody: tableBody("order,tracking\n0,DHL 0034\n"),
      reply: data(importReply),
      errors: [fileRefusedError, "import-in-progress", "outcome-unknown", "internal"],
      handle: (call, { imports }: PackingState) =>
        imports.run(call.http, (file) =>
          importParcels(call, file).catch(failureResponder(call, notImportedProblem)),
        ),
    }),
    ...fulfillmentRoutes("/to-ship", {
      allow: allowOperators("checkout", "fulfill"),
      reply: data(packingReply),
      show: (history) => packingOrder(history),
    }),
  ],
});
