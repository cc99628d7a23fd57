/** Tests that an import that names its preview applies exactly what the preview showed, or nothing. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startWorldForTest } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { allItems, importSuccessfully, postImport } from "./import.test-support.ts";

/** Each case has a job, its file, what happens after the preview, and the resulting price and free stock. */
const cases = [
  ["job=count", "sku,counted\nM,25", "delivery", "refused 5 76"],
  ["job=count", "sku,counted\nM,25", "order", "imported 5 23"],
  ["job=count", "sku,counted\nM,25", "price", "imported 7 25"],
  ["job=count", "sku,counted\nM,26", "delivery", "refused 5 76"],
  ["job=edit", "sku,price\nM,6", "price", "refused 7 26"],
  ["job=edit", "sku,price\nM,5", "price", "refused 7 26"],
  ["job=edit", "sku,price\nM,6", "delivery", "imported 6 76"],
  ["job=edit", "sku,price\nM,6", "order", "imported 6 24"],
  ["job=receive&delivery=B", "sku,quantity\nM,3", "delivery", "imported 5 79"],
  ["job=receive&delivery=B", "sku,quantity\nM,3", "order", "imported 5 27"],
] as const;

for (const [job, file, event, expected] of cases)
  test(`${job} of ${JSON.stringify(file)}, with a colleague's ${event} after the preview: ${expected}`, async (t) => {
    const world = await startWorldForTest(t);
    await importSuccessfully(world, "name,sku,price,quantity,requires shipping\nMug,M,5,26,yes");
    const { body } = await postImport(world, file, `?${job}&dryRun=true`);
    const { previewId } = body.data as unknown as { previewId: string };
    if (event === "price") await importSuccessfully(world, "sku,price\nM,7");
    else if (event === "delivery")
      await importSuccessfully(world, "sku,quantity\nM,50", "?job=receive&delivery=A");
    else await world.post("/orders", { lines: [{ name: "Mug", quantity: 2 }] });

    const outcome = async (id: string): Promise<[string, string | undefined]> => {
      const { error } = (await postImport(world, file, `?${job}&preview=${id}`)).body;
      const [problem] = Reflect.get(error ?? {}, "problems") ?? [];
      assert.equal(problem?.code, error && "outdated-preview");
      const mug = (await allItems(world)).find(({ sku }) => sku === "M");
      return [`${error ? "refused" : "imported"} ${mug?.price} ${mug?.quantity}`, problem?.facts.previewId];
    };
    const [first, newId] = await outcome(previewId);
    assert.equal(first, expected);
    // The refusal's preview is accepted. After a success, a repeated request changes nothing more.
    const [second] = await outcome(newId ?? previewId);
    assert.match(second, newId ? /^imported/ : new RegExp(`^${first}$`));
  });

for (const [job, heading, change] of [
  ["edit", "price", "sku,price\nC,7"],
  ["count", "counted", "sku,quantity\nC,7"],
] as const)
  test(`${job}: a refused preview names the rows that a colleague has changed, and none that was only ordered`, async (t) => {
    const world = await startWorldForTest(t);
    await importSuccessfully(
      world,
      "name,sku,price,quantity,requires shipping\nMug,M,5,26,yes\nCup,C,5,26,yes",
    );
    const file = `sku,${heading}\nM,9\nC,9`;
    const { body } = await postImport(world, file, `?job=${job}&dryRun=true`);
    await world.post("/orders", { lines: [{ name: "Mug", quantity: 2 }] });
    await importSuccessfully(world, change, `?job=${job}`);
    const query = `?job=${job}&preview=${Reflect.get(body.data, "previewId")}`;
    const { error } = (await postImport(world, file, query)).body;
    assert.match(error?.message ?? "", /these items have changed: "Cup" in line 3\./);
    assert.deepEqual(Reflect.get(error ?? {}, "problems")[0].facts.lines, ["3"]);
  });

test("a preview that no dry run has returned is outdated", async (t) => {
  const world = await startWorldForTest(t);
  for (const id of ["x", "0123456789abcdef-5", "0123456789abcdefffffffffffffffffff"])
    assert.partialDeepStrictEqual(
      (await postImport(world, "name,price\nMug,5", `?preview=${id}`)).body.error,
      {
        problems: [{ code: "outdated-preview" }],
      },
    );
});

test("a count is refused if a parcel has left since its preview, although the books now have the counted units", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,sku,price,quantity,requires shipping\nMug,M,5,7,yes");
  await world.post("/orders", { lines: [{ name: "Mug", quantity: 1 }] });
  const { body } = await postImport(world, "sku,counted\nM,6", "?job=count&dryRun=true");
  assert.equal((await world.post("/orders/0/fulfillments", {})).body.error, undefined);
  const query = `?job=count&preview=${Reflect.get(body.data, "previewId")}`;
  assert.match(
    (await postImport(world, "sku,counted\nM,6", query)).body.error?.message ?? "",
    /changed: "Mug"/,
  );
});
