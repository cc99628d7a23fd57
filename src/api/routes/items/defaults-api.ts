/** The HTTP routes that read and change the default settings for new items. */

import { itemDefaultsRow } from "../../../features/items/item-defaults.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { featureApi } from "../../http/feature-api.ts";
import { serveLinearizableQuery } from "../../http/reads/read-services.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { route, submit } from "../../http/route.ts";
import { flag, integerIn } from "../../http/schemas/fields.ts";
import { annotate, describe, object, optional } from "../../http/schemas/reader.ts";
import { boolean, data, namedSchema, nullable, reply } from "../../http/schemas/replies.ts";

const saleUnitsPerBuyerField = describe(
  "The default for a new sale's `unitsPerBuyer`, which is how many units an admitted buyer may take. If any of the sale's items have purchase limits, the highest limit is used in place of this number. If `saleUnitsPerBuyer` is not set, a new sale has a `unitsPerBuyer` only if you give it one.",
  integerIn(1, requestLimits.quantityMax),
);
const defaultsReply = data(
  namedSchema(
    "ItemDefaults",
    reply(
      { requiresShipping: boolean },
      { coversBundles: boolean, saleUnitsPerBuyer: saleUnitsPerBuyerField },
    ),
  ),
);
const defaultsChangeBody = namedSchema(
  "ItemDefaultsChange",
  object("the defaults", {
    requiresShipping: optional(flag),
    coversBundles: optional(flag),
    saleUnitsPerBuyer: optional(
      describe(
        "How many units an admitted buyer may take by default in a new sale. This number is used if the sale's items have neither `maxPerOrder` nor `maxPerCustomer`. `null` removes this default.",
        nullable(saleUnitsPerBuyerField),
      ),
    ),
  }),
);

export const api = featureApi({
  routes: [
    route("GET /item-defaults", {
      summary: "Get the default settings of new items and sales, such as whether an item requires shipping.",
      allow: allowOperators("read", "stock"),
      query: {},
      reply: defaultsReply,
      handle: ({ context, http }) =>
        serveLinearizableQuery(context, http, { kind: "item-defaults" }, itemDefaultsRow, ([row]) =>
          JSON.stringify(row),
        ),
    }),
    route("PATCH /item-defaults", {
      summary:
        "Change the default settings of new items and sales. Existing items and sales do not change, and neither do the defaults that you leave out.",
      allow: allowOperators("stock"),
      body: annotate(defaultsChangeBody, {
        examples: [{ requiresShipping: true }],
      }),
      reply: defaultsReply,
      changes: {
        commands: ["set-item-defaults"],
        counter: {
          name: "bazaar_item_defaults_total",
          help: "Answered requests to change the defaults for new items by outcome.",
        },
      },
      handle: (call) =>
        submit(call, {
          kind: "set-item-defaults",
          requiresShipping: false,
          ...call.body,
          ...(call.body.requiresShipping === undefined && { keepsShipping: true }),
        }),
    }),
  ],
  replies: {
    "item-defaults": {
      show: ({ requiresShipping, coversBundles, saleUnitsPerBuyer }) => ({
        requiresShipping,
        coversBundles,
        saleUnitsPerBuyer,
      }),
    },
  },
});
