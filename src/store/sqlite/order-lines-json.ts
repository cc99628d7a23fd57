import { linesJson } from "../../market/lines-json.ts";
import type { OrderLine } from "../../market/rows.ts";

/** The text of the column `lines`. It equals the result of `JSON.stringify`. */
export const linesToJson: (lines: readonly OrderLine[]) => string = linesJson(
  ({ id, name, quantity, priceMinor }) => [
    `{"id":${id},"name":${JSON.stringify(name)}`,
    `,"quantity":${quantity},"priceMinor":${priceMinor}}`,
  ],
);
