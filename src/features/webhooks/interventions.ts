/** What the operator can do about changes that a webhook's receiver refuses. */
import type { Position } from "../../lib/units.ts";
import type { Market } from "../../market/state/market.ts";
import { type PendingChange, progressOf, withProgress } from "./progress.ts";
import { stoppedByRestoreError, type WebhookRow, webhookRules } from "./tables.ts";

/** Clears the receiver's failure, but not a restore's pause: the original market may still be delivering. */
function withoutReceiverFailure(row: WebhookRow): WebhookRow {
  const { failure, ...cleared } = row;
  return failure?.error === stoppedByRestoreError ? row : cleared;
}

/** A resume or a move clears a change's failure, but the operator may skip it before it has failed again. */
export const hasFailed = ({ failure, retry }: PendingChange): boolean => (failure ?? retry) !== undefined;

/** Replaces each failing change with what `edit` returns. `now` is the command's position. */
function editFailing(
  row: WebhookRow,
  now: Position,
  edit: (change: PendingChange) => readonly PendingChange[],
): WebhookRow {
  const progress = progressOf(row);
  const pending = progress.pending.flatMap((change) => (hasFailed(change) ? edit(change) : change));
  return withProgress(withoutReceiverFailure(row), { ...progress, pending, intervention: now });
}

/** Retries or skips the failing change `id`. */
export const intervene = (row: WebhookRow, action: "retry" | "skip", now: Position, id: string): WebhookRow =>
  editFailing(row, now, (change) => {
    if (change.id !== id) return [change];
    return action === "skip" ? [] : [{ ...change, retry: now }];
  });

/** Gives a webhook that is resumed or moved a fresh start, without the errors and the backoff of its changes. */
export const retryAll = (row: WebhookRow, market: Market): WebhookRow =>
  webhookRules.of(market).recordsWebhookInterventions
    ? editFailing(row, market.position, ({ failure: _, ...change }) => [
        { ...change, retry: market.position },
      ])
    : withoutReceiverFailure(row);
