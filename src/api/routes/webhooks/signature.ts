/**
 * Signs deliveries as Standard Webhooks 1.0.0 says
 * (github.com/standard-webhooks/standard-webhooks, spec/standard-webhooks.md, "Signature scheme").
 */

import { createHmac } from "node:crypto";
import { currentSecret, type WebhookRow } from "../../../features/webhooks/tables.ts";
import type { Position } from "../../../lib/units.ts";
import type { IdempotencyKeys } from "../../http/writes/idempotency-keys.ts";

/** One entry of the header `webhook-signature`. `secret`: `whsec_` and base64. `timestamp`: Unix seconds. */
export function sign(secret: string, id: string, timestamp: number, body: string): string {
  const key = Buffer.from(secret.replace(/^whsec_/, ""), "base64");
  return `v1,${createHmac("sha256", key).update(`${id}.${timestamp}.${body}`).digest("base64")}`;
}

/** The secrets that sign a delivery at this time (Unix milliseconds), by their positions. The current one comes first. */
export function signingSecrets(webhook: WebhookRow, at: number): readonly Position[] {
  const { rotation } = webhook;
  const overlaps = rotation !== undefined && at < rotation.overlapEndsAt;
  return overlaps ? [rotation.current, rotation.previous] : [currentSecret(webhook)];
}

/** Derives the secret created by the command at this position, in the Standard Webhooks format. */
export function webhookSecret(keys: Pick<IdempotencyKeys, "secretFor">, made: Position): string {
  return `whsec_${keys.secretFor(`webhook:${made}`).toString("base64")}`;
}
