import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { UnsecuredJWT } from "jose";
import { present } from "../../../lib/assert.ts";
import {
  type Answer,
  startWorldForTest,
  statusAndReason,
  until,
  type WorldOptions,
  withIdempotencyKey,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  addKey,
  bearer,
  buyerTokenHeaders,
  jsonRequest,
  localTokenHeaders,
  setAccess,
} from "./access.test-support.ts";

const oneFishOrder = { name: "FishCo", quantity: 1 };
const okOutcome = [200, undefined];

/** Starts a market as `bazaar up --access shop` would, and adds an API key with the scope `checkout`. */
async function startShopWithKey(t: TestContext, { config, ...options }: WorldOptions = {}) {
  const world = await startWorldForTest(t, { ...options, config: { access: "shop", run: 1, ...config } });
  const key = await addKey(world, "web", "checkout");
  return { world, key, web: bearer(key.secret) };
}

const sortedStatuses = (answers: readonly Answer[]): number[] => answers.map(({ status }) => status).sort();

describe("authentication and authorization of requests", { concurrency: true }, () => {
  test("a buyer's token that is expired, unsigned, wrongly signed or malformed gets 401 with a message that says why", async (t) => {
    const { world, key } = await startShopWithKey(t);
    const reader = await addKey(world, "read");
    const nowS = Math.floor(Date.now() / 1_000);
    const head = Buffer.from(JSON.stringify({ alg: "none", kid: String(key.id) })).toString("base64url");
    const unsigned = new UnsecuredJWT({ sub: "ann", exp: nowS + 60 }).encode().replace(/^[^.]*/, head);
    const cases = [
      [await buyerTokenHeaders(key, "ann", { exp: nowS - 1 }), /has expired/],
      [await buyerTokenHeaders(key, "ann", { exp: undefined }), /claim exp/],
      [await buyerTokenHeaders(key, "ann", { exp: Date.now() }), /within a day; exp is in Unix seconds/],
      [bearer(unsigned), /not signed with HS256/],
      [await buyerTokenHeaders({ ...key, secret: reader.secret }, "ann"), /not signed with the secret/],
      [await buyerTokenHeaders({ ...key, id: 999 }, "ann"), /market does not accept this bearer token/],
      [await buyerTokenHeaders(reader, "ann"), /scope checkout/],
      [await buyerTokenHeaders(key, "x".repeat(129)), /sub .* is longer than 128/],
      [await buyerTokenHeaders(key, "Zoe\u0308"), /normal form C/],
      [bearer(`${key.secret}x`), /market does not know this key/],
    ] as const;
    await Promise.all(
      cases.map(async ([headers, message]) => {
        const answer = await world.post("/holds", oneFishOrder, headers);
        assert.deepEqual(statusAndReason(answer), [401, "invalid-token"], String(message));
        assert.match(answer.body.error?.message ?? "", message);
      }),
    );
    await until("the log's line", () => world.events.some(({ kind }) => kind === "wrong-credentials"));
  });

  test("a buyer's token that was accepted and cached is refused once it has expired", async (t) => {
    const { world, key } = await startShopWithKey(t);
    const exp = Math.floor(Date.now() / 1_000) + 3;
    const headers = await buyerTokenHeaders(key, "ann", { exp });
    assert.deepEqual(statusAndReason(await world.get("/stocks/1", { headers })), okOutcome);
    await new Promise((resolve) => setTimeout(resolve, exp * 1_000 - Date.now() + 5));
    assert.deepEqual(statusAndReason(await world.get("/stocks/1", { headers })), [401, "invalid-token"]);
  });

  test("a buyer sees only their own holds and orders, and does not share idempotency keys with other buyers", async (t) => {
    const { world, key, web } = await startShopWithKey(t);
    await setAccess(world, { requestsPerBuyer: 0 });
    const [ann, similar] = [
      await buyerTokenHeaders(key, "ann@example.org"),
      await buyerTokenHeaders(key, "Ann@example.org"),
    ];
    const held = await world.post("/holds", oneFishOrder, { ...ann, ...withIdempotencyKey("basket") });
    const second = await world.post("/holds", oneFishOrder, { ...similar, ...withIdempotencyKey("basket") });
    assert.deepEqual(
      [held.body.data.customer, second.body.data.customer],
      ["ann@example.org", "Ann@example.org"],
    );
    assert.deepEqual(statusAndReason(await world.post("/holds", { ...oneFishOrder, customer: "ben" }, ann)), [
      403,
      "forbidden",
    ]);
    assert.deepEqual(
      statusAndReason(await world.post("/holds", { ...oneFishOrder, customer: "ann@example.org" }, ann)),
      okOutcome,
    );
    assert.deepEqual(statusAndReason(await world.post("/holds", { ...oneFishOrder, expiresIn: 901 }, ann)), [
      409,
      "hold-too-long",
    ]);
    assert.deepEqual(statusAndReason(await world.post("/holds", `"${"x".repeat(70_000)}"`, ann)), [
      413,
      "too-large",
    ]);
    const hold = `/holds/${held.body.data.id}`;
    const { number } = (await world.post(`${hold}/confirm`, {}, web)).body.data;
    for (const path of [hold, `/orders/${number}`]) {
      assert.equal((await world.get(path, { headers: ann })).body.data.customer, "ann@example.org");
      assert.equal((await world.get(path, { headers: similar })).status, 404);
    }
    assert.equal((await world.get("/orders", { headers: ann })).body.list.length, 1);
    assert.deepEqual((await world.get("/orders", { headers: similar })).body.list, []);
    assert.equal((await world.get("/orders?customer=ann@example.org", { headers: similar })).status, 403);
  });

  test("a repeated request gets 401 if its API key was revoked, and gets the stored reply if sent with a new API key", async (t) => {
    const { world, key, web } = await startShopWithKey(t);
    const ann = await buyerTokenHeaders(key, "ann");
    assert.deepEqual(statusAndReason(await world.get("/stocks", { headers: ann })), okOutcome);
    const first = await world.post("/orders", oneFishOrder, { ...web, ...withIdempotencyKey("basket") });
    const next = await addKey(world, "web", "checkout");
    assert.equal(
      (await world.get(`/keys/${key.id}`, jsonRequest("DELETE", localTokenHeaders))).body.data.status,
      "revoked",
    );
    assert.deepEqual(
      statusAndReason(await world.post("/orders", oneFishOrder, { ...web, ...withIdempotencyKey("basket") })),
      [401, "invalid-token"],
    );
    assert.deepEqual(statusAndReason(await world.get("/stocks", { headers: ann })), [401, "invalid-token"]);
    assert.deepEqual(
      (await world.post("/orders", oneFishOrder, { ...bearer(next.secret), ...withIdempotencyKey("basket") }))
        .body,
      first.body,
    );
    assert.doesNotMatch(
      JSON.stringify((await world.get("/keys", { headers: localTokenHeaders })).body),
      /bzk_|nonce/,
    );
  });

  test("without a leader, a `consistency=stale` read gets 503 if it uses an API key, but succeeds with the operator's token or no credentials", async (t) => {
    const { world, web } = await startShopWithKey(t, { token: "sesame" });
    const stale = (headers: Record<string, string>) => world.get("/stocks/1?consistency=stale", { headers });
    assert.deepEqual(statusAndReason(await stale(web)), okOutcome);
    present(world.replicas[0], "the leader").lead(2, undefined, false);
    let answer = await stale(web);
    while (answer.status === 200) answer = await stale(web);
    assert.deepEqual(statusAndReason(answer), [503, "unavailable"]);
    assert.deepEqual(sortedStatuses([await stale(bearer("sesame")), await stale({})]), [200, 200]);
    present(world.replicas[0], "the leader").lead(3, 1, true);
    assert.deepEqual(statusAndReason(await stale(web)), okOutcome);
  });

  test("a pending long poll of the change feed gets 401 instead of changes after its API key is revoked", async (t) => {
    const { world, web } = await startShopWithKey(t);
    const reader = await addKey(world, "read");
    const headers = bearer(reader.secret);
    const { next } = (await world.get("/changes", { headers })).body;
    const leader = present(world.replicas[0], "the leader");
    const asked = leader.questions;
    const poll = world.get(`/changes?after=${next}&wait=30&name=FishCo`, { headers });
    await until("the poll", () => leader.questions >= asked + 2);
    await world.get(`/keys/${reader.id}`, jsonRequest("DELETE", localTokenHeaders));
    await world.post("/orders", oneFishOrder, web);
    assert.deepEqual(statusAndReason(await poll), [401, "invalid-token"]);
  });

  test("with `--guard-sells`, a sell order needs an API key with the stock scope even in a market with open access", async (t) => {
    const { world, web } = await startShopWithKey(t, { guardsSells: true });
    const both = bearer((await addKey(world, "depot", "checkout", "stock")).secret);
    await setAccess(world, { kind: "open" });
    const sell = async (headers = {}) =>
      (await world.post("/orders", { ...oneFishOrder, type: "sell" }, headers)).status;
    assert.deepEqual([await sell(), await sell(web), await sell(both)], [401, 403, 200]);
  });

  test("other callers are still served when one buyer, one IP address or a caller with wrong credentials is rate-limited", async (t) => {
    const { world, key, web } = await startShopWithKey(t, { config: { trustedProxies: ["127.0.0.0/8"] } });
    await setAccess(world, { requestsPerBuyer: 1, requestsPerAddress: 1 });
    const read = (headers: Record<string, string>) => world.get("/stocks/1", { headers });
    const limited = async (headers: (i: number) => Record<string, string>): Promise<Answer> => {
      for (let i = 0; i < 2_000; i += 20) {
        const answers = await Promise.all(Array.from({ length: 20 }, (_, j) => read(headers(i + j))));
        const refused = answers.find(({ status }) => status === 429);
        if (refused !== undefined) return refused;
      }
      return assert.fail("no limit");
    };
    const ann = await buyerTokenHeaders(key, "ann");
    const { headers } = await limited(() => ann);
    assert.deepEqual(
      ["retry-after", "ratelimit-policy", "ratelimit"].map((name) => headers.get(name)),
      ["1", '"buyer";q=1;w=1', '"buyer";r=0;t=1'],
    );
    await limited((i) => ({ "x-forwarded-for": `10.0.0.${i % 250}, 192.0.2.1` }));
    await limited((i) => bearer(`wrong-${i}`));
    const others = [
      await buyerTokenHeaders(key, "ben"),
      { "x-forwarded-for": "192.0.2.2" },
      {},
      web,
      web,
      web,
    ];
    assert.deepEqual(sortedStatuses(await Promise.all(others.map(read))), Array(6).fill(200));
    assert.deepEqual(statusAndReason(await world.get("/livez", { headers: bearer("wrong") })), okOutcome);
  });

  test("a buyer who asks to hold more units than allowed gets 429 with a RateLimit header", async (t) => {
    const { world, key } = await startShopWithKey(t);
    const answer = await world.post(
      "/holds",
      { ...oneFishOrder, quantity: 11 },
      await buyerTokenHeaders(key, "ann"),
    );
    assert.deepEqual(statusAndReason(answer), [429, "buyer-limit"]);
    assert.equal(answer.headers.get("ratelimit"), '"held-units";r=10;t=1');
  });

  test("an open market ignores Authorization headers that belong to another system, such as a gateway", async (t) => {
    const world = await startWorldForTest(t);
    const foreign = await buyerTokenHeaders({ id: 3, secret: "another system's" }, "ann");
    for (const headers of [foreign, bearer("opaque"), { authorization: "Basic YTpi" }])
      assert.deepEqual(statusAndReason(await world.post("/orders", oneFishOrder, headers)), okOutcome);
    while (!world.events.some((event) => event.kind === "warning" && /open.*proxy/.test(event.message)))
      await world.get("/stocks/1", { headers: { "x-forwarded-for": "192.0.2.1" } });
  });

  test("every sign of a proxy makes an operator's request need credentials, also on a connection that was used without it", async (t) => {
    const world = await startWorldForTest(t);
    const list = async (headers: Record<string, string>) =>
      statusAndReason(await world.get("/orders", { headers }));
    for (const name of [
      "X-Forwarded-For",
      "x-forwarded-host",
      "X-Forwarded-Proto",
      "Forwarded",
      "X-Real-IP",
      "VIA",
    ]) {
      assert.deepEqual(await list({ [`not-${name}`]: "x" }), okOutcome);
      assert.deepEqual(await list({ [name]: "" }), [401, "unauthorized"], name);
      assert.deepEqual(await list({ [name]: "127.0.0.1", ...localTokenHeaders }), okOutcome);
      for (const foreign of [bearer("opaque"), await buyerTokenHeaders({ id: 3, secret: "other" }, "ann")])
        assert.deepEqual(await list({ [name]: "x", ...foreign }), [401, "invalid-token"]);
    }
  });

  test("a connection from a trusted proxy's address counts as proxied without any header", async (t) => {
    for (const [proxy, status] of [
      ["127.0.0.1", 401],
      ["192.0.2.1", 200],
    ] as const) {
      const world = await startWorldForTest(t, { config: { trustedProxies: [proxy] } });
      assert.equal((await world.get("/orders")).status, status);
      assert.equal((await world.get("/orders", { headers: localTokenHeaders })).status, 200);
    }
  });

  test("the change feed and its CSV export show who made each change, unless that customer has been erased", async (t) => {
    const { world, key, web } = await startShopWithKey(t, { catalogs: 1 });
    const { id } = (
      await world.post("/holds", { ...oneFishOrder, quantity: 2 }, await buyerTokenHeaders(key, "ann"))
    ).body.data;
    const { number } = (await world.post(`/holds/${id}/confirm`, {}, web)).body.data;
    await world.post(
      `/orders/${number}/return`,
      { lines: [{ line: 0, quantity: 1 }], note: "ann's size" },
      web,
    );
    await world.post(`/orders/${number}/cancel`, { note: "ann moved" }, web);
    await world.get(
      "/stocks/FishCo",
      jsonRequest("PATCH", localTokenHeaders, { delta: -1, note: "=broken" }),
    );
    const file = {
      method: "POST",
      headers: { ...localTokenHeaders, "content-type": "text/csv" },
      body: "name,sku,price,quantity\nTea,T,2,9\n",
    };
    assert.deepEqual(
      statusAndReason(await world.get("/stocks/import?note=spring&similar=new", file)),
      okOutcome,
    );
    const feed = async (query = "") => {
      const changes = (await world.get(`/changes?${query}`, { headers: localTokenHeaders })).body
        .list as unknown as Record<string, unknown>[];
      return changes.map(({ kind, by, note }) => [kind, by, note]);
    };
    const [shop, subcommand] = [{ key: "web", keyId: key.id }, { key: "local" }];
    const ofFish = (buyer: object, notes: readonly string[]) => [
      ["hold-made", { ...shop, ...buyer }, undefined],
      ["hold-ended", shop, undefined],
      ["order-placed", shop, undefined],
      ["units-returned", shop, notes[0]],
      ["order-cancelled", shop, notes[1]],
      ["item-changed", subcommand, "=broken"],
    ];
    const before = ofFish({ buyer: "ann" }, ["ann's size", "ann moved"]);
    assert.deepEqual(await feed("after=0"), [
      ["access-changed", undefined, undefined],
      ["key-added", subcommand, undefined],
      ...before,
      ["item-added", subcommand, "spring"],
    ]);
    assert.deepEqual(await feed("name=FishCo"), before);
    const exported = async () =>
      await (await fetch(`${world.url}/changes?format=csv`, { headers: localTokenHeaders })).text();
    assert.match(await exported(), /,key,key_id,buyer,note\r\n.*hold-made.*,web,\d+,ann,\r\n/);
    assert.match(await exported(), /,local,,,'=broken\r\n/);
    for (let after: string | undefined = "0"; after !== undefined;)
      after = (
        (await world.post("/customers/forget", { customer: "ann", after, force: true }, localTokenHeaders))
          .body.data as {
          next?: string;
        }
      ).next;
    assert.deepEqual(await feed("name=FishCo"), ofFish({}, []));
    assert.doesNotMatch(await exported(), /ann/);
  });
});
