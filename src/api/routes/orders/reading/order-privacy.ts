/**
 * Decides who may see an order's `customer` and `reference`. Orders are numbered from 0, so anybody can guess their
 * URLs. If a market has an operator token, these fields are shown only to clients that send that token or an API key,
 * and to the client that placed the order.
 *
 * The client that placed the order proves it with the secret from the order's reply. The secret is a truncated HMAC of
 * the order's number, keyed with the cluster's secret. So every front-end can compute it, a repeated request gets the
 * same one, and nothing is stored.
 */

import { isSameSignature } from "../../../../lib/hmac.ts";
import type { OrderNumber } from "../../../../lib/units.ts";
import { withErasedEvents, withoutCustomer } from "../../../../market/changes/erased-rows.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import { allowOperators } from "../../../http/request/caller.ts";
import { headerValue } from "../../../http/request/header-value.ts";
import type { NodeHttpContext } from "../../../http/request/http-context.ts";
import { malformed, type Problem, problem } from "../../../http/request/problem.ts";
import type { RouteContext } from "../../../http/route-context.ts";

const wrongSecretProblem = problem(
  "forbidden",
  "The secret does not match this order. Send the secret that came with the order, or omit it to see the order without customer and reference.",
);

const malformedSecretProblem = malformed(
  "an order's secret must be the 32 hexadecimal digits that were returned with the order",
);

/**
 * Removes the customer's personal data from an order. Also removes the labels of adjustments other than taxes, because
 * a discount's label may be a promotion code.
 */
export function redactForStrangers(state: OrderState): OrderState {
  const order = withoutCustomer(state.order);
  const adjustments = order.details?.adjustments?.map((adjustment) => {
    const { label: _, ...unlabelled } = adjustment;
    return adjustment.kind === "tax" ? adjustment : unlabelled;
  });
  const shown = adjustments === undefined ? order : { ...order, details: { ...order.details, adjustments } };
  return withErasedEvents({ ...state, order: shown }, { has: () => true });
}

/**
 * Whether the caller may see the order's customer and reference. Returns an error if the caller sent a wrong order
 * secret.
 */
export function maySeeCustomer(
  { idempotencyKeys }: RouteContext,
  { request, caller }: NodeHttpContext,
  number: OrderNumber,
  query: string | undefined,
): boolean | Problem {
  const secret = query ?? headerValue(request, "order-secret");
  if (secret !== undefined && !/^[0-9a-f]{32}$/.test(secret)) return malformedSecretProblem;
  if (caller.lacks({ ...allowOperators("read", "checkout"), buyers: true }) === undefined) return true;
  if (secret === undefined) return false;
  return isSameSignature(secret, idempotencyKeys.orderSecret(number)) || wrongSecretProblem;
}
