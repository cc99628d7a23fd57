/**
 * The commands that add stock locations and transfer units between them. market/items/item-stock.ts says how an item
 * stores its units.
 */

import { type CodecValue, integer, list, record, varint } from "../../lib/codec.ts";
import { change } from "../../market/changes/change.ts";
import { affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { locationFields } from "../../market/definition/definition-codec.ts";
import { hasRepeatedName } from "../../market/items/item-links.ts";
import { describeReference, itemReference, referenceText } from "../../market/items/item-reference.ts";
import { locationName } from "../../market/items/item-stock.ts";
import { type Item, resolveItem } from "../../market/state/market.ts";
import { reply } from "../../market/state/reply.ts";
import { recordChange } from "../../market/state/transaction.ts";
import {
  allLocations,
  findLocation,
  locationRow,
  locationsTable,
  stockMovementAt,
} from "../../market/stock/locations.ts";
import { unknownItem } from "../../market/stock/stock-refusals.ts";
import { existingItemId, itemName } from "../../market/values/field-codecs.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { orderWork, singleItemWork } from "../../market/values/work.ts";
import { stockSince } from "../../market/versions.ts";
import { estimateAllocationWork } from "../orders/order-request.ts";
import { addLocation, checkNewLocation, locationAdded, locationRefusals } from "./add-location.ts";
import { changeStocks, checkStockChanges, stockChangeRefusals } from "./stock-changes.ts";

const { linesPerOrder, stockMax } = requestLimits;

/**
 * The settings that `add-location` and `transfer` share. Both commands are refused during an import (app/policies.ts),
 * because the import relies on the locations and stocks that it has checked.
 */
const commandDefaults = { since: stockSince, from: "client", loads: loadsNothing } as const;

const addCommand = command({
  ...commandDefaults,
  kind: "add-location",
  code: 51,
  body: locationFields,
  affects: affectsNoItems,
  work: singleItemWork,
  replies: [
    reply({
      kind: "location",
      code: 51,
      fields: { location: locationRow },
      remembered: "reply",
      describe: ({ location }) => `location ${location.id}`,
    }),
  ],
  refusals: locationRefusals,
  changes: [locationAdded],
  decide(transaction, request) {
    return (
      checkNewLocation(transaction.market, request.name) ??
      ({ kind: "location", location: addLocation(transaction, request) } as const)
    );
  },
  describe: ({ name }) => `add location ${name}`,
});

const unitCount = integer(1, stockMax, "a number of units");

const transferRow = record("a transfer", {
  from: locationRow,
  to: locationRow,
  /** Each item may appear only once. */
  lines: list(
    record("a transferred item", { id: existingItemId, name: itemName, quantity: varint() }),
    1,
    linesPerOrder,
  ),
});

export const transferForApi = ({ from, to, lines }: CodecValue<typeof transferRow>) => ({
  from: from.name,
  to: to.name,
  lines,
});

const unitsTransferred = change({
  kind: "units-transferred",
  code: 52,
  fields: { transfer: transferRow },
  personal: undefined,
  stockMovements: ({ transfer: { from, to, lines } }) =>
    lines.flatMap(({ id, quantity }) => [
      stockMovementAt(id, from, -quantity),
      stockMovementAt(id, to, quantity),
    ]),
  show: ({ transfer }) => ({ number: 0, details: { transfer: transferForApi(transfer) } }),
});

/** Moves free units from one location to another, for all lines or for none. */
const transferCommand = command({
  ...commandDefaults,
  kind: "transfer",
  code: 52,
  body: {
    from: locationName,
    to: locationName,
    lines: list(
      record("a line", { item: itemReference(1, 2), quantity: unitCount }),
      1,
      linesPerOrder,
      "a number of lines",
    ),
  },
  problem: ({ from, to }) =>
    hasRepeatedName([from, to]) ? "a transfer's source and destination must differ" : undefined,
  affects({ lines }, writeSet) {
    for (const { item } of lines) writeSet.addItem(item);
  },
  work: orderWork,
  workIn: estimateAllocationWork,
  replies: [
    reply({
      kind: "transferred",
      code: 52,
      fields: { transfer: transferRow },
      remembered: "reply",
      describe: () => "transferred",
    }),
  ],
  refusals: [...stockChangeRefusals, unknownItem],
  changes: [unitsTransferred],
  decide(transaction, request) {
    const { market } = transaction;
    const [from, to] = [findLocation(market, request.from), findLocation(market, request.to)];
    if (from === undefined || to === undefined)
      return {
        reason: "location-not-found",
        location: from === undefined ? request.from : request.to,
      } as const;
    const sums = new Map<Item, number>();
    for (const [line, { item: reference, quantity }] of request.lines.entries()) {
      const item = resolveItem(market, reference);
      if (item === undefined)
        return { reason: "item-not-found", line, item: referenceText(reference) } as const;
      sums.set(item, (sums.get(item) ?? 0) + quantity);
    }
    const changesOf = (delta: number) => [
      { location: from.name, delta: -delta },
      { location: to.name, delta },
    ];
    for (const [item, quantity] of sums) {
      const refused = checkStockChanges(market, item, changesOf(quantity));
      if (refused !== undefined) return refused;
    }
    for (const [item, quantity] of sums) changeStocks(transaction, item, changesOf(quantity));
    const row = { from, to, lines: Array.from(sums, ([{ id, name }, quantity]) => ({ id, name, quantity })) };
    recordChange(transaction, unitsTransferred, { transfer: row });
    return { kind: "transferred", transfer: row } as const;
  },
  describe: ({ from, to, lines }) =>
    `transfer ${lines.map(({ item, quantity }) => `${quantity} ${describeReference(item)}`).join(", ")} from ${from} to ${to}`,
});

export const locations = {
  name: "locations",
  tables: [locationsTable],
  commands: [addCommand, transferCommand],
  queries: [query({ kind: "locations", code: 53, fields: {}, row: locationRow, run: allLocations })],
} as const satisfies Feature;
