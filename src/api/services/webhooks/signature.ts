/**
 * Signs deliveries as Standard Webhooks 1.0.0 says
 * (github.com/standard-webhooks/standard-webhooks, spec/standard-webhooks.md, "Signature scheme").
 */

import { createHmac } from "node:crypto";
import { currentSecretPosition, type WebhookRow } from "../../../features/webhooks/tables.ts";
import type { Position } from "../../../lib/units.ts";
import type { IdempotencyKeys } from "../../http/writes/idempotency-keys.ts";

/**
 * Computes one signature for the `webhook-signature` header. `secret` is `whsec_` plus base64; `timestamp` is in Unix
 * seconds.
 */
export function signDelivery(secret: string, id: string, timestamp: number, body: string): string {
  const key = Buffer.from(secret.replace(/^whsec_/, ""), "base64");
  return `v1,${createHmac("sha256", key).update(`${id}.${timestamp}.${body}`).digest("base64")}`;
}

/**
 * Returns the secrets that must sign a delivery at time `at` (Unix milliseconds), the current one first. Each secret is
 * identified by the position of the command that created it.
 */
export function signingSecretPositions(webhook: WebhookRow, at: number): readonly Position[] {
  const { rotation } = webhook;
  const overlaps = rotation !== undefined && at < rotation.overlapEndsAt;
  return overlaps ? [rotation.current, rotation.previous] : [currentSecretPosition(webhook)];
}

/** Derives the secret created by the command at this position, in the Standard Webhooks format. */
export function webhookSecret(keys: Pick<IdempotencyKeys, "secretFor">, made: Position): string {
  return `whsec_${keys.secretFor(`webhook:${made}`).toString("base64")}`;
}
