import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import * as fc from "fast-check";
import type { Hash128 } from "../../../lib/hash128.ts";
import { orderNumber, sessionId } from "../../../lib/units.ts";
import {
  chosenKeyIdFactory,
  IdempotencyKeys,
  type KeyedContent,
  keysUnderRulesV1,
} from "./idempotency-keys.ts";

const clusterSecret = "ab".repeat(32);
const idempotencyKeys = new IdempotencyKeys(clusterSecret);
const otherClusterKeys = new IdempotencyKeys("cd".repeat(32));
const session = sessionId(3);
const batchContentHash: Hash128 = [1, 2, 3, 4];

test("any front-end can decode an idempotency key that another front-end of the cluster issued", async () => {
  const another = new IdempotencyKeys(clusterSecret);
  const numbers = fc.integer({ min: 1, max: 2 ** 50 });
  await fc.assert(
    fc.property(numbers, numbers, fc.integer({ min: 1, max: 10_000 }), (of, first, count) => {
      const issued = { kind: "issued", session: sessionId(of), first };
      const single = idempotencyKeys.issue(sessionId(of), first);
      for (const sent of [single, `"${single}"`])
        assert.deepEqual(another.read(sent, "single"), { ...issued, count: undefined });
      const batch = idempotencyKeys.issueBatch(sessionId(of), first, count, batchContentHash);
      // Under rules version 1, a batch's key did not cover its content.
      const hmac = createHmac("sha256", Buffer.from(clusterSecret, "hex")).update(
        `many:${of}:${first}:${count}`,
      );
      for (const sent of [batch, `bz-${of}-${first}-${count}-${hmac.digest("hex").slice(0, 8)}`])
        assert.deepEqual(another.read(sent, batchContentHash), { ...issued, count });
    }),
  );
});

test("an idempotency key issued for a batch is not valid for another batch, for a single order or in another cluster", () => {
  const key = idempotencyKeys.issueBatch(session, 17, 2, batchContentHash);
  assert.equal(idempotencyKeys.read(key, [1, 2, 3, 5]).kind, "other-batch");
  assert.equal(idempotencyKeys.read(key, "single").kind, "other-batch");
  assert.equal(otherClusterKeys.read(key, batchContentHash).kind, "other-batch");
});

test("a single HMAC-SHA256 digest is split into the signatures of eight consecutive idempotency keys", () => {
  const tags = createHmac("sha256", Buffer.from(clusterSecret, "hex")).update("one:3:2").digest("hex");
  for (let i = 0; i < 8; i++)
    assert.equal(idempotencyKeys.issue(session, 16 + i), `bz-3-${16 + i}-${tags.slice(i * 8, i * 8 + 8)}`);
  assert.equal(
    new Set(Array.from({ length: 64 }, (_, i) => idempotencyKeys.issue(session, i).slice(-8))).size,
    64,
  );
});

test("an idempotency key that Bazaar issued is refused as malformed if it is from another cluster, or any part of it was altered", () => {
  const key = idempotencyKeys.issue(session, 17);
  const forged = [
    otherClusterKeys.issue(session, 17),
    key.replace("-17-", "-18-"),
    key.replace("bz-3-", "bz-4-"),
    `${key.slice(0, -1)}${key.endsWith("0") ? "1" : "0"}`,
    key.toUpperCase().replace("BZ-", "bz-"),
    ...["bz-", "bz-1-2", "bz-1-2-zzzzzzzz", "bz-9999999999999999-1-00000000"],
  ];
  for (const text of forged) assert.equal(idempotencyKeys.read(text, "single").kind, "malformed", text);
});

test("a client may choose its own idempotency key of up to 255 visible ASCII characters, and send it with or without quotes", () => {
  for (const text of ["a", "7", "BZ-1-2-3", "x".repeat(255), "~!@#", '"a', 'a"b"'])
    assert.deepEqual(idempotencyKeys.read(text, "single"), { kind: "chosen", key: { text, quoted: false } });
  const quoted = {
    '"a"': "a",
    '"a b"': "a b",
    '"a\\"\\\\b"': String.raw`a"\b`,
    [`"${"x".repeat(255)}"`]: "x".repeat(255),
  };
  for (const [sent, text] of Object.entries(quoted))
    assert.deepEqual(idempotencyKeys.read(sent, "single"), { kind: "chosen", key: { text, quoted: true } });
  for (const text of ["", '""', "x".repeat(256), `"${"x".repeat(256)}"`, "a b", "é", "a\tb"])
    assert.equal(idempotencyKeys.read(text, "single").kind, "malformed", text);
});

/**
 * Returns the request id that a client-chosen idempotency key gives to the order at `index`. `text` is the key as the
 * client sent it.
 */
function requestIdForKey(text: string, of: KeyedContent = "single", index = 0, earlierKeys = false) {
  const quoted = text.startsWith('"');
  const key = { text: quoted ? text.slice(1, -1) : text, quoted };
  return chosenKeyIdFactory(key, of, earlierKeys)(index);
}

test("the quoted and unquoted forms of an idempotency key give the same request id, and different keys give different ids", () => {
  const id = requestIdForKey("k");
  assert.deepEqual(requestIdForKey('"k"'), id);
  assert.deepEqual(requestIdForKey("k", batchContentHash, 1), {
    ...id,
    batch: { place: 1, content: batchContentHash },
  });
  for (const other of ["k/1", "K", "k/0"]) assert.notDeepEqual(requestIdForKey(other), id);
  const quotes = chosenKeyIdFactory({ text: '"k"', quoted: false }, "single", false);
  assert.notDeepEqual(quotes(0), id);
});

test("a reply stored under rules version 1 is looked up by both the quoted and the unquoted form of its idempotency key", () => {
  const kept = (text: string): Hash128 => keysUnderRulesV1({ text, quoted: false }, "single", 0)[0];
  // The first 16 bytes of SHA-256("abc"), little-endian words.
  assert.deepEqual(kept("abc"), [0xbf1678ba, 0xeacf018f, 0xde404141, 0x2322ae5d]);
  const earlier = (text: string, of: KeyedContent, index: number) =>
    requestIdForKey(text, of, index, true).earlier;
  assert.deepEqual(earlier("k", "single", 0), [kept("k"), kept('"k"')]);
  assert.deepEqual(earlier('"k"', "single", 0), [kept('"k"'), kept("k")]);
  assert.deepEqual(earlier("k", batchContentHash, 1), [kept("k/1"), kept('"k"/1')]);
});

test("an order that reuses a lost order's number after a restore gets a different secret, while restored orders keep theirs", () => {
  const restoration = { backupPosition: 90, backupOrders: 10, resumedAfter: 5_000_000 };
  const again = { ...restoration, resumedAfter: 6_000_000 };
  const secretOf = (number: number, ...restorations: (typeof restoration)[]) =>
    new IdempotencyKeys(clusterSecret, restorations).orderSecret(orderNumber(number));
  assert.equal(secretOf(9, restoration), secretOf(9));
  assert.equal(new Set([secretOf(10), secretOf(10, restoration), secretOf(10, restoration, again)]).size, 3);
});
