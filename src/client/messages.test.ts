/** The messages of the client's failures are true, and safe to log. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import type { BazaarClient } from "./client.ts";
import { ClientFailure } from "./failure.ts";
import { startFakeHttp } from "./fake-http.test-support.ts";
import { FetchTransport } from "./fetch-transport.ts";
import { okAnswer, refusalAnswer, startScriptedClient } from "./scripted.test-support.ts";

const id = "5ec2e7".padEnd(32, "0");
const [ticket, token] = ["5ec2e7-ticket", "bzk_1_5ec2e7"];
const unavailable = refusalAnswer(503, "unavailable");
const dropped = { kind: "drop-before" } as const;

/** Returns a client whose deadline passes with its last step, however busy the machine is. */
async function clientUntil(...[t, steps]: Parameters<typeof startScriptedClient>): Promise<BazaarClient> {
  let seen: readonly unknown[] = [];
  const clock = (): number => Math.floor(seen.length / steps.length) * 60e9;
  const { client, requests } = await startScriptedClient(t, steps, { token, clock, random: () => 1 });
  seen = requests;
  return client;
}

test("a failure says how many attempts were answered, and how", async (t) => {
  const cases = [
    [
      [unavailable, unavailable, unavailable, unavailable, dropped, dropped],
      "no result in 6 attempts within 30000 ms; 4 answered, most recently with status 503 (unavailable); last attempt: socket hang up",
    ],
    [
      [dropped, { status: 502, body: "Bad gateway" }],
      "no result in 2 attempts within 30000 ms; 1 answered, most recently with status 502",
    ],
    [[dropped], "no answer in 1 attempt within 30000 ms; last attempt: socket hang up"],
  ] as const;
  for (const [steps, text] of cases)
    await assert.rejects((await clientUntil(t, steps)).confirmHold(id), {
      message: `POST /api/holds/<id>/confirm: ${text}`,
    });
});

test("no failure shows a hold's id, a ticket or a token, even if the reply repeats them", async (t) => {
  const echo = `${id} ${ticket} ${token}`;
  const steps = [
    dropped,
    unavailable,
    refusalAnswer(405, "method-not-allowed", { message: `Not at "/holds/${id}".` }),
    ...[200, 302, 400, 401, 404, 500, 503].flatMap((status) =>
      [echo, `{"data":{"id":"${id}`, { error: { reason: echo } }].map((body) => ({ status, body })),
    ),
  ];
  for (const step of steps) {
    const client = await clientUntil(t, [step]);
    for (const call of [
      () => client.holdById(id),
      () => client.extendHold(id, 60),
      () => client.releaseHold(id),
      () => client.settlePayment(id, { reference: "pi_1", totalMinor: 1, version: 1 }),
      () => client.waitingListEntry(id),
      () => client.leaveWaitingList(id),
      () => client.holds({ customer: echo }),
      () => client.queue("Drop", { ticket }),
    ])
      await assert.rejects(call, (failure) => {
        assert.doesNotMatch(inspect(failure), /5ec2e7/);
        return failure instanceof ClientFailure;
      });
  }
});

test("a token that is no valid header is not quoted", async (t) => {
  const server = await startFakeHttp(
    () => unavailable,
    () => undefined,
  );
  t.after(() => server.close());
  const headers = { authorization: `Bearer ${token}\nsecond line` };
  const outcome = await new FetchTransport(new URL(server.url)).send(
    { method: "GET", path: "/", headers, body: undefined },
    { silenceMs: 1_000, wholeMs: 1_000 },
  );
  assert.equal(
    outcome.kind === "lost" && outcome.cause.message,
    "the header authorization contains a line break or NUL",
  );
});

test("a hold always has a version, and a new or rotated webhook a secret", async (t) => {
  const hold = { id, status: "active", lines: [], totalMinor: 1, currency: "EUR", at: "", expiresAt: "" };
  const webhook = { id: 1, url: "https://shop.example", status: "active", delivered: 0 };
  const { client } = await startScriptedClient(
    t,
    [{ ...hold, version: 1 }, { ...webhook, secret: "whsec_1" }, webhook].map(okAnswer),
  );
  const [found, added] = [await client.holdById(id), await client.addWebhook(webhook.url)];
  assert(found.kind === "found" && added.kind === "changed");
  assert.equal(found.hold.version satisfies number, 1);
  assert.equal(added.webhook.secret satisfies string, "whsec_1");
  await assert.rejects(client.rotateWebhook(1), { code: "bad-reply" });
});
