import assert from "node:assert/strict";
import { test } from "node:test";
import { integerBetween, seededRandom } from "../random.ts";
import { fromColumns, toColumns } from "./columnar.ts";

const sent = (records: readonly object[]) => [...fromColumns(structuredClone(toColumns(records)))];

test("records arrive unchanged and in order, whichever fields they have", () => {
  const random = seededRandom(1);
  const values = [0, -0, -1, 2 ** 53 - 1, "", "Käse", false, null, [], { nested: [1] }, Uint8Array.of(7)];
  const anyField = () => [
    `field${integerBetween(random, 1, 6)}`,
    values[integerBetween(random, 0, values.length - 1)],
  ];
  for (let count = 0; count < 100; count++) {
    const records = Array.from({ length: count }, () =>
      Object.fromEntries(Array.from({ length: integerBetween(random, 0, 6) }, anyField)),
    );
    assert.deepEqual(sent(records), records);
  }
});

test("a field that is undefined arrives as absent", () => {
  assert.deepEqual(sent([{ id: 1, sku: undefined }]), [{ id: 1 }]);
});
