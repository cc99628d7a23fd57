/** Buyers' tokens: how they are signed and renewed. */
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { sampleOrder, startClientAndService } from "./client.test-support.ts";
import type { Fault } from "./fake-http.test-support.ts";
import { signBuyerToken } from "./sign-buyer-token.ts";

const secret = "bzk_17_a-b_c";
const invalidTokenFault: Fault = { kind: "status", status: 401, reason: "invalid-token" };

test("`signBuyerToken` makes a JWT that names the API key and the customer, and is signed with the key's secret", async (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: 5_000 });
  const [head = "", claims = "", signature] = (await signBuyerToken({ secret, customer: "Zoë" })).split(".");
  assert.deepEqual(
    [head, claims].map((part) => JSON.parse(Buffer.from(part, "base64url").toString())),
    [
      { alg: "HS256", kid: "17" },
      { sub: "Zoë", exp: 3_605 },
    ],
  );
  assert.equal(signature, createHmac("sha256", secret).update(`${head}.${claims}`).digest("base64url"));
});

test("`signBuyerToken` makes the same token in a runtime that throws when asked for a module of Node", async (t) => {
  t.mock.timers.enable({ apis: ["Date"] });
  const expected = await signBuyerToken({ secret, customer: "ada" });
  t.mock.method(process, "getBuiltinModule", () => {
    throw new Error("not supported in the edge runtime");
  });
  assert.equal(await signBuyerToken({ secret, customer: "ada" }), expected);
});

test("`signBuyerToken` throws for a secret, customer or lifetime that the market would refuse", async () => {
  const wrong = {
    secret: ["operator's token", "bzk_17_a\n", undefined],
    customer: ["", "x".repeat(129), "Zoe\u0308", 7],
    expiresIn: [0, 1.5, 86_401],
  };
  for (const [name, values] of Object.entries(wrong))
    for (const value of values)
      await assert.rejects(signBuyerToken({ secret, customer: "ada", [name]: value }), {
        name: "TypeError",
        message: new RegExp(`^${name} must`),
      });
  await signBuyerToken({ secret, customer: "🫖".repeat(128), expiresIn: 86_400 });
});

test("the client reuses one token for all calls until shortly before the token expires", async (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: 0 });
  const token = t.mock.fn(() => signBuyerToken({ secret, customer: "ada", expiresIn: 60 }));
  const { client, service } = await startClientAndService(t, {}, { token });
  await Promise.all([client.order(sampleOrder), client.item("FishCo")]);
  t.mock.timers.tick(49_000);
  await client.item("FishCo");
  assert.equal(token.mock.callCount(), 1);
  t.mock.timers.tick(2_000);
  await client.item("FishCo");
  assert.equal(service.requests.at(-1)?.authorization, `Bearer ${await token.mock.calls[1]?.result}`);
});

test("the client reuses a new token even if the client's clock is so far ahead that the token seems expired", async (t) => {
  const signed = await signBuyerToken({ secret, customer: "ada" });
  t.mock.timers.enable({ apis: ["Date"], now: Date.now() + 7_200_000 });
  const token = t.mock.fn(() => signed);
  const { client } = await startClientAndService(t, {}, { token });
  for (let i = 0; i < 2; i++) await client.item("FishCo");
  assert.equal(token.mock.callCount(), 1);
});

test("after a 401, a call renews its token once and retries with the same idempotency key", async (t) => {
  let count = 0;
  const faults = [invalidTokenFault, undefined, invalidTokenFault, invalidTokenFault];
  const { client, service } = await startClientAndService(
    t,
    { fault: () => faults.shift() },
    { token: () => `t${++count}` },
  );
  assert.equal((await client.order(sampleOrder, "a")).kind, "placed");
  await assert.rejects(client.order(sampleOrder, "b"), { code: "not-authorised", definite: true });
  assert.deepEqual(
    service.requests.map(({ key, authorization }) => `${key} ${authorization}`),
    ["a Bearer t1", "a Bearer t2", "b Bearer t2", "b Bearer t3"],
  );
});

test("if an order's reply is lost and token renewal then fails, the client reports that the order may have taken effect", async (t) => {
  const cause = new Error("signed out");
  const token = t.mock.fn(() => "t");
  token.mock.mockImplementationOnce(() => {
    throw cause;
  }, 1);
  const faults: Fault[] = [{ kind: "drop-after" }, invalidTokenFault];
  const { client } = await startClientAndService(t, { fault: () => faults.shift() }, { token });
  await assert.rejects(client.order(sampleOrder, "a"), {
    code: "not-authorised",
    definite: false,
    key: "a",
    cause,
  });
  assert.equal((await client.order(sampleOrder, "a")).facts.replayed, true);
});

test("a call fails if the token function hangs or returns no token, and closing the client ends the wait for a token", async (t) => {
  const results = [new Promise<string>(() => {}), "<h1>Sign in</h1>", new Promise<string>(() => {})];
  const { client, service } = await startClientAndService(
    t,
    {},
    { token: () => results.shift() ?? "", deadlineMs: 200 },
  );
  for (const message of [/before the deadline/, /must return a token/])
    await assert.rejects(client.order(sampleOrder), { code: "not-authorised", definite: true, message });
  const waiting = client.order(sampleOrder);
  client.close();
  await assert.rejects(waiting, { code: "closed", definite: true });
  assert.deepEqual(service.requests, []);
});
