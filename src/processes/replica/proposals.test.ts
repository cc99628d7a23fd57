import assert from "node:assert/strict";
import { test } from "node:test";
import type { Command } from "../../app/schema.ts";
import { decodeBatch, encodeCommand, estimateCommandWork } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { itemId, sessionId, type Term, term } from "../../lib/units.ts";
import { workPerTurn } from "../../market/values/work.ts";
import type { FrontendLink } from "./frontend-link.ts";
import { Proposals } from "./proposals.ts";

const openSessionCommand: Command = { kind: "open-session" };
const encodedCommand = encodeCommand(openSessionCommand);
const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/**
 * Creates `Proposals` with a fake log that records appended entries, and a fake front-end link that records failures.
 */
function createProposals(options: { refuses?: OperatingFailure; parts?: number } = {}) {
  const appended: { payload: Uint8Array; token: number }[] = [];
  const failed: string[] = [];
  const state: { fence: Term | undefined } = { fence: term(1) };
  const proposals = new Proposals({
    fence: () => state.fence,
    append: (payload, _commands, _fence, token) => {
      if (options.refuses !== undefined) throw options.refuses;
      appended.push({ payload, token });
    },
    wallClock: () => 1_000,
    partsOfOrder: () => options.parts,
  });
  const link = {
    fail: (correlationId: number, code: string) => failed.push(`${correlationId} ${code}`),
  } as unknown as FrontendLink;
  const add = (...correlationIds: number[]): void => {
    for (const correlationId of correlationIds)
      proposals.add(openSessionCommand, encodedCommand, { link, correlationId });
  };
  return { proposals, appended, failed, state, add };
}

test("commands that arrive in the same event-loop turn are proposed as one log entry", async () => {
  const { appended, add } = createProposals();
  add(1, 2, 3);
  await nextTurn();
  assert.equal(appended.length, 1);
  assert.equal(decodeBatch((appended[0] as { payload: Uint8Array }).payload).commands.length, 3);
});

test("commands that arrive while two log entries are uncommitted wait, and are then appended together as one entry", async () => {
  const { proposals, appended, add } = createProposals();
  for (const correlationId of [1, 2, 3, 4]) {
    add(correlationId);
    await nextTurn();
  }
  assert.equal(appended.length, 2);
  proposals.take((appended[0] as { token: number }).token);
  await nextTurn();
  assert.equal(appended.length, 3);
  assert.equal(decodeBatch((appended[2] as { payload: Uint8Array }).payload).commands.length, 2);
});

test("a second log entry begins only if it is full, or as large as the one in flight", async () => {
  const { proposals, appended, add } = createProposals();
  const sizesAfter = async (action: () => unknown) => {
    action();
    await nextTurn();
    return appended.map(({ payload }) => decodeBatch(payload).commands.length);
  };
  assert.deepEqual(await sizesAfter(() => add(1, 2, 3)), [3]);
  assert.deepEqual(await sizesAfter(() => add(4, 5)), [3]);
  assert.deepEqual(await sizesAfter(() => add(6)), [3, 3]);
  add(7);
  assert.deepEqual(await sizesAfter(() => proposals.take(1)), [3, 3]);
  assert.deepEqual(await sizesAfter(() => proposals.take(2)), [3, 3, 1]);
  proposals.take(3);
  assert.deepEqual(await sizesAfter(() => add(8, 9)), [3, 3, 1, 2]);
  const costly: Command = { kind: "apply-import" };
  const submitter = { link: {} as FrontendLink, correlationId: 10 };
  assert.deepEqual(
    await sizesAfter(() => proposals.add(costly, encodeCommand(costly), submitter)),
    [3, 3, 1, 2, 1],
  );
});

test("the leader appends its own periodic commands to the log ahead of the clients' queued commands", async () => {
  const { proposals, appended, add } = createProposals();
  const tick: Command = { kind: "tick" };
  const offers = (id: number): Command => ({ kind: "make-offers", items: [itemId(id)] });
  add(1);
  for (const own of [tick, offers(1), tick, offers(2)]) proposals.add(own, encodeCommand(own), undefined);
  await nextTurn();
  assert.deepEqual(
    appended.flatMap(({ payload }) => decodeBatch(payload).commands),
    [tick, offers(2), tick, openSessionCommand],
  );
});

test("`Proposals.take()` returns the requests that are waiting for a proposed log entry only once", async () => {
  const { proposals, appended, add } = createProposals();
  add(7, 8);
  await nextTurn();
  const { token } = appended[0] as { token: number };
  assert.deepEqual(
    proposals.take(token)?.submitters.map((submitter) => submitter?.correlationId),
    [7, 8],
  );
  assert.equal(proposals.take(token), undefined);
});

test("when leadership ends, appended commands fail with `outcome-unknown`, and queued ones with `not-leader`", async () => {
  const { proposals, failed, add } = createProposals();
  add(1);
  await nextTurn();
  add(2);
  await nextTurn();
  add(3);
  proposals.abandon();
  assert.deepEqual(failed, ["1 outcome-unknown", "2 outcome-unknown", "3 not-leader"]);
});

test("if the log refuses an entry, every command in that entry fails with the log's error code", async () => {
  const { failed, add } = createProposals({ refuses: new OperatingFailure("unavailable", "full") });
  add(1, 2);
  await nextTurn();
  assert.deepEqual(failed, ["1 unavailable", "2 unavailable"]);
});

test("commands fail with `not-leader` if the replica is not acting as leader", async () => {
  const { appended, failed, state, add } = createProposals();
  state.fence = undefined;
  add(1, 2);
  await nextTurn();
  assert.deepEqual(appended, []);
  assert.deepEqual(failed, ["1 not-leader", "2 not-leader"]);
});

test("a command fails with `unavailable` if 100,000 commands are already queued", () => {
  const { failed, add } = createProposals();
  for (let correlationId = 1; correlationId <= 100_001; correlationId++) add(correlationId);
  assert.deepEqual(failed, ["100001 unavailable"]);
});

test("many large orders are split, in sequence, over several log entries, so that no entry is too costly to apply", async () => {
  const { proposals, appended } = createProposals();
  const lines = Array.from(
    { length: 100 },
    () => ({ item: { kind: "id", id: itemId(1) }, quantity: 1 }) as const,
  );
  const orders = Array.from({ length: 300 }, (_, i): Command => {
    const id = { kind: "session", session: sessionId(1), sequence: i } as const;
    return { kind: "place", id, side: "buy", shape: "lines", lines };
  });
  for (const order of orders) proposals.add(order, encodeCommand(order), undefined);
  const commands: Command[] = [];
  for (let taken = 0; commands.length < orders.length; taken++) {
    await nextTurn();
    const { payload, token } = appended[taken] ?? assert.fail("no further entry");
    const entry = decodeBatch(payload).commands;
    assert.ok(entry.reduce((sum, command) => sum + estimateCommandWork(command), 0) <= workPerTurn);
    commands.push(...entry);
    proposals.take(token);
  }
  assert.deepEqual(commands, orders);
});

test("fewer commands fit into a log entry or the leader's queue if the commands concern large orders", async () => {
  const { appended, failed, add } = createProposals({ parts: 1_000 });
  for (let correlationId = 0; correlationId < 2_000; correlationId++) add(correlationId);
  await nextTurn();
  assert.deepEqual(
    appended.map(({ payload }) => decodeBatch(payload).commands.length),
    [2, 2],
  );
  add(2_000);
  assert.deepEqual([failed[0], failed.at(-1)], ["1497 unavailable", "1999 unavailable"]);
});
