/**
 * Tests that the baselines match Bazaar's guarantees about idempotency keys, customers, holds and
 * replication.
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, before, describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createBuyerToken } from "../../lab/harness/buyer-token.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { signBuyerToken } from "../../src/client/sign-buyer-token.ts";
import { findPostgresPrograms } from "../../src/replication/external/postgres/postgres-programs.test-support.ts";
import { type Server, startForkedServer } from "../servers.ts";
import { hotItemHoldLoad, shopOrderLoad } from "../shop-load.ts";
import { shopItemCount, unitsPerItem } from "../workload.ts";
import { hasRedis, hasWrk } from "./programs.ts";

const hasPostgres = findPostgresPrograms() !== undefined;
const secret = "bzk_1_of-the-test";
/** The item that one test sells out. The load generator never picks it, because a refusal would count as an error. */
const soldOutItem = shopItemCount + 1;

interface Answer {
  readonly status: number;
  readonly text: string;
  readonly isReplayed: boolean;
}

/**
 * Runs a baseline server for the duration of the enclosing `describe`, and returns helpers that send requests to it.
 */
function setUpPeerServer(name: string, words: readonly string[]) {
  let server: Server;
  before(async () => {
    server = await startForkedServer(`./peers/${name}.ts`, ["--items", `${soldOutItem}`, ...words]);
  });
  after(() => server.close());
  const post = async (path: string, key: string, body: object, token = ""): Promise<Answer> => {
    const headers = { "idempotency-key": key, authorization: `Bearer ${token}` };
    const reply = await fetch(server.url + path, { method: "POST", headers, body: JSON.stringify(body) });
    return {
      status: reply.status,
      text: await reply.text(),
      isReplayed: reply.headers.has("idempotent-replayed"),
    };
  };
  const get = async <Data>(path: string): Promise<Data> =>
    ((await (await fetch(server.url + path)).json()) as { data: Data }).data;
  const taken = async (id: number): Promise<number> =>
    unitsPerItem - (await get<{ quantity: number }>(`/stocks/${id}`)).quantity;
  return { server: (): Server => server, post, get, taken };
}

const parseAnswerData = ({ text }: Answer): Readonly<Record<string, unknown>> =>
  (JSON.parse(text) as { data: Record<string, unknown> }).data;

/**
 * Sends a request ten times concurrently, then once more. Asserts that exactly one is executed, and that all get the
 * same answer.
 */
async function assertExecutedOnce(send: () => Promise<Answer>): Promise<Answer> {
  const answers = [...(await Promise.all(Array.from({ length: 10 }, send))), await send()];
  const [first, ...others] = answers.filter(({ isReplayed }) => !isReplayed);
  assert(first !== undefined);
  assert.deepEqual(others, []);
  for (const answer of answers) assert.deepEqual({ ...answer, isReplayed: false }, first);
  return first;
}

const orderBody = (id: number, customer = "ann", quantity = 1): object => ({
  lines: [{ id, quantity }],
  customer,
});

function testKeyedOrders({ server, post, get, taken }: ReturnType<typeof setUpPeerServer>): void {
  test("a repeated idempotency key places no second order, and replays the first answer, even a refusal", async () => {
    assert.equal((await assertExecutedOnce(() => post("/orders", "a", orderBody(2)))).status, 200);
    assert.equal(
      (await assertExecutedOnce(() => post("/orders", "b", orderBody(2, "ann", unitsPerItem)))).status,
      409,
    );
    for (const other of [orderBody(3), orderBody(2, "bob"), orderBody(2, "ann", 2)]) {
      assert.equal((await post("/orders", "a", other)).status, 422);
    }
    assert.deepEqual([await taken(2), await taken(3)], [1, 0]);
  });

  test("listing a customer's orders returns only that customer's accepted orders, newest first", async () => {
    const older = await post("/orders", "c", orderBody(4, "cy"));
    await post("/orders", "d", orderBody(4, "di"));
    await post("/orders", "e", orderBody(4, "cy", unitsPerItem));
    const newer = await post("/orders", "f", orderBody(shopItemCount, "cy"));
    assert.deepEqual(await get("/orders?customer=cy"), [parseAnswerData(newer), parseAnswerData(older)]);
  });

  test("two runs of the load generator never repeat an idempotency key", { skip: !hasWrk() }, async () => {
    const newest = async (): Promise<number> =>
      Number(parseAnswerData(await post("/orders", randomUUID(), orderBody(5))).number);
    const first = await newest();
    const loads = await Promise.all([1, 2].map(() => shopOrderLoad(2)(server(), 1)));
    assert.deepEqual(
      loads.map(({ errors }) => errors),
      [0, 0],
    );
    const answered = loads.reduce((sum, { operations }) => sum + Math.floor(operations), 0);
    assert(answered > 0 && (await newest()) - first >= answered);
  });
}

describe("the SQLite baseline", () => testKeyedOrders(setUpPeerServer("sqlite", ["--tuned"])));

