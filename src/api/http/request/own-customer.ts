/** Restricts a buyer to the customer that their token names. */

import type { HttpContext } from "./http-context.ts";
import { type Problem, problem } from "./problem.ts";

/** The error for a buyer who names another customer. */
export function otherCustomerProblem(http: HttpContext, customer: string | undefined): Problem | undefined {
  if (customer === undefined || isVisibleToCaller(http, { customer })) return undefined;
  return problem(
    "forbidden",
    "A buyer can act only as the customer in their token's sub claim. Leave out the customer field.",
  );
}

/** A buyer sees only the rows of exactly their own name. Other callers see all. */
export function isVisibleToCaller(
  { caller: { actor } }: HttpContext,
  { customer }: { readonly customer?: string },
): boolean {
  return actor?.buyer === undefined || actor.buyer === customer;
}
