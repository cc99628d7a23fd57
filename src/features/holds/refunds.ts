/** A refund that is due is final: the shop has paid the money back. So a restore to an earlier moment keeps it. */
import type { ValueOf } from "../../lib/codec.ts";
import { ticks } from "../../lib/units.ts";
import { change } from "../../market/changes/change.ts";
import { allItemsAffected, command, nothing } from "../../market/core/command.ts";
import type { FinalChange } from "../../market/core/feature.ts";
import { indexOf } from "../../market/state/market.ts";
import { workPerTurn } from "../../market/values/work.ts";
import { integritySince } from "../../market/versions.ts";
import { describeHold, holdEnded, holdIn, keyedByHold, showHold } from "./replies.ts";
import { expireHold, storeEnded } from "./rules.ts";
import { type HoldEnd, type HoldRow, holdRow, holdsTable } from "./tables.ts";

export const refundDue = keyedByHold(
  change({
    kind: "refund-due",
    code: 121,
    fields: { hold: holdRow },
    personal: "hold",
    movements: () => [],
    show(shown, renderer) {
      const { number, details } = showHold(shown, renderer);
      return { number, details: `${details},"cause":${JSON.stringify(shown.hold.marks?.refundCause)}` };
    },
  }),
);

const hasOutcome = (hold: HoldRow | undefined): boolean =>
  (hold?.end?.order ?? hold?.marks?.refundCause) !== undefined;

/** In the restored market the hold may be active, ended, forgotten or not yet made. */
export const keepRefund = command({
  kind: "keep-refund",
  code: 127,
  since: integritySince,
  from: "leader",
  /** The hold as the dropped `refund-due` shows it. */
  body: { refunded: holdRow },
  problem: ({ refunded: { end, marks } }) =>
    end === undefined || end.order !== undefined || marks?.refundCause === undefined
      ? "a hold for which no refund is due"
      : undefined,
  loads: nothing,
  affects: allItemsAffected,
  work: workPerTurn,
  replies: [],
  refusals: [],
  changes: [holdEnded, refundDue],
  decide(transaction, { refunded }) {
    const { market } = transaction;
    const known = indexOf(market, holdsTable).find(refunded.hold);
    if (hasOutcome(known)) return;
    if (known !== undefined && known.end === undefined) expireHold(transaction, known);
    // No row may be newer than the market. The hold's ticks move together, so that its `expiresAt` stays.
    const { extended } = refunded;
    const ahead = Math.max(0, refunded.tick - market.ticks);
    storeEnded(transaction, refundDue, {
      ...refunded,
      position: known?.position ?? market.position,
      tick: ticks(refunded.tick - ahead),
      expires: ticks(Math.max(0, refunded.expires - (extended === undefined ? ahead : 0))),
      end: { ...(refunded.end as HoldEnd), position: market.position, tick: market.ticks },
    });
  },
  describe: ({ refunded }) => `keep the refund for ${describeHold(refunded.hold)}`,
});

export const finalRefund: FinalChange<ValueOf<typeof refundDue>> = {
  change: refundDue,
  keep: ({ hold }, own) =>
    own.some((each) => hasOutcome(holdIn(each))) ? undefined : { kind: keepRefund.name, refunded: hold },
};
