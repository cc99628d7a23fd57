import assert from "node:assert/strict";
import { test } from "node:test";
import { findWronglyAnsweredCall, type RecordedCall } from "./model-calls.ts";

const webKey = { key: "web", keyId: 7 };
const buyerAnn = { ...webKey, buyer: "ann" };
const itemRead: RecordedCall = {
  by: webKey,
  method: "GET",
  url: "/items/Lamp",
  start: 0,
  end: 1,
  status: 200,
};
const revocation: RecordedCall = {
  ...itemRead,
  by: { key: "local" },
  method: "DELETE",
  url: "/keys/7",
  start: 10,
  end: 20,
};
const readAfterRevocation: RecordedCall = { ...itemRead, start: 21, end: 22 };
const invalidTokenReply = { status: 401, reason: "invalid-token" };
const holdByAnn: RecordedCall = {
  ...itemRead,
  by: buyerAnn,
  method: "POST",
  url: "/holds",
  shown: [{ id: "a", customer: "ann" }],
};
const foreignHoldRead: RecordedCall = { ...itemRead, by: { ...webKey, buyer: "Ann" }, url: "/holds/a" };

const cases: readonly (readonly [what: string, calls: readonly RecordedCall[], problem?: RegExp])[] = [
  [
    "a key that is accepted while its revocation is under way",
    [revocation, { ...readAfterRevocation, start: 19 }],
  ],
  [
    "a key that is refused while its revocation is under way",
    [revocation, { ...readAfterRevocation, start: 5, ...invalidTokenReply }],
  ],
  [
    "a key that is accepted after a revocation of unknown outcome",
    [{ ...revocation, status: 504 }, readAfterRevocation],
  ],
  ["a 503 for a revoked key", [revocation, { ...readAfterRevocation, status: 503 }]],
  ["a revoked key that is accepted", [revocation, readAfterRevocation], /after its revocation/],
  [
    "a token of a revoked key that is accepted",
    [revocation, { ...readAfterRevocation, by: buyerAnn }],
    /after its revocation/,
  ],
  [
    "a revoked key that only the replicas refuse",
    [revocation, { ...readAfterRevocation, status: 401, reason: "unauthorized" }],
    /after its revocation/,
  ],
  ["a valid key that is refused", [{ ...itemRead, ...invalidTokenReply }, revocation], /valid credentials/],
  [
    "a valid key that is slowed as a wrong one",
    [{ ...itemRead, status: 429, isSlowed: true }],
    /valid credentials/,
  ],
  ["an expired token that is accepted", [{ ...itemRead, by: buyerAnn, token: "expired" }], /expired token/],
  [
    "a token that is refused as it expires",
    [{ ...itemRead, by: buyerAnn, token: "doubtful", ...invalidTokenReply }],
  ],
  ["a 404 for another's hold", [holdByAnn, { ...foreignHoldRead, status: 404 }]],
  [
    "an answer that another's hold has ended",
    [holdByAnn, { ...foreignHoldRead, status: 409 }],
    /another's hold/,
  ],
  [
    "a buyer who sees an order without a customer",
    [{ ...itemRead, by: buyerAnn, shown: [{ number: 0 }] }],
    /saw/,
  ],
];

for (const [what, calls, problem] of cases)
  test(`the access model ${problem === undefined ? "accepts" : "rejects"} ${what}`, () => {
    assert.match(findWronglyAnsweredCall(calls) ?? "", problem ?? /^$/);
  });
