/**
 * The last step of filling a restored market: it skips the order numbers that clients may hold, but that the restore
 * could not read. plan/skipped-numbers.ts decides how many.
 */
import { type Command, restoreMarket as marketFromState } from "../../app/schema.ts";
import { orderNumber } from "../../lib/units.ts";
import { marketState } from "../../market/state/market.ts";
import { newOrderNumber } from "../../market/state/order-numbers.ts";
import type { FilledStoreState } from "../../storage/backup/restored-replicas.ts";
import type { Store } from "../../storage/store/port.ts";
import { applyAllOrFail } from "../carry-over/apply-to-restored.ts";
import { isSampleMarket, planFirstOrder } from "../plan/skipped-numbers.ts";
import type { FirstOrderNotes } from "../sources/first-order-notes.ts";

/** `filled` has already skipped the numbers that the restore has read. For `hasWholeLog`, see `NumberingFacts`. */
export async function skipLostNumbers(
  filled: FilledStoreState,
  store: Store,
  notes: FirstOrderNotes,
  hasWholeLog: boolean,
): Promise<FilledStoreState> {
  const { state, base, restoration } = filled;
  const restored = { market: marketFromState(state), store, last: base, atMs: state.counters.time };
  const nextKnown = newOrderNumber(restored.market);
  const next = planFirstOrder({
    isSample: isSampleMarket(state),
    hasWholeLog,
    nextKnown,
    highestNoted: await notes.readHighest(),
  });
  if (next === nextKnown) return { ...filled, restoration: { ...restoration, nextOrder: next } };
  const skip: Command = { kind: "skip-orders", next: orderNumber(next) };
  await applyAllOrFail(restored, [skip]);
  await notes.add(next);
  return {
    state: marketState(restored.market),
    base: restored.last,
    restoration: { ...restoration, nextOrder: next },
  };
}
