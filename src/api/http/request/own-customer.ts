/** Restricts a buyer to the customer that their token names. */

import type { HttpContext } from "./http-context.ts";
import { type Problem, problem } from "./problem.ts";

/** The error for a buyer who names another customer. */
export function otherCustomer(http: HttpContext, customer: string | undefined): Problem | undefined {
  if (customer === undefined || isOwn(http, { customer })) return undefined;
  return problem("forbidden", "A buyer's customer is the sub of their token. Leave customer out.");
}

/** A buyer sees only the rows of exactly their own name. Other callers see all. */
export function isOwn(
  { caller: { actor } }: HttpContext,
  { customer }: { readonly customer?: string },
): boolean {
  return actor?.buyer === undefined || actor.buyer === customer;
}
