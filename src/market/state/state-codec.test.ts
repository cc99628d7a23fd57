import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { someCommand } from "../../../lab/features/commands.test-support.ts";
import { named, openShop, order, requestIdInSession, Shop, tick } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { latestRules, restoreMarket, rulesOf, schema } from "../../app/schema.ts";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import { itemId, position, sessionId } from "../../lib/units.ts";
import { marketState } from "./market.ts";
import type { MarketState } from "./state.ts";
import { encodeState, readState } from "./state-codec.ts";

const { hashesKept } = rulesOf(latestRules);

const someCommands = fc.array(someCommand, { minLength: 1, maxLength: 60 });

/** Encodes a state in parts of about `partBytes`, and concatenates them. */
function encodeWholeState(state: MarketState, partBytes = 10_000): Uint8Array {
  const joined = new ByteWriter();
  for (const part of encodeState(schema, state, partBytes)) joined.raw(part);
  return joined.finish();
}

function decodeWholeState(bytes: Uint8Array): MarketState {
  const reader = new ByteReader(bytes);
  const state = readState(schema, reader);
  reader.end();
  return state;
}

function stateAfter(list: readonly Command[]): MarketState {
  const shop = openShop();
  shop.run(list);
  return marketState(shop.market);
}

test("a market's state is the same after encoding and decoding", async () => {
  let sessions = 0;
  let answers = 0;
  await fc.assert(
    fc.property(someCommands, (list) => {
      const state = stateAfter(list);
      sessions = Math.max(sessions, state.sessions.length);
      answers = Math.max(answers, state.sessionAnswers.length);
      assert.deepEqual(decodeWholeState(encodeWholeState(state)), state);
    }),
    { numRuns: 100 },
  );
  assert.ok(sessions > 1 && answers > 1, "the states had several sessions and answers");
});

test("a state encodes to the same bytes for any requested chunk size, and no chunk is much larger than requested", () => {
  const state = stateAfter(
    Array.from({ length: 50 }, (_, i) => order(requestIdInSession(i), "buy", named("Rope", 1))),
  );
  const whole = encodeWholeState(state);
  for (const partBytes of [1, 50, 500]) {
    assert.deepEqual(encodeWholeState(state, partBytes), whole);
    // Skip the first chunk, which contains the market's definition. The others may exceed `partBytes` by one row, which
    // is far below 100 bytes here.
    const [, ...parts] = encodeState(schema, state, partBytes);
    assert.ok(parts.length > 1);
    assert.ok(parts.every((part) => part.length > 0 && part.length < partBytes + 100));
  }
});

test("a market restored from an encoded state gives the same replies to later commands as the original", async () => {
  await fc.assert(
    fc.property(someCommands, someCommands, (before, after) => {
      const shop = openShop();
      shop.run(before);
      const twin = new Shop(
        restoreMarket(decodeWholeState(encodeWholeState(marketState(shop.market)))),
        shop,
      );
      assert.deepEqual(twin.run(after).replies, shop.run(after).replies);
      assert.deepEqual(marketState(twin.market), marketState(shop.market));
    }),
  );
});

test("a market's latest state hashes, which replicas compare, survive encoding and decoding of the state", () => {
  const state = stateAfter(Array.from({ length: 1_024 * (hashesKept + 2) }, () => tick));
  assert.equal(state.counters.hashes.length, hashesKept);
  assert.deepEqual(decodeWholeState(encodeWholeState(state)).counters.hashes, state.counters.hashes);
});

test("decoding a corrupted market state either throws DecodeError or returns a state that loads without error", async () => {
  await fc.assert(
    fc.property(someCommands, fc.nat(), fc.integer({ min: 0, max: 7 }), (list, where, bit) => {
      const bytes = encodeWholeState(stateAfter(list));
      assert.throws(() => decodeWholeState(bytes.subarray(0, where % bytes.length)), DecodeError);
      bytes[where % bytes.length] = (bytes[where % bytes.length] ?? 0) ^ (1 << bit);
      let state: MarketState;
      try {
        state = decodeWholeState(bytes);
      } catch (error) {
        assert.ok(error instanceof DecodeError, String(error));
        return;
      }
      restoreMarket(state);
    }),
    { numRuns: byDepth(100, 100, 1_000) },
  );
});

const validState = stateAfter([
  order(requestIdInSession(0), "buy", named("Lamp", 1)),
  order(requestIdInSession(1), "buy", named("Rope", 1)),
]);
const [lamp, rope] = validState.items;
const [session] = validState.sessions;
const [first] = validState.sessionAnswers;
assert.ok(lamp !== undefined && rope !== undefined && session !== undefined && first !== undefined);

const inconsistentStates: Readonly<Record<string, Partial<MarketState>>> = {
  "a missing item": { items: validState.items.slice(1) },
  "a duplicate item": { items: validState.items.map((item) => (item.id === 2 ? lamp : item)) },
  "an item id above the number of items": {
    items: validState.items.map((item) => (item.id === 2 ? { ...item, id: itemId(9) } : item)),
  },
  "two items with the same name": {
    items: validState.items.map((item) => (item.id === 2 ? { ...item, name: "LAMP" } : item)),
  },
  "an item changed after the state's position": {
    items: validState.items.map((item) => (item.id === 2 ? { ...item, changed: position(999) } : item)),
  },
  "a duplicate session": { sessions: [session, session] },
  "a stored reply of an unknown session": { sessions: [] },
  "a duplicate stored reply": { sessionAnswers: [first, first] },
  "a session reply that has an idempotency key": {
    sessionAnswers: [{ ...first, id: { kind: "key", key: [1, 2, 3, 4] } }],
  },
  "an open sequence at the acknowledged bound": { sessions: [{ ...session, below: 2, open: [2] }] },
  "open sequences that do not ascend": { sessions: [{ ...session, below: 5, open: [3, 3] }] },
  "a session opened after the state's position": {
    sessions: [session, { ...session, session: sessionId(validState.counters.position + 1) }],
  },
  "the largest safe integer as its position": {
    counters: { ...validState.counters, position: position(Number.MAX_SAFE_INTEGER) },
  },
  "hashes that do not ascend": {
    counters: {
      ...validState.counters,
      hashes: [2, 2].map((at) => ({ position: position(at), hash: [0, 0, 0, 0] as const })),
    },
  },
  "more hashes than are kept": {
    counters: {
      ...validState.counters,
      position: position(100),
      hashes: Array.from({ length: hashesKept + 1 }, (_, i) => ({
        position: position(i + 1),
        hash: [0, 0, 0, 0] as const,
      })),
    },
  },
};
for (const [what, change] of Object.entries(inconsistentStates)) {
  test(`decoding a state with ${what} throws DecodeError`, () => {
    assert.throws(() => decodeWholeState(encodeWholeState({ ...validState, ...change })), DecodeError);
  });
}
