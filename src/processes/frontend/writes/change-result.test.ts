/** Tests the reply to an order after a failure, and how long its idempotency key stays valid. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { notSubmitted, outcomeUnknown } from "../../../api/http/request/problem.ts";
import { markRepliesKeptOrDelivered } from "../../../api/http/writes/change-result.ts";
import { sessionRequestId } from "../../../api/http/writes/idempotency-keys.ts";
import { encodeCommand } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { sessionId } from "../../../lib/units.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import {
  type Answer,
  shareWorld,
  statusAndReason,
  until,
  untilKeyExpired,
  withIdempotencyKey,
  worldFor,
} from "../testing/fake-world.test-support.ts";
import { Session } from "./session.ts";

const fishOrder = { name: "FishCo", quantity: 1 };
const boarOrder = { name: "BoarCo", quantity: 1 };

const idempotencyKeyHeader = ({ headers }: Answer): string =>
  present(headers.get("idempotency-key"), "the reply's key");

describe("replies to orders after a failure", () => {
  const world = shareWorld();

  /** Runs `act` while the replica corrupts its replies to orders for BoarCo. */
  async function spoiled<T>(act: () => Promise<T>): Promise<T> {
    const replica = present(world.replicas[0], "the leader");
    replica.corruptsReplyTo = (command) =>
      command.kind === "place" &&
      command.lines.some(({ item }) => item.kind === "name" && item.name === "BoarCo");
    const result = await act();
    replica.corruptsReplyTo = () => false;
    return result;
  }

  const openSessions = (): readonly number[] =>
    world.events.flatMap((event) => (event.kind === "session-opened" ? [event.session] : []));

  /** Makes the market forget the front-end's session. */
  function forgetSession(): void {
    const session = sessionId(present(openSessions().at(-1), "a session"));
    world.market.submit([encodeCommand({ kind: "acknowledge", session, below: 1_000_000, open: [] })]);
  }

  test("an order whose reply is corrupted fails with 504, and a retry with its idempotency key gets the real reply, even much later", async () => {
    const orders = [boarOrder, { name: "nix", quantity: 1 }];
    const unknown = await spoiled(() => world.post("/orders", boarOrder));
    // An idempotency key that the front-end generated expires when the front-end next tells the market to discard old
    // replies, which it does every second. Wait until that has just happened, so that the keys below stay valid for a
    // full second.
    await untilKeyExpired(world, idempotencyKeyHeader(await world.post("/orders", boarOrder)));
    const answered = await world.post("/orders", boarOrder);
    const batch = await world.post("/orders/batch", { orders });
    assert.deepEqual([unknown.status, answered.status, batch.status], [504, 200, 200]);
    const repeat = () =>
      Promise.all([
        world.post("/orders", boarOrder, withIdempotencyKey(idempotencyKeyHeader(unknown))),
        world.post("/orders", boarOrder, withIdempotencyKey(idempotencyKeyHeader(answered))),
        world.post("/orders/batch", { orders }, withIdempotencyKey(idempotencyKeyHeader(batch))),
      ]);
    const first = await repeat();
    for (const { status, headers } of first)
      assert.deepEqual([status, headers.get("idempotent-replayed")], [200, "true"]);
    await untilKeyExpired(world, idempotencyKeyHeader(await world.post("/orders", boarOrder)));
    const second = await repeat();
    for (const [i, { body }] of second.entries()) assert.deepEqual(body, first[i]?.body);
    assert.ok(!world.events.some(({ kind }) => kind === "peer-lost"));
  });

  test("retrying a batch in which one order's outcome was unknown resolves that order, and replays the others unchanged", async () => {
    const orders = [fishOrder, boarOrder, { ...fishOrder, quantity: 2 }];
    const first = await spoiled(() => world.post("/orders/batch", { orders }));
    const reasons = ({ body }: Answer) => body.list.map(({ error }) => error?.reason);
    assert.deepEqual(reasons(first), [undefined, "outcome-unknown", undefined]);
    await untilKeyExpired(world, idempotencyKeyHeader(first));
    const again = await world.post(
      "/orders/batch",
      { orders },
      withIdempotencyKey(idempotencyKeyHeader(first)),
    );
    assert.deepEqual(reasons(again), [undefined, undefined, undefined]);
    for (const i of [0, 2]) assert.deepEqual(again.body.list[i], first.body.list[i]);
  });

  test("an order fails with 503 and no effect if the market has forgotten the front-end's session and the order was sent only once", async () => {
    forgetSession();
    const before = [world.market.orders.length, openSessions().length] as const;
    const refused = await world.post("/orders", fishOrder);
    assert.deepEqual([refused.status, refused.headers.get("idempotency-key")], [503, null]);
    assert.equal(world.market.orders.length, before[0]);
    await until("another session", () => openSessions().length > before[1]);
    assert.equal((await world.post("/orders", fishOrder)).status, 200);
  });

  test("an order fails with 504 if the market has forgotten the front-end's session and an earlier attempt may have been executed", async () => {
    const replica = present(world.replicas[0], "the leader");
    const before = world.market.orders.length;
    replica.dropsReplies = true;
    const placing = world.post("/orders", fishOrder);
    await until("the order was applied", () => world.market.orders.length > before);
    forgetSession();
    replica.dropsReplies = false;
    replica.disconnect();
    const unknown = await placing;
    assert.equal(unknown.status, 504);
    assert.match(idempotencyKeyHeader(unknown), /^bz-/);
    assert.equal(world.market.orders.length, before + 1);
  });

  test("an order look-up fails with 503 after a single read timeout if the replica does not answer", async () => {
    const replica = present(world.replicas[0], "the leader");
    replica.silent = true;
    const startMs = performance.now();
    const { status } = await world.get("/orders/0");
    const tookMs = performance.now() - startMs;
    replica.silent = false;
    // Disconnect, so that the front-end resends its unanswered requests and gets answers. Otherwise they would hold up
    // its shutdown.
    replica.disconnect();
    assert.equal(status, 503);
    assert.ok(tookMs < requestTimeouts.readDeadlineMs * 1.5, `${tookMs} ms`);
  });
});

