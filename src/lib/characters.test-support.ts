/**
 * Characters for generated texts. fast-check's `unit: "binary"` generates the same ones, but first builds a table of
 * all 1.1 million, which takes more than a second in each test file.
 */
import fc from "fast-check";

const surrogatesFrom = 0xd800;
const surrogates = 0x800;
const characters = 0x110000 - surrogates;

function indexOf(text: unknown): number {
  const code = typeof text === "string" ? text.codePointAt(0) : undefined;
  if (code === undefined || text !== String.fromCodePoint(code)) throw new Error("not one character");
  return code < surrogatesFrom ? code : code - surrogates;
}

/** Any Unicode character except surrogates, as one or two code units. For `fc.string({ unit })`. */
export const anyCharacter: fc.Arbitrary<string> = fc
  .nat({ max: characters - 1 })
  .map((index) => String.fromCodePoint(index < surrogatesFrom ? index : index + surrogates), indexOf);
