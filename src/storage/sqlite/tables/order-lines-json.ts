import type { OrderLine } from "../../../market/tables/order-line.ts";

/** Encodes an order's lines as the JSON text of the column `orders.lines`. */
export const linesToJson = (lines: readonly OrderLine[]): string =>
  JSON.stringify(
    lines.map(({ id, name, quantity, priceMinor, from, uses, sku }) => ({
      id,
      name,
      quantity,
      priceMinor,
      from,
      uses,
      sku,
    })),
  );
