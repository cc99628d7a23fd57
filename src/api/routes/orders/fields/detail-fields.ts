/** The request schemas for an order's adjustments (shipping, discounts, fees, taxes) and its metadata. */
import {
  type Adjustment,
  adjustmentKinds,
  adjustmentProblem,
  adjustmentTargets,
} from "../../../../market/tables/order-details.ts";
import {
  type MetadataChange,
  mergeMetadata,
  metadataLimits,
  metadataProblem,
} from "../../../../market/values/metadata.ts";
import { requestLimits } from "../../../../market/values/request-limits.ts";
import { describeValue } from "../../../http/request/problem.ts";
import { flag, integerIn, oneOfWords, text } from "../../../http/schemas/fields.ts";
import {
  asFields,
  convert,
  describe,
  field,
  invalid,
  list,
  mustBe,
  object,
  optional,
  optionalOrNull,
} from "../../../http/schemas/reader.ts";

const { adjustmentsPerOrder, linesPerOrder, priceMinorMax } = requestLimits;

const adjustmentSchema = convert(
  object("an adjustment", {
    kind: oneOfWords(...adjustmentKinds),
    amountMinor: describe(
      "The amount. Only a discount is negative.",
      integerIn(-priceMinorMax, priceMinorMax),
    ),
    label: optionalOrNull(text),
    line: optional(
      describe(
        "The index of the order's line to which the adjustment applies, counted from 0.",
        integerIn(0, linesPerOrder - 1),
      ),
    ),
    included: optional(describe("Whether the prices already contain this tax.", flag)),
    taxableMinor: optional(
      describe(
        "For a tax: the amount on which it was charged, without the tax.",
        integerIn(0, priceMinorMax),
      ),
    ),
    of: optional(
      describe(
        "Send `shipping` if this discount or tax belongs to the shipping charge. A tax can also name the `goods`, or the whole `order` with its shipping and fees.",
        oneOfWords(...adjustmentTargets),
      ),
    ),
  }),
  ({ included, ...others }) => {
    const read: Adjustment = { ...others, ...(included && { included }) };
    const problem = adjustmentProblem(read);
    return problem === undefined ? read : invalid(problem);
  },
);

export const adjustmentsField = list("adjustments", adjustmentSchema, adjustmentsPerOrder, 0);

/** Parses a change of metadata into key-value pairs, sorted by key. A `null` value removes its key. */
export const metadataChangeField = field<MetadataChange>(
  {
    type: "object",
    description: `Your own data, as an object whose values are strings. All keys and values together may take at most ${metadataLimits.bytes} bytes.`,
    maxProperties: metadataLimits.keys,
    propertyNames: { minLength: 1, maxLength: metadataLimits.keyCodePoints },
    additionalProperties: { type: ["string", "null"], maxLength: metadataLimits.valueCodePoints },
  },
  (input) => {
    const given = asFields(input);
    if (given === undefined) return mustBe("an object whose values are texts", input);
    const pairs: MetadataChange[number][] = [];
    // Read at most one key beyond the limit, which is enough to refuse the request.
    for (const key of Object.keys(given)
      .slice(0, metadataLimits.keys + 1)
      .sort()) {
      const value = given[key];
      if (value !== null && typeof value !== "string")
        return invalid(`must have a text as the value of ${describeValue(key)}; got ${describeValue(value)}`);
      if (!key.isWellFormed() || value?.isWellFormed() === false)
        return invalid("has an unpaired surrogate; send valid Unicode");
      pairs.push({ key, value });
    }
    const problem = metadataProblem(pairs);
    return problem === undefined ? pairs : invalid(problem);
  },
);

/** Parses the metadata of a new hold or order. The result is undefined if it has no keys, or all values are `null`. */
export const metadataField = convert(metadataChangeField, (pairs) => mergeMetadata([], pairs));
