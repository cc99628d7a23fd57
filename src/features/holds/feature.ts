/**
 * The holds feature: a hold reserves units for a buyer, who may confirm it later. This file declares the commands, and
 * rules.ts decides them.
 */

import { varint } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { orderPlaced } from "../../market/changes/order-changes.ts";
import { command, noItems, nothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import type { WriteSet } from "../../market/core/write-set.ts";
import { indexOf, type Market } from "../../market/state/market.ts";
import { unknownItem } from "../../market/stock/stock-refusals.ts";
import { partsOf } from "../../market/tables/order-line.ts";
import { hash } from "../../market/values/field-codecs.ts";
import { orderWork, unknownLinesWork, workPerTurn } from "../../market/values/work.ts";
import { integritySince, journalSince, stockSince } from "../../market/versions.ts";
import { affectsLines, describeLines, linesSince, shapeProblem, stockWork } from "../orders/order-request.ts";
import { invalidAdjustments, lineRefusals, placedReply, shippedBeforeRestore } from "../orders/replies.ts";
import { unitsWrittenOff, writeOffField } from "../orders/write-off.ts";
import { annotateHold } from "./annotate-hold.ts";
import { changeHold } from "./change-hold.ts";
import {
  describeHold,
  holdCannotGrow,
  holdChanged,
  holdEnded,
  holdExtended,
  holdMade,
  holdReply,
  holdRevised,
  holdTooLong,
  inactiveRefusals,
  limitRefusals,
  refundRefusal,
  releasedReply,
} from "./replies.ts";
import {
  changeBody,
  confirmationBody,
  confirmationSince,
  extensionBody,
  holdBody,
  holdRules,
  lengthSince,
} from "./requests.ts";
import {
  confirmHold,
  currentHold,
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
import { shippedRefusal } from "./shipped-orders.ts";
import { holdRow, holdsTable, sizeOf } from "./tables.ts";

const common = { since: journalSince, from: "client", loads: nothing, work: unknownLinesWork } as const;

/**
 * If more hold lines than this expire at once, it is cheaper to invalidate all cached items than to list the affected
 * ones.
 */
const expiredLinesMax = 2_000;

export function affectsHeld({ hold }: { readonly hold: Hash128 }, writeSet: WriteSet): void {
  const found = indexOf(writeSet.market, holdsTable).find(hold);
  // An unknown hold may be created by an earlier command that is not applied yet.
  if (found === undefined && writeSet.shortestTimer < Number.POSITIVE_INFINITY) writeSet.all = true;
  if (writeSet.isRevised(hold[0])) writeSet.all = true;
  for (const { id } of partsOf(found?.lines ?? [])) writeSet.items.add(id);
}

export function heldWork(market: Market, { hold }: { readonly hold: Hash128 }): number {
  const found = indexOf(market, holdsTable).find(hold);
  return found === undefined ? 0 : 2 * (sizeOf(found) - found.lines.length);
}

function affectsExpired(writeSet: WriteSet): void {
  if (writeSet.tick >= writeSet.market.ticks + writeSet.shortestTimer) writeSet.all = true;
  if (writeSet.all) return;
  const expired = expiredHolds(writeSet.market, writeSet.tick);
  const lines = expired.flatMap((hold) => partsOf(hold.lines));
  if (lines.length > expiredLinesMax || expired.some(({ hold }) => writeSet.isRevised(hold[0])))
    writeSet.all = true;
  else for (const { id } of lines) writeSet.items.add(id);
}

/**
 * The write set of commands that can withdraw an offer: all items. The offer returns to its waiting list, and any later
 * command may offer its units again.
 */
function affectsWithdrawn(_: unknown, writeSet: WriteSet): void {
  writeSet.all = true;
  writeSet.forecast.relinks++;
  writeSet.forecast.shortestTimer = 1;
}

const make = command({
  ...common,
  kind: "hold",
  code: 12,
  since: (request) => Math.max(linesSince(request, journalSince), lengthSince(request)),
  body: holdBody,
  problem: shapeProblem,
  affects(request, writeSet) {
    affectsLines(request, writeSet);
    writeSet.forecast.shortestTimer = Math.min(writeSet.forecast.shortestTimer, request.ticks);
  },
  claims: ({ lines }) => lines.map(({ item }) => item),
  work: orderWork,
  workIn: stockWork,
  replies: [holdReply],
  refusals: [...limitRefusals, ...lineRefusals],
  changes: [holdMade],
  decide: makeHold,
  describe: (request) => `${describeHold(request.hold)}: ${describeLines(request)} for ${request.ticks} s`,
});

const confirm = command({
  ...common,
  kind: "confirm-hold",
  code: 13,
  since: (request) =>
    confirmationSince(
      request,
      (request.version ?? request.totalMinor) === undefined ? journalSince : stockSince,
    ),
  body: confirmationBody,
  affects(request, writeSet) {
    affectsHeld(request, writeSet);
    writeSet.forecast.orders++;
  },
  workIn: heldWork,
  replies: [placedReply],
  refusals: [...inactiveRefusals, holdChanged, invalidAdjustments, refundRefusal, shippedBeforeRestore],
  changes: [holdEnded, orderPlaced],
  decide(transaction, request) {
    const { market } = transaction;
    return (
      shippedRefusal(market, request, currentHold(market, request.hold)) ?? confirmHold(transaction, request)
    );
  },
  describe: ({ hold }) => `confirm ${describeHold(hold)}`,
});

const release = command({
  ...common,
  kind: "release-hold",
  code: 14,
  since: ({ writeOff }) => (writeOff ? integritySince : journalSince),
  body: { hold: hash },
  later: { code: 151, body: writeOffField(1) },
  affects: (request, writeSet) => (request.writeOff ? affectsWithdrawn : affectsHeld)(request, writeSet),
  workIn: heldWork,
  replies: [holdReply],
  refusals: inactiveRefusals,
  changes: [holdEnded, unitsWrittenOff],
  decide: (transaction, request) => releaseHold(transaction, request.hold, request),
  describe: ({ hold, writeOff }) => `${writeOff ? "write off" : "release"} ${describeHold(hold)}`,
});

const releaseMany = command({
  ...common,
  kind: "release-holds",
  code: 54,
  since: ({ writeOff }) => (writeOff ? integritySince : stockSince),
  body: { ...holdFilter, ...writeOffField(16) },
  affects: affectsWithdrawn,
  work: workPerTurn,
  replies: [releasedReply],
  refusals: [unknownItem],
  changes: [holdEnded, unitsWrittenOff],
  decide: releaseHolds,
  describe: ({ name, writeOff }) =>
    `${writeOff ? "write off" : "release"} many holds${name === undefined ? "" : ` of ${name}`}`,
});

const revise = command({
  ...common,
  kind: "change-hold",
  code: 53,
  since: (request) =>
    Math.max(linesSince(request, stockSince), request.ticksMax === undefined ? 0 : integritySince),
  body: changeBody,
  affects(request, writeSet) {
    affectsHeld(request, writeSet);
    affectsLines(request, writeSet);
    writeSet.forecast.revised.push(request.hold[0]);
    // Adding units to a waiting-list offer may make it expire earlier.
    if (indexOf(writeSet.market, holdsTable).find(request.hold)?.marks?.isOffer)
      writeSet.forecast.shortestTimer = Math.min(writeSet.forecast.shortestTimer, 1);
  },
  work: (request) => unknownLinesWork + orderWork(request),
  workIn: (market, request) => heldWork(market, request) + stockWork(market, request),
  replies: [holdReply],
  refusals: [...inactiveRefusals, holdChanged, holdCannotGrow, ...limitRefusals, ...lineRefusals],
  changes: [holdRevised],
  decide: changeHold,
  describe: (request) => `change ${describeHold(request.hold)} to ${describeLines(request)}`,
});

const extend = command({
  ...common,
  kind: "extend-hold",
  code: 15,
  since: lengthSince,
  body: extensionBody,
  affects: noItems,
  replies: [holdReply],
  refusals: [...inactiveRefusals, holdTooLong],
  changes: [holdExtended],
  decide: extendHold,
  describe: ({ hold, ticks }) => `extend ${describeHold(hold)} by ${ticks} s`,
});

/** Ends holds that have expired, when there are too many for one tick. */
const expire = command({
  ...common,
  kind: "expire-holds",
  code: 16,
  from: "leader",
  body: {},
  due: (market) => Number(hasExpiredHolds(market)),
  affects: (_, writeSet) => affectsExpired(writeSet),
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
const listQuery = query({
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
  tables: [holdsTable],
  commands: [make, confirm, release, extend, expire, revise, releaseMany, annotateHold],
  queries: [holdQuery, listQuery],
  settings: holdSettings,
  tick: { changes: [holdEnded], affects: affectsExpired, run: expireHolds },
  gauges: {
    bazaar_active_holds: {
      help: "Number of holds that reserve units. Their limit counts parts, of which a hold may have many.",
      of: (market) => indexOf(market, holdsTable).active.byId.size,
    },
  },
} as const satisfies Feature;
