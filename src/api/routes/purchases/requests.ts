/** The request bodies of the routes for purchases. */
import { refundsPerPaymentMax } from "../../../features/orders/money/copy-provider.ts";
import { purchaseOrdersMax } from "../../../market/money/purchase.ts";
import { movementMethods, movementStates } from "../../../market/tables/book-change.ts";
import { paymentWays } from "../../../market/tables/order-events.ts";
import { flag, integerIn, oneOfWords, text } from "../../http/schemas/fields.ts";
import {
  annotate,
  convert,
  describe,
  field,
  invalid,
  list,
  object,
  optional,
} from "../../http/schemas/reader.ts";
import { orderChangeFields, purchaseVersionField as version } from "../orders/fields/if-revision.ts";
import { movementField } from "../orders/fields/movement-fields.ts";

export const paymentBody = annotate(
  convert(
    object("a payment", {
      paid: describe(
        "How the order was paid. For an order from an exchange: how the price difference was paid or refunded.",
        oneOfWords(...paymentWays),
      ),
      reference: optional(
        describe(
          "The payment's id, if `paid` is `provider`. Leave it out only for an exchange whose difference the provider is to refund.",
          text,
        ),
      ),
      amountMinor: optional(
        describe(
          "The amount of this payment, which must not exceed what the order costs. Send it only with `paid: elsewhere` or with a `reference`. Default: the amount that you stated earlier, or else the whole cost.",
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

export const versionBody = (title: string) =>
  annotate(object("this request", { version, ...orderChangeFields }), { title, examples: [{ version: 1 }] });

const replacedByTakesBack = optional(
  describe(
    "Always refused. Use `takesBack`.",
    field({ not: {} }, () =>
      invalid(
        'is gone; send the wrong movement\'s id as "takesBack", with the right "amountMinor" and "method" if there are any',
      ),
    ),
  ),
);

export const movementBody = annotate(
  convert(
    object("a movement", {
      amountMinor: optional(
        describe(
          "What the shop has received, or, if negative, pays out.",
          integerIn(-Number.MAX_SAFE_INTEGER),
        ),
      ),
      method: optional(
        describe(
          "How the money moved. With `provider`, a negative amount is a refund that staff have made there themselves.",
          oneOfWords(...movementMethods, "provider"),
        ),
      ),
      reference: optional(
        describe(
          "The id of a payment at the provider, which must have one. Otherwise your label, such as the bank's reference.",
          text,
        ),
      ),
      takesBack: optional(
        describe("The `id` of a movement that was entered by mistake. It is undone whole.", text),
      ),
      overpaid: optional(
        describe(
          "Send true to record what has happened although Bazaar would refuse it: more came in, or was refunded at the provider, than was owed. Or you had paid by hand what an `unchecked` purchase shows as owed.",
          flag,
        ),
      ),
      correction: replacedByTakesBack,
      formerMethod: replacedByTakesBack,
      version: optional(version),
      ...orderChangeFields,
    }),
    ({ amountMinor, method, reference, overpaid = false, correction: _, formerMethod: __, ...body }) => {
      if ((amountMinor ?? method ?? reference) === undefined && body.takesBack !== undefined)
        return { ...body, amountMinor: 0, overpaid };
      if (!amountMinor || method === undefined)
        return invalid(
          'a movement needs a "method", and an "amountMinor" other than 0: what came in, or as a negative number what went out',
        );
      const named = { ...(reference !== undefined && { reference }) };
      if (method !== "provider")
        return { ...body, amountMinor, method, overpaid, movement: { method, ...named } };
      return amountMinor > 0 && reference === undefined
        ? invalid('a payment at the provider needs its id as "reference"')
        : { ...body, amountMinor, method, overpaid, ...named };
    },
  ),
  {
    title: "NewMovement",
    not: {
      anyOf: [
        { required: ["amountMinor"], properties: { amountMinor: { const: 0 } } },
        {
          required: ["amountMinor", "method"],
          properties: { amountMinor: { minimum: 1 }, method: { const: "provider" } },
          not: { required: ["reference"] },
        },
        {
          not: {
            anyOf: [
              { required: ["amountMinor", "method"] },
              {
                required: ["takesBack"],
                not: { anyOf: ["amountMinor", "method", "reference"].map((name) => ({ required: [name] })) },
              },
            ],
          },
        },
      ],
    },
    examples: [{ amountMinor: 1, method: "cash" }],
  },
);

const providerRefund = object("a refund", {
  id: text,
  amountMinor: integerIn(0),
  state: oneOfWords(...movementStates),
  key: optional(describe("The claim's key, if you stored one with the refund.", text)),
});

const providerPayment = object("a payment", {
  id: text,
  receivedMinor: describe("What has arrived, before refunds, chargebacks and fees.", integerIn(0)),
  refunds: describe(
    "All its refunds, whoever made them, including failed ones.",
    list("refunds", providerRefund, refundsPerPaymentMax, 0),
  ),
});

export const copyBody = annotate(
  convert(
    object("a copy", {
      version: describe("The purchase's `version`, which you read before you asked the provider.", version),
      payments: describe(
        "The provider's record of each of the purchase's `references` that it knows, and of any further payments for the purchase.",
        list("payments", providerPayment, purchaseOrdersMax, 0),
      ),
    }),
    (body) => {
      const ids = body.payments.flatMap(({ id, refunds }) => [
        JSON.stringify([id]),
        ...refunds.map((refund) => JSON.stringify([id, refund.id])),
      ]);
      return new Set(ids).size === ids.length
        ? body
        : invalid("payments has a payment or a refund twice; send each id once");
    },
  ),
  { title: "ProviderCopy", examples: [{ version: 1, payments: [] }] },
);

export const refusalBody = annotate(
  object("a refusal", { claim: describe("The claim's `id`.", text), attempt: integerIn(1) }),
  { title: "ClaimRefusal", examples: [{ claim: "m1.0", attempt: 1 }] },
);
