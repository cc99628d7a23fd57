/** The shop's client of Stripe. */
import Stripe from "stripe";
import { settings } from "./settings.ts";

const { protocol, hostname, port } = settings.stripeUrl;

export const stripe = new Stripe(settings.stripeKey, {
  protocol: protocol === "http:" ? "http" : "https",
  host: hostname,
  ...(port !== "" && { port }),
  telemetry: false,
});

/**
 * Whether retrying the failed Stripe request would fail too. That includes any replayed error: for a repeated
 * idempotency key, Stripe returns its first answer, even a 500.
 */
export function isPermanentError(error: unknown): error is InstanceType<typeof Stripe.errors.StripeError> {
  const {
    StripeError,
    StripeInvalidRequestError,
    StripeCardError,
    StripePermissionError,
    StripeIdempotencyError,
  } = Stripe.errors;
  if (error instanceof StripeError && error.headers?.["idempotent-replayed"] === "true") return true;
  return [StripeInvalidRequestError, StripeCardError, StripePermissionError, StripeIdempotencyError].some(
    (kind) => error instanceof kind,
  );
}
