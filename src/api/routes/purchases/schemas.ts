/** The requests and replies of the routes for purchases. */

import { cardRefunders } from "../../../features/orders/operation.ts";
import { needReasons } from "../../../features/orders/shown-purchase.ts";
import { purchaseOrdersMax, sharersMax } from "../../../market/money/purchase.ts";
import {
  bookedMethods,
  movementMethods,
  paymentWays,
  payoutOutcomes,
  payoutReasons,
} from "../../../market/tables/order-events.ts";
import { flag, integerIn, oneOfWords, text } from "../../http/schemas/fields.ts";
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
import { orderChangeFields, purchaseVersionField as version } from "../orders/fields/if-revision.ts";
import { methodFields, movementField } from "../orders/fields/movement-fields.ts";
import { balanceReply } from "../orders/fields/schemas.ts";

const outcomeMeaning =
  "What your payout program found when it compared the recorded refunds with the payment provider's records. Staff must look at every outcome other than `settled`.";
const reasonMeaning = "Why the outcome is `unknown` or `refused` (docs/build/payouts.md#reasons).";
const amountMeaning =
  "If a payout has a problem, this is the amount involved, such as the amount of a refund that failed. Its meaning depends on the outcome and the reason (docs/build/payouts.md#reasons).";
const failedMinorMeaning =
  "The total amount of the refunds that your payout program has seen fail at the payment provider.";
const transferKeyMeaning =
  "The idempotency key of a refund that may still be under way at the payment provider. Your payout program must reuse this key when it next asks the provider to refund this purchase, so that the buyer is not paid twice.";

const outcomeFacts = {
  at: timestamp,
  current: describe(
    "False if the purchase's payments or refunds have changed since the settlement or payout was recorded.",
    boolean,
  ),
  failedMinor: describe(
    "The total of the refunds that were known to have failed at the payment provider when the settlement or payout was recorded.",
    integer,
  ),
};

export const paidField = describe(
  "How the order was paid. It is `unstated` if you have neither recorded a way of payment nor given the order a payment reference. An exchange's new order can be `unstated` although it has a reference, if that reference was copied from the old order.",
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
    movedMinor: describe(
      "The part of `amountMinor` that movements have paid. Stating another payment leaves it alone.",
      integer,
    ),
    unpaidMinor: describe("What the buyer has yet to pay for this order, if anything.", integer),
    unpaidUnknown: describe(
      "True if the order is not recorded as fully paid, and Bazaar cannot tell how much the buyer still owes. For example, if two unrelated orders name the same payment, Bazaar cannot tell which order the money belongs to.",
      boolean,
    ),
  },
);

