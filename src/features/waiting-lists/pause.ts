/**
 * Lets an operator pause waiting-list offers. During the pause, units stay reserved for the waiting customers, and are
 * not sold to other buyers.
 */
import { flag, integer, record, varint } from "../../lib/codec.ts";
import { change } from "../../market/changes/change.ts";
import { affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import { query } from "../../market/core/query.ts";
import { type Market, rowsOf } from "../../market/state/market.ts";
import { reply } from "../../market/state/reply.ts";
import { putRow, recordChange, removeRows } from "../../market/state/transaction.ts";
import { table } from "../../market/tables/table.ts";
import { singleItemWork } from "../../market/values/work.ts";
import { integritySince } from "../../market/versions.ts";

/** Records that waiting-list offers are paused. The table has one row during a pause, and is empty otherwise. */
export const pauseTable = table({
  name: "offer_pause",
  since: integritySince,
  code: 150,
  row: record("a pause of offers", { id: integer(1, 1, "the row's id"), at: varint() }),
  key: ["id"],
});

export const areOffersPaused = (market: Market): boolean => rowsOf(market, pauseTable).size > 0;

const pauseFields = { isPaused: flag(1) };

export const offersForApi = ({ isPaused }: { readonly isPaused: boolean }) => ({ paused: isPaused });

const offersChanged = change({
  kind: "offers-changed",
  code: 151,
  fields: pauseFields,
  personal: undefined,
  stockMovements: () => [],
  show: (offers) => ({ number: 0, details: { offers: offersForApi(offers) } }),
});

const offersReply = reply({
  kind: "offers",
  code: 150,
  fields: pauseFields,
  remembered: "reply",
  describe: ({ isPaused }) => (isPaused ? "paused" : "resumed"),
});

/** Pauses or resumes all offers. After a resume, the leader proposes the overdue offers with its next tick. */
export const setOffersCommand = command({
  kind: "set-offers",
  code: 152,
  since: integritySince,
  from: "client",
  body: pauseFields,
  loads: loadsNothing,
  affects: affectsNoItems,
  work: singleItemWork,
  replies: [offersReply],
  refusals: [],
  changes: [offersChanged],
  decide(transaction, { isPaused }) {
    if (isPaused !== areOffersPaused(transaction.market)) {
      if (isPaused) putRow(transaction, pauseTable, { id: 1, at: transaction.at });
      else removeRows(transaction, pauseTable, 1);
      recordChange(transaction, offersChanged, { isPaused });
    }
    return { kind: "offers", isPaused } as const;
  },
  describe: ({ isPaused }) => `${isPaused ? "pause" : "resume"} offers`,
});

export const pauseQuery = query({
  kind: "offer-pause",
  code: 150,
  fields: {},
  row: pauseTable.row,
  run: (market) => rowsOf(market, pauseTable).all(),
});

export const pausedOffersStatusMessages = (market: Market) =>
  rowsOf(market, pauseTable)
    .all()
    .map(({ at }) => ({
      severity: "notice" as const,
      title: "Offers to waiting lists are paused",
      meaning: `Since ${new Date(at).toISOString()}, units that customers wait for are neither offered nor sold.`,
      advice: 'Resume them in the back office, or send {"paused": false} to PATCH /waiting-list/offers.',
    }));
