/**
 * Records the front-ends' reports of webhook deliveries. A report also reserves the webhook for that front-end for a
 * while, so that usually only one front-end delivers to it. If two did, the receiver would get duplicates but miss
 * nothing, because each front-end continues from the last reported progress.
 */
import { type CodecValue, flag, optional, record, varint } from "../../lib/codec.ts";
import { type Position, position, ticks } from "../../lib/units.ts";
import { rowsOf } from "../../market/state/market.ts";
import { putRow, type Transaction } from "../../market/state/transaction.ts";
import { text } from "../../market/values/field-codecs.ts";
import { mergeProgress, progressOf, progressReport, withProgress } from "./progress.ts";
import { type WebhookRow, webhookRules, webhooksTable, webhookUrl } from "./tables.ts";

export const webhookReport = record("a report on a webhook", {
  webhook: varint<Position>(),
  /** The receiver has every change up to this position. */
  delivered: varint<Position>(),
  /** Why the last attempt failed. It is absent if that attempt succeeded, or if none was made since the last report. */
  error: optional(1, text("an error")),
  /** The receiver wants no more changes. */
  isFinal: flag(2),
  /** Set if the front-end stops delivering to this webhook, so that another one may take over. */
  releases: flag(4),
  /**
   * Set if the receiver has accepted a change since the last report. `delivered` may not show that, because one
   * position can have many changes.
   */
  accepted: flag(8),
  /** Where the front-end delivers to. Absent under rules in which webhooks cannot move. */
  url: optional(16, webhookUrl),
  /** Absent in a claim, and under rules that store only `delivered`. */
  progress: optional(32, progressReport),
});
export type WebhookReport = CodecValue<typeof webhookReport>;

/**
 * Applies a front-end's report on its webhook deliveries. The report is ignored if the webhook was removed, has failed
 * permanently, has moved, or is now delivered by another front-end.
 */
export function recordReport(transaction: Transaction, frontend: number, report: WebhookReport): void {
  const row = rowsOf(transaction.market, webhooksTable).get(report.webhook);
  if (row === undefined || row.failure?.isFinal === true || (report.url ?? row.url) !== row.url) return;
  if (row.claim !== undefined && row.claim.frontend !== frontend) return;
  putRow(transaction, webhooksTable, applyReport(transaction, row, frontend, report));
}

function applyReport(
  { market, at }: Transaction,
  { claim: _, failure: before, ...row }: WebhookRow,
  frontend: number,
  { delivered, accepted, error, isFinal, releases, progress }: WebhookReport,
): WebhookRow {
  const rules = webhookRules.of(market);
  // A successful delivery clears the previous failure.
  const earlier = accepted || delivered > row.delivered ? undefined : before;
  let failure = earlier;
  // An error from before the operator's last intervention must not stop the webhook again.
  if (
    error !== undefined &&
    (progress === undefined || progress.intervention === progressOf(row).intervention)
  ) {
    const since = earlier ?? { tick: market.ticks, at };
    const isOver =
      row.options?.concurrency === undefined && market.ticks - since.tick >= rules.webhookRetryTicks;
    failure = { error, tick: since.tick, at: since.at, isFinal: isFinal || isOver };
  }
  const until = ticks(market.ticks + rules.webhookClaimTicks);
  const isClaimed = !releases && failure?.isFinal !== true;
  const reported = {
    ...row,
    delivered: position(Math.min(Math.max(row.delivered, delivered), market.position)),
    ...(isClaimed && { claim: { frontend, until } }),
    ...(failure !== undefined && { failure }),
  };
  if (progress === undefined) return reported;
  return withProgress(
    reported,
    mergeProgress(progressOf(reported), progress, { position: market.position, at }),
  );
}

/**
 * Releases a front-end's claim on a webhook if the front-end has been silent for too long. Another one can then take
 * over the deliveries.
 */
export function expireWebhookClaims(transaction: Transaction): void {
  const { market } = transaction;
  for (const row of rowsOf(market, webhooksTable).all()) {
    const { claim, ...unclaimed } = row;
    if (claim !== undefined && claim.until <= market.ticks) putRow(transaction, webhooksTable, unclaimed);
  }
}
