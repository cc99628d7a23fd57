import assert from "node:assert/strict";
import { test } from "node:test";
import type { Call } from "./model-calls.ts";
import { admissionProblem, anonymousReadProblem, authorProblem, type FeedChange } from "./model-feed.ts";

const local = { key: "local" };
const web = { key: "web", keyId: 1 };
const added: FeedChange = { position: 1, kind: "key-added", by: local, key: { id: 1, status: "active" } };
const revoked: FeedChange = { ...added, position: 2, kind: "key-changed", key: { id: 1, status: "revoked" } };
const access = (position: number, kind: string): FeedChange => {
  return { position, kind: "access-changed", by: local, access: { kind } };
};
const anonymous: FeedChange = { position: 5, kind: "order-placed", order: { number: 0 } };
const placed: FeedChange = { ...anonymous, by: web };
const order: Call = {
  ...{ by: web, method: "POST", url: "/orders", idempotencyKey: "a" },
  ...{ start: 0, end: 1, status: 200, position: 5 },
};

test("the feed check accepts a change made with an active API key, and rejects one made after the key's revocation", () => {
  assert.equal(admissionProblem([added, placed, revoked]), undefined);
  assert.match(admissionProblem([added, revoked, placed]) ?? "", /a revoked key/);
});

test("the feed check accepts changes without an author only while the market needs no API keys, except for expiring holds", () => {
  const expiry = { position: 5, kind: "hold-ended", hold: { status: "expired" } };
  assert.equal(admissionProblem([access(1, "shop"), expiry, access(6, "open"), anonymous]), undefined);
  assert.match(admissionProblem([access(1, "shop"), anonymous]) ?? "", /a stranger changed a shop/);
});

test("the feed check requires that a change names its caller as author, or for a replayed reply the caller of an earlier attempt", () => {
  const rotated: Call = { ...order, by: { key: "web", keyId: 3 } };
  const batch: Call = { ...rotated, url: "/orders/batch", position: undefined, shown: [{ number: 0 }] };
  assert.equal(authorProblem([placed], [order, { ...rotated, isReplayed: true }, batch]), undefined);
  for (const calls of [[order, rotated], [{ ...rotated, isReplayed: true }], [batch]])
    assert.match(authorProblem([placed], calls) ?? "", /wrong author/);
});

test("the feed check rejects a successful anonymous read only if the market was certainly private during the whole read", () => {
  const change: Call = { ...order, by: local, method: "PATCH", url: "/access" };
  const changes: Call[] = [
    { ...change, start: 10, end: 20, position: 1 },
    { ...change, idempotencyKey: "b", start: 30, end: 35, status: 504, position: undefined },
    { ...change, idempotencyKey: "b", start: 40, end: 50, position: 2 },
  ];
  const problemAt = (start: number): string | undefined => {
    const read = { by: undefined, method: "GET", url: "/items/Lamp", start, end: start + 2, status: 200 };
    return anonymousReadProblem([access(1, "private"), access(2, "open")], [...changes, read]);
  };
  assert.deepEqual([19, 29, 51].map(problemAt), [undefined, undefined, undefined]);
  assert.match(problemAt(21) ?? "", /a stranger read/);
});
