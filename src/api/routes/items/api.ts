/** The HTTP routes that list, add, look up and change items. */

import { itemId } from "../../../lib/units.ts";
import { itemForApi } from "../../../market/changes/shown-item.ts";
import { type ItemReference, referenceText } from "../../../market/items/item-reference.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { csvStyleParameters, withExport } from "../../http/exported.ts";
import { featureApi } from "../../http/feature-api.ts";
import { allowOperators, allowVisitors, callerAudience } from "../../http/request/caller.ts";
import {
  addPositionHeader,
  rejectRequest,
  respondData,
  respondProblem,
} from "../../http/request/http-context.ts";
import { itemNotFound, malformed } from "../../http/request/problem.ts";
import { type Call, replySchemasByMediaType, route } from "../../http/route.ts";
import { oneOfWords, text } from "../../http/schemas/fields.ts";
import { describe, optional, readValue, type ValuesOf } from "../../http/schemas/reader.ts";
import { boolean, data, integer, page, string } from "../../http/schemas/replies.ts";
import {
  allDigits,
  freshnessParameters,
  type PathParameter,
  parameter,
  parseDigits,
} from "../../http/schemas/url.ts";
import { countSheet, countSheetParameter } from "./count-sheet.ts";
import { exportItems } from "./export-items.ts";
import { itemChangeBody, newItemBody } from "./item-body.ts";
import { addItem, changeItem } from "./item-changes.ts";
import { itemFilters, listItems } from "./item-lists.ts";
import { itemRefusals } from "./refusals.ts";
import { itemReply } from "./schemas.ts";

const itemPathParameter: PathParameter<string> = { schema: string, read: (value) => ({ value }) };

const byName = {
  by: parameter(
    "With `name`, the path has the item's name even if it is only digits. Send it whenever a program puts a name into the path.",
    oneOfWords("name"),
  ),
};

type NameOrId = Exclude<ItemReference, { kind: "sku" }>;

/** Gives a handler the item that the path names. Digits are an id, and one that is out of range gets 404. */
const withItemOfPath =
  (handle: (call: Call<NameOrId>) => void) =>
  (call: Call<string, ValuesOf<typeof byName>>): void => {
    const { parameter: given, query } = call;
    if (query.by === "name" || !allDigits.test(given)) {
      const name = readValue(text, given, "the item's name");
      if ("status" in name) return rejectRequest(call.http, name);
      return handle({ ...call, parameter: { kind: "name", name: name.value } });
    }
    const id = parseDigits(given) ?? 0;
    if (id < 1 || id > requestLimits.itemsMax) return rejectRequest(call.http, itemNotFound(given));
    return handle({ ...call, parameter: { kind: "id", id: itemId(id) } });
  };

function lookUpItem({ context, http, parameter: item, consistency }: Call<NameOrId>): void {
  context.items.read({
    http,
    query: { kind: "item", item: item.kind === "id" ? item.id : item.name },
    limit: 1,
    cacheable: item,
    consistency,
    show({ position, rows: [row] }, headers) {
      if (row === undefined)
        respondProblem(http, itemNotFound(referenceText(item)), addPositionHeader(headers, position));
      else
        respondData(
          http,
          context.renderer.for(callerAudience(http.caller)).item(row),
          addPositionHeader(headers, row.changed),
        );
    },
  });
}

const itemChangeCounter = {
  name: "bazaar_item_changes_total",
  help: "Answered requests to add or change items by outcome.",
} as const;

const listItemsRoute = route("GET /{items}", {
  summary: "List the items, by default in the order of their ids.",
  allow: allowVisitors,
  query: { ...itemFilters, ...freshnessParameters },
  reply: page(itemReply),
  handle: listItems,
});

export const api = featureApi({
  routes: [
    withExport(
      listItemsRoute,
      { decimal: csvStyleParameters.decimal, countSheet: countSheetParameter },
      (reads, renderer, options, market) =>
        options.countSheet
          ? countSheet(reads, options, market)
          : exportItems(reads, renderer, options, market),
      allowOperators("read", "stock"),
      (options) =>
        options.countSheet && options.format !== "csv" ? malformed("countSheet needs format=csv") : undefined,
    ),
    route("POST /{items}", {
      summary: "Add an item.",
      allow: allowOperators("stock"),
      unreadBody: replySchemasByMediaType(newItemBody),
      reply: data(itemReply),
      changes: { commands: ["add-item"], counter: itemChangeCounter },
      handle: addItem,
    }),
    route("GET /{items}/:name", {
      summary: "Get an item by its name or its id. Digits are an id, unless you send `by=name`.",
      allow: allowVisitors,
      parameter: itemPathParameter,
      query: { ...byName, ...freshnessParameters },
      reply: data(itemReply),
      errors: ["item-not-found"],
      handle: withItemOfPath(lookUpItem),
    }),
    route("PATCH /{items}/:name", {
      summary:
        "Change an item, for example its price or its purchase limits. To add or remove stock, send `delta`. To record a count, send `onHand` and `expected`.",
      allow: allowOperators("stock"),
      parameter: itemPathParameter,
      query: byName,
      unreadBody: replySchemasByMediaType(itemChangeBody),
      reply: data(itemReply),
      changes: { commands: ["change-item", "edit-item"], counter: itemChangeCounter },
      handle: withItemOfPath(changeItem),
    }),
  ],
  replies: {
    "item-added": { show: ({ item }, { renderer }) => itemForApi(item, renderer) },
    "item-changed": { show: ({ item }, { renderer }) => itemForApi(item, renderer) },
  },
  refusals: itemRefusals,
  changes: {
    "item-added": { item: itemReply },
    "item-changed": {
      item: itemReply,
      counted: optional(describe("Present if the change was a count of the stock.", boolean)),
      formerPriceMinor: optional(
        describe(
          "The item's price before the change. It is present only if the price changed while the market had rules version 13 or later.",
          integer,
        ),
      ),
    },
    "item-restocked": {},
  },
});
