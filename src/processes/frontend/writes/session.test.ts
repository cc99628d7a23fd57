/** Tests `Session` and `SessionKeeper`. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as fc from "fast-check";
import { sessionLimits } from "../../../api/http/request/limits.ts";
import type { SubmissionCallback } from "../../../api/http/services/replica-client.ts";
import { decodeCommand, encodeCommand, encodeReply } from "../../../app/schema.ts";
import { position, sessionId } from "../../../lib/units.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { Outbox } from "../backends/outbox.ts";
import { Session } from "./session.ts";
import { SessionKeeper } from "./session-keeper.ts";

const testSessionId = sessionId(7);
const { acknowledgeMs, acknowledgeEvery, refreshMs } = sessionLimits;

/** Creates a session that has already allocated this many sequence numbers. */
function sessionWith(sequences: number): Session {
  const session = new Session(testSessionId, 0);
  session.allocate(sequences);
  return session;
}

const integerRange = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => from + i);
const acknowledgeCommand = (below: number, ...open: readonly number[]) => {
  return { kind: "acknowledge", session: testSessionId, below, open };
};

describe("a front-end's session", () => {
  test("a front-end acknowledges the leader's replies in batches, after a delay or as soon as enough have accumulated", () => {
    const session = sessionWith(acknowledgeEvery + 2);
    assert.equal(session.acknowledge(acknowledgeMs), undefined);
    session.markDelivered(1);
    assert.equal(session.acknowledge(acknowledgeMs - 1), undefined);
    assert.deepEqual(session.acknowledge(acknowledgeMs), acknowledgeCommand(2));
    assert.equal(session.acknowledge(acknowledgeMs * 2), undefined);
    for (const sequence of integerRange(2, acknowledgeEvery + 1)) session.markDelivered(sequence);
    assert.deepEqual(session.acknowledge(acknowledgeMs + 1), acknowledgeCommand(acknowledgeEvery + 2));
    assert.ok(session.acknowledge(acknowledgeMs + 1 + refreshMs));
  });

  test("a front-end asks the market to keep a stored reply if the client may still retry the request", () => {
    const session = sessionWith(3);
    session.keepAnswer(1);
    for (const sequence of [2, 3]) session.markDelivered(sequence);
    session.keepAnswer(2);
    for (let i = 0; i < 2; i++) {
      assert.deepEqual(session.acknowledge(0, true), acknowledgeCommand(4, 1, 2));
      session.keepAnswer(1);
      // The market was already told to forget the reply to sequence number 3, so this call has no effect.
      session.keepAnswer(3);
    }
  });

  test("a front-end's session is exhausted, and acknowledges no more replies, once the market must keep too many of them for retries", () => {
    for (const wereAnswered of [false, true]) {
      const session = sessionWith(sessionLimits.open);
      const sequences = integerRange(1, sessionLimits.open);
      if (wereAnswered) for (const sequence of sequences) session.markDelivered(sequence);
      for (const sequence of sequences.slice(1)) session.keepAnswer(sequence);
      assert.equal(session.isExhausted, false);
      if (!wereAnswered) session.markDelivered(1);
      const command = session.acknowledge(0, true) ?? assert.fail("no acknowledgement");
      assert.equal(command.open.length, sessionLimits.open - 1);
      assert.deepEqual(decodeCommand(encodeCommand(command)), command);
      session.keepAnswer(session.allocate());
      assert.equal(session.isExhausted, true);
      assert.equal(session.acknowledge(refreshMs, true), undefined);
      assert.equal(session.hasUnacknowledged, false);
    }
  });

  test("a lost acknowledgement of delivered replies is resent to the leader, even if it only repeated the previous one", () => {
    const session = sessionWith(1);
    session.markDelivered(1);
    const laterMs = 2 * acknowledgeMs + refreshMs;
    assert.deepEqual(session.acknowledge(acknowledgeMs), acknowledgeCommand(2));
    session.acknowledgementLost();
    assert.deepEqual(session.acknowledge(2 * acknowledgeMs), acknowledgeCommand(2));
    assert.deepEqual(session.acknowledge(laterMs), acknowledgeCommand(2), "it says nothing new");
    session.acknowledgementLost();
    assert.deepEqual(session.acknowledge(laterMs + acknowledgeMs), acknowledgeCommand(2));
  });

  test("a session acknowledges replies only up to its first unanswered command, and excludes the replies that it still needs", async () => {
    const ends = fc.array(fc.tuple(fc.integer({ min: 1, max: 31 }), fc.boolean()), { maxLength: 60 });
    await fc.assert(
      fc.property(ends, (course) => {
        const session = sessionWith(31);
        const open = new Map<number, boolean>();
        let below = 1;
        for (const [sequence, isKept] of course) {
          if (isKept) {
            session.keepAnswer(sequence);
            if (sequence >= below) open.set(sequence, true);
          } else {
            session.markDelivered(sequence);
            if (!open.has(sequence)) open.set(sequence, false);
          }
          while (open.has(below)) below++;
          const expected = integerRange(1, below - 1).filter((one) => open.get(one));
          assert.deepEqual(session.acknowledge(0, true), acknowledgeCommand(below, ...expected));
        }
      }),
    );
  });
});

