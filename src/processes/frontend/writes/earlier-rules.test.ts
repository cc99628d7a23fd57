/** Tests idempotency keys whose replies were stored under an earlier version of the market's rules. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { keysUnderRulesV1 } from "../../../api/http/writes/idempotency-keys.ts";
import { type Command, encodeCommand } from "../../../app/schema.ts";
import {
  startWorldForTest,
  statusAndReason,
  until,
  withIdempotencyKey,
} from "../test-support/fake-world.test-support.ts";

const fishOrder = { name: "FishCo", quantity: 1 };

test("a request first made under rules version 1 still gets its original reply when it is retried after a rules upgrade", async (t) => {
  const world = await startWorldForTest(t, { replayedRules: 1 });
  const { market, replicas } = world;
  const store = (command: Command) => market.submit([encodeCommand(command)]);
  const idOf = (text: string) =>
    ({ kind: "key", key: keysUnderRulesV1({ text, quoted: false }, "single", 0)[0] }) as const;
  // Rules version 1 stores these item names as they are, while later versions normalise them. A retry under the later
  // rules must still be recognised as the same request.
  const items = ["Two  spaces ", "Un\u200bseen"].map((name) => ({ name, priceMinor: 1, quantity: 1 }));
  for (const [i, item] of items.entries()) store({ kind: "add-item", id: idOf(`item-${i}`), item });
  for (const [key, name, quantity] of [
    ["one", "fishco", 1],
    ['"quoted"', "FishCo", 1],
    ["many/0", "FishCo", 1],
    ["many/1", "FishCo", 2],
  ] as const)
    store({
      kind: "place",
      id: idOf(key),
      side: "buy",
      shape: "single",
      lines: [{ item: { kind: "name", name }, quantity }],
    });
  const send = async () => [
    await world.post("/orders", { ...fishOrder, name: "fishco" }, withIdempotencyKey("one")),
    await world.post("/orders", fishOrder, withIdempotencyKey('"quoted"')),
    await world.post(
      "/orders/batch",
      { orders: [fishOrder, { ...fishOrder, quantity: 2 }] },
      withIdempotencyKey("many"),
    ),
  ];
  market.adoptLatestRules();
  replicas[0]?.lead(2, 1, true);
  await until(
    "the rules are known",
    () => world.events.filter(({ kind }) => kind === "leader-seen").length > 1,
  );
  const retries = await send();
  for (const { headers } of retries) assert.equal(headers.get("idempotent-replayed"), "true");
  assert.partialDeepStrictEqual(
    retries.slice(0, 2).map(({ body }) => body.data),
    [
      { number: 0, name: "fishco" },
      { number: 1, name: "FishCo" },
    ],
  );
  assert.deepEqual(
    (await world.post("/orders", fishOrder, withIdempotencyKey("quoted"))).body,
    retries[1]?.body,
  );
  assert.equal(
    (await world.post("/orders", { ...fishOrder, quantity: 9 }, withIdempotencyKey("one"))).status,
    422,
  );
  assert.equal(market.orders.length, 4);
  for (const [i, item] of items.entries()) {
    const again = await world.post("/stocks", item, withIdempotencyKey(`item-${i}`));
    assert.deepEqual([again.status, again.body.data?.name], [200, item.name]);
    // Without its idempotency key, the same request is new, and the latest rules apply: the first name is normalised,
    // and the second is refused.
    assert.deepEqual(
      statusAndReason(await world.post("/stocks", item)),
      i === 0 ? [200, undefined] : [400, "malformed"],
    );
  }
});
