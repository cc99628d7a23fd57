/** Restricts a buyer to their own data: the requests and rows of the customer that their token names. */

import type { HttpContext } from "./http-context.ts";
import { type Problem, problem } from "./problem.ts";

/** Returns a 403 error if the caller is a buyer and `customer` is somebody else, and otherwise undefined. */
export function otherCustomerProblem(http: HttpContext, customer: string | undefined): Problem | undefined {
  if (customer === undefined || isVisibleToCaller(http, { customer })) return undefined;
  return problem(
    "forbidden",
    "A buyer can act only as the customer in their token's sub claim. Leave out the customer field.",
  );
}

/**
 * Whether the caller may see this row. A buyer sees only rows whose customer is exactly the one in their token. Other
 * callers see all rows.
 */
export function isVisibleToCaller(
  { caller: { actor } }: HttpContext,
  { customer }: { readonly customer?: string },
): boolean {
  return actor?.buyer === undefined || actor.buyer === customer;
}
