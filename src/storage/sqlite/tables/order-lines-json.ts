import { createLinesSerializer } from "../../../market/changes/lines-json.ts";
import type { OrderLine } from "../../../market/tables/order-line.ts";

/** Encodes an order's lines as the JSON text of the column `orders.lines`. */
export const linesToJson: (lines: readonly OrderLine[]) => string = createLinesSerializer(
  ({ id, name, quantity, priceMinor, from, uses, sku }) => [
    JSON.stringify({ id, name, quantity, priceMinor, from, uses, sku }),
  ],
);
