/**
 * The `restock` field of a request that returns units, cancels an order or releases a hold. With `false`, the units are
 * written off instead of going back into the stock.
 */
import { flag } from "../../../http/schemas/fields.ts";
import { describe, optional } from "../../../http/schemas/reader.ts";

export const restockField = optional(
  describe("If false, the units are written off, instead of going back on sale.", flag),
);

/** Builds a command's `writeOff` field. */
export const buildWriteOffField = (isRestocked = true): { readonly writeOff?: true } =>
  isRestocked ? {} : { writeOff: true };
