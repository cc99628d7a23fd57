/** The law of patches: the feed grows exactly when a patch of metadata changes what a reader sees, or has a note. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

const purchase = { name: "Mug", quantity: 1, customer: "ann" };
const patch = fc.record(
  {
    metadata: fc.dictionary(fc.constantFrom("a", "b"), fc.constantFrom("1", "", null), { maxKeys: 2 }),
    note: fc.constant("called"),
  },
  { requiredKeys: ["metadata"] },
);

for (const list of ["orders", "holds"])
  test(`patches of ${list} cause the right events, and their repeats none`, async (t) => {
    const { ok, add } = await shopFor(t);
    await add("Mug", { quantity: 9 });
    const { id, number = id } = await ok(`POST /${list}`, purchase);
    const countChanges = async (): Promise<number> => (await ok("GET /changes?after=0&limit=1000")).length;
    const patches = (await fc.sample(patch, { seed: 1, numRuns: 30 })).map(({ note, ...body }, i) =>
      list === "orders" && i % 3 === 0 ? { ...body, note } : body,
    );
    const send = (i: number) =>
      ok(`PATCH /${list}/${number}`, patches[i], { "idempotency-key": `patch-${i}` });
    const replies: { readonly metadata?: Record<string, string> }[] = [];
    let expected = await countChanges();
    for (const [i, body] of patches.entries()) {
      replies.push(await send(i));
      const isChanged = !isDeepStrictEqual(replies[i]?.metadata, replies[i - 1]?.metadata);
      if (isChanged || Reflect.get(body, "note")) expected++;
      assert.equal(await countChanges(), expected, `patch ${i}`);
      for (const [key, value] of Object.entries(body.metadata))
        assert.equal(replies[i]?.metadata?.[key] ?? null, value);
    }
    // A hold's stored reply has no personal data, so its repeat shows the current metadata.
    for (const [i, reply] of replies.entries())
      assert.deepEqual(await send(i), list === "holds" ? replies.at(-1) : reply, `repeat ${i}`);
    assert.equal(await countChanges(), expected);
  });

test("redundant patches neither count towards an order's limit of changes, nor are refused at it", async (t) => {
  const { ok, add, refused } = await shopFor(t);
  await add("Mug", { quantity: 9 });
  await ok("POST /orders", purchase);
  for (let i = 0; i < 200; i++) await ok("PATCH /orders/0", { metadata: { invoice: `${i >> 1}` } });
  await refused("too-many-changes", "PATCH /orders/0", { metadata: { invoice: "other" } });
});
