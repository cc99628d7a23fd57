/** The field by which a return, a cancellation or a release writes its units off. */
import { flag } from "../../http/schemas/fields.ts";
import { describe, optional } from "../../http/schemas/reader.ts";

export const restock = optional(
  describe("`false`: the units are written off, instead of being sold again.", flag),
);

/** Builds the command's write-off field. It is absent by default, so that older rules understand the command. */
export const writeOffUnlessRestocked = (isRestocked = true): { readonly writeOff?: true } =>
  isRestocked ? {} : { writeOff: true };