test("a generated idempotency key stays valid after a 504, but is discarded after a 503, whose reply does not include the key", () => {
  const session = new Session(sessionId(1), 0);
  const unavailable = { kind: "problem", problem: notSubmitted.withoutKey, replayed: false } as const;
  const firstSequence = session.allocate(3);
  const id = () => sessionRequestId(session.id, firstSequence);
  const identity = { key: "", keySent: false, id, session, firstSequence };
  markRepliesKeptOrDelivered(identity, 504, [{ ...unavailable, problem: outcomeUnknown }]);
  markRepliesKeptOrDelivered({ ...identity, firstSequence: firstSequence + 1 }, 503, [
    unavailable,
    unavailable,
  ]);
  assert.deepEqual(session.acknowledge(0, true)?.open, [firstSequence]);
});

test("if the reply to open-session is corrupted, a front-end tries again on the same connection", async (t) => {
  let spoilt = 0;
  const world = await worldFor(t, {
    prepare: (replica) => {
      replica.corruptsReplyTo = ({ kind }) => kind === "open-session" && spoilt++ === 0;
    },
  });
  assert.equal(spoilt, 2);
  assert.ok(!world.events.some(({ kind }) => kind === "peer-lost"));
});

test("a starting front-end without a leader answers 503, but queues orders that have an idempotency key until a leader appears", async (t) => {
  let early: Promise<Answer> | undefined;
  const world = await worldFor(t, {
    catalogs: 1,
    prepare: (replica) => replica.lead(1, undefined, false),
    starting: async ({ get, post }, [replica]) => {
      let ready: Answer | undefined;
      while (ready === undefined) ready = await get("/readyz").catch(() => undefined); // it may not listen yet
      // Look-ups by SKU fail too, because the front-end does not know yet whether the market's rules version supports
      // SKUs.
      const skus = [await get("/stocks?sku=0001"), await get("/stocks?sku=0001&consistency=stale")];
      for (const answer of [ready, ...skus]) {
        assert.deepEqual(statusAndReason(answer), [503, "unavailable"]);
        assert.match(answer.body.error?.message ?? "", /is starting/);
      }
      assert.equal((await post("/orders", fishOrder)).status, 503);
      early = post("/orders", fishOrder, withIdempotencyKey("early"));
      assert.equal((await get("/livez")).status, 200);
      replica?.lead(2, 1, true);
    },
  });
  assert.equal((await early)?.status, 200);
  assert.equal((await world.get("/readyz")).status, 200);
  assert.equal((await world.get("/stocks?sku=0001")).status, 200);
});
