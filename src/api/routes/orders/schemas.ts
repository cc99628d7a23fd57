/** How orders appear in paths and replies. */

import type { OrderNumber } from "../../../lib/units.ts";
import { orderNumber } from "../../../lib/units.ts";
import { describeValue, malformed, problem } from "../../http/exchange/problem.ts";
import { anyText } from "../../http/schemas/fields.ts";
import { annotate, describe } from "../../http/schemas/reader.ts";
import {
  array,
  boolean,
  decimal,
  integer,
  named,
  reply,
  string,
  timestamp,
  words,
} from "../../http/schemas/replies.ts";
import type { PathParameter } from "../../http/schemas/url.ts";
import { allDigits, parseDigits } from "../../http/schemas/url.ts";

export const orderInPath: PathParameter<OrderNumber> = {
  schema: string,
  read(given) {
    if (!allDigits.test(given))
      return malformed(`an order's number must be a whole number; got ${describeValue(given)}`);
    const number = parseDigits(given);
    return number === undefined
      ? problem("order-not-found", `There is no order ${describeValue(given)}.`)
      : { value: orderNumber(number) };
  },
};

/** 128 bits that prove that the client may see something. */
export const secret = annotate(anyText, { pattern: "^[0-9a-f]{32}$" });

const from = describe(
  "Where the units come from. Absent: from `default`. Empty: the item has no stock of its own.",
  array(named("LineSource", reply({ location: string, quantity: integer }))),
);

const uses = describe(
  "What each unit took of other items.",
  array(reply({ id: integer, name: string, units: integer }, { from })),
);

const line = named(
  "OrderLine",
  reply(
    { id: integer, name: string, quantity: integer, price: decimal, priceMinor: integer },
    { from, uses },
  ),
);

/** What `Renderer.purchase` writes: always, and where it applies. */
export const purchaseFacts = {
  lines: array(line),
  total: describe("In the currency's main unit.", decimal),
  totalMinor: describe("In the currency's smallest unit, such as cents.", integer),
  currency: string,
  at: timestamp,
};
export const purchaseDetails = {
  name: describe("`name`, `quantity` and `price` are absent if there are several lines.", string),
  quantity: integer,
  price: decimal,
  reference: string,
  customer: string,
};

/** The order's number stands under each name that it is known by. */
const orderFacts = {
  number: integer,
  order_number: describe("The same as `number`.", integer),
  type: words("buy", "sell"),
  status: words("filled", "cancelled"),
  ...purchaseFacts,
};

export const returnedUnits = {
  lines: array(reply({ line: describe("Its place in the order, from 0.", integer), quantity: integer })),
  restocked: describe("Whether the units returned to the stock. Otherwise they were written off.", boolean),
};

export const returnedTo = { location: describe("Absent: the units went to where they came from.", string) };

const orderReturn = named("OrderReturn", reply({ at: timestamp, ...returnedUnits }, returnedTo));

export const placedOrder = named(
  "PlacedOrder",
  reply(
    { ...orderFacts, transaction_number: describe("The same as `number`.", integer) },
    {
      ...purchaseDetails,
      cancelledAt: describe("This and `returns` appear only when a payment is settled again.", timestamp),
      returns: array(orderReturn),
      secret: describe(
        "Lets its owner see the order's `customer` and `reference` without the token.",
        secret,
      ),
    },
  ),
);

export const orderReply = named(
  "Order",
  reply(orderFacts, {
    ...purchaseDetails,
    cancelledAt: timestamp,
    returns: describe(
      "The order stays `filled`. Cancelling it later returns only the rest.",
      array(orderReturn),
    ),
    hold: describe("In the feed's `order-placed`: the hold that became this order.", secret),
  }),
);
