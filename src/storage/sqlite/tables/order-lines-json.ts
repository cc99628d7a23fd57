import { linesJson } from "../../../market/changes/lines-json.ts";
import type { OrderLine } from "../../../market/tables/order-line.ts";

/** The text of the column `lines`. */
export const linesToJson: (lines: readonly OrderLine[]) => string = linesJson(
  ({ id, name, quantity, priceMinor, from, uses }) => [
    JSON.stringify({ id, name, quantity, priceMinor, from, uses }),
  ],
);
