import assert from "node:assert/strict";
import { test } from "node:test";
import type { RecordedCall } from "./model-calls.ts";
import {
  type FeedChange,
  findForbiddenAnonymousRead,
  findUnauthorizedChange,
  findWrongAuthor,
} from "./model-feed.ts";

const operatorAuthor = { key: "local" };
const webKey = { key: "web", keyId: 1 };
const keyAdded: FeedChange = {
  position: 1,
  kind: "key-added",
  by: operatorAuthor,
  key: { id: 1, status: "active" },
};
const keyRevoked: FeedChange = {
  ...keyAdded,
  position: 2,
  kind: "key-changed",
  key: { id: 1, status: "revoked" },
};
const accessChanged = (position: number, kind: string): FeedChange => {
  return { position, kind: "access-changed", by: operatorAuthor, access: { kind } };
};
const anonymousOrder: FeedChange = { position: 5, kind: "order-placed", order: { number: 0 } };
const orderByWebKey: FeedChange = { ...anonymousOrder, by: webKey };
const orderCall: RecordedCall = {
  ...{ by: webKey, method: "POST", url: "/orders", idempotencyKey: "a" },
  ...{ start: 0, end: 1, status: 200, position: 5 },
};

test("the feed check accepts a change made with an active API key, and rejects one made after the key's revocation", () => {
  assert.equal(findUnauthorizedChange([keyAdded, orderByWebKey, keyRevoked]), undefined);
  assert.match(findUnauthorizedChange([keyAdded, keyRevoked, orderByWebKey]) ?? "", /a revoked key/);
});

test("the change feed checker rejects anonymous changes, except hold expiries, while the market requires API keys", () => {
  const expiry = { position: 5, kind: "hold-ended", hold: { status: "expired" } };
  assert.equal(
    findUnauthorizedChange([accessChanged(1, "shop"), expiry, accessChanged(6, "open"), anonymousOrder]),
    undefined,
  );
  assert.match(
    findUnauthorizedChange([accessChanged(1, "shop"), anonymousOrder]) ?? "",
    /a stranger changed a shop/,
  );
});

test("the change feed checker requires each change to be attributed to the API key that first requested it", () => {
  const rotated: RecordedCall = { ...orderCall, by: { key: "web", keyId: 3 } };
  const batch: RecordedCall = {
    ...rotated,
    url: "/orders/batch",
    position: undefined,
    shown: [{ number: 0 }],
  };
  assert.equal(
    findWrongAuthor([orderByWebKey], [orderCall, { ...rotated, isReplayed: true }, batch]),
    undefined,
  );
  for (const calls of [[orderCall, rotated], [{ ...rotated, isReplayed: true }], [batch]])
    assert.match(findWrongAuthor([orderByWebKey], calls) ?? "", /wrong author/);
});

test("the checker reports a successful anonymous read as a violation only if the market was known to be private for the whole read", () => {
  const change: RecordedCall = { ...orderCall, by: operatorAuthor, method: "PATCH", url: "/access" };
  const changes: RecordedCall[] = [
    { ...change, start: 10, end: 20, position: 1 },
    { ...change, idempotencyKey: "b", start: 30, end: 35, status: 504, position: undefined },
    { ...change, idempotencyKey: "b", start: 40, end: 50, position: 2 },
  ];
  const problemAt = (start: number): string | undefined => {
    const read = { by: undefined, method: "GET", url: "/items/Lamp", start, end: start + 2, status: 200 };
    return findForbiddenAnonymousRead(
      [accessChanged(1, "private"), accessChanged(2, "open")],
      [...changes, read],
    );
  };
  assert.deepEqual([19, 29, 51].map(problemAt), [undefined, undefined, undefined]);
  assert.match(problemAt(21) ?? "", /a stranger read/);
});
