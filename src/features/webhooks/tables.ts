/** The table of webhooks, and its limits. */
import type { CodecValue } from "../../lib/codec.ts";
import { checked, flag, optional, record, string, varint } from "../../lib/codec.ts";
import type { Position, Ticks } from "../../lib/units.ts";
import { defineRuleSet } from "../../market/rules.ts";
import { table } from "../../market/tables/table.ts";
import { commandPosition, text } from "../../market/values/field-codecs.ts";
import { journalSince } from "../../market/versions.ts";

export const webhookRules = defineRuleSet(
  {
    webhooksMax: 0,
    /**
     * Another front-end may take over a webhook's deliveries when the current one has reported nothing for this many
     * ticks (about a second each).
     */
    webhookClaimTicks: 15,
    /** How long a delivery is retried before the webhook is marked as failed. */
    webhookRetryTicks: 3 * 24 * 60 * 60,
  },
  { [journalSince]: { webhooksMax: 20 } },
);

/** Maximum length of a normalised webhook URL. */
export const urlCharactersMax = 2_048;

export const webhookUrl = checked(string, (url) =>
  url.length > urlCharactersMax ? "a URL is too long" : undefined,
);

export const webhookRow = record("a webhook", {
  /** The position of the command that added the webhook. */
  id: commandPosition,
  url: webhookUrl,
  at: varint(),
  /** The receiver has acknowledged every change up to this log position. */
  delivered: varint<Position>(),
  /**
   * The front-end that currently delivers this webhook, if any. From the tick `until` on, another front-end may take
   * over.
   */
  claim: optional(1, record("a claim", { frontend: varint(), until: varint<Ticks>() })),
  /** Present while a change cannot be delivered. */
  failure: optional(
    2,
    record("a failure", {
      /** Why the last attempt failed. */
      error: text("an error"),
      /** The tick and the time of the first failed attempt. */
      tick: varint<Ticks>(),
      at: varint(),
      /** Whether no more attempts are made until the webhook is resumed. */
      isFinal: flag(1),
    }),
  ),
  /**
   * The latest rotation of the webhook's signing secret. Each secret is identified by the log position of the command
   * that created it.
   */
  rotation: optional(
    4,
    record("a rotation", {
      current: commandPosition,
      previous: commandPosition,
      /** Until this time, in Unix milliseconds, deliveries are signed with both secrets. */
      overlapEndsAt: varint(),
    }),
  ),
});
export type WebhookRow = CodecValue<typeof webhookRow>;

/**
 * The log position of the command that created the webhook's current secret. The secret is derived from this position.
 */
export const currentSecretPosition = ({ id, rotation }: WebhookRow): Position => rotation?.current ?? id;

export const webhooksTable = table({
  name: "webhooks",
  since: journalSince,
  code: 8,
  row: webhookRow,
  key: ["id"],
  columns: {
    ...{
      id: "id",
      url: "url",
      at: "at",
      delivered: "delivered",
      frontend: "claim.frontend",
      claimed_until: "claim.until",
    },
    ...{
      error: "failure.error",
      failing_tick: "failure.tick",
      failing_at: "failure.at",
      failed: "failure.isFinal",
    },
  },
  later: { rotation: ["webhook_rotations", "webhook", "rotation"] },
  problem(rows, { position }, rules) {
    if (rows.length > webhookRules.of({ rules }).webhooksMax)
      return `the state has ${rows.length} webhooks, which exceeds the limit`;
    const isNewer = rows.some(
      (row) => Math.max(row.id, row.delivered, currentSecretPosition(row)) > position,
    );
    return isNewer ? "a webhook is newer than the state" : undefined;
  },
  // After a restore, the webhook is stopped until an operator resumes it. The original market may still be running, and
  // delivering to the same receiver.
  restored: ({ claim: _, ...row }, { ticks: tick }, at) => ({
    ...row,
    failure: { error: stoppedByRestoreError, tick, at, isFinal: true },
  }),
});

/** The error message that a webhook shows after a restore has stopped its deliveries. */
export const stoppedByRestoreError = "the market was restored";
