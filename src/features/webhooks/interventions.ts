/** What the operator can do about changes that a webhook's receiver refuses. */
import type { Position } from "../../lib/units.ts";
import type { Market } from "../../market/state/market.ts";
import { progressOf, withProgress } from "./progress.ts";
import { stoppedByRestoreError, type WebhookRow, webhookRules } from "./tables.ts";

/** Clears the receiver's failure, but not a restore's pause: the original market may still be delivering. */
function withoutReceiverFailure(row: WebhookRow): WebhookRow {
  const { failure, ...cleared } = row;
  return failure?.error === stoppedByRestoreError ? row : cleared;
}

/** Retries or skips the failing change `id`, or without one all failing changes. `now` is the command's position. */
export function intervene(row: WebhookRow, action: "retry" | "skip", now: Position, id?: string): WebhookRow {
  const progress = progressOf(row);
  const pending = progress.pending.flatMap((change) => {
    if (change.failure === undefined || (id ?? change.id) !== change.id) return change;
    return action === "skip" ? [] : { ...change, retry: now };
  });
  return withProgress(withoutReceiverFailure(row), { ...progress, pending, intervention: now });
}

/** Gives a webhook that is resumed or moved a fresh start. */
export const retryAll = (row: WebhookRow, market: Market): WebhookRow =>
  webhookRules.of(market).recordsWebhookInterventions
    ? intervene(row, "retry", market.position)
    : withoutReceiverFailure(row);
