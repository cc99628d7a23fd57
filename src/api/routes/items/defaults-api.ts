/** The defaults for new items over HTTP. */

import { defaultsRow } from "../../../features/items/item-defaults.ts";
import { integritySince } from "../../../market/versions.ts";
import { operators } from "../../http/exchange/caller.ts";
import { featureApi } from "../../http/feature-api.ts";
import { readCurrent } from "../../http/reads/read-services.ts";
import { route, submit } from "../../http/route.ts";
import { flag } from "../../http/schemas/fields.ts";
import { annotate, object } from "../../http/schemas/reader.ts";
import { boolean, data, named, reply } from "../../http/schemas/replies.ts";

const shown = data(named("ItemDefaults", reply({ requiresShipping: boolean })));

export const api = featureApi({
  routes: [
    route("GET /item-defaults", {
      summary: "The terms that new items get unless they say otherwise.",
      allow: operators("read", "stock"),
      since: integritySince,
      query: {},
      reply: shown,
      handle: ({ context, exchange }) =>
        readCurrent(context, exchange, { kind: "item-defaults" }, defaultsRow, ([row]) =>
          JSON.stringify(row),
        ),
    }),
    route("PATCH /item-defaults", {
      summary: "Change the terms that added and imported items get. Existing items stay as they are.",
      allow: operators("stock"),
      body: annotate(object("the defaults", { requiresShipping: flag }), {
        examples: [{ requiresShipping: true }],
      }),
      reply: shown,
      changes: {
        commands: ["set-item-defaults"],
        counter: {
          name: "bazaar_item_defaults_total",
          help: "Answered changes of the defaults for new items by outcome.",
        },
      },
      handle: (call) => submit(call, { kind: "set-item-defaults", ...call.body }),
    }),
  ],
  replies: { "item-defaults": { show: ({ requiresShipping }) => JSON.stringify({ requiresShipping }) } },
});
