/**
 * Advice for an unknown field or query parameter. It never says to leave the name out: without a misspelled
 * `dryRun` or `maxPriceMinor`, the request would succeed and do what its sender wanted to prevent.
 */
import { editDistance, nearest } from "../../../lib/nearest.ts";
import { idempotencyHeaderPattern } from "../request/http-context.ts";

/** Names that the route accepts in another `place`, such as "the query string". */
export interface NamesElsewhere {
  readonly place: string;
  readonly names: readonly string[];
}

/** Longer names are not compared, which bounds the work that a request can cause. */
const nameLengthMax = 40;

const fold = (name: string): string => name.toLowerCase().replace(/[-_ ]/g, "");

/** A minimum is only two letters from a maximum, and must not be mistaken for one. */
const areOpposites = (a: string, b: string): boolean =>
  /^(minmax|maxmin)$/.test(a.slice(0, 3) + b.slice(0, 3));

/** Advice for names that other services use, as `fold` writes them. Each applies to calls that take `needs`. */
const foreignNames: readonly { pattern: RegExp; needs?: string; advice: string }[] = [
  {
    pattern: idempotencyHeaderPattern,
    advice: "send one key for the whole request, as the header Idempotency-Key",
  },
  { pattern: /^sinceid$/, needs: "after", advice: 'did you mean "after"?' },
  {
    pattern: /^(?:page(?:token|info)?|offset|skip|cursor|next|startingafter)$/,
    needs: "after",
    advice: "for the next page, follow the reply's Link header",
  },
];

/** Suggests the accepted name that is closest to `given`, or all that are equally close. Otherwise lists `known`. */
export function unknownNameAdvice(given: string, known: readonly string[], other?: NamesElsewhere): string {
  const word = given.length > nameLengthMax ? "" : fold(given);
  const foreign = foreignNames.find(
    ({ pattern, needs }) => pattern.test(word) && (!needs || known.includes(needs)),
  );
  if (foreign !== undefined) return foreign.advice;
  const similar = [...new Set([...known, ...(other?.names ?? [])])].filter(
    (name) => nearest(word, [fold(name)]) && !areOpposites(word, name),
  );
  if (similar.length === 0) return known.length === 0 ? "it takes none" : `it takes only ${known.join(", ")}`;
  const distances = similar.map((name) => editDistance(word, fold(name)));
  const meant = similar.filter((_, i) => distances[i] === Math.min(...distances));
  const choices = meant.map((name) => (known.includes(name) ? `"${name}"` : `"${name}" in ${other?.place}`));
  // Renaming `"price": 49` to `priceMinor` without converting it would sell for 49 cents.
  const unit = meant.some((name) => name.endsWith("Minor")) ? ", in the currency's smallest unit" : "";
  return `did you mean ${choices.join(" or ")}${unit}?`;
}
