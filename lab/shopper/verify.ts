/** Pure functions that compare an order, as the service reports it, with the request and with earlier answers. */
import type { OrderRequest, ReportedItem, ReportedOrder } from "./port/service.ts";

/** An acknowledged order: the request and its confirmation. */
export interface AcknowledgedOrder extends ReportedOrder {
  readonly number: number;
}

export interface Difference {
  readonly fact: string;
  readonly expected: unknown;
  readonly got: unknown;
}

/** Lists the fields that both orders have, but with different values. */
export function findDifferingFields(expected: ReportedOrder, got: ReportedOrder): Difference[] {
  return Object.keys(expected)
    .filter((fact) => fact in got && expected[fact] !== got[fact])
    .map((fact) => ({ fact, expected: expected[fact], got: got[fact] }));
}

/** Removes `status` and `cancelledAt` from an order, leaving the fields that a cancellation does not change. */
export function withoutStatus({ status: _, cancelledAt: __, ...agreed }: ReportedOrder): ReportedOrder {
  return agreed;
}

/** Returns the fields that the confirmation of `request` must have. `item` is the ordered item, if known. */
export function expectedConfirmation(
  request: OrderRequest,
  item: ReportedItem | undefined,
  { priceMinor }: ReportedOrder,
): ReportedOrder {
  const { name, quantity, type: side } = request;
  return {
    name,
    side,
    quantity,
    lines: 1,
    ...(item?.title !== undefined && { title: item.title }),
    ...(priceMinor !== undefined && { totalMinor: priceMinor * quantity }),
  };
}
