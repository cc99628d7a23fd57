/** The schemas of holds in URL paths, request bodies and replies. */

import { holdRequestLimits } from "../../../features/holds/requests.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import { parseHash } from "../../../lib/hash128.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { describeValue, malformed } from "../../http/request/problem.ts";
import { noteField } from "../../http/route.ts";
import { integerIn, oneOfWords, text } from "../../http/schemas/fields.ts";
import {
  annotate,
  convert,
  describe,
  field,
  Invalid,
  invalid,
  list,
  missingField,
  mustBe,
  object,
  optional,
  optionalOrNull,
  publishAs,
} from "../../http/schemas/reader.ts";
import {
  array,
  boolean,
  integer,
  namedSchema,
  reply,
  stringEnum,
  timestamp,
} from "../../http/schemas/replies.ts";
import { limit, type PathParameter, parameter, queryInteger } from "../../http/schemas/url.ts";
import { admissionFields } from "../../services/waiting-room/ticket.ts";
import { adjustmentsField, metadataChangeField, metadataField } from "../orders/fields/detail-fields.ts";
import { restockField } from "../orders/fields/restock.ts";
import {
  basketOptionalFields,
  basketRequiredFields,
  lineSchema,
  metadataReply,
  secret,
} from "../orders/fields/schemas.ts";
import {
  lineList,
  linesSchema,
  orderFields,
  orderSchemas,
  readLines,
  readOrder,
} from "../orders/placing/order-body.ts";

export const holdIdPathParameter: PathParameter<Hash128> = {
  schema: secret,
  read(given) {
    const value = parseHash(given);
    if (value !== undefined) return { value };
    return malformed(
      `a hold's id must be the 32 hexadecimal digits that were returned with the hold; got ${describeValue(given)}`,
    );
  },
};

export const expiresInField = describe(
  "The hold's duration in seconds.",
  integerIn(1, holdRequestLimits.ticksMax),
);
const durationFields = { expiresIn: optional(expiresInField) };

/** The body of a new hold: a buy order, and how long to hold its units. */
export const newHoldBody = publishAs(
  convert(object("a hold", { ...orderFields, ...durationFields }), (body) => {
    const read = readOrder(body);
    if (read instanceof Invalid) return read;
    const { side, ...order } = read;
    if (side === "sell") return invalid('a hold reserves units for a buyer, so its type cannot be "sell"');
    return { order, seconds: body.expiresIn };
  }),
  { title: "NewHold", oneOf: orderSchemas("buy", durationFields) },
);

const expectedVersionField = optional(
  describe("The hold's expected `version`. If it differs, the request is refused.", integerIn(1)),
);

/** The body of a change to a hold: an extension, new lines, or new metadata. */
export const holdChangeBody = publishAs(
  convert(
    object("a change of a hold", {
      ...durationFields,
      lines: optional(lineList),
      version: expectedVersionField,
      ...admissionFields,
      metadata: optional(metadataChangeField),
    }),
    ({ expiresIn: seconds, metadata, ...body }) => {
      if (metadata !== undefined)
        return (seconds ?? body.lines ?? body.version ?? body.ticket ?? body.skipQueue) === undefined
          ? { metadata }
          : invalid("metadata cannot be changed together with other fields; send two requests");
      if (body.lines === undefined) {
        if (seconds === undefined) return missingField("expiresIn", expiresInField);
        const extra = (["version", "ticket", "skipQueue"] as const).find((name) => body[name] !== undefined);
        return extra === undefined
          ? { seconds }
          : invalid(
              `${extra} is allowed only in a request that changes the hold's lines; leave ${extra} out`,
            );
      }
      if (seconds !== undefined)
        return invalid("a change can have either lines or expiresIn, not both; send two requests");
      const lines = readLines({}, body.lines, "buy");
      return lines instanceof Invalid ? lines : { ...body, lines };
    },
  ),
  {
    title: "HoldChange",
    oneOf: [
      object("an extension", { expiresIn: expiresInField }),
      object("new metadata", { metadata: metadataChangeField }),
      object("new lines", { lines: linesSchema("buy"), version: expectedVersionField, ...admissionFields }),
    ],
    examples: [{ expiresIn: 1 }],
  },
);

