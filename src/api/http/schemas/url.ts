/**
 * Reads query strings and path segments strictly: unknown and repeated parameters and malformed escapes are
 * errors. Nothing is guessed.
 */
import * as v from "valibot";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { describeValue, malformed, type Problem } from "../request/problem.ts";
import {
  describe,
  type Entries,
  field,
  mustBe,
  optional,
  type Reader,
  readValue,
  type ValuesOf,
} from "./reader.ts";
import { type NamesElsewhere, unknownNameAdvice } from "./unknown-name-advice.ts";

/** Splits a URL into its path, the path's last segment, and the query string. Nothing is decoded or validated here. */
export function splitUrl(url: string): {
  readonly path: string;
  readonly segment: string;
  readonly query: string;
} {
  const mark = url.indexOf("?");
  const path = mark === -1 ? url : url.slice(0, mark);
  return {
    path,
    segment: path.slice(path.lastIndexOf("/") + 1),
    query: mark === -1 ? "" : url.slice(mark + 1),
  };
}

/** The URL without slashes at the end of its path: `/orders/` becomes `/orders`. */
export function withoutTrailingSlash(url: string): string {
  const mark = url.indexOf("?");
  const end = mark === -1 ? url.length : mark;
  let kept = end;
  while (kept > 1 && url.charCodeAt(kept - 1) === slashCharCode) kept--;
  return kept === end ? url : url.slice(0, kept) + url.slice(end);
}

const slashCharCode = "/".charCodeAt(0);

function decodeComponent(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined; // The text has a malformed %-escape, or its escapes are not valid UTF-8.
  }
}

const malformedEscapeProblem = (place: string, text: string): Problem =>
  malformed(`the ${place} has a malformed %-escape in ${describeValue(text)}; escape a percent sign as %25`);

/** Percent-decodes one path segment. Returns an error if it has a malformed escape. */
export function decodePathSegment(text: string): string | Problem {
  return (text.includes("%") ? decodeComponent(text) : text) ?? malformedEscapeProblem("path", text);
}

/**
 * Returns a function that parses and validates a query string. All parameters are optional. Only those declared with
 * `repeatedParameter` may be given several times.
 */
export function createQueryParser<E extends Entries>(
  entries: E,
  elsewhere?: NamesElsewhere,
): (text: string) => { readonly value: ValuesOf<E> } | Problem {
  const schema = v.object(entries);
  const known = new Map(Object.entries(entries));
  const empty = { value: {} as ValuesOf<E> };
  return (text) => {
    if (text === "") return empty;
    const given: Record<string, string | string[]> = {};
    for (const part of text.split("&")) {
      if (part === "") continue;
      const split = part.indexOf("=");
      const name = decodeComponent(split === -1 ? part : part.slice(0, split));
      const value = decodeComponent((split === -1 ? "" : part.slice(split + 1)).replaceAll("+", "%20"));
      if (name === undefined || value === undefined) return malformedEscapeProblem("query string", part);
      const entry = known.get(name);
      if (entry === undefined) {
        const advice = unknownNameAdvice(name, [...known.keys()], elsewhere);
        return malformed(`${describeValue(name)} is not a query parameter of this call; ${advice}`);
      }
      const earlier = given[name];
      if (typeof earlier === "string")
        return malformed(`the query parameter ${name} is given twice; give it once`);
      if (earlier !== undefined) earlier.push(value);
      else given[name] = "isRepeated" in entry ? [value] : value;
    }
    return readValue(schema, given);
  };
}

export type Parameter<T> = v.ExactOptionalSchema<Reader<T>, undefined>;

export const parameter = <T>(description: string, schema: Reader<T>): Parameter<T> =>
  optional(describe(description, schema));

/** Declares a query parameter that may be repeated. `schema` validates the list of all its values. */
export const repeatedParameter = <T>(description: string, schema: Reader<T>): Parameter<T> =>
  Object.assign(parameter(description, schema), { isRepeated: true });

export const allDigits = /^[0-9]+$/;

/** Matches the only accepted spelling of an integer: `1`, but neither `01` nor `+1`. */
const canonicalInteger = /^(?:0|[1-9][0-9]{0,15})$/;

/** Parses a non-negative decimal integer. Returns undefined if it has a sign or leading zeros, or is too large. */
export function parseDigits(digits: string): number | undefined {
  const number = canonicalInteger.test(digits) ? Number(digits) : Number.NaN;
  return Number.isSafeInteger(number) ? number : undefined;
}

/** The schema of an integer query parameter. */
export function queryInteger(minimum: number, maximum = Number.MAX_SAFE_INTEGER): Reader<number> {
  return field({ type: "integer", minimum, maximum }, (value) => {
    const text = String(value);
    const number = parseDigits(text);
    if (number !== undefined && number >= minimum && number <= maximum) return number;
    const written = allDigits.test(text) && Number(text) <= maximum ? ", without leading zeros" : "";
    return mustBe(`an integer from ${minimum} to ${maximum}${written}`, value);
  });
}

/** The schema of a query parameter that is `true` or `false`. */
export const queryBoolean = field({ type: "boolean" }, (value) =>
  value === "true" || value === "false" ? value === "true" : mustBe("true or false", value),
);

const { pageDefault, pageMax } = requestLimits;

export const limit = parameter(
  `The maximum number of results; by default ${pageDefault}.`,
  queryInteger(1, pageMax),
);

/** The query parameters that say how up to date a read must be. */
export const freshnessParameters = {
  consistency: parameter(
    "`stale`: the last known value, with its Age. Works even if no majority of replicas is available. Without it the read is linearizable.",
    field({ type: "string", enum: ["stale"] }, (value) =>
      value === "stale" ? value : mustBe('"stale"; leave it out for a linearizable read', value),
    ),
  ),
  atLeast: parameter("Wait for a state at or beyond this position.", queryInteger(0)),
};

/** The variable part of a route's path. */
export interface PathParameter<T> {
  readonly schema: Reader;
  /** Validates the path segment, which is already percent-decoded. */
  read(text: string): { readonly value: T } | Problem;
}
