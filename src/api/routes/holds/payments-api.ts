/**
 * Defines the API's replies, errors and change-feed records for payments that arrive after their hold has expired. Such
 * payments have no route of their own. They use the route that confirms a hold, with `ifExpired`.
 */
import { refusedPaymentsMax } from "../../../features/holds/payment-outcomes.ts";
import { featureApi } from "../../http/feature-api.ts";
import { describe } from "../../http/schemas/reader.ts";
import { integer, string } from "../../http/schemas/replies.ts";
import { holdReply } from "./schemas.ts";

const refundCauseField = describe(
  "Why Bazaar refused to create an order for a buyer's payment. `contents-changed` means that a held bundle now has other components. `hold-changed` means that the hold does not have the version or total that your confirmation expected. `paid-twice` means that another payment came first. `price-changed` means that the hold was released, and a price is no longer the hold's. `customer-erased` means that the hold's customer was erased. Any other value, such as `insufficient-stock`, says why the units can no longer be bought.",
  string,
);

const paymentReferenceField = describe(
  "In a `payment-refused` change: the reference of the payment for which Bazaar refused to create an order. It is empty if the customer was erased.",
  string,
);

export const api = featureApi({
  routes: [],
  replies: { "ordered-before": { order: ({ number }) => number } },
  refusals: {
    "refund-due": {
      status: 409,
      meaning:
        "The buyer has paid for a hold, but Bazaar cannot create an order for that payment. Refund the payment (docs/build/payments.md).",
      isFinal: true,
      facts: { cause: refundCauseField },
      message: (refusal) =>
        `No order could be created for this payment (${refusal.cause}). This is final, so refund the payment.`,
    },
    "shipped-before-restore": {
      status: 409,
      meaning:
        "This hold or idempotency key already led to an order that was shipped, refunded or cancelled, but a restore from a backup has dropped that order. Do not refund the payment, and do not place the order again.",
      isFinal: true,
      facts: { order: integer },
      message: ({ order }) =>
        `This purchase was shipped, refunded or cancelled as order ${order}, before a restore dropped that order. Nothing was ordered now. Do not refund or order again until you have checked that order's payment and parcels in the restore's files.`,
    },
    "payment-in-doubt": {
      status: 409,
      meaning:
        "The hold became `order` by a confirmation that did not name this payment. One of the two confirmations lacked `ifExpired` or a `reference`, so Bazaar cannot tell whether the buyer has paid twice. The feed shows the payment as `payment-doubted`. Check at your provider before you refund.",
      facts: { order: integer },
      message: ({ order }) =>
        `This hold became order ${order} by a confirmation that did not name this payment, and one of the two confirmations lacked ifExpired or a reference. Nothing was decided. If the buyer has paid twice, refund this payment. If the order names no real payment, send this payment's id to POST /orders/${order}/payment, and repeat this request. From now on, send ifExpired and the payment's id with every confirmation.`,
    },
    "too-many-payments": {
      status: 409,
      meaning: `You tried to confirm a hold with a payment that cannot become an order. Bazaar normally records such a payment, but this hold already has the maximum of ${refusedPaymentsMax} such records. Before you refund the payment, find out why so many payments arrive for one hold.`,
      message: `This payment cannot become an order, and the hold has already recorded its maximum of ${refusedPaymentsMax} such payments. Nothing was decided. Find out where these payments come from before you refund it.`,
    },
    "hold-unloaded": {
      status: 503,
      meaning:
        "Bazaar moved the hold from memory to disk while the request was under way, and the request had no effect. Repeat the request.",
      message:
        "The market moved this hold from memory to disk while the request was under way. Nothing happened; send it again.",
    },
  },
  changes: {
    "hold-retaken": { hold: holdReply },
    "refund-due": { hold: holdReply, cause: refundCauseField },
    "payment-refused": { hold: holdReply, cause: refundCauseField, reference: paymentReferenceField },
    "payment-doubted": {
      hold: holdReply,
      reference: describe(
        "In a `payment-doubted` change: a reference that was answered with `payment-in-doubt`. It may be a second payment for the hold's order, so let a person check it. It is empty if the customer was erased.",
        string,
      ),
    },
  },
});
