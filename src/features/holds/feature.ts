/**
 * The holds feature: a hold reserves units for a buyer, who may confirm it later. This file declares the commands, and
 * rules.ts decides them.
 */

import { optional, varint } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { orderPlaced } from "../../market/changes/order-changes.ts";
import { affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import type { WriteSet } from "../../market/core/write-set.ts";
import { tableIndexOf } from "../../market/state/market.ts";
import { unknownItem } from "../../market/stock/stock-refusals.ts";
import { minRulesForAdjustments } from "../../market/tables/order-details.ts";
import { linePartsOf } from "../../market/tables/order-line.ts";
import { hash } from "../../market/values/field-codecs.ts";
import { orderWork, unknownLinesWork, workPerTurn } from "../../market/values/work.ts";
import { journalSince, recordedFactsSince, stockSince } from "../../market/versions.ts";
import {
  addLineItemsToWriteSet,
  checkSingleLineOrder,
  describeLines,
  estimateAllocationWork,
} from "../orders/order-request.ts";
import { invalidAdjustments, lineRefusals, placedReply, shippedBeforeRestore } from "../orders/replies.ts";
import { unitsWrittenOff, writeOffField } from "../orders/write-off.ts";
import { annotateHold } from "./annotate-hold.ts";
import { changeHold } from "./change-hold.ts";
import { checkOtherPayment, otherPaymentRefusals, paymentDoubted } from "./other-payments.ts";
import {
  describeHold,
  holdCannotGrow,
  holdChanged,
  holdEnded,
  holdExtended,
  holdLimitRefusals,
  holdMade,
  holdReply,
  holdRevisedChange,
  holdTooLong,
  inactiveHoldRefusals,
  refundRefusal,
  releasedReply,
} from "./replies.ts";
import {
  changeHoldBody,
  confirmationBody,
  extensionBody,
  holdBody,
  holdOrderField,
  holdRules,
} from "./requests.ts";
import {
  confirmHold,
  currentHold,
  estimateCostOfHeldComponents,
  expiredHolds,
  expireHolds,
  extendHold,
  hasExpiredHolds,
  makeHold,
  releaseHold,
  releaseHolds,
} from "./rules.ts";
import { holdFilter, selectHolds } from "./select-holds.ts";
import { holdSettings } from "./settings.ts";
import { checkShippedBeforeRestore } from "./shipped-orders.ts";
import { holdRow, holdsTable } from "./tables.ts";
import { itemReleasesTable } from "./voided-holds.ts";

const commandDefaults = {
  since: journalSince,
  from: "client",
  loads: loadsNothing,
  work: unknownLinesWork,
} as const;

/**
 * If more hold lines than this expire at once, it is cheaper to invalidate all cached items than to list the affected
 * ones.
 */
const individuallyInvalidatedLinesMax = 2_000;

export function affectsHeldItems({ hold }: { readonly hold: Hash128 }, writeSet: WriteSet): void {
  const found = tableIndexOf(writeSet.market, holdsTable).find(hold);
  // If the hold is not found, a pending command may be about to create it. Its items are then unknown, so all items
  // count as affected.
  if (found === undefined && writeSet.shortestTimer < Number.POSITIVE_INFINITY) writeSet.all = true;
  if (writeSet.mayHoldBeChanged(hold[0])) writeSet.all = true;
  for (const { id } of linePartsOf(found?.lines ?? [])) writeSet.items.add(id);
}

function affectsExpiredHolds(writeSet: WriteSet): void {
  if (writeSet.tick >= writeSet.market.ticks + writeSet.shortestTimer) writeSet.all = true;
  if (writeSet.all) return;
  const expired = expiredHolds(writeSet.market, writeSet.tick);
  const lines = expired.flatMap((hold) => linePartsOf(hold.lines));
  if (
    lines.length > individuallyInvalidatedLinesMax ||
    expired.some(({ hold }) => writeSet.mayHoldBeChanged(hold[0]))
  )
    writeSet.all = true;
  else for (const { id } of lines) writeSet.items.add(id);
}

/**
 * Marks all items as possibly changed by a command that can withdraw a waiting-list offer. The offer's customer goes
 * back on the list, so any later command may offer them the units again.
 */
function affectsWithdrawnOffers(_: unknown, writeSet: WriteSet): void {
  writeSet.all = true;
  writeSet.forecast.relinks++;
  writeSet.forecast.shortestTimer = 1;
}

const holdCommand = command({
  ...commandDefaults,
  kind: "hold",
  code: 12,
  since: journalSince,
  body: holdBody,
  problem: checkSingleLineOrder,
  affects(request, writeSet) {
    addLineItemsToWriteSet(request, writeSet);
    writeSet.forecast.shortestTimer = Math.min(writeSet.forecast.shortestTimer, request.ticks);
  },
  announcedItems: ({ lines }) => lines.map(({ item }) => item),
  work: orderWork,
  workIn: estimateAllocationWork,
  replies: [holdReply],
  refusals: [...holdLimitRefusals, ...lineRefusals],
  changes: [holdMade],
  decide: makeHold,
  describe: (request) => `${describeHold(request.hold)}: ${describeLines(request)} for ${request.ticks} s`,
});

const confirmCommand = command({
  ...commandDefaults,
  kind: "confirm-hold",
  code: 13,
  since: (request) =>
    request.order === undefined
      ? Math.max(journalSince, minRulesForAdjustments(request))
      : recordedFactsSince,
  body: { ...confirmationBody, ...holdOrderField },
  loads: ({ order }) => (order === undefined ? loadsNothing() : { orders: [order] }),
  affects(request, writeSet) {
    affectsHeldItems(request, writeSet);
    writeSet.forecast.orders++;
  },
  workIn: estimateCostOfHeldComponents,
  replies: [placedReply],
  refusals: [
    ...inactiveHoldRefusals,
    holdChanged,
    invalidAdjustments,
    refundRefusal,
    shippedBeforeRestore,
    ...otherPaymentRefusals,
  ],
  changes: [holdEnded, paymentDoubted, orderPlaced],
  decide(transaction, request) {
    const { market } = transaction;
    const hold = currentHold(market, request.hold);
    return (
      checkShippedBeforeRestore(market, request, hold) ??
      checkOtherPayment(transaction, hold, request) ??
      confirmHold(transaction, request)
    );
  },
  describe: ({ hold }) => `confirm ${describeHold(hold)}`,
});

const releaseCommand = command({
  ...commandDefaults,
  kind: "release-hold",
  code: 14,
  since: journalSince,
  body: { hold: hash },
  later: { code: 151, body: writeOffField(1) },
  affects: (request, writeSet) =>
    (request.writeOff ? affectsWithdrawnOffers : affectsHeldItems)(request, writeSet),
  workIn: estimateCostOfHeldComponents,
  replies: [holdReply],
  refusals: inactiveHoldRefusals,
  changes: [holdEnded, unitsWrittenOff],
  decide: (transaction, request) => releaseHold(transaction, request.hold, request),
  describe: ({ hold, writeOff }) => `${writeOff ? "write off" : "release"} ${describeHold(hold)}`,
});

const releaseManyCommand = command({
  ...commandDefaults,
  kind: "release-holds",
  code: 54,
  since: ({ version }) => (version === undefined ? stockSince : recordedFactsSince),
  body: { ...holdFilter, ...writeOffField(16), version: optional(32, varint()) },
  affects: affectsWithdrawnOffers,
  work: workPerTurn,
  replies: [releasedReply],
  refusals: [unknownItem, holdChanged],
  changes: [holdEnded, unitsWrittenOff],
  decide: releaseHolds,
  describe: ({ name, writeOff }) =>
    `${writeOff ? "write off" : "release"} many holds${name === undefined ? "" : ` of ${name}`}`,
});

const changeHoldCommand = command({
  ...commandDefaults,
  kind: "change-hold",
  code: 53,
  since: stockSince,
  body: changeHoldBody,
  affects(request, writeSet) {
    affectsHeldItems(request, writeSet);
    addLineItemsToWriteSet(request, writeSet);
    const hold = tableIndexOf(writeSet.market, holdsTable).find(request.hold);
    // A former name can add units of a held bundle, whose components may have changed since.
    for (const { id } of hold?.lines ?? []) writeSet.addItem({ kind: "id", id });
    writeSet.forecast.revised.push(request.hold[0]);
    // Adding units to a waiting-list offer may bring its expiry forward. So assume that it can expire at the next tick
    // when predicting cache invalidations.
    if (hold?.marks?.isOffer) writeSet.forecast.shortestTimer = Math.min(writeSet.forecast.shortestTimer, 1);
  },
  work: (request) => unknownLinesWork + orderWork(request),
  workIn: (market, request) =>
    estimateCostOfHeldComponents(market, request) + estimateAllocationWork(market, request),
  replies: [holdReply],
  refusals: [...inactiveHoldRefusals, holdChanged, holdCannotGrow, ...holdLimitRefusals, ...lineRefusals],
  changes: [holdRevisedChange],
  decide: changeHold,
  describe: (request) => `change ${describeHold(request.hold)} to ${describeLines(request)}`,
});

const extendCommand = command({
  ...commandDefaults,
  kind: "extend-hold",
  code: 15,
  since: journalSince,
  body: extensionBody,
  affects: affectsNoItems,
  workIn: estimateCostOfHeldComponents,
  replies: [holdReply],
  refusals: [...inactiveHoldRefusals, holdTooLong],
  changes: [holdExtended],
  decide: extendHold,
  describe: ({ hold, ticks }) => `extend ${describeHold(hold)} by ${ticks} s`,
});

/**
 * Ends expired holds. A tick normally does that, and the leader adds this command if more holds have expired than one
 * tick can end.
 */
const expireCommand = command({
  ...commandDefaults,
  kind: "expire-holds",
  code: 16,
  from: "leader",
  body: {},
  due: hasExpiredHolds,
  affects: (_, writeSet) => affectsExpiredHolds(writeSet),
  work: workPerTurn,
  replies: [],
  refusals: [],
  changes: [holdEnded],
  decide: expireHolds,
  describe: () => "end expired holds",
});

const holdQuery = query({
  kind: "hold",
  code: 8,
  fields: { hold: hash },
  row: holdRow,
  run: (market, { hold }) => [currentHold(market, hold) ?? []].flat(),
});

/** Lists up to `limit` active holds that match the filter and were made after the position `after`. */
const activeHoldsQuery = query({
  kind: "holds",
  code: 54,
  fields: { ...holdFilter, after: varint(), limit: varint() },
  row: holdRow,
  run: (market, { after, limit, ...filter }) =>
    selectHolds(market, filter)
      .filter(({ position }) => position > after)
      .slice(0, limit),
});

export const holds = {
  name: "holds",
  rules: holdRules,
  tables: [holdsTable, itemReleasesTable],
  commands: [
    holdCommand,
    confirmCommand,
    releaseCommand,
    extendCommand,
    expireCommand,
    changeHoldCommand,
    releaseManyCommand,
    annotateHold,
  ],
  queries: [holdQuery, activeHoldsQuery],
  settings: holdSettings,
  tick: { changes: [holdEnded], affects: affectsExpiredHolds, run: expireHolds },
  gauges: {
    bazaar_active_holds: {
      help: "Number of holds that reserve units. For the limit, see docs/reference/limits.md#orders-and-holds.",
      of: (market) => tableIndexOf(market, holdsTable).active.byPosition.size,
    },
  },
} as const satisfies Feature;
