/** Compares an order with what the service returned earlier. Pure. */
import type { OrderRequest, ReportedOrder, ShownItem } from "./port/service.ts";

/** An acknowledged order: the request and its confirmation. */
export interface OwnOrder extends ReportedOrder {
  readonly number: number;
}

export interface Difference {
  readonly fact: string;
  readonly expected: unknown;
  readonly got: unknown;
}

/** The fields that differ, of those that both orders have. */
export function differences(expected: ReportedOrder, got: ReportedOrder): Difference[] {
  return Object.keys(expected)
    .filter((fact) => fact in got && expected[fact] !== got[fact])
    .map((fact) => ({ fact, expected: expected[fact], got: got[fact] }));
}

/** The fields that do not change when somebody cancels the order. */
export function withoutStatus({ status: _, cancelledAt: __, ...agreed }: ReportedOrder): ReportedOrder {
  return agreed;
}

/** The expected fields of the confirmation. `item`: the requested item, if known. */
export function expectedConfirmation(
  request: OrderRequest,
  item: ShownItem | undefined,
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
