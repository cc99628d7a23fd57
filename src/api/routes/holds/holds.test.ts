/** Holds over HTTP: units that are reserved until they are confirmed, released or expire. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { encodeCommand } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import {
  type Answer,
  setUpSharedWorld,
  startWorldForTest,
  statusAndReason,
  until,
  type World,
  withIdempotencyKey,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";

const oneFishOrder = { name: "FishCo", quantity: 1 };

function sendRequest(
  world: World,
  method: string,
  path: string,
  body?: unknown,
  headers = {},
): Promise<Answer> {
  const json = { "content-type": "application/json" };
  return world.get(path, {
    method,
    headers: { ...headers, ...(body !== undefined && json) },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
}

/** Advances the market's clock by this many seconds. */
function advanceClock(world: World, seconds: number): void {
  world.market.submit(Array.from({ length: seconds }, () => encodeCommand({ kind: "tick" })));
}

async function readStockCounts(world: World, name: string): Promise<readonly number[]> {
  const { quantity, held, volume } = (await world.get(`/stocks/${name}`)).body.data;
  return [quantity, held, volume];
}

describe("the life cycle of a hold", () => {
  const world = setUpSharedWorld();

  test("a hold takes its units out of stock, and confirming it creates an order at the held price", async () => {
    const [quantity = 0] = await readStockCounts(world, "BoarCo");
    const basket = { name: "boarco", quantity: 3, customer: "Ada", reference: "basket" };
    const held = await world.post("/holds", { ...basket, expiresIn: 60 });
    const { id, status, expiresAt, at, ...facts } = held.body.data;
    assert.deepEqual([held.status, status, facts.name, facts.total], [200, "active", "BoarCo", 85.77]);
    assert.match(id, /^[0-9a-f]{32}$/);
    assert.equal(Date.parse(expiresAt) - Date.parse(at), 60_000);
    assert.deepEqual(await readStockCounts(world, "BoarCo"), [quantity - 3, 3, 0]);
    assert.deepEqual((await world.get(`/holds/${id}`)).body.data, held.body.data);
    await sendRequest(world, "PATCH", "/stocks/BoarCo", { priceMinor: 1 });
    const confirmed = await world.post(`/holds/${id}/confirm`, { reference: "payment" });
    const { order_number, reference, customer, total } = confirmed.body.data;
    assert.deepEqual([reference, customer, total], ["payment", "Ada", 85.77]);
    assert.deepEqual(await readStockCounts(world, "BoarCo"), [quantity - 3, 0, 3]);
    assert.equal((await world.get(`/orders/${order_number}`)).body.data.total, 85.77);
    const { status: ended, order } = (await world.get(`/holds/${id}`)).body.data;
    assert.deepEqual([ended, order], ["confirmed", order_number]);
    const again = await sendRequest(world, "POST", `/holds/${id}/confirm`);
    assert.deepEqual(statusAndReason(again), [409, "hold-confirmed"]);
    assert.equal((again.body.error as { order?: number }).order, order_number);
  });

  test("repeating a request to create, extend, confirm or release a hold with the same idempotency key has no further effect", async () => {
    const before = await readStockCounts(world, "FishCo");
    const twice = async (method: string, path: string, body?: unknown): Promise<Answer> => {
      const key = withIdempotencyKey(`${method} ${path}`.replaceAll(" ", "-"));
      const first = await sendRequest(world, method, path, body, key);
      const again = await sendRequest(world, method, path, body, key);
      assert.deepEqual([first.status, again.body], [200, first.body], `${method} ${path}`);
      assert.equal(again.headers.get("idempotent-replayed"), "true");
      return first;
    };
    const { id } = (await twice("POST", "/holds", oneFishOrder)).body.data;
    await twice("PATCH", `/holds/${id}`, { expiresIn: 700 });
    await twice("POST", `/holds/${id}/confirm`);
    const other = (await world.post("/holds", oneFishOrder)).body.data;
    assert.notEqual(other.id, id);
    assert.equal((await twice("DELETE", `/holds/${other.id}`)).body.data.status, "released");
    const [quantity = 0, held, volume = 0] = before;
    assert.deepEqual(await readStockCounts(world, "FishCo"), [quantity - 1, held, volume + 1]);
  });

  test("an expired hold returns its units to stock, and can no longer be confirmed, released or extended", async () => {
    const before = await readStockCounts(world, "GameStart");
    const { id, expiresAt } = (await world.post("/holds", { name: "GameStart", quantity: 2, expiresIn: 5 }))
      .body.data;
    const extended = await sendRequest(world, "PATCH", `/holds/${id}`, { expiresIn: 8 });
    assert.equal(Date.parse(extended.body.data.expiresAt) - Date.parse(expiresAt), 3_000);
    advanceClock(world, 8);
    assert.equal((await world.get(`/holds/${id}`)).body.data.status, "active");
    advanceClock(world, 1);
    assert.equal((await world.get(`/holds/${id}`)).body.data.status, "expired");
    assert.deepEqual(await readStockCounts(world, "GameStart"), before);
    for (const [method, path, body] of [
      ["POST", "/confirm"],
      ["DELETE", ""],
      ["PATCH", "", { expiresIn: 9 }],
    ] as const)
      assert.deepEqual(statusAndReason(await sendRequest(world, method, `/holds/${id}${path}`, body)), [
        409,
        "hold-expired",
      ]);
  });

  test("a request for a hold is refused if it is invalid, the item is unknown or short of stock, or the price exceeds `maxPriceMinor`", async () => {
    const { length } = world.market.orders;
    const refused = [
      [{ ...oneFishOrder, type: "sell" }, 400, /reserves units for a buyer/],
      [{ ...oneFishOrder, expiresIn: 0 }, 400, /expiresIn must be an integer from 1 to 1,209,600/],
      [{ ...oneFishOrder, expires: 9 }, 400, /not a field of a hold.*expiresIn/],
      [{ name: "FishCo", quantity: 1_000_000 }, 409, /in stock/],
      [{ name: "NoSuchCo", quantity: 1 }, 404, /no item/],
      [{ ...oneFishOrder, maxPriceMinor: 1 }, 409, /costs 17.99 USD/],
    ] as const;
    for (const [body, status, message] of refused) {
      const answer = await world.post("/holds", body);
      assert.equal(answer.status, status);
      assert.match(answer.body.error?.message ?? "", message);
    }
    assert.equal(world.market.orders.length, length);
  });

  test("requests on a hold get 404 for an unknown id, and 400 for a malformed id or body", async () => {
    const missing = "0".repeat(32);
    assert.deepEqual(statusAndReason(await world.get(`/holds/${missing}`)), [404, "hold-not-found"]);
    assert.deepEqual(statusAndReason(await sendRequest(world, "DELETE", `/holds/${missing}`)), [
      404,
      "hold-not-found",
    ]);
    const { id } = (await world.post("/holds", oneFishOrder)).body.data;
    for (const path of [id.slice(1), id.toUpperCase(), "7"].map((wrong) => `/holds/${wrong}`)) {
      assert.deepEqual(statusAndReason(await world.get(path)), [400, "malformed"]);
      assert.deepEqual(statusAndReason(await sendRequest(world, "DELETE", path)), [400, "malformed"]);
    }
    for (const body of [undefined, {}, { expiresIn: "9" }, { expiresIn: 9, more: 1 }])
      assert.ok([400, 415].includes((await sendRequest(world, "PATCH", `/holds/${id}`, body)).status));
    assert.equal((await sendRequest(world, "POST", `/holds/${id}/confirm`, { price: 1 })).status, 400);
    assert.equal((await sendRequest(world, "DELETE", `/holds/${id}`, { reference: "x" })).status, 400);
    const post = await sendRequest(world, "POST", `/holds/${id}`);
    assert.deepEqual([post.status, post.headers.get("allow")], [405, "DELETE, GET, HEAD, PATCH"]);
    assert.equal((await world.get(`/holds/${id}`)).body.data.status, "active");
  });
});

