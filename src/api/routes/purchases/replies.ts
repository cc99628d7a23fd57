/** The replies of the routes for purchases, and the changes of their money in the feed. */
import { cardRefunders } from "../../../features/orders/operation.ts";
import { needReasons } from "../../../market/money/book/balance.ts";
import { purchaseOrdersMax, sharersMax } from "../../../market/money/purchase.ts";
import { allMethods, bookedMethods, movementStates, stops } from "../../../market/tables/book-change.ts";
import { paymentWays } from "../../../market/tables/order-events.ts";
import { describe } from "../../http/schemas/reader.ts";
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
import { balanceReply } from "../orders/fields/schemas.ts";

const paidField = describe(
  "How the order was paid. It is `unstated` if you have neither recorded a way of payment nor given the order a payment reference.",
  stringEnum(...paymentWays, "unstated"),
);

const movementFacts = {
  id: string,
  state: describe(
    "Only a refund at the provider can be `pending` or `failed`. A failed one does not count.",
    stringEnum(...movementStates),
  ),
};
const signedAmount = describe("Positive if the money came in.", integer);
const reference = describe("The provider's id, or the bank's, unless it was erased.", string);
const takesBack = describe("The movement that this one undoes.", string);

const movement = namedSchema(
  "Movement",
  reply(
    {
      ...{ ...movementFacts, order: integer, at: timestamp, amountMinor: signedAmount },
      method: describe(
        "`assumed` is the payment of an order that does not say how it was paid.",
        stringEnum(...allMethods),
      ),
    },
    {
      reference,
      of: describe(
        "The payment that a refund goes back to, or whose amount the provider has corrected.",
        string,
      ),
      takesBack,
      takenBackBy: describe("The movement that has undone this one.", string),
      refundId: describe(
        "The refund that was paid elsewhere with this movement. Correct that refund to take it back.",
        integer,
      ),
      claim: describe(
        "True if a payout program is asking for this refund, and the provider has not shown it yet.",
        boolean,
      ),
    },
  ),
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
    unpaidMinor: describe("What the buyer has yet to pay for this order, if anything.", integer),
    unpaidUnknown: describe(
      "True if the order is not recorded as fully paid, and the balance is unverified.",
      boolean,
    ),
  },
);

export const purchaseReply = namedSchema(
  "Purchase",
  reply(
    {
      orders: describe(
        "The numbers of the original order and of the orders that its exchanges placed, oldest first.",
        array(integer),
      ),
      references: describe(
        "The ids of the purchase's payments at the provider, oldest first.",
        array(string),
      ),
      unreferencedOrders: describe(
        "The orders whose payment is assumed, or whose payment's id was erased.",
        array(integer),
      ),
      missingOrders: describe(
        `Orders of this purchase that the reply leaves out, because a restore has dropped them, or because the purchase has more than ${purchaseOrdersMax} orders.`,
        array(integer),
      ),
      version: describe(
        "The position of the latest change of the purchase's money. Send it with a change, to have that refused if it is outdated.",
        integer,
      ),
      currency: string,
      chargeMinor: describe("The orders' totals, less their refunds.", integer),
      balance: balanceReply,
      movements: describe("All money that came in or went out, oldest first.", array(movement)),
      payments: describe("How each order was paid.", array(payment)),
      sharedWith: describe(
        `The numbers of up to ${sharersMax} orders of other purchases that name one of its payments.`,
        array(integer),
      ),
    },
    {
      need: describe(
        "Present while the purchase is unsettled.",
        reply({
          reason: describe(
            "A stop (docs/build/payouts.md#stops), or else `shortfall`: the buyer owes money, `exceeds-payments`: staff must pay, `unconfirmed`: the provider is to refund, or `transferring`: a refund is pending.",
            stringEnum(...needReasons),
          ),
          amountMinor: describe("What is owed, to be paid, or pending.", integer),
        }),
      ),
      cardRefunds: describe(
        "Who makes card refunds, if the setting `card-refunds` states it.",
        stringEnum(...cardRefunders),
      ),
      customer: describe("The customer of the purchase's first order. Only lists have this field.", string),
      debtor: describe(
        "The customer of the newest order that is or may be unpaid. Only lists have this field.",
        string,
      ),
      placedAt: describe(
        "When the purchase's first order was placed. Only lists have this field.",
        timestamp,
      ),
    },
  ),
);

export const claimReply = namedSchema(
  "CopiedPurchase",
  reply(
    {},
    {
      claim: describe(
        "The refund to ask the provider for, once, and within an hour of your reading there.",
        reply({
          id: string,
          attempt: describe("Send it back with a refusal.", integer),
          payment: describe("The id of the payment to refund.", string),
          amountMinor: integer,
          key: describe("Send it as the idempotency key, and store it with the refund.", string),
        }),
      ),
    },
  ),
);

const book = describe(
  "What has changed at the payment provider, and the purchase's stops.",
  reply(
    { number: integer },
    {
      movements: describe(
        "New movements.",
        array(reply({ ...movementFacts, amountMinor: signedAmount }, { reference, takesBack })),
      ),
      states: describe("The new states of earlier movements.", array(reply(movementFacts, { reference }))),
      stop: describe("The change has stopped the purchase for this reason.", stringEnum(...stops)),
      resumed: describe("True if staff have ended the stops.", boolean),
    },
  ),
);

export const moneyChanges = {
  "payment-changed": {
    payment: describe(
      "How the order was paid.",
      reply(
        { number: integer, paid: paidField },
        {
          reference: string,
          amountMinor: describe("The total that was paid for the order, if this change stated it.", integer),
        },
      ),
    ),
  },
  "money-moved": {
    moved: describe(
      "Money that came in or, if negative, went out without the payment provider.",
      reply(
        { number: integer, amountMinor: integer },
        {
          correction: describe("True if this takes back money that was entered by mistake.", boolean),
          formerMethod: describe(
            "Only in changes of release 2.0: no money moved, but the amount had been booked under this method by mistake.",
            stringEnum(...bookedMethods),
          ),
        },
      ),
    ),
  },
  "book-changed": { book },
  "payout-recorded": {
    settled: describe(
      "Only in the history of an order of release 2.0 or earlier: the provider had made all its refunds.",
      reply({ number: integer }),
    ),
  },
  "purchase-settled": {
    settled: describe("The order whose purchase's debt was written off.", reply({ number: integer })),
  },
};
