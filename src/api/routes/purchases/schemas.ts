/** The requests and replies of the routes for purchases. */

import { purchaseOrdersMax, sharersMax } from "../../../market/money/purchase.ts";
import { paymentWays, payoutOutcomes, payoutReasons } from "../../../market/tables/order-events.ts";
import { integerIn, oneOfWords, text } from "../../http/schemas/fields.ts";
import { annotate, convert, describe, invalid, object, optional } from "../../http/schemas/reader.ts";
import {
  array,
  boolean,
  integer,
  namedSchema,
  reply,
  string,
  stringEnum,
  timestamp,
} from "../../http/schemas/replies.ts";
import { orderChangeFields } from "../orders/fields/if-revision.ts";
import { balanceReply } from "../orders/fields/schemas.ts";

export const needReasons = [
  "failed",
  "refused",
  "shortfall",
  ...payoutReasons,
  "owed",
  "noted",
  "unconfirmed",
] as const;

const outcomeMeaning =
  "What the comparison with the provider found. Staff must look at every outcome other than `settled`.";
const reasonMeaning = "Why the outcome is `unknown` or `refused`.";
const amountMeaning = "The amount that is owed, missing or in doubt.";
const failedMinorMeaning = "The sum of all failed transfers that the program has seen.";
const transferKeyMeaning =
  "The idempotency key of a transfer that may still be under way. The next transfer must be tried under this key first.";

const outcomeFacts = {
  at: timestamp,
  current: describe("False if the purchase's money has changed since.", boolean),
  failedMinor: describe(failedMinorMeaning, integer),
};

export const paidField = describe(
  "How the order was paid. It is `unstated` if the order has no reference, or only one that an exchange copied from an earlier order.",
  stringEnum(...paymentWays, "unstated"),
);

const payment = reply(
  {
    order: integer,
    amountMinor: describe(
      "The amount that was recorded as paid. If none was recorded, this is the order's total, or an exchange's price difference, which may be negative.",
      integer,
    ),
    paid: paidField,
  },
  {
    reference: string,
    unpaidMinor: describe("What the buyer has yet to pay for it, if anything.", integer),
    unpaidUnknown: describe(
      "True if the order is not recorded as fully paid, and the unpaid amount is unknown.",
      boolean,
    ),
  },
);

export const purchaseReply = namedSchema(
  "Purchase",
  reply(
    {
      orders: describe("The first order and those of its exchanges, oldest first.", array(integer)),
      references: describe("The distinct payment references of these orders, oldest first.", array(string)),
      unreferencedOrders: describe(
        "The orders that cost money but have no payment reference, for example after an erasure. Orders that are unpaid or were paid outside the provider are left out.",
        array(integer),
      ),
      missingOrders: describe(
        `Orders that are left out, because a restore dropped them or the purchase has more than ${purchaseOrdersMax}.`,
        array(integer),
      ),
    },
    {
      balance: balanceReply,
      providerBalanceMinor: describe(
        "What the payment provider should hold: the orders' totals less their refunds, without money that was paid outside the provider. It can be negative. Absent if orders are missing, a payment is shared, or the purchase was ever settled by hand.",
        integer,
      ),
      version: describe(
        "Changes whenever the purchase's money or its payout's outcome changes. It is the log position of that change. If it is absent, the market cannot record outcomes yet.",
        integer,
      ),
      payments: describe("How each order was paid.", array(payment)),
      formerReferences: describe(
        "Payment ids from before a correction, oldest first. A refund may already have been sent to these payments. Ids that other purchases name are left out. Lists of purchases omit this field.",
        array(string),
      ),
      sharedWith: describe(
        `Up to ${sharersMax} orders of other purchases that name one of its payments, or did when a restore dropped them.`,
        array(integer),
      ),
      payableMinor: describe(
        "The total to refund through the payment provider, whether it has been paid yet or not. It includes exchanges for cheaper goods. It excludes refunds that were offset against the unpaid rest of a partial payment.",
        integer,
      ),
      confirmedMinor: describe(
        "The part of `payableMinor` that a program has confirmed as `settled`. Absent if a later payment, correction or outcome puts that in doubt.",
        integer,
      ),
      settledByHand: describe("The last settlement by hand.", reply(outcomeFacts)),
      payout: describe(
        "The latest outcome.",
        reply(
          {
            outcome: describe(outcomeMeaning, stringEnum(...payoutOutcomes)),
            amountMinor: describe(amountMeaning, integer),
            position: integer,
            ...outcomeFacts,
          },
          {
            reason: describe(reasonMeaning, stringEnum(...payoutReasons)),
            transferKey: describe(transferKeyMeaning, string),
            byHand: describe("Whether staff recorded it.", boolean),
          },
        ),
      ),
      need: describe(
        "Why staff must look at it.",
        reply({
          reason: describe("What is wrong.", stringEnum(...needReasons)),
          amountMinor: describe(amountMeaning, integer),
        }),
      ),
    },
  ),
);

export const paymentBody = annotate(
  convert(
    object("a payment", {
      paid: describe(
        "How the order was paid. For an order from an exchange: how the price difference was paid or refunded.",
        oneOfWords(...paymentWays),
      ),
      reference: optional(
        describe(
          "With `provider`: the payment's id. Without it, an exchange's order inherits its reference.",
          text,
        ),
      ),
      amountMinor: optional(
        describe(
          "With `elsewhere` or a `reference`: the total paid for this order so far, at most what it costs. It replaces any amount that you stated earlier. If you have never stated one, the order counts as fully paid.",
          integerIn(0),
        ),
      ),
      ...orderChangeFields,
    }),
    (body) => {
      if (body.paid !== "provider" && body.reference !== undefined)
        return invalid(
          '"reference" names a payment at the provider; leave it out, or put your text in "note"',
        );
      if (body.amountMinor !== undefined && body.paid !== "elsewhere" && body.reference === undefined)
        return invalid(
          '"amountMinor" says what was paid; send it with "elsewhere", or with "provider" and a "reference"',
        );
      return body;
    },
  ),
  {
    title: "PaymentChange",
    not: {
      anyOf: [
        { required: ["paid", "reference"], properties: { paid: { enum: ["elsewhere", "unpaid"] } } },
        {
          required: ["paid", "amountMinor"],
          properties: { paid: { enum: ["provider", "unpaid"] } },
          not: { required: ["reference"] },
        },
      ],
    },
    examples: [{ paid: "elsewhere" }],
  },
);

const version = describe("The purchase's `version` that you saw.", integerIn(0));

export const settlementBody = annotate(object("a settlement", { version, ...orderChangeFields }), {
  title: "SettlementByHand",
  examples: [{ version: 1 }],
});

export const outcomeBody = annotate(
  object("an outcome", {
    version,
    outcome: describe(outcomeMeaning, oneOfWords(...payoutOutcomes)),
    reason: optional(describe(reasonMeaning, oneOfWords(...payoutReasons))),
    amountMinor: describe(amountMeaning, integerIn(0)),
    failedMinor: optional(describe(`${failedMinorMeaning} By default it stays as it was.`, integerIn(0))),
    transferKey: optional(describe(`${transferKeyMeaning} An outcome without it releases the key.`, text)),
  }),
  { title: "PayoutOutcome", examples: [{ version: 1, outcome: "settled", amountMinor: 0 }] },
);
