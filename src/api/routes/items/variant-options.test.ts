/** The law: a request is refused exactly if it would leave two variants of a product with the same options. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { postImport } from "../imports/import.test-support.ts";

/** The spellings in each group mean the same. */
const optionGroups = [
  [{ size: "M" }, { Size: "m" }],
  [{ size: "L" }],
  [
    { size: "M", color: "red" },
    { color: "Red", size: "M" },
  ],
];

test("drawn additions and edits never give two variants the same options", async (t) => {
  const { send } = await shopFor(t);
  const random = seededRandom(testSeed);
  const draw = <T>(all: readonly T[]): T => all[integerBetween(random, 0, all.length - 1)] as T;
  const variants = new Map<string, { product: string; group: object[] | undefined }>();
  const outcomes = new Set<string>();
  for (let step = 0; step < 200; step++) {
    const name = draw(["A", "B", "C", "D", "E", "F", "G"]);
    const before = variants.get(name);
    const edited = before ? draw(["product", "options", "both"]) : "both";
    const product = before && edited === "options" ? before.product : draw(["Tee", "Cap"]);
    const group = edited === "product" ? before?.group : draw([...optionGroups, undefined]);
    const body = {
      ...(edited !== "options" && { product }),
      ...(edited !== "product" && { options: group ? draw(group) : {} }),
    };
    const { error } = await (before
      ? send(`PATCH /stocks/${name}`, body)
      : send("POST /stocks", { name, priceMinor: 1, quantity: 1, ...body }));
    const [twin] =
      [...variants].find(
        ([other, is]) => other !== name && group && is.product === product && is.group === group,
      ) ?? [];
    assert.deepEqual([error?.reason, error?.other], [twin && "options-taken", twin], `step ${step}`);
    if (!error) variants.set(name, { product, group });
    outcomes.add(`${edited} ${error?.reason}`);
  }
  assert.equal(outcomes.size, 6);
});

test("an import can swap two variants' options, but cannot make them equal", async (t) => {
  const { world, add, ok } = await shopFor(t);
  for (const size of ["S", "M"]) await add(`Tee ${size}`, { quantity: 1, product: "Tee", options: { size } });
  const exported = await (await fetch(`${world.url}/stocks?format=csv`)).text();
  const sizes = async () =>
    (await ok("GET /stocks?product=Tee")).map((item: { options: { size: string } }) => item.options.size);
  const equal = exported.replace("size=S", "size=M");
  const preview = JSON.stringify((await postImport(world, equal, "?dryRun=true")).body.data);
  assert.match(preview, /"problem":".{1,40}Tee S.. would have the same options as the variant ..Tee M/);
  assert.equal((await postImport(world, equal)).body.error?.reason, "options-taken");
  assert.deepEqual(await sizes(), ["S", "M"]);
  await postImport(
    world,
    exported.replace(/size=[SM]/g, (pair) => (pair === "size=S" ? "size=M" : "size=S")),
  );
  assert.deepEqual(await sizes(), ["M", "S"]);
});
