/** What a history records of the answers to the clients of a published system, and to the playground's buyers. */
import { parseBody, parseItem, parseOrder, parseRefusal } from "../../../src/client/parse.ts";
import { present } from "../../../src/lib/assert.ts";
import type { Operation } from "../../check/history.ts";
import type { Reply } from "./http-client.ts";

/** Reads the answer to a look-up, to an order of one line, or to the query of such an order. */
export function answerFacts(op: Operation["op"], { status, body }: Reply): Partial<Operation> {
  const { data, error } = parseBody(body);
  if (op === "query" && status === 404) return {};
  if (status !== 200) {
    const { reason, available } = parseRefusal(error, status);
    return { reason, ...(available !== undefined && { value: { quantity: available } }) };
  }
  if (op === "read") {
    const { quantity, volume, priceMinor } = parseItem(data);
    return { value: { quantity, volume, priceMinor } };
  }
  const { number, side, lines } = parseOrder(data);
  const { name: item, quantity, priceMinor } = present(lines[0], "a line");
  return { ...(op === "order" ? { number } : { item, side, quantity }), value: { priceMinor } };
}