describe("holds in a market that has an operator token and limits on holds", () => {
  const world = setUpSharedWorld({ token: "sesame", longestHold: 1_800, unitsPerHold: 5 });
  const bearer = { authorization: "Bearer sesame" };
  const secondsLeft = ({ body }: Answer): unknown => (body.error as { secondsLeft?: number }).secondsLeft;

  test("a hold lasts at most 15 minutes for anonymous callers, and up to the configured maximum with the operator's token", async () => {
    const long = { ...oneFishOrder, expiresIn: 901 };
    const refused = await world.post("/holds", long);
    assert.deepEqual([...statusAndReason(refused), secondsLeft(refused)], [409, "hold-too-long", 900]);
    assert.match(refused.body.error?.message ?? "", /Without the market's token, holds last 900 seconds/);
    assert.equal((await world.post("/holds", long, bearer)).status, 200);
    const { id } = (await world.post("/holds", oneFishOrder)).body.data;
    advanceClock(world, 100);
    const tooLong = await sendRequest(world, "PATCH", `/holds/${id}`, { expiresIn: 801 });
    assert.deepEqual([...statusAndReason(tooLong), secondsLeft(tooLong)], [409, "hold-too-long", 800]);
    assert.equal(
      (await sendRequest(world, "PATCH", `/holds/${id}`, { expiresIn: 1_700 }, bearer)).status,
      200,
    );
    const longest = await sendRequest(world, "PATCH", `/holds/${id}`, { expiresIn: 1_701 }, bearer);
    assert.deepEqual([...statusAndReason(longest), secondsLeft(longest)], [409, "hold-too-long", 1_700]);
  });

  test("a hold with more units than the market allows is refused with `hold-too-large`", async () => {
    const lines = [oneFishOrder, { name: "BoarCo", quantity: 5 }];
    const refused = await world.post("/holds", { lines }, bearer);
    assert.deepEqual(statusAndReason(refused), [409, "hold-too-large"]);
    assert.match(refused.body.error?.message ?? "", /5 units at most in this market, not 6/);
  });

  test("anybody who knows a hold's id can confirm it, and gets the secret needed to read the new order", async () => {
    const { id } = (await world.post("/holds", { ...oneFishOrder, customer: "Ada" })).body.data;
    assert.equal((await world.get(`/holds/${id}`)).body.data.customer, "Ada");
    const { number, secret } = (await sendRequest(world, "POST", `/holds/${id}/confirm`)).body.data;
    const order = await world.get(`/orders/${number}?secret=${secret}`);
    assert.equal(order.body.data.customer, "Ada");
  });
});

test("a hold's default duration is capped at the maximum duration that is configured for the market", async (t) => {
  const world = await startWorldForTest(t, { longestHold: 60 });
  const { at, expiresAt } = (await world.post("/holds", oneFishOrder)).body.data;
  assert.equal(Date.parse(expiresAt) - Date.parse(at), 60_000);
});

test("without a leader, reading a hold requires `consistency=stale`, even if the hold has ended", async (t) => {
  const world = await startWorldForTest(t, { replicas: 3 });
  const leader = present(world.replicas[2], "the leader");
  const [first, second] = [
    await world.post("/holds", oneFishOrder),
    await world.post("/holds", oneFishOrder),
  ];
  const [released, active] = [first, second].map(({ body }) => `/holds/${body.data.id}`) as [string, string];
  const { position } = world.market;
  await sendRequest(world, "DELETE", released);
  for (const replica of world.replicas.slice(0, 2)) replica.laggingPosition = position;
  for (let i = 0; i < 4; i++) assert.equal((await world.get(released)).body.data.status, "released");
  for (const replica of world.replicas) replica.laggingPosition = undefined;
  leader.lead(1, undefined, false);
  await until("nobody leads", () =>
    world.events.some((event) => event.kind === "leader-seen" && event.leader === null),
  );
  const reads = [released, active, `/holds/${"0".repeat(32)}`].map((path) => world.get(path));
  for (const { status } of await Promise.all(reads)) assert.equal(status, 503);
  assert.equal((await world.get(`${released}?consistency=stale`)).body.data.status, "released");
  const stale = await world.get(`${active}?consistency=stale`);
  assert.equal(stale.body.data.status, "active");
  assert.match(stale.headers.get("age") ?? "", /^[0-9]+$/);
  const refused = await world.post("/holds", oneFishOrder);
  assert.deepEqual(
    [...statusAndReason(refused), refused.headers.get("retry-after")],
    [503, "unavailable", "1"],
  );
  leader.lead(2, 3, true);
});

test("the reply to a repeated hold request includes the hold's customer until that customer is erased", async (t) => {
  const world = await startWorldForTest(t);
  const basket = { ...oneFishOrder, customer: "Ada", reference: "basket" };
  const make = () => world.post("/holds", basket, withIdempotencyKey("make"));
  const path = `/holds/${(await make()).body.data.id}`;
  const requests = [
    make,
    () => sendRequest(world, "PATCH", path, { expiresIn: 700 }, withIdempotencyKey("extend")),
    () => sendRequest(world, "DELETE", path, undefined, withIdempotencyKey("release")),
  ];
  const answers = async () => {
    const all = [];
    for (const request of requests) all.push((await request()).body.data);
    return all;
  };
  const made = await answers();
  for (const { customer, reference } of made) assert.deepEqual([customer, reference], ["Ada", "basket"]);
  const first = Array(3).fill(made.at(-1));
  assert.deepEqual(await answers(), first);
  advanceClock(world, 24 * 60 * 60 + 1);
  assert.equal((await sendRequest(world, "DELETE", path)).status, 404);
  assert.deepEqual(await answers(), first);
  await world.post("/customers/forget", { customer: "Ada" });
  assert.deepEqual(
    await answers(),
    first.map(({ customer: _, reference: __, ...rest }) => rest),
  );
});

test("repeated hold requests show the current hold, whatever becomes of it", async (t) => {
  const world = await startWorldForTest(t);
  const repeats: (() => Promise<void>)[] = [];
  const send = async (method: string, path: string, body?: unknown) => {
    const key = withIdempotencyKey(`key-${repeats.length}`);
    const first = await sendRequest(world, method, path, body, key);
    assert.equal(first.status, 200);
    repeats.push(async () => {
      const current = await world.get(`/holds/${first.body.data.id}`);
      assert.notEqual(current.body.data.status, "active");
      assert.deepEqual((await sendRequest(world, method, path, body, key)).body, current.body);
    });
    return first;
  };
  const paths: string[] = [];
  for (const name of ["FishCo", "BoarCo"])
    for (const isAnnotated of [false, true])
      for (const end of ["release", "confirm", "expire"]) {
        const basket = {
          name,
          quantity: 1,
          customer: "Ada",
          reference: `basket ${paths.length}`,
          metadata: { to: "Leeds" },
        };
        const made = await (isAnnotated ? world.post("/holds", basket) : send("POST", "/holds", basket));
        const path = `/holds/${made.body.data.id}`;
        paths.push(path);
        await world.post(`${path}/confirm`, { ifExpired: "retake", reference: "too little", totalMinor: 1 });
        if (isAnnotated) await send("PATCH", path, { metadata: { to: "York" } });
        for (const expiresIn of [700, 1]) await send("PATCH", path, { expiresIn });
        if (end === "release") await send("DELETE", path);
        if (end === "confirm")
          await world.post(`${path}/confirm`, { reference: "paid", metadata: { to: "Hull" } });
      }
  advanceClock(world, 702);
  await sendRequest(world, "PATCH", "/stocks/BoarCo", { retired: true });
  const reasons: unknown[] = [];
  for (const path of paths) {
    const late = await world.post(`${path}/confirm`, { ifExpired: "retake", reference: "late" });
    if (late.status !== 200) reasons.push(statusAndReason(late)[1]);
  }
  // Four holds were confirmed with another reference, and four of the retired item cannot be taken again.
  assert.deepEqual(reasons.sort(), [...Array(4).fill("payment-in-doubt"), ...Array(4).fill("refund-due")]);
  for (const repeat of repeats) await repeat();
  advanceClock(world, 24 * 60 * 60 + 1);
  for (const repeat of repeats) await repeat();
  const forgotten = await world.post(`${paths[0]}/confirm`, {}, withIdempotencyKey("forgotten"));
  assert.deepEqual(statusAndReason(forgotten), [404, "hold-not-found"]);
  assert.match(JSON.stringify(forgotten.body), /GET \/holds\/<id> shows/);
  assert.equal((await world.get(`${paths[0]}`)).body.data.status, "confirmed");
});

for (const when of ["before", "after"])
  test(`a repeated request shows no customer whom the first page of an erasure has removed from memory ${when} a refund`, async (t) => {
    const world = await startWorldForTest(t);
    const basket = { ...oneFishOrder, customer: "Ada", reference: "basket", metadata: { to: "Leeds" } };
    const make = async () => (await world.post("/holds", basket, withIdempotencyKey("make"))).body.data;
    const path = `/holds/${(await make()).id}`;
    await world.post("/orders/batch", {
      orders: Array(600).fill({ ...oneFishOrder, customer: "Ada", type: "sell" }),
    });
    await sendRequest(world, "DELETE", path);
    await sendRequest(world, "PATCH", "/stocks/FishCo", { retired: true });
    const payLate = async () => {
      const late = await world.post(`${path}/confirm`, { ifExpired: "retake", reference: "late" });
      assert.deepEqual(statusAndReason(late), [409, "refund-due"]);
    };
    if (when === "after") await payLate();
    assert.equal((await make()).customer, "Ada");
    assert.ok("next" in (await world.post("/customers/forget", { customer: "Ada", force: true })).body.data);
    if (when === "before") await payLate();
    assert.equal((await make()).customer, undefined);
    assert.doesNotMatch(JSON.stringify(await make()), /Ada|basket|Leeds/);
  });

test("a repeated request never shows a hold as active that ended under rules without an index of holds", async (t) => {
  const world = await startWorldForTest(t);
  const rows = world.market.rows.bind(world.market);
  // As before rules 8, a search of the journal by the hold's id finds nothing.
  world.market.rows = (query, at) =>
    rows(query.kind === "changes" && query.key ? { ...query, key: [0, 0, 0, 0] } : query, at);
  const make = () => world.post("/holds", { ...oneFishOrder, customer: "Ada" }, withIdempotencyKey("make"));
  const { body } = await make();
  advanceClock(world, 25 * 60 * 60);
  assert.equal((await world.get(`/holds/${body.data.id}`)).status, 404);
  assert.deepEqual(statusAndReason(await make()), [404, "hold-not-found"]);
});
