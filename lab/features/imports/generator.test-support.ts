/** Generates random commands that stage, commit and apply one spreadsheet import, for property tests. */

import * as fc from "fast-check";
import type { CommandOf } from "../../../src/app/schema.ts";
import type { imports } from "../../../src/features/imports/feature.ts";
import type { ImportRow } from "../../../src/features/imports/import-rows.ts";
import { importRow } from "../../../src/features/imports/import-rows.ts";
import { digestOfOverwritten } from "../../../src/features/imports/overwritten-values.ts";
import { ByteWriter } from "../../../src/lib/bytes.ts";
import { itemId } from "../../../src/lib/units.ts";
import type { RequestId } from "../../../src/market/values/request-id.ts";
import { type CommandGenerator, requestId } from "../generator.test-support.ts";
import {
  bundleComponents,
  locationNames,
  newItem,
  productRequest,
  skus,
} from "../items/generator.test-support.ts";

const importSourceArbitrary = fc
  .constantFrom("a", "b", "c")
  .map((variant) => ({ system: "shop", handle: "tee", variant }));

/** The test market's items 1 and 2 start with these prices. */
const plannedPrices = fc.constantFrom(500, 150);

const someImportRow: fc.Arbitrary<ImportRow> = fc.oneof(
  fc
    .tuple(newItem, importSourceArbitrary)
    .map(([item, source]): ImportRow => ({ kind: "add-item", item, source })),
  fc.tuple(fc.integer({ min: 1, max: 12 }), importSourceArbitrary).map(
    ([moved, source]): ImportRow => ({
      kind: "edit-item",
      item: { kind: "id", id: itemId(1) },
      delta: 0,
      supplied: 10,
      stocks: [{ location: "north", delta: 10, supplied: 0 }],
      source,
      moved,
    }),
  ),
  newItem.map((item): ImportRow => ({ kind: "add-item", item })),
  fc
    .tuple(fc.integer({ min: 1, max: 4 }), fc.integer({ min: -5, max: 5 }), fc.option(skus))
    .map(([id, delta, sku]): ImportRow => {
      const item = { kind: "id", id: itemId(id) } as const;
      // The test market starts with 10 units of item 1, and 50 units of item 2.
      const supplied = [10, 50][id - 1] ?? 0;
      return { kind: "edit-item", item, delta, supplied, ...(sku !== null && { texts: { sku } }) };
    }),
  // The row is accepted only while the item has the price that it was planned from.
  fc
    .tuple(fc.integer({ min: 1, max: 2 }), plannedPrices, plannedPrices)
    .map(([id, before, priceMinor]): ImportRow => {
      const overwrites = digestOfOverwritten({ priceMinor: before }, { priceMinor }) ?? 0;
      return { kind: "edit-item", item: { kind: "id", id: itemId(id) }, priceMinor, overwrites };
    }),
  locationNames.map((name): ImportRow => ({ kind: "add-location", name, sells: name !== "damaged" })),
  fc
    .tuple(
      fc.integer({ min: 1, max: 4 }),
      fc.record(
        {
          product: productRequest,
          uses: bundleComponents,
          stocks: fc.integer({ min: -3, max: 9 }).map((delta) => [{ location: "north", delta, supplied: 0 }]),
        },
        { requiredKeys: [], noNullPrototype: true },
      ),
    )
    .map(([id, edit]): ImportRow => ({ kind: "edit-item", item: { kind: "id", id: itemId(id) }, ...edit })),
);

/** Builds the `stage-import` command that uploads `rows` as part number `part` of the test import. */
export function stageImportCommand(
  id: RequestId,
  part: number,
  rows: readonly ImportRow[],
): CommandOf<"stage-import"> {
  const writer = new ByteWriter(256);
  for (const row of rows) importRow.write(writer, row);
  return { kind: "stage-import", id, import: [1, 2, 3, 4], part, rows: writer.finish() };
}

const dryRunFields = fc.constantFrom({}, {}, {}, { isDryRun: true } as const);
const stageCommand: fc.Arbitrary<CommandOf<"stage-import">> = fc
  .tuple(
    requestId,
    fc.integer({ min: 0, max: 1 }),
    fc.array(someImportRow, { minLength: 1, maxLength: 2 }),
    dryRunFields,
  )
  .map(([id, part, rows, mode]) => ({ ...stageImportCommand(id, part, rows), ...mode }));
const deliveryFields = fc.constantFrom(
  {},
  {},
  ...["DN 1", "dn 1"].map(
    (name) =>
      ({ delivery: { foldedName: name.toLowerCase(), name, contents: [5, 6, 7, 8], units: 3 } }) as const,
  ),
);
const commitCommand: fc.Arbitrary<CommandOf<"commit-import">> = fc
  .tuple(requestId, fc.integer({ min: 1, max: 2 }), dryRunFields, deliveryFields)
  .map(([id, parts, mode, named]) => ({
    kind: "commit-import",
    id,
    import: [1, 2, 3, 4],
    parts,
    ...mode,
    ...named,
  }));

export const generator: CommandGenerator<typeof imports> = {
  "stage-import": { weight: 3, arbitrary: stageCommand },
  "commit-import": { weight: 3, arbitrary: commitCommand },
  "apply-import": { weight: 3, arbitrary: fc.constant({ kind: "apply-import" }) },
};
