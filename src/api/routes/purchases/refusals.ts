/** The HTTP errors for refused changes of a purchase's money. */
import type { Refusal } from "../../../app/schema.ts";
import { optional } from "../../http/schemas/reader.ts";
import { integer, string } from "../../http/schemas/replies.ts";
import type { ViewContext, Views } from "../../http/writes/change-context.ts";

type MovementRefusal = Extract<Refusal, { readonly reason: "movement-refused" }>;

const furtherPayment = [
  "This order has a payment, but is not paid in full, so this could be a further payment or a correction. Add the money as a new entry, or take the wrong entry back.",
  'Send either to POST /orders/{number}/movements: a further payment with its "amountMinor", or a correction with "takesBack".',
] as const;

const stopped = [
  "This purchase is stopped, because its sum is in doubt. Resolve that before you pay anything.",
  'Its balance has the reason as "stop". If that is "unchecked", and you have paid already, record a movement with "overpaid": true.',
] as const;

const notFound = [
  "This entry has failed, or was taken back already. Look at the order again.",
  'Send the "id" of a standing movement as "takesBack".',
] as const;

/** For each obstacle: what staff read, and what a programmer needs beyond that. */
const movementAdvice: Readonly<Record<MovementRefusal["obstacle"], readonly [string, string?]>> = {
  "exceeds-debt": [
    "That is more than is owed: the amount can be at most {amount}. If more has really come in, confirm that it is more than was owed. If more has gone out, as in a chargeback, record the rest as a refund.",
    'To confirm a surplus, record a movement with "overpaid": true. If the debt was written off, take that movement back first.',
  ],
  "provider-refunds": [
    "You can pay at most {amount} yourself. The payment provider refunds the rest, or has done so.",
    'To pay a whole refund yourself before the provider does, correct it with "paidElsewhere": true. If a refund that is recorded as made has failed, take that movement back first.',
  ],
  "exceeds-received": [
    "That would hand back more than the {amount} that you hold for this purchase. Record the refund alone, and then pay what you owe.",
    'Leave out "paidElsewhere", and record what you hand back as a movement.',
  ],
  stopped,
  assumed: [
    "It is not recorded how this order was paid. Say that first.",
    "Use POST /orders/{number}/payment.",
  ],
  "further-payment": furtherPayment,
  "payment-recorded": [
    "This purchase already has a payment with that id. To change its amount, correct that entry.",
  ],
  "open-claim": [
    "A refund may be on its way to the payment provider. Wait until your payout program has seen it. A day after its last attempt, you can take it back.",
  ],
  "not-found": notFound,
  "belongs-to-refund": [
    "This entry is part of a refund. Correct that refund instead.",
    "Use POST /orders/{number}/refunds/correct.",
  ],
  "exceeds-movements": notFound,
  "unknown-balance": stopped,
};

function explain({ obstacle, availableMinor }: MovementRefusal, { renderer }: ViewContext): string {
  const amount = `${(availableMinor / 10 ** renderer.digits).toFixed(renderer.digits)} ${renderer.currency}`;
  return `${movementAdvice[obstacle][0].replace("{amount}", amount)} Nothing was recorded.`;
}

const statementAdvice = {
  "sell-order": "This is a sell order, for which the customer paid nothing. Check the order's number.",
  "no-reference":
    'This order has no earlier one whose payment it could inherit. Send the payment\'s id as "reference".',
  "negative-difference":
    'This exchange owes the buyer money, so the buyer had nothing to pay. Send "elsewhere" if they got it in another way, or "provider" to have it paid out.',
  "exceeds-charge":
    'The amount is more than this order charged: its total, or an exchange\'s difference. If more has really come in, record it as a movement with "overpaid": true.',
  "has-movements": furtherPayment[1],
};

export const purchaseRefusals: Views["refusals"] = {
  "purchase-changed": {
    status: 409,
    meaning:
      "The purchase (the order with its exchanges) has changed since you read it, for example through a refund or a payout. Read it again, and check its figures.",
    message:
      "This purchase has changed since it was read, so nothing was recorded. Read it again, check its figures, and send a new request.",
  },
  "payment-not-applicable": {
    status: 422,
    meaning:
      "The payment cannot be recorded for this order, for example because `amountMinor` is more than the order costs. `message` gives the reason.",
    facts: { obstacle: string },
    message: ({ obstacle }) => statementAdvice[obstacle],
  },
  "movement-refused": {
    status: 409,
    meaning:
      "The money cannot be recorded in this way. `obstacle` names the reason, and `message` the remedy. If the amount is too large, `availableMinor` is the most that can be recorded.",
    facts: { obstacle: string, availableMinor: integer, plainMessage: optional(string) },
    values: (refusal, context) => ({ ...refusal, plainMessage: explain(refusal, context) }),
    message: (refusal, context) =>
      [explain(refusal, context), ...movementAdvice[refusal.obstacle].slice(1)].join(" "),
  },
  "order-erased": {
    status: 409,
    meaning: "The order cannot be given a payment reference, because its customer was erased.",
    message:
      "This order's customer was erased, so it stores no payment's id. Record the money as received by bank instead.",
  },
};