export const confirmationBody = namedSchema(
  "Confirmation",
  object("a confirmation", {
    reference: optional(text),
    version: expectedVersionField,
    totalMinor: optional(
      describe("The goods' expected total. If it differs, the request is refused.", integerIn(0)),
    ),
    adjustments: optionalOrNull(adjustmentsField),
    grandTotalMinor: optional(
      describe(
        "The amount that the buyer paid. If the goods and adjustments add up to another amount, the request is refused.",
        integerIn(0),
      ),
    ),
    metadata: optionalOrNull(metadataField),
    ifExpired: optional(
      describe(
        "With `retake`, an expired or released hold still becomes an order if its units can be bought. If they cannot be bought, the error is `refund-due`, and you must refund the payment. If the hold was already confirmed, you get its order.",
        oneOfWords("retake"),
      ),
    ),
  }),
);

const customerFilter = parameter("Selects only the holds of this customer.", text);
const itemNameFilter = parameter(
  "Selects only the holds that contain the item with this name, alone or in a bundle.",
  text,
);

export const holdFilters = {
  customer: customerFilter,
  name: itemNameFilter,
  limit,
  after: parameter(
    "Where the page begins. The URL in the reply's `Link` header sets it for the next page.",
    queryInteger(0),
  ),
};

export const holdId = field(
  { extends: secret },
  (value) => (typeof value === "string" && parseHash(value)) || mustBe("a hold's id", value),
);

export const bulkReleaseBody = annotate(
  convert(
    object("a release", {
      customer: customerFilter,
      name: itemNameFilter,
      ids: optional(list("ids", holdId, requestLimits.pageMax)),
      version: optional(
        describe(
          "The expected `version` of the one hold in `ids`. If it differs, the request is refused. Send it with `restock: false`, so that only the units that you have seen are written off.",
          integerIn(1),
        ),
      ),
      restock: restockField,
      ...noteField,
    }),
    (body) => {
      if (body.version !== undefined && body.ids?.length !== 1)
        return invalid('"version" belongs to one hold, so "ids" must list exactly one');
      if (body.restock === false && body.ids === undefined)
        return invalid(
          '"restock": false writes off all units of the selected holds, so you must list the holds in "ids"',
        );
      return (body.customer ?? body.name ?? body.ids) === undefined
        ? invalid(
            "the request does not say which holds to release; add the field customer, name (of an item) or ids",
          )
        : body;
    },
  ),
  {
    title: "HoldRelease",
    minProperties: 1,
    not: {
      anyOf: [
        { properties: { customer: false, name: false, ids: false } },
        { required: ["restock"], properties: { restock: { const: false }, ids: false } },
        { required: ["version"], properties: { version: { minimum: 1 }, ids: { minItems: 2 } } },
      ],
    },
    examples: [{ customer: "ann@example.com" }],
  },
);

export const holdReply = namedSchema(
  "Hold",
  reply(
    {
      id: describe(
        "The hold's id. Keep it secret in a market with `open` access, where the id alone lets anybody change or confirm the hold.",
        secret,
      ),
      status: stringEnum("active", "confirmed", "released", "expired"),
      version: describe("Starts at 1, and increases whenever the lines change.", integer),
      lines: array(lineSchema("HoldLine", {}, {})),
      ...basketRequiredFields,
      expiresAt: describe("The deadline for confirming the hold.", timestamp),
    },
    {
      ...basketOptionalFields,
      metadata: metadataReply,
      endedAt: timestamp,
      offer: describe(
        "True if Bazaar made the hold to offer units to a customer on a waiting list.",
        boolean,
      ),
      settled: describe(
        "True if the hold became an order when you confirmed it with both `ifExpired` and a payment's id as `reference`, or when an exchange took it. Bazaar then knows which payment paid for the order, and can detect a second payment for the same hold (docs/build/payments.md).",
        boolean,
      ),
      refundDue: describe(
        "True if you must refund the hold's payment, because it arrived after the hold had ended and the units could no longer be bought.",
        boolean,
      ),
      order: describe("The number of the order that a confirmed hold became.", integer),
    },
  ),
);
