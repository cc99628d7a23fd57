/** Random commands that add and edit items. */

import * as fc from "fast-check";
import { at } from "../../../src/app/fixture.test-support.ts";
import type { CommandOf } from "../../../src/app/schema.ts";
import type { items } from "../../../src/features/items/feature.ts";
import { itemId } from "../../../src/lib/units.ts";
import type { ItemDefinition } from "../../../src/market/definition/definition.ts";
import type { ComponentsRequest, ProductRequest } from "../../../src/market/items/item-links.ts";
import type { ItemReference } from "../../../src/market/items/item-reference.ts";
import type { TermsChange } from "../../../src/market/items/item-terms.ts";
import { type CommandGenerator, requestId } from "../generator.test-support.ts";

const itemNames = fc.constantFrom("Lamp", "lamp", "ROPE", "Äpfel", "Unknown", "New");
export const skus: fc.Arbitrary<string> = fc.constantFrom("0042", "7");
export const itemReference: fc.Arbitrary<ItemReference> = fc.oneof(
  itemNames.map((name) => ({ kind: "name", name }) as const),
  fc.integer({ min: 1, max: 5 }).map((id) => ({ kind: "id", id: itemId(id) }) as const),
  skus.map((sku) => ({ kind: "sku", sku }) as const),
);
export const locationNames: fc.Arbitrary<string> = fc.constantFrom(
  "default",
  "north",
  "North",
  "south",
  "damaged",
);
export const productNames: fc.Arbitrary<string> = fc.constantFrom("Air", "air", "Boot");
export const productRequest: fc.Arbitrary<ProductRequest> = fc.record(
  {
    name: productNames,
    options: fc.constant([{ name: "size", value: "42" }]),
    terms: fc.constant({ maxPerCustomer: 20 }),
  },
  { requiredKeys: ["name"], noNullPrototype: true },
);
export const bundleComponents: fc.Arbitrary<ComponentsRequest> = fc.array(
  fc.record({ item: itemReference, units: fc.integer({ min: 1, max: 3 }) }, { noNullPrototype: true }),
  { maxLength: 2 },
);
const plainItem: fc.Arbitrary<ItemDefinition> = fc
  .tuple(itemNames, fc.integer({ min: 0, max: 120 }), fc.option(skus))
  .map(([name, quantity, sku]): ItemDefinition => {
    const item = { name, priceMinor: 70, quantity };
    return sku === null ? item : { ...item, sku };
  });
const stocksAtNorth = fc.integer({ min: 0, max: 30 }).map((quantity) => [{ location: "north", quantity }]);
export const newItem: fc.Arbitrary<ItemDefinition> = fc.oneof(
  plainItem,
  fc
    .tuple(
      plainItem,
      fc.record(
        { product: productRequest, uses: bundleComponents, stocks: stocksAtNorth },
        { requiredKeys: [], noNullPrototype: true },
      ),
    )
    .map(([item, more]): ItemDefinition => {
      const hasNoStock = (more.uses?.length ?? 0) > 0 && more.stocks === undefined && item.quantity % 2 === 0;
      return { ...item, ...more, ...(hasNoStock && { hasNoStock, quantity: 0 }) };
    }),
);
const addItemCommand: fc.Arbitrary<CommandOf<"add-item">> = fc
  .tuple(requestId, newItem)
  .map(([id, item]) => ({ kind: "add-item", id, item }));

const changeItemCommand: fc.Arbitrary<CommandOf<"change-item">> = fc.record(
  {
    kind: fc.constant("change-item" as const),
    id: requestId,
    item: itemReference,
    priceMinor: fc.integer({ min: 0, max: 600 }),
    delta: fc.integer({ min: -60, max: 60 }),
    title: fc.constantFrom("A lamp", "Light"),
    topic: fc.constantFrom("Home", "Away"),
    sku: skus,
  },
  { requiredKeys: ["kind", "id", "item"], noNullPrototype: true },
);
const nullable = <T>(values: fc.Arbitrary<T>): fc.Arbitrary<T | null> => fc.option(values, { freq: 3 });
export const termsChange: fc.Arbitrary<TermsChange> = fc.record(
  {
    hidden: fc.constantFrom(true as const, null, null, null),
    requiresShipping: fc.constantFrom(true, true, null),
    coversBundles: fc.constantFrom(true, true, null),
    retired: fc.constantFrom(true as const, null, null, null),
    maxPerOrder: nullable(fc.integer({ min: 1, max: 30 })),
    maxPerCustomer: nullable(fc.integer({ min: 1, max: 30 })),
    availableFrom: nullable(fc.constantFrom(at, at + 1)),
    availableUntil: nullable(fc.constantFrom(at, at + 1)),
    unit: nullable(fc.constantFrom("g", "bottle")),
  },
  { requiredKeys: [], noNullPrototype: true },
);
const editItemCommand: fc.Arbitrary<CommandOf<"edit-item">> = fc.oneof(
  fc.record(
    {
      kind: fc.constant("edit-item" as const),
      id: requestId,
      item: itemReference,
      priceMinor: fc.integer({ min: 0, max: 600 }),
      delta: fc.integer({ min: -60, max: 60 }),
      texts: fc.record(
        { name: itemNames, title: fc.constant("A lamp"), sku: skus },
        { requiredKeys: [], noNullPrototype: true },
      ),
      terms: termsChange,
    },
    { requiredKeys: ["kind", "id", "item"], noNullPrototype: true },
  ),
  fc.record(
    {
      kind: fc.constant("edit-item" as const),
      id: requestId,
      item: itemReference,
      delta: fc.integer({ min: -10, max: 30 }),
      location: locationNames,
      product: nullable(productRequest),
      uses: bundleComponents,
    },
    { requiredKeys: ["kind", "id", "item"], noNullPrototype: true },
  ),
  fc
    .tuple(requestId, itemReference, fc.constantFrom("41", "44"))
    .map(([id, item, value]): CommandOf<"edit-item"> => {
      return { kind: "edit-item", id, item, options: [{ name: "size", value }] };
    }),
  fc
    .tuple(requestId, itemReference, fc.integer({ min: 0, max: 60 }), fc.constantFrom(0, 10, 50))
    .map(([id, item, onHand, expected]): CommandOf<"edit-item"> => {
      return { kind: "edit-item", id, item, count: { onHand, expected } };
    }),
);

export const generator: CommandGenerator<typeof items> = {
  "add-item": { weight: 3, arbitrary: addItemCommand },
  "change-item": { weight: 3, arbitrary: changeItemCommand },
  "edit-item": { weight: 9, arbitrary: editItemCommand },
  "skip-items": {
    weight: 1,
    arbitrary: fc.integer({ min: 1, max: 6 }).map((through) => ({ kind: "skip-items", through })),
  },
};
