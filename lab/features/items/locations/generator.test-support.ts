/** Random additions of locations, and transfers between them. */
import * as fc from "fast-check";
import type { locations } from "../../../../src/features/items/locations.ts";
import { type CommandGenerator, requestId } from "../../generator.test-support.ts";
import { itemReference, locationNames } from "../generator.test-support.ts";

const addLocationCommand = fc
  .tuple(requestId, locationNames)
  .map(([id, name]) => ({ kind: "add-location", id, name, sells: name !== "damaged" }) as const);

const transferLine = fc.record(
  { item: itemReference, quantity: fc.integer({ min: 1, max: 12 }) },
  { noNullPrototype: true },
);

const transferCommand = fc
  .tuple(
    requestId,
    fc.oneof(fc.constant("default"), locationNames),
    locationNames,
    fc.array(transferLine, { minLength: 1, maxLength: 2 }),
  )
  .filter(([, from, to]) => from.toLowerCase() !== to.toLowerCase())
  .map(([id, from, to, lines]) => ({ kind: "transfer", id, from, to, lines }) as const);

export const generator: CommandGenerator<typeof locations> = {
  "add-location": { weight: 4, arbitrary: addLocationCommand },
  transfer: { weight: 6, arbitrary: transferCommand },
};