/** A test fixture: a `SessionKeeper` whose commands go to a fake leader, which answers only when the test says so. */
class World {
  readonly #outbox = new Outbox<SubmissionCallback>(0);
  /** The `kind` of each command that the session keeper has submitted. */
  sent: string[] = [];
  readonly opened: number[] = [];
  readonly keeper: SessionKeeper;
  #correlationId = 0;

  constructor() {
    this.#outbox.leaderChanged(0, { link: 1, term: 1 });
    const address = { id: 1, name: "order-1", host: "127.0.0.1", port: 1 };
    const replicas = {
      leader: { link: 1, replica: 1, term: 1, address },
      submit: (nowMs: number, command: Uint8Array, settled: SubmissionCallback) => {
        this.sent.push(decodeCommand(command).kind);
        this.#correlationId = this.#outbox.submit(nowMs, command, settled).correlationId;
      },
    };
    this.keeper = new SessionKeeper(replicas, (session) => this.opened.push(session));
  }

  get session(): Session {
    return this.keeper.session ?? assert.fail("no session");
  }

  /** Delivers this reply from the leader to the most recently submitted command. */
  reply(nowMs: number, reply: Uint8Array): void {
    this.#outbox.flush(nowMs, () => true);
    const settlement = this.#outbox.result(nowMs, 1, {
      kind: "reply",
      correlationId: this.#correlationId,
      reply,
    });
    settlement?.pending.request(settlement, nowMs);
  }

  /** Simulates a silent leader: fails every submission whose deadline has passed by `nowMs`. */
  timeOutSubmissions(nowMs: number): void {
    this.#outbox.flush(nowMs, () => true);
    for (const settlement of this.#outbox.tick(nowMs)) settlement.pending.request(settlement, nowMs);
  }

  openSession(nowMs: number): void {
    this.keeper.tick(nowMs);
    const session = sessionId(this.opened.length + 1);
    this.reply(nowMs, encodeReply({ kind: "session-opened", position: position(session), session }));
    this.sent = [];
  }
}

describe("the session keeper", () => {
  test("when a front-end's session reaches its limit of stored replies, the front-end opens a new one before it acknowledges more replies", () => {
    const world = new World();
    world.openSession(0);
    const first = world.session.allocate(sessionLimits.open);
    for (let i = 0; i < sessionLimits.open; i++) world.session.keepAnswer(first + i);
    let nowMs: number = acknowledgeMs;
    for (let outage = 0; outage < 3; outage++) {
      world.keeper.tick(nowMs);
      nowMs += requestTimeouts.deadlineMs;
      world.timeOutSubmissions(nowMs);
    }
    assert.equal(world.keeper.finish(nowMs), true);
    assert.deepEqual(world.sent, ["open-session", "open-session", "open-session"]);
    world.openSession(nowMs);
    assert.deepEqual(world.opened, [1, 2]);
    world.session.markDelivered(world.session.allocate());
    world.keeper.tick(nowMs + acknowledgeMs);
    assert.deepEqual(world.sent, ["acknowledge"]);
  });

  test("a front-end retries telling the leader which replies were delivered if the first attempt times out", () => {
    const world = new World();
    world.openSession(0);
    world.session.markDelivered(world.session.allocate());
    world.keeper.tick(acknowledgeMs);
    const nowMs = acknowledgeMs + requestTimeouts.deadlineMs;
    world.timeOutSubmissions(nowMs);
    world.keeper.tick(nowMs);
    world.reply(nowMs, encodeReply({ kind: "done", position: position(9) }));
    world.keeper.tick(nowMs + acknowledgeMs);
    assert.deepEqual(world.sent, ["acknowledge", "acknowledge"]);
  });

  test("a front-end tries again to open a session if the reply to `open-session` is corrupted", () => {
    const world = new World();
    world.keeper.tick(0);
    world.reply(0, new Uint8Array([255]));
    assert.equal(world.keeper.session, undefined);
    world.openSession(0);
    assert.deepEqual(world.opened, [1]);
  });
});
