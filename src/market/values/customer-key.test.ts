import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import * as fc from "fast-check";
import { anyCharacter } from "../../lib/characters.test-support.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import { customerKey } from "./customer-key.ts";
import { exceedsNameLength } from "./names.ts";

test("normalising a customer's name removes extra white space and invisible characters, and lowercases e-mail addresses", () => {
  for (const [key, ...spellings] of [
    [
      "a@example.org",
      " a@example.org ",
      "A@Example.ORG",
      "a\u200B@example.org\u00A0",
      "\uFEFFa@exam\u00ADple.org",
    ],
    ["jörg@example.org", "JÖRG@example.org", "jo\u200D\u0308rg@example.org"],
    ["οδοσ@example.gr", "ΟΔΟΣ@example.gr", "οδος@example.gr"],
    ["Ann Lee", "Ann  Lee", " Ann\u00A0Lee", "Ann \u200B Lee"],
    [" ", "\u200B", "   "],
  ])
    for (const spelling of spellings) assert.equal(customerKey(spelling), key, JSON.stringify(spelling));
});

test("normalising a customer id that is not an e-mail address keeps its case", () => {
  for (const id of ["cus_NffrFeUf", "Ann Lee", "aB3@tenant", "@Ann:example.org", "Ann @example.org"])
    assert.equal(customerKey(id), id);
});

test("a normalised customer name is non-empty, within the length limit, and unchanged by normalising it again", async () => {
  const unit = fc.oneof(anyCharacter, fc.constantFrom(..."İΣςA@. \u200B\u0301\u0307\u0344\u0958"));
  const text = fc.string({ unit, maxLength: 60 });
  const address = fc.tuple(text, text).map(([local, domain]) => `${local}@${domain}.org`);
  const examples: [string][] = [["\u0344".repeat(128)], [`${"İ".repeat(120)}@a.org`]];
  const holds = (customer: string): boolean => {
    const key = customerKey(customer);
    return key !== "" && customerKey(key) === key && !exceedsNameLength(key);
  };
  await fc.assert(fc.property(fc.oneof(text, address), holds), { numRuns: byDepth(300, 3_000), examples });
});

test("customer names normalise the same under this version of Node as when rules version 5 was released", () => {
  const hash = createHash("sha256");
  for (let code = 0x20; code < 0x1_0000; code++)
    hash.update(customerKey(`E${String.fromCharCode(code)}\u0301@example.org`), "utf16le");
  assert.equal(hash.digest("hex").slice(0, 16), "25a7eafe67990fa2");
});
