/** The fields with which a request says that its money moves outside the payment provider, and how. */
import { movementMethods } from "../../../../market/tables/book-change.ts";
import { oneOfWords, text } from "../../../http/schemas/fields.ts";
import { annotate, describe, type Invalid, invalid, object, optional } from "../../../http/schemas/reader.ts";

const methodFields = {
  method: describe(
    "How the money moved. The cash book lists it under this method.",
    oneOfWords(...movementMethods),
  ),
  reference: optional(
    describe("Your label for the money, such as the bank's reference for a transfer.", text),
  ),
};

export const movementField = {
  movement: optional(
    describe(
      "How the money that this request records outside the payment provider has moved. Without this field, the cash book lists it as `unspecified`.",
      annotate(object("a movement", methodFields), { title: "MovementMethod" }),
    ),
  ),
};

export const paidAtOnceFields = {
  paid: optional(
    describe(
      "Send `elsewhere` if the whole amount is paid outside the payment provider, or `unpaid` if it is still to be paid. It needs the scope `checkout`, and cannot be sent with `reference` or in a batch.",
      oneOfWords("elsewhere", "unpaid"),
    ),
  ),
  ...movementField,
};

interface PaymentBody {
  readonly paid?: string;
  readonly paidElsewhere?: boolean;
  readonly reference?: string;
  readonly movement?: object;
}

/** Without the mark, staff would hand the money over, and a payout program would pay it too. */
export const checkMovement = ({ movement, paid, paidElsewhere }: PaymentBody): Invalid | undefined =>
  movement && !paidElsewhere && paid !== "elsewhere"
    ? invalid(
        '"movement" describes money outside the payment provider; send it with "paidElsewhere": true, or for a new order with "paid": "elsewhere"',
      )
    : undefined;

const has = (name: string, value: unknown) => ({
  required: [name],
  properties: { [name]: { const: value } },
});

/** The JSON Schemas of the bodies that `checkMovement` and `readPaidAtOnce` refuse. */
export const unmarkedMovementSchema = {
  required: ["movement"],
  not: { anyOf: [has("paidElsewhere", true), has("paid", "elsewhere")] },
};
export const contradictoryPaymentSchemas = [
  unmarkedMovementSchema,
  { required: ["paid", "reference"], properties: { reference: { type: "string" } } },
  { ...has("paidElsewhere", true), required: ["paidElsewhere", "reference"] },
  { required: ["paid", "paidElsewhere"] },
];

/** Returns the command's flags for how a new order, or an exchange's difference, is paid. */
export function readPaidAtOnce(
  body: PaymentBody,
): { readonly paidElsewhere?: true; readonly unpaid?: true } | Invalid {
  const { paid, paidElsewhere, reference } = body;
  if (paid && paidElsewhere !== undefined)
    return invalid('send either "paid" or "paidElsewhere"; leave one out');
  if ((paid || paidElsewhere) && reference !== undefined)
    return invalid(
      `"reference" names a payment at the provider, so it cannot be combined with "${paid ? "paid" : "paidElsewhere"}"; put your text in "note", or in the "reference" of "movement"`,
    );
  return (
    checkMovement(body) ??
    (paid === "unpaid" ? { unpaid: true } : paid || paidElsewhere ? { paidElsewhere: true } : {})
  );
}
