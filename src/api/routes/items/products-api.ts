/** Products over HTTP. Their path is not `/products`, which is what some markets call their items. */

import { productRow, renderProduct } from "../../../features/items/products.ts";
import { stockSince } from "../../../market/versions.ts";
import { operators, visitors } from "../../http/exchange/caller.ts";
import { featureApi } from "../../http/feature-api.ts";
import { readCurrent } from "../../http/reads/read-services.ts";
import { route, submit } from "../../http/route.ts";
import { text } from "../../http/schemas/fields.ts";
import {
  annotate,
  convert,
  describe,
  Invalid,
  invalid,
  object,
  readValue,
} from "../../http/schemas/reader.ts";
import { data, integer, named, reply, string } from "../../http/schemas/replies.ts";
import type { PathParameter } from "../../http/schemas/url.ts";
import { explainRefusal } from "../../http/writes/change-result.ts";
import { saleTermFields, splitTerms } from "./item-body.ts";
import { quote } from "./refusals.ts";
import { shownSaleTerms } from "./schemas.ts";

const shown = named(
  "Product",
  reply({ name: string, variants: describe("Their number.", integer) }, shownSaleTerms),
);

const productInPath: PathParameter<string> = {
  schema: string,
  read: (given) => readValue(text, given, "the product's name"),
};

const changeBody = annotate(
  convert(object("a change of a product", saleTermFields), (body) => {
    if (Object.keys(body).length === 0)
      return invalid(`nothing is to change; give at least one of ${Object.keys(saleTermFields).join(", ")}`);
    const split = splitTerms(body);
    return split instanceof Invalid ? split : split.terms;
  }),
  { title: "ProductChange", minProperties: 1, examples: [{ maxPerOrder: 10 }] },
);

export const api = featureApi({
  routes: [
    route("GET /product-groups/:name", {
      summary:
        "The terms that a product's variants share. To list the variants, filter the items by `product`.",
      allow: visitors,
      since: stockSince,
      parameter: productInPath,
      query: {},
      reply: data(shown),
      errors: ["product-not-found"],
      handle: ({ context, exchange, parameter: product }) =>
        readCurrent(context, exchange, { kind: "product", product }, productRow, ([row]) =>
          row === undefined
            ? explainRefusal(context, { reason: "product-not-found", product })
            : renderProduct(row),
        ),
    }),
    route("PATCH /product-groups/:name", {
      summary:
        "Set limits, sale dates or retirement for all variants of a product together. Limits count across the variants. `null` removes a term.",
      allow: operators("stock"),
      since: stockSince,
      parameter: productInPath,
      body: changeBody,
      reply: data(shown),
      changes: {
        commands: ["edit-product"],
        counter: { name: "bazaar_product_changes_total", help: "Answered changes of products by outcome." },
      },
      handle: (call) => submit(call, { kind: "edit-product", product: call.parameter, terms: call.body }),
    }),
  ],
  replies: { product: { show: ({ product }) => renderProduct(product) } },
  refusals: {
    "product-not-found": {
      status: 404,
      meaning: "There is no such product.",
      facts: { product: string },
      message: ({ product }) =>
        `No item has the product ${quote(product)}. Give its variants that product first.`,
    },
  },
  changes: { "product-changed": { product: shown } },
});
