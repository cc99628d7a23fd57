import assert from "node:assert/strict";
import { test } from "node:test";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import { importErrorMessage, importSuccessfully } from "./import.test-support.ts";

test("a delivery's prices show its decimal mark, but dates and contradicting prices do not", async (t) => {
  const { world, add, quantities } = await shopFor(t);
  await add("Mug", { sku: "M", quantity: 0 });
  await importSuccessfully(world, "SKU;Qty;Unit Price\nM;1,200;4.10", "?delivery=A");
  await importSuccessfully(world, "SKU;Qty;Unit Cost\nM;1.200;4,10", "?delivery=B&answer=delivery=new");
  for (const file of ["SKU;Qty;Date\nM;1.000;4.10", "SKU;Qty;Price;Cost\nM;1,200;4.10;3,10"])
    assert.match(await importErrorMessage(world, file, "?delivery=C"), /do not show which/);
  assert.deepEqual(await quantities("Mug"), [2_400]);
});
