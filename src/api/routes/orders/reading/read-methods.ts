/** The method and the bank's reference of a movement outside the provider are in the journal, with its command's actor. */
import type { OrderNumber } from "../../../../lib/units.ts";
import { describedMovement, findActor } from "../../../../market/changes/actor.ts";
import { isOutside } from "../../../../market/money/book/movements.ts";
import type { Movement } from "../../../../market/money/book-step.ts";
import type { Method } from "../../../../market/tables/book-change.ts";
import { requestLimits } from "../../../../market/values/request-limits.ts";
import type { TableReads } from "../../../http/exports/table-reads.ts";

type DescribedMovement<Row extends Movement = Movement> = Row & {
  readonly method: Method;
  readonly reference: string | undefined;
};

type Descriptions = Map<number, ReturnType<typeof describedMovement>>;

/** `movements` must be oldest first, and have those that they refer to. */
export function describeMovements<Row extends Movement>(
  movements: readonly Row[],
  byPosition: Descriptions,
): readonly DescribedMovement<Row>[] {
  const methods = new Map<string | undefined, Method>();
  return movements.map((row) => {
    const described = isOutside(row) ? byPosition.get(row.position) : undefined;
    // An older release booked a refund's correction under the correcting request's method.
    const undoes = row.takesBack !== undefined && (row.refundId === undefined || row.methodOf !== undefined);
    const inherited = methods.get(undoes ? row.takesBack : row.methodOf);
    const method = row.method ?? (undoes ? inherited : (described?.method ?? inherited)) ?? "unspecified";
    methods.set(row.id, method);
    return { ...row, method, reference: undoes ? undefined : described?.reference };
  });
}

export async function readMethods<Row extends Movement>(
  reads: TableReads,
  movements: readonly Row[],
): Promise<readonly DescribedMovement<Row>[]> {
  const byPosition: Descriptions = new Map();
  for (const order of new Set<OrderNumber>(movements.filter(isOutside).map((row) => row.order)))
    for (let after: number | undefined = 0; after !== undefined;) {
      const { rows, next } = await reads.readSelectedChanges({ order }, after, requestLimits.pageMax);
      for (const row of rows) byPosition.set(row.position, describedMovement(findActor(row)));
      after = next;
    }
  return describeMovements(movements, byPosition);
}
