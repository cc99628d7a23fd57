/**
 * A generator of Unicode characters for property tests. fast-check's `unit: "binary"` generates the same characters,
 * but first builds a table of all 1.1 million, which takes more than a second in each test file.
 */
import * as fc from "fast-check";

const firstSurrogateCode = 0xd800;
const surrogateCount = 0x800;
const characterCount = 0x110000 - surrogateCount;

function characterToIndex(text: unknown): number {
  const code = typeof text === "string" ? text.codePointAt(0) : undefined;
  if (code === undefined || text !== String.fromCodePoint(code))
    throw new Error("expected a string of exactly one Unicode character");
  return code < firstSurrogateCode ? code : code - surrogateCount;
}

/** Any Unicode character except surrogates, as one or two code units. For `fc.string({ unit })`. */
export const anyCharacter: fc.Arbitrary<string> = fc
  .nat({ max: characterCount - 1 })
  .map(
    (index) => String.fromCodePoint(index < firstSurrogateCode ? index : index + surrogateCount),
    characterToIndex,
  );
