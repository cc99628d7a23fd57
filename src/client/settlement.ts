/**
 * Confirms a hold after its buyer has paid, and tells the caller whether the payment became an order or must be
 * refunded (docs/build/payments.md). Refunding a payment that does become an order would give goods away. So a refund is
 * reported only if no retry could change the service's reply.
 */
import { ClientFailure } from "./failure.ts";
import * as reply from "./replies.ts";
import type { Requester } from "./requester.ts";
import type { PaymentOfHold, Settlement } from "./sale-types.ts";

/**
 * Builds the request body that confirms a hold for this payment. Throws if a required field is missing, because the
 * service would then skip that field's check, and a retry could have a different outcome.
 */
function buildConfirmation({
  reference,
  totalMinor,
  version,
  adjustments,
  grandTotalMinor,
  metadata,
}: PaymentOfHold): object {
  const wrong = (name: string, form: string, value: unknown): TypeError =>
    new TypeError(
      `settlePayment needs "${name}", ${form}; got ${typeof value === "string" ? JSON.stringify(value) : value}`,
    );
  if (typeof reference !== "string" || reference === "")
    throw wrong("reference", "the payment's id as a string", reference);
  if (!Number.isSafeInteger(totalMinor))
    throw wrong("totalMinor", "the amount paid for the goods, before adjustments, as an integer", totalMinor);
  if (!Number.isSafeInteger(version))
    throw wrong("version", "the hold's version when the payment began, as an integer", version);
  return { ifExpired: "retake", reference, totalMinor, version, adjustments, grandTotalMinor, metadata };
}

export async function settlePayment(
  api: Requester,
  holdPath: string,
  payment: PaymentOfHold,
  key: string,
): Promise<Settlement> {
  const result = await api.change(
    "POST",
    `${holdPath}/confirm`,
    buildConfirmation(payment),
    key,
    reply.placed,
  );
  const undecided = (why: string): ClientFailure =>
    new ClientFailure(
      "undecided",
      `the payment ${payment.reference} is not settled, so do not refund it yet: ${why}`,
      {
        definite: result.kind === "refused",
        status: result.facts.status,
        key,
        cause: result,
      },
    );
  if (result.kind === "refused") {
    const { reason, cause = reason, message } = result;
    if (reason === "refund-due" || reason === "hold-changed") return { outcome: "refund", cause };
    throw undecided(`${reason}: ${message}`);
  }
  const { order } = result;
  // The service stores references in Unicode NFC.
  if (order.reference === payment.reference.normalize("NFC")) return { outcome: "ordered", order };
  const became = `the hold became order ${order.number}`;
  if (order.reference === undefined)
    throw undecided(
      `${became}, which shows no reference; it was confirmed without one, or its customer was erased`,
    );
  // The order's reference differs from this payment's. That proves a second payment only if `settlePayment` confirmed
  // the hold. Otherwise the reference may be something else, such as the id of a shopping basket.
  const found = reply.hold(await api.readCurrent(holdPath));
  if (found.kind === "found" && found.hold.settled === true)
    return { outcome: "refund", cause: "paid-twice" };
  throw undecided(
    `${became} without settlePayment; find out whether its reference "${order.reference}" is another payment`,
  );
}
