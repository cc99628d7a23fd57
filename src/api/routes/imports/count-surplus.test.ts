/** The law: a count that names no location leaves at most the units that it counted, or else is refused. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startWorldForTest } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import {
  exportItemsText,
  importErrorMessage,
  importSuccessfully,
  importWarnings,
  setStockQuery,
} from "./import.test-support.ts";

test("a count without a location is refused exactly if units elsewhere would be added to it", async (t) => {
  const world = await startWorldForTest(t);
  for (const here of [1, 10])
    for (const north of [0, 5])
      for (const counted of [0, 10, 15]) {
        const name = `Bag-${here}-${north}-${counted}`;
        const total = async () => (await world.get(`/stocks/${name}`)).body.data.quantity;
        await importSuccessfully(world, `name,price,quantity,quantity @ north\n${name},1,${here},${north}`);
        const file = `name,counted\n${name},${counted}`;
        assert.match(
          await importErrorMessage(world, file, setStockQuery),
          north > 0 ? /stocked at "default", "north".* --location NAME/ : /^none$/,
        );
        assert.equal(await total(), north > 0 ? here + north : counted);
        await importSuccessfully(world, file, `${setStockQuery}&location=default`);
        assert.equal(await total(), counted + north);
      }
});

test("a count that is typed into an export does not silently keep held or delivered units on top", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,price,quantity\nBag,1,77");
  await world.post("/holds", { name: "Bag", quantity: 3 });
  const file = await exportItemsText(world);
  await importSuccessfully(world, file, setStockQuery);
  assert.match(
    await importErrorMessage(world, file.replace(",1,74,", ",1,77,"), setStockQuery),
    /80 units where the file has 77/,
  );
  await importSuccessfully(world, "name,received\nBag,12", "?delivery=A");
  assert.match(await importErrorMessage(world, file, setStockQuery), /86 units where the file has 74/);
  assert.equal(await importWarnings(world, file), "");
});
