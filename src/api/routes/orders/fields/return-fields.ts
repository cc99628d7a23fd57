/** The fields by which returns, exchanges and fulfilments name units of an order. */

import type { ReturnRequest } from "../../../../features/orders/returns.ts";
import { requestLimits } from "../../../../market/values/request-limits.ts";
import { flag, integerIn, quantity, text } from "../../../http/schemas/fields.ts";
import {
  convert,
  describe,
  type Invalid,
  invalid,
  list,
  object,
  optional,
  type Reader,
  type ValuesOf,
} from "../../../http/schemas/reader.ts";
import { movementField } from "./movement-fields.ts";
import { restockField } from "./restock.ts";

const { linesPerOrder } = requestLimits;

export const lineUnitsFields = {
  line: describe("The line's index in the order, from 0.", integerIn(0, linesPerOrder - 1)),
  quantity,
};

export const distinctLinesSchema = <Line extends { readonly line: number }>(
  line: Reader<Line>,
): Reader<readonly Line[]> =>
  convert(list("lines", line, linesPerOrder), (all) => {
    const twice = all.find((each, i) => all.findIndex((other) => other.line === each.line) < i);
    return twice === undefined
      ? all
      : invalid(`lists order line ${twice.line} twice; list it once, with the total quantity`);
  });

const returnedLine = {
  ...lineUnitsFields,
  fulfilled: optional(
    describe(
      "Whether the returned units had been shipped. You must send this if the order's line has both shipped and unshipped units.",
      flag,
    ),
  ),
};

export const returnedLines = distinctLinesSchema(object("a returned line", returnedLine));

export const paidElsewhereFields = {
  paidElsewhere: optional(
    describe(
      "Whether the buyer got the money without your payment provider: as cash, a bank transfer or a chargeback.",
      flag,
    ),
  ),
  ...movementField,
};

export const returnFields = {
  restock: restockField,
  location: optional(
    describe(
      "The location for returned units. Default: the location that they left. It is required for part of a line that left several.",
      text,
    ),
  ),
  missingAt: optional(
    describe(
      "If sold units are missing from the shelf, you write them off by recording a return with `restock: false`. This field names the location where they are missing.",
      text,
    ),
  ),
  refundMinor: optional(
    describe(
      "The amount to refund. By default it is the returned units' price, with their share of discounts and tax, less their share of earlier refunds.",
      integerIn(0),
    ),
  ),
};

/** A JSON Schema for the combination that `readReturn` refuses: `restock: false` together with a `location`. */
export const writeOffWithLocationSchema = {
  required: ["restock", "location"],
  properties: { restock: { const: false } },
};

export function readReturn(
  lines: readonly ValuesOf<typeof returnedLine>[],
  { restock: isRestocked = true, location, missingAt, refundMinor }: ValuesOf<typeof returnFields>,
): ReturnRequest | Invalid {
  if (!isRestocked && location !== undefined)
    return invalid(
      '"restock": false writes the units off, so they cannot have a location; leave out "restock" or "location"',
    );
  if (isRestocked && missingAt !== undefined)
    return invalid(
      '"missingAt" says where written-off units are missing; add "restock": false, or leave it out',
    );
  const states = lines.map(({ fulfilled }) =>
    fulfilled === undefined ? "any" : fulfilled ? "fulfilled" : "unfulfilled",
  );
  return {
    lines: lines.map((each) => ({ line: each.line, quantity: each.quantity })),
    restock: isRestocked,
    ...(location !== undefined && { location }),
    ...(missingAt !== undefined && { location: missingAt }),
    ...(refundMinor !== undefined && { refundMinor }),
    ...(states.some((state) => state !== "any") && { states }),
  };
}
