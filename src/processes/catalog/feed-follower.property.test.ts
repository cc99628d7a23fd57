/**
 * Property test of `FeedFollower`, which keeps a catalog up to date from a replica's change feed. The replicas lag by
 * random amounts, and changes are interleaved at random with lost connections, dropped frames, silence and restarts.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { someCommand } from "../../../lab/features/commands.test-support.ts";
import { goods, idempotencyKeyId, named, order } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { latestRules } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/bytes.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import {
  createFeedFollower,
  type FeedDecision,
  type FeedFollower,
  type FeedInput,
  step,
} from "./feed-follower.ts";
import { decodeFeedFrame, History, servedRows } from "./history.test-support.ts";

const replicaCount = 3;
const silenceMs = 100;

const randomAction = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({ kind: fc.constant("apply" as const), replica: fc.nat(replicaCount - 1) }),
  },
  {
    weight: 8,
    arbitrary: fc.record({ kind: fc.constant("deliver" as const), frames: fc.integer({ min: 1, max: 6 }) }),
  },
  { weight: 1, arbitrary: fc.constant({ kind: "lose" as const }) },
  /** Drops a frame in transit, as if the replica had skipped it. */
  { weight: 2, arbitrary: fc.constant({ kind: "omit" as const }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("wait" as const), ms: fc.nat(silenceMs * 2) }) },
  /**
   * The followed replica jumps to the newest state, as after copying a peer's state, and resends all items on the same
   * connection.
   */
  { weight: 1, arbitrary: fc.constant({ kind: "jump" as const }) },
);
type Action = typeof randomAction extends fc.Arbitrary<infer T> ? T : never;

/**
 * Generates a purchase of one unit. The test mixes many of these with other commands, because each purchase changes an
 * item.
 */
const randomPurchase = fc
  .record({ key: fc.nat(), item: fc.constantFrom("Lamp", "Rope") })
  .map(({ key, item }): Command => order(idempotencyKeyId(key), "buy", named(item, 1)));
/**
 * Generates log entries with up to three commands each. An entry without commands stands for an internal entry of the
 * log.
 */
const randomEntries = fc.array(
  fc.array(fc.oneof({ weight: 3, arbitrary: randomPurchase }, { weight: 1, arbitrary: someCommand }), {
    maxLength: 3,
  }),
  { minLength: 5, maxLength: 25 },
);

class World {
  readonly #history: History;
  readonly follower: FeedFollower;
  /** The index that each replica has applied. */
  readonly #appliedIndexes: number[];
  /** Frames in transit from the followed replica. */
  #frames: FeedInput[] = [];
  #position = 0;

  constructor(history: History, applied: readonly number[]) {
    this.#history = history;
    this.#appliedIndexes = applied.map((share) => Math.min(share, history.entries.length - 1));
    this.follower = createFeedFollower(replicaCount, 0, silenceMs);
    this.#sendAllItems();
  }

  get #followedAppliedIndex(): number {
    return present(this.#appliedIndexes[this.follower.replica], "a replica");
  }

  act(action: Action): void {
    switch (action.kind) {
      case "apply":
        return this.apply(action.replica);
      case "deliver":
        for (let i = 0; i < action.frames; i++) this.deliver();
        return;
      case "lose":
        return this.#processInput({ kind: "lost" });
      case "omit":
        this.#frames.shift();
        return;
      case "wait":
        return this.#processInput({ kind: "elapsed", ms: action.ms });
      case "jump":
        this.#appliedIndexes[this.follower.replica] = this.#history.entries.length - 1;
        return this.#sendAllItems();
    }
  }

  /**
   * Makes this replica apply its next entry, if there is one. If the catalog follows this replica, the change is queued
   * as a frame.
   */
  apply(replica: number): void {
    const index = present(this.#appliedIndexes[replica], "a replica") + 1;
    if (index >= this.#history.entries.length) return;
    this.#appliedIndexes[replica] = index;
    if (replica === this.follower.replica)
      this.#frames.push(decodeFeedFrame({ kind: "change", change: this.#history.change(index) }));
  }

  /** Returns whether there was a frame to deliver. */
  deliver(): boolean {
    const frame = this.#frames.shift();
    if (frame !== undefined) this.#processInput(frame);
    return frame !== undefined;
  }

  #sendAllItems(): void {
    for (const part of this.#history.parts(this.#followedAppliedIndex, 2))
      this.#frames.push(decodeFeedFrame({ kind: "items", part }));
  }

  #processInput(input: FeedInput): void {
    if (this.#step(input).kind === "follow") {
      this.#frames = [];
      this.#sendAllItems();
    }
    this.#checkServedState();
  }

  /** As in production, a malformed frame ends the connection. */
  #step(input: FeedInput): FeedDecision {
    try {
      return step(this.follower, input);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return step(this.follower, { kind: "lost" });
    }
  }

  #checkServedState(): void {
    const { served } = this.follower;
    if (served === undefined) return assert.equal(this.#position, 0);
    assert.ok(served.position >= this.#position, `from ${this.#position} back to ${served.position}`);
    this.#position = served.position;
    const { position, items } = this.#history.at(served.index);
    assert.equal(served.position, position);
    assert.deepEqual(servedRows(served), items);
  }
}

test("under random faults, a catalog serves the right items at a position that never decreases, and finally catches up", async () => {
  const indexes = fc.array(fc.nat(10), { minLength: replicaCount, maxLength: replicaCount });
  await fc.assert(
    fc.property(
      randomEntries,
      indexes,
      fc.array(randomAction, { maxLength: 60 }),
      (batches, applied, actions) => {
        const history = new History();
        history.add({ kind: "found", rules: latestRules, definition: goods });
        for (const commands of batches) history.add(...commands);
        const world = new World(history, applied);
        for (const each of actions) world.act(each);
        // Let every replica apply all entries, without injecting new faults. An earlier fault may still have left a gap
        // in the frames in transit.
        for (const _ of history.entries)
          for (let replica = 0; replica < replicaCount; replica++) world.apply(replica);
        while (world.deliver());
        world.act({ kind: "lose" });
        while (world.deliver());
        assert.equal(world.follower.served?.index, history.last.index);
      },
    ),
    { numRuns: byDepth(50, 50, 500) },
  );
});
