/**
 * Generates random commands that change a product's name and terms of sale (limits and sale dates), for property tests.
 */
import * as fc from "fast-check";
import type { products } from "../../../../src/features/items/products.ts";
import { type CommandGenerator, requestId } from "../../generator.test-support.ts";
import { productNames, termsChange } from "../generator.test-support.ts";

const editProductCommand = fc
  .tuple(requestId, productNames, termsChange, fc.option(productNames, { freq: 2 }))
  .map(
    ([id, product, change, name]) =>
      ({ kind: "edit-product", id, product, terms: change, ...(name !== null && { name }) }) as const,
  );

export const generator: CommandGenerator<typeof products> = {
  "edit-product": { weight: 3, arbitrary: editProductCommand },
};
