/**
 * Builds a restored market's first state from an archive. It replays the archive to the *restore point*, the last change to
 * keep, and *drops* the orders placed after it. A plan then says which later changes of the kept orders to repeat ("carry
 * over"), and which shipped units of dropped orders to write off. A *history* is one sequence of a market's changes.
 */

import { endImport, mayMakeOffers } from "../../app/reserved-stock.ts";
import { restoreMarket as marketFromState } from "../../app/schema.ts";
import { counters, marketState } from "../../market/state/market.ts";
import { newOrderNumber } from "../../market/state/order-numbers.ts";
import { maxPerKey } from "../../storage/archive/reading/position-ranges.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { FilledStoreState } from "../../storage/backup/restored-replicas.ts";
import { newRestoration, restoredState } from "../../storage/backup/restored-state.ts";
import type { Store } from "../../storage/store/port.ts";
import { applyAllOrFail, tryApply, tryApplyEach } from "../carry-over/apply-to-restored.ts";
import { refuseShippedRequests } from "../carry-over/carried-requests.ts";
import { carryOverChanges, summarizeCarryOver } from "../carry-over/carry-changes.ts";
import { keepPaymentsShared } from "../carry-over/dropped-payments.ts";
import { repeatErasures } from "../carry-over/erasures.ts";
import { compareForkedHistories } from "../carry-over/forked-folders.ts";
import { writeOffParcels } from "../carry-over/write-off-parcels.ts";
import { planRestore, type RestorePlan } from "../plan/restore-plan.ts";
import type { RestoreOutcome } from "../report/carry-over-report.ts";
import { replayToRestorePoint } from "../sources/restore-point.ts";
import { type ArchiveRestore, surveyRestore } from "../survey/survey-restore.ts";

/** The new market's state, together with the plan and its outcome for the report. */
type FilledState = FilledStoreState & { readonly plan: RestorePlan; readonly outcome: RestoreOutcome };

/** Leaves the new market's first state in the empty `store`. */
export async function fillFromArchive(options: ArchiveRestore, store: Store): Promise<FilledState> {
  const atRestorePoint = await replayToRestorePoint(options, options.copy, store);
  const facts = await surveyRestore(options, atRestorePoint);
  const plan = planRestore(facts);
  for (const warning of plan.warnings) options.onWarning(warning);

  // A *restoration* is the record that a market keeps of its restore. It says where the old state ends.
  const initialRestoration = newRestoration(counters(atRestorePoint.market));
  const firstState = restoredState(marketState(atRestorePoint.market), initialRestoration);
  // In `firstState`, keys and sales are paused, and the position has jumped past all that the old market may have issued.
  // Installing it replaces the state that was replayed into the store.
  await store.flush();
  await (await store.beginCopy()).install(atRestorePoint.last.index, atRestorePoint.last.term, firstState);
  const restored = { ...atRestorePoint, market: marketFromState(firstState) };
  const applied = await applyPlan(restored, plan);

  // Copies of the market may have written further histories. Their changes are not repeated, but listed as `uncarried`.
  const compared = await compareForkedHistories(options, restored, facts.restorations, applied.uncarried);
  const restoration = {
    ...initialRestoration,
    nextOrder: newOrderNumber(restored.market),
    // `{ A: 500 }` says that the market may lack whatever history A did up to its log entry 500. A copy's history gets
    // its last shared index, so that even a host without a database can tell that the copy's later changes are missing.
    accepted: maxPerKey([plan.accepted, compared.forkIndexes]),
    // `{ 0: 120 }` says that the range of positions from 0 to 120 was read, so that no later restore repeats its changes.
    carriedThrough: plan.carried.ranges,
  };
  const outcome = { ...applied, uncarried: compared.uncarried };
  // `base` is the log entry after which the new market's log begins.
  return { state: marketState(restored.market), base: restored.last, restoration, plan, outcome };
}

async function applyPlan(restored: ReplayedMarket, plan: RestorePlan): Promise<RestoreOutcome> {
  const { carried, dropped } = plan;
  // Complete or discard an unfinished import first. It locks the stock, and its new items must get their ids before
  // `carried.commands` skip the ids of dropped items.
  if (plan.endsImport) await tryApplyEach(restored, endImport(restored.market));
  // `commands` skip used numbers, and repeat access settings, erasures and the like. `changes` are those of orders.
  await applyAllOrFail(restored, carried.commands);
  const erasureCommands = await repeatErasures(restored, carried.erasures);
  // Writing off the shipped units of dropped orders may require freeing reserved units first. Pause the offers to waiting
  // lists meanwhile, so that they do not take those units. The market makes any postponed offers when it starts.
  const pausesOffers =
    carried.changes.length + carried.writeOffs.length + dropped.parcels.length > 0 &&
    mayMakeOffers(restored.market);
  if (pausesOffers) await tryApply(restored, { kind: "set-offers", isPaused: true });
  const changeResults = await carryOverChanges(restored, carried.changes);
  // The write-off follows the repeated cancellations, because a dropped order may have bought units that they free.
  const writtenOff = await writeOffParcels(restored, plan, changeResults);
  if (pausesOffers) await tryApply(restored, { kind: "set-offers", isPaused: false });
  // A client's retry must not place a dropped order again that was already shipped or refunded.
  await refuseShippedRequests(restored, [...dropped.parcels, ...dropped.refunds]);
  // Mark the restored orders whose payment also paid for a dropped order.
  await keepPaymentsShared(restored, dropped.payments);
  const summary = summarizeCarryOver(changeResults);
  // `beyondDamage` are the requests after a damaged part of the archive, whose effects are unknown.
  const uncarried = [...summary.uncarried, ...writtenOff.uncarried, ...dropped.beyondDamage];
  return { erasureCommands, counts: summary.counts, uncarried, writtenOff };
}
