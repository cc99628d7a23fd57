/** `GET /live`: streams the stock of an item or product to browsers, as server-sent events. */

import { featureApi } from "../../http/feature-api.ts";
import { allowVisitors, isPublicCaller } from "../../http/request/caller.ts";
import { rejectRequest } from "../../http/request/http-context.ts";
import { malformed } from "../../http/request/problem.ts";
import { route } from "../../http/route.ts";
import { text } from "../../http/schemas/fields.ts";
import { describe } from "../../http/schemas/reader.ts";
import { string } from "../../http/schemas/replies.ts";
import { parameter } from "../../http/schemas/url.ts";
import { LiveStreams } from "../../services/live/live-streams.ts";
import { eventStreamType } from "../../services/live/stream-connections.ts";

const eventStreamSchema = describe(
  'Events whose data is `{"items":[{"name":…,"available":…,"held":…}]}`. Variants also have `options`. If the current stock cannot be read, for example because no leader answers, an open stream repeats its last figures with `"stale":true`, and a new request gets 503.',
  string,
);

const nameOrProductRequiredProblem = malformed("give either name or product, such as /live?name=Rare");

export const api = featureApi<LiveStreams>({
  start: (context) => new LiveStreams(context),
  routes: [
    route("GET /live", {
      summary:
        "Watch how many units of an item, or of each variant of a product, can be bought. The reply is a stream of server-sent events: one at once, and up to four a second while the stock changes.",
      allow: allowVisitors,
      query: {
        name: parameter("The name of the item to watch. Send either this or `product`.", text),
        product: parameter("The name of a product, to watch all its variants that are not retired.", text),
      },
      reply: { [eventStreamType]: eventStreamSchema },
      errors: ["item-not-found", "product-not-found"],
      handle({ http, query: { name, product } }, streams: LiveStreams) {
        const viewer = { isPublic: isPublicCaller(http.caller) };
        if (name !== undefined && product === undefined)
          streams.watch(http, { kind: "item", name, ...viewer });
        else if (product !== undefined && name === undefined)
          streams.watch(http, { kind: "product", name: product, ...viewer });
        else rejectRequest(http, nameOrProductRequiredProblem);
      },
    }),
  ],
  metrics: {
    bazaar_live_pages: {
      type: "gauge",
      help: "Open connections to `GET /live`, which streams stock changes to web pages.",
    },
    bazaar_live_pages_max: { type: "gauge", help: "The limit on open connections to `GET /live`." },
    bazaar_live_streams: {
      type: "gauge",
      help: "Number of different items and products whose stock clients are watching through `GET /live`.",
    },
    bazaar_live_reads_total: {
      type: "counter",
      help: "Reads that the front-end sent to replicas to get the current stock for web pages that show it live.",
    },
    bazaar_live_events_total: {
      type: "counter",
      help: "Events that were sent to web pages that show live stock.",
    },
    bazaar_live_slow_pages_total: {
      type: "counter",
      help: "Connections to `GET /live` that were closed because the web page did not read its events.",
    },
    bazaar_live_refusals_total: {
      type: "counter",
      labels: ["limit"],
      help: "Requests to `GET /live` that were refused because of a limit. The label names the limit.",
    },
  },
});
