/** Parses a batch's body in one step, for tests in which blocking the thread does not matter. */

import type { OrderRequest } from "../../../../features/orders/order-request.ts";
import type { Problem } from "../../../http/request/problem.ts";
import { readValue } from "../../../http/schemas/reader.ts";
import { batchBody, readOrderInBatch } from "./order-body.ts";

export function readWholeBatch(body: unknown): readonly OrderRequest[] | Problem {
  const listed = readValue(batchBody, body);
  if ("status" in listed) return listed;
  const orders: OrderRequest[] = [];
  for (const [place, one] of listed.value.orders.entries()) {
    const order = readOrderInBatch(one, place);
    if ("status" in order) return order;
    orders.push(order);
  }
  return orders;
}
