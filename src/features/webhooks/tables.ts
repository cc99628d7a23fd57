/** The table of webhooks, and its limits. */
import { type CodecValue, checked, flag, list, optional, record, string, varint } from "../../lib/codec.ts";
import type { Position, Ticks } from "../../lib/units.ts";
import { defineRuleSet } from "../../market/rules.ts";
import { table } from "../../market/tables/table.ts";
import { commandPosition, text } from "../../market/values/field-codecs.ts";
import { connectorsSince, journalSince } from "../../market/versions.ts";
import { concurrencyMax, eventTypesMax } from "./limits.ts";
import { webhookProgress } from "./progress.ts";

export const webhookRules = defineRuleSet(
  {
    webhooksMax: 0,
    /**
     * Another front-end may take over a webhook's deliveries when the current one has reported nothing for this many
     * ticks (about a second each).
     */
    webhookClaimTicks: 15,
    /** How long a delivery is retried before a webhook without concurrency is marked as failed. */
    webhookRetryTicks: 3 * 24 * 60 * 60,
    /** Whether resuming or moving a webhook marks its failing changes for a retry, and outdates the errors of earlier reports. */
    recordsWebhookInterventions: false,
  },
  { [journalSince]: { webhooksMax: 20 }, [connectorsSince]: { recordsWebhookInterventions: true } },
);

/** Maximum length of a normalised webhook URL. */
export const urlCharactersMax = 2_048;

export const webhookUrl = checked(string, (url) =>
  url.length > urlCharactersMax ? "a URL is too long" : undefined,
);

const eventTypes = list(text("an event type"), 1, eventTypesMax, "a number of event types");

export const webhookOptions = record("a webhook's options", {
  /** The events that the receiver wants, besides `customer.erased`. If absent, it wants all. */
  types: optional(1, eventTypes),
  excludeTypes: optional(2, eventTypes),
  /** How many requests may be in flight. If absent, changes are delivered one by one, in the order of the feed. */
  concurrency: optional(
    4,
    checked(varint(), (count) =>
      count < 1 || count > concurrencyMax ? "a webhook's concurrency is out of range" : undefined,
    ),
  ),
});
export type WebhookOptions = CodecValue<typeof webhookOptions>;

export const webhookRow = record("a webhook", {
  /** The position of the command that added the webhook. */
  id: commandPosition,
  url: webhookUrl,
  at: varint(),
  /** Every change up to this log position is settled (progress.ts). */
  delivered: varint<Position>(),
  /**
   * The front-end that currently delivers this webhook, if any. From the tick `until` on, another front-end may take
   * over.
   */
  claim: optional(1, record("a claim", { frontend: varint(), until: varint<Ticks>() })),
  /** Present if the last attempt has failed, or a restore has paused the webhook. */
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
  options: optional(8, webhookOptions),
  /** Read it with `progressOf`. */
  progress: optional(16, webhookProgress),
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
    frontend: "claim.frontend",
    claimed_until: "claim.until",
    error: "failure.error",
    failing_tick: "failure.tick",
    failing_at: "failure.at",
    failed: "failure.isFinal",
  },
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

/**
 * The `error` of a webhook whose deliveries a restore has stopped. It is a code, although it reads like a message:
 * released data has no other mark of that pause, so this text is part of the format and must never change.
 */
export const stoppedByRestoreError = "the market was restored";
