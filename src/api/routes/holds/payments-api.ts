/** How the outcomes of late payments are shown. The route is that of holds: `POST /holds/:id/confirm` with `ifExpired`. */
import { featureApi } from "../../http/feature-api.ts";
import { describe } from "../../http/schemas/reader.ts";
import { string } from "../../http/schemas/replies.ts";
import { shownHold } from "./schemas.ts";

const cause = describe(
  "The reason of the error that a new order would have got, such as `insufficient-stock`.",
  string,
);

export const api = featureApi({
  routes: [],
  replies: { "ordered-before": { order: ({ number }) => number } },
  refusals: {
    "refund-due": {
      status: 409,
      meaning: "A late payment cannot become an order: refund it (docs/payments.md).",
      isFinal: true,
      facts: { cause },
      message: (refusal) =>
        `This hold had ended, and its units could not be taken again (${refusal.cause}). It will never become an order: refund the payment.`,
    },
    "hold-unloaded": {
      status: 503,
      meaning: "The hold has just moved to the disk. Repeat the request.",
      message:
        "The market moved this hold to its disk while the request was under way. Nothing happened; send it again.",
    },
  },
  changes: { "hold-retaken": { hold: shownHold }, "refund-due": { hold: shownHold, cause } },
});
