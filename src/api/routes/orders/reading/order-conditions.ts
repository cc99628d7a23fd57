/** The parameters that select orders, in lists and exports. */
import { fulfillmentStates } from "../../../../market/changes/order-units.ts";
import type { OrderSelection } from "../../../http/exports/table-reads.ts";
import { periodParameters } from "../../../http/period.ts";
import { malformed, type Problem } from "../../../http/request/problem.ts";
import { oneOfWords, searchText, text } from "../../../http/schemas/fields.ts";
import { field, mustBe, type ValuesOf } from "../../../http/schemas/reader.ts";
import { parameter, queryBoolean, queryInteger } from "../../../http/schemas/url.ts";

const anyStatePattern = `(${fulfillmentStates.join("|")})`;

const fulfillmentStatesField = field(
  { type: "string", pattern: `^${anyStatePattern}(,${anyStatePattern})*$` },
  (value) => {
    const given = new Set(String(value).split(","));
    const known = fulfillmentStates.filter((state) => given.has(state));
    return known.length === given.size
      ? known
      : mustBe('"unfulfilled", "partial" or "fulfilled", or several of them with commas', value);
  },
);

export const orderConditions = {
  name: parameter("Only orders with a line of this item.", text),
  uses: parameter("Only orders that took units of this item, directly or through a bundle.", text),
  shippingMissed: parameter(
    "Finds the orders that bought an item while its `requiresShipping` was off, which helps if you turned that setting on too late. Name the item in the parameter `uses`, as in `uses=Mug&shippingMissed=true`. Cancelled and returned units do not count.",
    queryBoolean,
  ),
  customer: parameter("Only the results for this customer.", text),
  reference: parameter(
    "Only orders that have this reference now, had it when they were placed, or came from a hold that had it.",
    text,
  ),
  q: parameter(
    "Search by order number, sku or product. The search also finds your text within item names, customers, references, metadata values and tracking texts. `#17` finds only order 17.",
    searchText,
  ),
  ...periodParameters,
  status: parameter("Only orders with this status.", oneOfWords("filled", "cancelled")),
  fulfillment: parameter(
    "Only orders that are `unfulfilled`, `partial` or `fulfilled`. Separate several states with commas.",
    fulfillmentStatesField,
  ),
  owed: parameter(
    "If true, only orders for which the shop owes money because a refund was reversed.",
    queryBoolean,
  ),
  after: parameter(
    "Only orders with a higher number. For the next page, follow the reply's `Link` header.",
    queryInteger(0),
  ),
  before: parameter(
    "Only orders with a lower number. The URL in the reply's `Link` header sets it for the next page.",
    queryInteger(0),
  ),
};

/** The conditions after `resolvePeriod`. */
export type OrderConditions = Omit<ValuesOf<typeof orderConditions>, "from" | "to" | "timeZone">;

export function toOrderSelection(conditions: OrderConditions): OrderSelection {
  const {
    name: item,
    since,
    until,
    status,
    q,
    fulfillment,
    uses,
    shippingMissed,
    owed,
    ...others
  } = convertNumberSearchToRange(conditions);
  const time = {
    ...(since !== undefined && { since }),
    ...(until !== undefined && { until }),
    ...(status && { status }),
  };
  const search = { ...(q !== undefined && { q }), ...(fulfillment && { fulfillment }) };
  return {
    ...(Object.keys(time).length > 0 && { time }),
    ...(Object.keys(search).length > 0 && { search }),
    ...(uses !== undefined && { uses: { item: uses, ...(shippingMissed && { shippingMissed }) } }),
    ...(owed && { owed }),
    ...(item !== undefined && { item }),
    ...others,
  };
}

function convertNumberSearchToRange(conditions: OrderConditions): OrderConditions {
  const { q = "", ...others } = conditions;
  if (!/^#\d{1,15}$/.test(q)) return conditions;
  const number = Number(q.slice(1));
  const { after = -1, before = number + 1 } = others;
  return {
    ...others,
    ...(number - 1 > after && { after: number - 1 }),
    before: Math.min(before, number + 1),
  };
}

/** Returns an error if an order filter is incomplete. */
export function orderConditionsProblem({ shippingMissed, uses }: OrderConditions): Problem | undefined {
  return shippingMissed && uses === undefined
    ? malformed("shippingMissed=true requires an item; name it with uses=")
    : undefined;
}
