import assert from "node:assert/strict";
import { test } from "node:test";
import { metadataForApi } from "../../../../market/values/metadata.ts";
import { type Reader, readValue } from "../../../http/schemas/reader.ts";
import { adjustmentsField, metadataField } from "./detail-fields.ts";

test("parsed metadata is sorted by key, and keeps unusual keys such as __proto__", () => {
  const read = readValue(metadataField, JSON.parse('{"b":"1\\n2","__proto__":"x","a":null}'));
  assert.ok("value" in read);
  assert.equal(JSON.stringify(metadataForApi(read.value)), '{"__proto__":"x","b":"1\\n2"}');
});

test("invalid metadata and adjustments are refused with a message that says what is wrong", () => {
  const cases: readonly [Reader, unknown, RegExp][] = [
    [metadataField, { a: 1 }, /must have a text as the value of "a"/],
    [metadataField, { "": "x" }, /keys of 1 to 40/],
    [metadataField, { a: "x".repeat(501) }, /more than 500 characters/],
    [metadataField, { a: "€".repeat(400), b: "€".repeat(400) }, /more than 2048 bytes/],
    [metadataField, { ...Array(30).fill("x") }, /more than 20 keys/],
    [metadataField, { a: "\ud800" }, /surrogate/],
    [adjustmentsField, [{ kind: "discount", amountMinor: 5 }], /must be negative/],
    [adjustmentsField, [{ kind: "fee", amountMinor: -5 }], /use the kind "discount"/],
    [adjustmentsField, [{ kind: "fee", amountMinor: 5, included: true }], /is not a tax/],
  ];
  for (const [schema, given, message] of cases) {
    const read = readValue(schema, given, "field");
    assert.match("message" in read ? read.message : "accepted", message);
  }
});
