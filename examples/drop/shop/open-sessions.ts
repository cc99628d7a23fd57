/**
 * Expires Stripe payment pages that are no longer needed. Stripe cannot search sessions by metadata, so this process
 * remembers the open ones. Expiry runs in the background, and may fail: a payment on a page that stayed open is then
 * handled as a late payment.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type Stripe from "stripe";
import { isPermanentError, stripe } from "./stripe.ts";

type Session = Stripe.Checkout.Session;

const retryPausesMs = [1_000, 4_000, 15_000, 60_000];

/**
 * The ids of open Checkout sessions, keyed by what they pay for: a hold's id, or the reference of an exchanged order.
 */
const openSessionIdsByPurpose = new Map<string, Set<string>>();
/**
 * Sends this file's Stripe requests one at a time, which leaves most of Stripe's rate limit to payments and refunds.
 */
let stripeRequestQueue = Promise.resolve();

const sessionPurpose = ({ metadata }: Session): string => metadata?.hold ?? metadata?.differenceOf ?? "";

export function rememberSession(session: Session): void {
  const purpose = sessionPurpose(session);
  if (purpose === "") return;
  openSessionIdsByPurpose.set(
    purpose,
    (openSessionIdsByPurpose.get(purpose) ?? new Set<string>()).add(session.id),
  );
  setTimeout(() => forgetSession(session), session.expires_at * 1_000 - Date.now()).unref();
}

export function forgetSession(session: Session): void {
  const ids = openSessionIdsByPurpose.get(sessionPurpose(session));
  if (ids?.delete(session.id) && ids.size === 0) openSessionIdsByPurpose.delete(sessionPurpose(session));
}

/** Loads from Stripe the open sessions that were created before this process started. */
export function loadOpenSessions(): void {
  enqueueWithRetries(async () => {
    for await (const session of stripe.checkout.sessions.list({ status: "open", limit: 100 }))
      rememberSession(session);
  });
}

/** Expires all open Checkout sessions that pay for `purpose`: a hold's id, or the reference of an exchanged order. */
export function expireSessions(purpose: string): void {
  enqueueWithRetries(async () => {
    for (const id of [...(openSessionIdsByPurpose.get(purpose) ?? [])]) {
      await stripe.checkout.sessions.expire(id).then(forgetSession, (error: unknown) => {
        // Stripe refuses if the session is no longer open.
        if (!isPermanentError(error)) throw error;
      });
    }
  });
}

function enqueueWithRetries(task: () => Promise<void>): void {
  stripeRequestQueue = stripeRequestQueue.then(task);
  for (const ms of retryPausesMs) stripeRequestQueue = stripeRequestQueue.catch(() => sleep(ms).then(task));
  stripeRequestQueue = stripeRequestQueue.catch((error: unknown) =>
    console.error(
      `some Stripe payment pages could not be closed, and stay open until they time out: ${error}`,
    ),
  );
}
