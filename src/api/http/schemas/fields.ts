/**
 * Schemas for the fields of request bodies and query strings. Names and other strings are normalised to Unicode NFC,
 * and checked against the market's validation rules.
 */

import { isoTimeAdvice, parseIsoTime } from "../../../lib/iso-time.ts";
import { findTimeZone, zoneNamePattern, zoneNameRequirement } from "../../../lib/time-zone.ts";
import {
  cleanName,
  newNameProblem,
  newTextProblem,
  skuProblem,
  textProblem,
} from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { describeValue, problem } from "../request/problem.ts";
import { type Fields, field, Invalid, invalid, mustBe, type Reader } from "./reader.ts";

const textLengthMax = requestLimits.nameCodePoints;
const textRequirement = `a text of 1 to ${textLengthMax} characters`;

/** A fast path: nearly all strings are printable ASCII, and such strings need no further checks. */
const printableAscii = new RegExp(`^[ -~]{1,${textLengthMax}}$`);

function readText(value: unknown): string | Invalid {
  if (typeof value !== "string") return mustBe(textRequirement, value);
  if (printableAscii.test(value)) return value;
  // Oversized text skips Unicode normalisation, because a client could otherwise make the server spend unbounded time
  // on it.
  const text = value.length <= textLengthMax * 8 && value.isWellFormed() ? value.normalize("NFC") : value;
  const wrong =
    text.length > textLengthMax * 8 ? `is longer than ${textLengthMax} code points` : textProblem(text);
  return wrong === undefined ? text : invalid(`${wrong}; it must be ${textRequirement}`);
}

/**
 * The JSON Schema of a text field, which forbids control characters. Unpaired surrogates are refused too, but a pattern
 * cannot express that.
 */
const textJsonSchema = {
  type: "string",
  minLength: 1,
  maxLength: textLengthMax,
  pattern: "^[^\\u0000-\\u001f\\u007f-\\u009f]*$",
} as const;

function createTextSchema(
  json: Fields,
  prepare: (value: unknown) => unknown,
  problemOf: (text: string) => string | undefined,
): Reader<string> {
  return field({ ...textJsonSchema, ...json }, (value) => {
    const prepared = prepare(value);
    const read = prepared instanceof Invalid ? prepared : readText(prepared);
    const wrong = typeof read === "string" ? problemOf(read) : undefined;
    return wrong === undefined ? read : invalid(wrong);
  });
}

const cleanIfString = (value: unknown): unknown => (typeof value === "string" ? cleanName(value) : value);

export const text = field(textJsonSchema, readText);

/** A text to search for. It may be copied from several lines of metadata, so line breaks and tabs count as spaces. */
export const searchText = createTextSchema(
  { pattern: "^[^\\u0000-\\u0008\\u000e-\\u001f\\u007f-\\u009f]*$" },
  (value) => (typeof value === "string" ? value.replace(/[\t-\r]/g, " ") : value),
  () => undefined,
);

export const timeZone = field(
  { type: "string", pattern: zoneNamePattern.source },
  (value) => findTimeZone(`${value}`) ?? mustBe(zoneNameRequirement, value),
);

/** An item's sku, as printed on the goods. */
export const sku = createTextSchema(
  { maxLength: requestLimits.skuCodePoints },
  (value) =>
    typeof value === "number"
      ? invalid(
          `must be a text; got ${describeValue(value)}: write it in quotes, including any leading zeros`,
        )
      : value,
  skuProblem,
);

/** The schema of a string that will be stored. Surplus white space is removed, and the rest must not be empty. */
export const newText = createTextSchema(
  { not: { type: "string", pattern: "^\\s*$" } },
  cleanIfString,
  newTextProblem,
);

/** The schema of a name that will be stored. It is cleaned like `newText`, and must be usable in a URL. */
export const newName = createTextSchema(
  { not: { pattern: "^\\s*\\.{0,2}\\s*$" } },
  cleanIfString,
  newNameProblem,
);

export function integerIn(minimum: number, maximum = Number.MAX_SAFE_INTEGER): Reader<number> {
  return field({ type: "integer", minimum, maximum }, (value) => {
    if (typeof value === "number" && Number.isInteger(value) && value >= minimum && value <= maximum)
      return value;
    const [low, high] = [minimum, maximum].map((limit) => limit.toLocaleString("en-US"));
    const text = `must be an integer from ${low} to ${high}; got ${describeValue(value)}`;
    return new Invalid((path) =>
      problem("malformed", `${path} ${text}`.trimStart(), { field: path, minimum, maximum }),
    );
  });
}

/** The schema of the number of units in one order line. */
export const quantity = integerIn(requestLimits.quantityMin, requestLimits.quantityMax);

export const price = integerIn(0, requestLimits.priceMinorMax);

export const flag = field({ type: "boolean" }, (value) =>
  typeof value === "boolean" ? value : mustBe("true or false", value),
);

export function oneOfWords<const Word extends string>(...words: readonly Word[]): Reader<Word> {
  const listed = new Set<unknown>(words);
  const quoted = words.map((each) => `"${each}"`);
  const choices = words.length > 2 ? `one of ${quoted.join(", ")}` : quoted.join(" or ");
  return field({ type: "string", enum: words }, (value) =>
    listed.has(value) ? (value as Word) : mustBe(choices, value),
  );
}

const timeField = (parse: typeof parseIsoTime): Reader<number> =>
  field({ type: "string", format: "date-time" }, (value) => {
    const ms = typeof value === "string" ? parse(value) : undefined;
    return ms ?? invalid(`${isoTimeAdvice}; got ${describeValue(value)}`);
  });

/** A time in ISO 8601, read as Unix milliseconds. */
export const time = timeField(parseIsoTime);

/** A `time` in a query string, where the unescaped plus sign of an offset arrives as a space. */
export const queryTime = timeField((text) => parseIsoTime(text.replace(/ (?=[\d:]{2,5}$)/, "+")));

/** The schema of a string without restrictions, such as a cursor. */
export const anyText = field({ type: "string" }, (value) =>
  typeof value === "string" ? value : mustBe("a text", value),
);
