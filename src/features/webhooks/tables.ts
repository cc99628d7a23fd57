/** The table of webhooks, and its limits. */
import type { Described } from "../../lib/codec.ts";
import { checked, flag, optional, record, string, varint } from "../../lib/codec.ts";
import type { Position, Ticks } from "../../lib/units.ts";
import { ruleSet } from "../../market/rules.ts";
import { table } from "../../market/tables/table.ts";
import { commandPosition, text } from "../../market/values/field-codecs.ts";
import { journalSince } from "../../market/versions.ts";

export const webhookRules = ruleSet(
  {
    webhooksMax: 0,
    /** Another front-end may take over a webhook when the delivering one has reported nothing for this many ticks. */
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
  /** The receiver has every change up to this position. */
  delivered: varint<Position>(),
  /** The delivering front-end, if any, and the tick from which another front-end may take over. */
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
  /** The latest change of the secret. A secret is identified by the position of the command that made it. */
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
export type WebhookRow = Described<typeof webhookRow>;

/** The position from which the webhook's current secret is derived. */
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
  // A restore stops the webhook until it is resumed: the restored market may be a copy, and the original may still
  // deliver to the receiver.
  restored: ({ claim: _, ...row }, { ticks: tick }, at) => ({
    ...row,
    failure: { error: stoppedByRestoreError, tick, at, isFinal: true },
  }),
});

/** The error of a webhook that a restore has stopped. */
export const stoppedByRestoreError = "the market was restored";
