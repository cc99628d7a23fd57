import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { cleanName, newNameProblem, newTextProblem } from "./names.ts";

for (const [written, clean] of [
  ["FishCo", "FishCo"],
  ["FishCo ", "FishCo"],
  ["\t FishCo\r\n", "FishCo"],
  ["Moss  and   Moor", "Moss and Moor"],
  ["Moss\u00a0and\u202fMoor\u3000", "Moss and Moor"],
  ["Moss \u00a0 and\u2003Moor", "Moss and Moor"],
  [" ", ""],
  ["\u2028\u0085", ""],
  ["Fish\tCo", "Fish\tCo"],
  ["\ufeffFishCo", "\ufeffFishCo"],
] as const) {
  test(`cleaning the white space of the name ${JSON.stringify(written)} gives ${JSON.stringify(clean)}`, () => {
    assert.equal(cleanName(written), clean);
  });
}

test("cleaning the white space of a name a second time changes nothing", async () => {
  const text = fc.string({ unit: fc.constantFrom(" ", "\t", "\n", "\u00a0", "\u2003", "a", "É", "😀") });
  await fc.assert(fc.property(text, (written) => cleanName(cleanName(written)) === cleanName(written)));
});

test("the item names `.` and `..` are refused because URLs cannot contain them, but `...` and `a/../b` are accepted", () => {
  for (const name of [".", ".."]) assert.match(newNameProblem(name) ?? "", /cannot be used in a URL/);
  for (const name of ["...", ".a", "a/../b"]) assert.equal(newNameProblem(name), undefined);
});

for (const [text, character] of [
  ["Fish\u200bCo", "U+200B ZERO WIDTH SPACE"],
  ["\ufeffFishCo", "U+FEFF ZERO WIDTH NO-BREAK SPACE"],
  ["Fish\u00adCo", "U+00AD SOFT HYPHEN"],
  ["\u202eoCsihF", "U+202E RIGHT-TO-LEFT OVERRIDE"],
  ["\u3164", "U+3164 HANGUL FILLER"],
  ["Fish\u200dCo", "U+200D ZERO WIDTH JOINER"],
  ["Fish\u200cCo", "U+200C ZERO WIDTH NON-JOINER"],
  ["FishCo\ufe0f", "U+FE0F VARIATION SELECTOR-16"],
  ["7\ufe0f", "U+FE0F VARIATION SELECTOR-16"],
  ["FishCo\u{e0100}", "U+E0100 VARIATION SELECTOR-17"],
  ["😀\u200d", "U+200D ZERO WIDTH JOINER"],
  ["کتاب\u200c", "U+200C ZERO WIDTH NON-JOINER"],
  ["کار\u200cها", "U+200C ZERO WIDTH NON-JOINER"],
  ["می\u200cخواهم\u200b", "U+200B ZERO WIDTH SPACE"],
  ["FishCo\u{e0041}", "U+E0041"],
] as const) {
  test(`the new name ${JSON.stringify(text)} is refused because of the invisible character ${character}`, () => {
    assert.equal(newTextProblem(text), `has the invisible character ${character}; delete it`);
  });
}

for (const [what, text] of [
  ["Persian", "می\u200cخواهم کتاب\u200cها"],
  ["an abbreviation in Arabic letters", "١٤٤٢ه\u200d"],
  ["Hindi", "क्\u200dष"],
  ["Sinhala", "ශ්\u200dරී ලංකා"],
  ["Malayalam as it was written before 2008", "അവന്\u200d"],
  ["Bengali", "র\u200d্যাব"],
  ["a Japanese name with a variant of its character", "葛\u{e0100}城"],
  ["Mongolian", "ᠮᠣᠩᠭᠣᠯ\u180eᠠ"],
  ["a family", "👨\u200d👩\u200d👧 Family"],
  ["a heart on fire", "❤\ufe0f\u200d🔥"],
  ["a technician with a skin tone", "👩🏽\u200d💻"],
  ["a cup from a telephone's keyboard", "Coffee ☕\ufe0f"],
  ["a keycap", "1\ufe0f\u20e3"],
  ["the flag of Wales", "🏴\u{e0067}\u{e0062}\u{e0077}\u{e006c}\u{e0073}\u{e007f}"],
  ["the flag of Iceland", "🇮🇸"],
] as const) {
  test(`a new name may contain the invisible characters that are needed to write ${what}`, () => {
    assert.equal(newTextProblem(text), undefined);
  });
}