function testHoldsAndCopies(peer: ReturnType<typeof setUpPeerServer>): void {
  const { server, post, taken } = peer;
  const hold = (id: number, expiresIn = 600, quantity = 1): object => ({
    lines: [{ id, quantity }],
    expiresIn,
  });
  const tokenOf = (customer: string): Promise<string> => signBuyerToken({ secret, customer });

  test("a repeated hold request creates only one hold, which only the shop's API key can confirm, and only once", async () => {
    const [ann, bob] = [await tokenOf("ann"), await tokenOf("bob")];
    const held = parseAnswerData(await assertExecutedOnce(() => post("/holds", "g", hold(6), ann)));
    assert.equal(held.customer, "ann");
    assert.equal((await post("/holds", "g", hold(7), ann)).status, 422);
    assert.equal(parseAnswerData(await post("/holds", "g", hold(6), bob)).customer, "bob");
    assert.equal(
      (await assertExecutedOnce(() => post("/holds", "h", hold(6, 600, unitsPerItem), ann))).status,
      409,
    );
    const confirm = `/holds/${String(held.id)}/confirm`;
    assert.equal((await post(confirm, "i", {}, ann)).status, 401);
    assert.equal(
      parseAnswerData(await assertExecutedOnce(() => post(confirm, "i", {}, secret))).customer,
      "ann",
    );
    assert.equal((await post(confirm, "j", {}, secret)).status, 409);
    assert.equal(await taken(6), 2);
  });

  test("a hold is refused if the token is missing, expired or signed with another secret", async () => {
    const tokens = [
      "",
      createBuyerToken(secret, "ann", Date.now()),
      createBuyerToken("bzk_1_other", "ann", Date.now() + 60_000),
    ];
    for (const token of tokens) assert.equal((await post("/holds", "k", hold(8), token)).status, 401);
    assert.equal(await taken(8), 0);
  });

  test("an expired hold returns its units, and cannot be confirmed", async () => {
    const { id } = parseAnswerData(await post("/holds", "l", hold(9, 1), await tokenOf("ann")));
    await eventually("the hold to expire", async () => (await taken(9)) === 0);
    assert.equal((await post(`/holds/${String(id)}/confirm`, "m", {}, secret)).status, 409);
  });

  test("concurrent holds take exactly the last units of an item", async () => {
    const token = await tokenOf("ann");
    const holdUnits = async (quantity: number): Promise<number> =>
      (await post("/holds", randomUUID(), hold(soldOutItem, 600, quantity), token)).status;
    assert.equal(
      (await post("/orders", "o", orderBody(soldOutItem, "ann", unitsPerItem - 1_050))).status,
      200,
    );
    // PostgreSQL has rows for 1,000 of these units, so one hold takes both rows and some of the remainder.
    assert.equal(await holdUnits(990), 200);
    const statuses = await Promise.all(Array.from({ length: 30 }, () => holdUnits(3)));
    const held = 3 * statuses.filter((status) => status === 200).length;
    assert.equal(await taken(soldOutItem), unitsPerItem - 60 + held);
    // A hold is refused if the units that it needs are locked by another hold, even one that is then refused too.
    assert(held > 0 && held <= 60);
    if (held < 60) assert.equal(await holdUnits(60 - held), 200);
    assert.deepEqual([await holdUnits(1), await taken(soldOutItem)], [409, unitsPerItem]);
  });

  test("neither an order nor its repetition is answered while the other copies are paused", async () => {
    const parts = [...(await server().parts())];
    const copies = parts.flatMap(([name, pids]) => (/^(standby|replica)/.test(name) ? pids : []));
    for (const pid of copies) process.kill(pid, "SIGSTOP");
    const answers: Promise<Answer>[] = [];
    try {
      while (answers.length < 2) {
        answers.push(post("/orders", "n", orderBody(10)));
        assert.equal(await Promise.race([...answers, sleep(200, "waiting")]), "waiting");
      }
    } finally {
      for (const pid of copies) process.kill(pid, "SIGCONT");
    }
    for (const answer of answers) assert.equal((await answer).status, 200);
  });

  test("the benchmark of holds runs without errors, and does not count more holds than it actually made", {
    skip: !hasWrk(),
  }, async () => {
    const { operations, errors } = await hotItemHoldLoad(2)({ ...server(), secret }, 1);
    assert.equal(errors, 0);
    assert(operations > 0 && operations <= (await taken(1)));
  });

  // These tests run last, because they buy units of every item and so would disturb the tests above.
  testKeyedOrders(peer);
}

const replicatedFlags = ["--replicated", "--secret", secret];

describe("the PostgreSQL baseline with a synchronous standby", { skip: !hasPostgres }, () =>
  testHoldsAndCopies(setUpPeerServer("postgres", replicatedFlags)),
);

describe("the Redis baseline with two replicas", { skip: !hasRedis() }, () =>
  testHoldsAndCopies(setUpPeerServer("redis", replicatedFlags)),
);