export const purchaseReply = namedSchema(
  "Purchase",
  reply(
    {
      orders: describe(
        "The numbers of the purchase's orders, oldest first: the original order, and the orders that its exchanges placed.",
        array(integer),
      ),
      references: describe(
        "The distinct payment references of the purchase's orders, oldest first.",
        array(string),
      ),
      unreferencedOrders: describe(
        "The orders that cost money but have no payment reference, for example because erasing the customer removed it. Orders that are unpaid or were paid outside the provider are left out.",
        array(integer),
      ),
      missingOrders: describe(
        `Orders of this purchase that the reply leaves out, because they were lost when a backup was restored, or because the purchase has more than ${purchaseOrdersMax} orders.`,
        array(integer),
      ),
    },
    {
      balance: balanceReply,
      customer: describe(
        "The customer of the purchase's first order. Only lists of purchases have this field.",
        string,
      ),
      debtor: describe(
        "The customer of the newest order that is or may be unpaid. Only lists of purchases have this field.",
        string,
      ),
      placedAt: describe(
        "When the purchase's first order was placed. Only lists of purchases have this field.",
        timestamp,
      ),
      cardRefunds: describe(
        "Who makes card refunds, if the setting `card-refunds` states it.",
        stringEnum(...cardRefunders),
      ),
      providerBalanceMinor: describe(
        "How much of the buyer's money should remain at the payment provider: the orders' totals less their refunds. Money that was paid outside the provider does not count. The amount can be negative, for example if an order was paid in cash but is to be refunded through the provider. The field is absent if staff have ever settled the purchase by hand. It is also absent if `missingOrders` or `sharedWith` lists an order.",
        integer,
      ),
      version: describe(
        "The position of the latest change to the purchase's payments, refunds or `payout`. Send it back when you record a payout's outcome or settle by hand.",
        integer,
      ),
      payments: describe("How each order was paid.", array(payment)),
      movedMinor: describe(
        "The sum of what `POST /orders/{number}/movements` has recorded for the purchase: the money that came in, less the money that went out. It is absent if that is 0.",
        integer,
      ),
      formerReferences: describe(
        "The payment ids that the purchase's orders had before their references were corrected, oldest first. Check them before you pay out, because the provider may already have refunded money from these payments. An id is left out if it is another purchase's payment, for example because you had entered it on the wrong order. Lists of purchases omit this field.",
        array(string),
      ),
      sharedWith: describe(
        `The numbers of up to ${sharersMax} orders that do not belong to this purchase, but name one of its payments as their reference. The list can include an order that was lost when the market was restored from a backup.`,
        array(integer),
      ),
      payableMinor: describe(
        "The total to refund through the payment provider, whether it has been paid yet or not. It includes the price difference of an exchange for cheaper goods. If the buyer paid only in part, the unpaid amount is subtracted. For example, if the buyer paid 80.00 of 100.00 and you record a refund of 30.00, the provider is to refund 10.00.",
        integer,
      ),
      confirmedMinor: describe(
        "The amount of refunds that your payout program has confirmed as paid, out of the total in `payableMinor`. The program confirms it by reporting the outcome `settled`. The field is absent if that report is outdated, for example because a payment was corrected afterwards.",
        integer,
      ),
      providerRefundedMinor: describe(
        "What the provider had refunded in all when your payout program or staff last recorded the outcome `settled`. What is still due is `balance.providerRefundsMinor` less this amount. The field is absent if it is 0, or has become doubtful, for example because a transfer has failed since.",
        integer,
      ),
      settledByHand: describe(
        "Present if staff have recorded that they paid or collected all that was owed. It describes the latest such record.",
        reply(outcomeFacts),
      ),
      payout: describe(
        "The latest recorded result of paying out the purchase's refunds (docs/build/payouts.md).",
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
            byHand: describe(
              "True if the payout's outcome was recorded by staff instead of the payout program.",
              boolean,
            ),
          },
        ),
      ),
      need: describe(
        "Present if the purchase's payments or refunds need the staff's attention, and says why.",
        reply({
          reason: describe("What is wrong (docs/build/payouts.md#reasons).", stringEnum(...needReasons)),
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
          "The payment's id, if `paid` is `provider`. If you leave it out for the new order of an exchange, Bazaar copies the old order's reference, unless the two orders have different customers.",
          text,
        ),
      ),
      amountMinor: optional(
        describe(
          "The total paid for this order so far, which must not exceed what the order costs. You can send it only with `paid: elsewhere` or with a `reference`. It replaces any amount that you stated earlier. If you record a payment and have never stated an amount, the order counts as fully paid.",
          integerIn(0),
        ),
      ),
      ...movementField,
      version: optional(version),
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

export const settlementBody = annotate(object("a settlement", { version, ...orderChangeFields }), {
  title: "SettlementByHand",
  examples: [{ version: 1 }],
});

export const movementBody = annotate(
  convert(
    object("a movement", {
      amountMinor: describe(
        "What the shop has received, or, if negative, paid out. It cannot be 0, or more than is owed.",
        integerIn(-Number.MAX_SAFE_INTEGER),
      ),
      ...methodFields,
      correction: optional(
        describe(
          "If true, this takes back earlier movements that were entered by mistake. For example, -500 takes back 5.00 that never came in.",
          flag,
        ),
      ),
      formerMethod: optional(
        describe(
          "The method under which `amountMinor` was booked by mistake. The cash book then moves it to `method`, and no balance changes.",
          oneOfWords(...bookedMethods),
        ),
      ),
      version: optional(version),
      ...orderChangeFields,
    }),
    ({ method, reference, ...body }) => {
      if (body.amountMinor === 0)
        return invalid("amountMinor cannot be 0; send what came in, or as a negative number what went out");
      if (body.formerMethod === method) return invalid('"formerMethod" and "method" must differ');
      if (body.formerMethod && body.correction)
        return invalid('send either "formerMethod" or "correction"; leave one out');
      return { ...body, movement: { method, ...(reference !== undefined && { reference }) } };
    },
  ),
  {
    title: "NewMovement",
    not: {
      anyOf: [
        { required: ["amountMinor"], properties: { amountMinor: { const: 0 } } },
        { required: ["formerMethod", "correction"], properties: { correction: { const: true } } },
        ...movementMethods.map((method) => ({
          required: ["formerMethod", "method"],
          properties: { formerMethod: { const: method }, method: { const: method } },
        })),
      ],
    },
    examples: [{ amountMinor: 1, method: "cash" }],
  },
);

export const outcomeBody = annotate(
  object("an outcome", {
    version,
    outcome: describe(outcomeMeaning, oneOfWords(...payoutOutcomes)),
    reason: optional(describe(reasonMeaning, oneOfWords(...payoutReasons))),
    amountMinor: describe(amountMeaning, integerIn(0)),
    failedMinor: optional(
      describe(
        `${failedMinorMeaning} If you leave it out, the amount that was recorded before stays.`,
        integerIn(0),
      ),
    ),
    transferKey: optional(
      describe(`${transferKeyMeaning} Recording an outcome without this field clears the stored key.`, text),
    ),
  }),
  { title: "PayoutOutcome", examples: [{ version: 1, outcome: "settled", amountMinor: 0 }] },
);
