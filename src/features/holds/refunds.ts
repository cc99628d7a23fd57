/** A refund that is due is final: the shop has paid the money back. So a restore to an earlier moment keeps it. */
import type { ValueOf } from "../../lib/codec.ts";
import { equalHash } from "../../lib/hash128.ts";
import { ticks } from "../../lib/units.ts";
import { change } from "../../market/changes/change.ts";
import { allItemsAffected, command, nothing } from "../../market/core/command.ts";
import type { FinalChange } from "../../market/core/feature.ts";
import { indexOf, rowsOf } from "../../market/state/market.ts";
import { workPerTurn } from "../../market/values/work.ts";
import { drop as dropEntry } from "../waiting-lists/feature.ts";
import { listLeft } from "../waiting-lists/replies.ts";
import { entriesTable } from "../waiting-lists/tables.ts";
import { describeHold, holdEnded, keyedByHold, showHold } from "./replies.ts";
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
  since: 9,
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
  changes: [holdEnded, listLeft, refundDue],
  decide(transaction, { refunded }) {
    const { market } = transaction;
    const known = indexOf(market, holdsTable).find(refunded.hold);
    if (hasOutcome(known)) return;
    if (known !== undefined && known.end === undefined) expireHold(transaction, known);
    // An offer has the id and the position of its entry, which would be offered under that id again.
    const waiting = rowsOf(market, entriesTable).get(refunded.position);
    if (waiting !== undefined && equalHash(waiting.hold, refunded.hold)) dropEntry(transaction, waiting);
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
    own.some((each) => hasOutcome(Reflect.get(each, "hold")))
      ? undefined
      : { kind: keepRefund.name, refunded: hold },
};
