import assert from "node:assert/strict";
import { test } from "node:test";
import { type Call, callProblem } from "./model-calls.ts";

const web = { key: "web", keyId: 7 };
const ann = { ...web, buyer: "ann" };
const read: Call = { by: web, method: "GET", url: "/items/Lamp", start: 0, end: 1, status: 200 };
const revocation: Call = {
  ...read,
  by: { key: "local" },
  method: "DELETE",
  url: "/keys/7",
  start: 10,
  end: 20,
};
const late: Call = { ...read, start: 21, end: 22 };
const refused = { status: 401, reason: "invalid-token" };
const held: Call = { ...read, by: ann, method: "POST", url: "/holds", shown: [{ id: "a", customer: "ann" }] };
const pried: Call = { ...read, by: { ...web, buyer: "Ann" }, url: "/holds/a" };

const cases: readonly (readonly [what: string, calls: readonly Call[], problem?: RegExp])[] = [
  ["a key that is accepted while its revocation is under way", [revocation, { ...late, start: 19 }]],
  [
    "a key that is refused while its revocation is under way",
    [revocation, { ...late, start: 5, ...refused }],
  ],
  ["a key that is accepted after a revocation of unknown outcome", [{ ...revocation, status: 504 }, late]],
  ["a 503 for a revoked key", [revocation, { ...late, status: 503 }]],
  ["a revoked key that is accepted", [revocation, late], /after its revocation/],
  ["a token of a revoked key that is accepted", [revocation, { ...late, by: ann }], /after its revocation/],
  [
    "a revoked key that only the replicas refuse",
    [revocation, { ...late, status: 401, reason: "unauthorized" }],
    /after its revocation/,
  ],
  ["a valid key that is refused", [{ ...read, ...refused }, revocation], /valid credentials/],
  [
    "a valid key that is slowed as a wrong one",
    [{ ...read, status: 429, isSlowed: true }],
    /valid credentials/,
  ],
  ["an expired token that is accepted", [{ ...read, by: ann, token: "expired" }], /expired token/],
  ["a token that is refused as it expires", [{ ...read, by: ann, token: "doubtful", ...refused }]],
  ["a 404 for another's hold", [held, { ...pried, status: 404 }]],
  ["an answer that another's hold has ended", [held, { ...pried, status: 409 }], /another's hold/],
  ["a buyer who sees an order without a customer", [{ ...read, by: ann, shown: [{ number: 0 }] }], /saw/],
];

for (const [what, calls, problem] of cases)
  test(`the access model ${problem === undefined ? "accepts" : "rejects"} ${what}`, () => {
    assert.match(callProblem(calls) ?? "", problem ?? /^$/);
  });
