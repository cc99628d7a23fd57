/** Tries idempotency keys (docs/build/api.md) on drawn histories of a hold. Each repeated reply is compared with the current hold, or else with the first reply. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { encodeCommand } from "../../../app/schema.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import {
  startWorld,
  type World,
  withIdempotencyKey,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";

interface Request {
  readonly method: string;
  readonly path: string;
  readonly body: object;
}

const endedHoldTicks = 1_000;

const someOf = (fields: Record<string, fc.Arbitrary<unknown>>) => fc.record(fields, { requiredKeys: [] });
const request = (method: string, path: string, body: fc.Arbitrary<object>) =>
  body.map((drawn): Request => ({ method, path, body: drawn }));
const metadata = fc.constantFrom({ to: "Leeds" }, { to: "York" }, { gift: "yes" });
const reference = fc.constantFrom("basket", "card", "transfer");
const line = fc.record({ name: fc.constantFrom("FishCo", "BoarCo"), quantity: fc.constantFrom(1, 2, 900) });
const payment = fc
  .tuple(someOf({ reference, metadata }), fc.constantFrom({}, {}, { version: 2 }, { totalMinor: 1 }))
  .map(([texts, expected]) => ({ ...texts, ...expected }));

const creation = request(
  "POST",
  "/holds",
  someOf({ reference, metadata }).map((texts) => ({
    name: "FishCo",
    quantity: 1,
    customer: "Ada",
    ...texts,
  })),
);
const change = request(
  "PATCH",
  "/holds/:id",
  fc.oneof(
    fc.record({ expiresIn: fc.constantFrom(1, 700) }),
    fc.record({ metadata: fc.oneof(metadata, fc.constant({ to: null })) }),
    fc.record({ lines: fc.tuple(line) }),
  ),
);
const callback = request(
  "POST",
  "/holds/:id/confirm",
  payment.map((body) => ({ ...body, ifExpired: "retake" })),
);
const itemEdit = request(
  "PATCH",
  "/stocks/FishCo",
  fc.constantFrom(
    { retired: true },
    { availableUntil: "2020-01-01T00:00:00Z" },
    { priceMinor: 7 },
    { name: "CodCo" },
  ),
);
const erasure = request("POST", "/customers/forget", fc.constant({ customer: "Ada", force: true }));
/** A number advances the clock by that many seconds. An ended hold leaves memory after `endedHoldTicks`. */
const [expiry, eviction] = [fc.constant(702), fc.constant(702 + endedHoldTicks)];
const end = fc.oneof(
  expiry,
  request("DELETE", "/holds/:id", fc.constant({})),
  request("POST", "/holds/:id/confirm", payment),
);

const steps = (maxLength: number, ...kinds: fc.Arbitrary<Request | number>[]) =>
  fc.array(fc.oneof(...kinds), { maxLength });
const histories = fc
  .tuple(
    creation,
    steps(4, change, change, change, fc.oneof(callback, itemEdit, erasure)),
    end,
    steps(2, itemEdit),
    steps(5, callback, callback, eviction, fc.oneof(change, end, erasure)),
  )
  .map((phases) => phases.flat());

async function send(world: World, { method, path, body }: Request, key: string) {
  const headers = { "content-type": "application/json", ...withIdempotencyKey(key) };
  return (await world.get(path, { method, headers, body: JSON.stringify(body) })).body;
}

const without = (reply: unknown, fields: readonly string[]): unknown =>
  JSON.parse(JSON.stringify(reply, (name, value) => (fields.includes(name) ? undefined : value)));

async function repeatAfterEachStep(world: World, history: readonly (Request | number)[]): Promise<void> {
  const sent: { repeat: () => Promise<unknown>; expected: unknown; mayDiffer: string[] }[] = [];
  // After its first erasure, the hold belongs to no customer, so another erasure changes nothing.
  const erasedAt = history.findIndex((step) => typeof step === "object" && step.path === "/customers/forget");
  let id: string | undefined;
  for (const [n, step] of history.entries()) {
    if (typeof step === "number") world.market.submit(Array(step).fill(encodeCommand({ kind: "tick" })));
    else {
      const repeat = () => send(world, { ...step, path: step.path.replace(":id", `${id}`) }, `key-${n}`);
      const first = await repeat();
      assert.ok(first.data || [404, 409].includes(Number(first.error?.code)), JSON.stringify(first));
      id ??= first.data.id;
      for (const earlier of first.data && n === erasedAt ? sent : []) {
        earlier.expected = without(earlier.expected, ["customer", "reference", "holdReference", "metadata"]);
        // These optional fields are shown only while an order has details, such as metadata.
        // A payment's callback shows the current order, whose revision the erasure raises.
        earlier.mayDiffer = ["grandTotalMinor", "refundedMinor", "revision"];
      }
      // A doubt is not stored under its key, and only `ifExpired` finds a hold that has left memory.
      const isDecidedAnew = first.error?.reason === "payment-in-doubt" && !("ifExpired" in step.body);
      if (isDecidedAnew) assert.deepEqual(await repeat(), first);
      else if (step.path.startsWith("/holds")) sent.push({ repeat, expected: first, mayDiffer: [] });
    }
    const current = (await world.get(`/holds/${id}`)).body;
    for (const { repeat, expected, mayDiffer } of sent)
      if ((expected as { data?: { expiresAt?: string } }).data?.expiresAt)
        assert.deepEqual(await repeat(), current);
      else assert.deepEqual(without(await repeat(), mayDiffer), without(expected, mayDiffer));
  }
}

test("a repeated request shows its hold as it is now, and any other first reply without what was erased", async () => {
  const property = fc.property(histories, async (history) => {
    const world = await startWorld();
    world.market.overrideRules({ endedHoldTicks });
    try {
      await repeatAfterEachStep(world, history);
    } finally {
      await world.close();
    }
  });
  await fc.assert(property, { numRuns: byDepth(15, 30, 1_000) });
});
