/**
 * The HTTP routes for products (groups of variants). The path is `/product-groups`, because some markets already serve
 * their items at `/products`.
 */

import { productForApi, productRow } from "../../../features/items/products.ts";
import { editableProductTermNames } from "../../../market/items/term-declarations.ts";
import { featureApi } from "../../http/feature-api.ts";
import { serveLinearizableQuery } from "../../http/reads/read-services.ts";
import { allowOperators, allowVisitors, isPublicCaller } from "../../http/request/caller.ts";
import { route, submit } from "../../http/route.ts";
import { newName, text } from "../../http/schemas/fields.ts";
import {
  annotate,
  convert,
  describe,
  Invalid,
  invalid,
  object,
  optional,
  readValue,
} from "../../http/schemas/reader.ts";
import { data, integer, namedSchema, reply, string } from "../../http/schemas/replies.ts";
import type { PathParameter } from "../../http/schemas/url.ts";
import { refusalToProblem } from "../../http/writes/change-result.ts";
import { splitTerms } from "./item-body.ts";
import { quote } from "./refusals.ts";
import { saleTermsReplyFields } from "./schemas.ts";
import { termRequestFields } from "./term-schemas.ts";

const productReply = namedSchema(
  "Product",
  reply(
    { name: string, variants: describe("The number of variants.", integer) },
    {
      ...saleTermsReplyFields,
      formerName: describe(
        "The product's previous name. Present only in the reply to a renaming, and in its entry in the change feed.",
        string,
      ),
    },
  ),
);

const productPathParameter: PathParameter<string> = {
  schema: string,
  read: (given) => readValue(text, given, "the product's name"),
};

const productChangeFields = {
  name: optional(
    describe(
      "A new name. The product keeps its purchase limits, and stays in any sale that includes it. Earlier purchases still count towards the limits.",
      newName,
    ),
  ),
  ...termRequestFields(editableProductTermNames),
};

const productChangeBody = annotate(
  convert(object("a change of a product", productChangeFields), (body) => {
    if (Object.keys(body).length === 0)
      return invalid(
        `the request changes nothing; give at least one of ${Object.keys(productChangeFields).join(", ")}`,
      );
    const { name, ...terms } = body;
    const split = splitTerms(terms);
    return split instanceof Invalid ? split : { terms: split.terms, ...(name !== undefined && { name }) };
  }),
  { title: "ProductChange", minProperties: 1, examples: [{ maxPerOrder: 10 }] },
);

export const api = featureApi({
  routes: [
    route("GET /product-groups/:name", {
      summary:
        "Get the purchase limits and sale dates that a product's variants share. To list the variants, filter the items by `product`.",
      allow: allowVisitors,
      parameter: productPathParameter,
      query: {},
      reply: data(productReply),
      errors: ["product-not-found"],
      handle({ context, http, parameter: product }) {
        const kind = isPublicCaller(http.caller) ? "public-product" : "product";
        serveLinearizableQuery(context, http, { kind, product }, productRow, ([row]) =>
          row === undefined
            ? refusalToProblem(context, { reason: "product-not-found", product })
            : JSON.stringify(productForApi(row)),
        );
      },
    }),
    route("PATCH /product-groups/:name", {
      summary:
        "Rename a product, set its limits or sale dates, or retire it so that its variants are no longer sold. A product's purchase limit applies to the units of all its variants together. The value `null` removes a setting.",
      allow: allowOperators("stock"),
      parameter: productPathParameter,
      body: productChangeBody,
      reply: data(productReply),
      changes: {
        commands: ["edit-product"],
        counter: {
          name: "bazaar_product_changes_total",
          help: "Answered requests to change products by outcome.",
        },
      },
      handle: (call) => submit(call, { kind: "edit-product", product: call.parameter, ...call.body }),
    }),
  ],
  replies: { product: { show: ({ product }) => productForApi(product) } },
  refusals: {
    "product-exists": {
      status: 409,
      meaning: "Another product has this name.",
      facts: { product: string },
      message: ({ product }) =>
        `There is a product ${quote(product)} already. Choose another name, or move the variants into it.`,
    },
    "product-not-found": {
      status: 404,
      meaning: "There is no such product.",
      facts: { product: string },
      message: ({ product }) =>
        `No item has the product ${quote(product)}. Give its variants that product first.`,
    },
  },
  changes: { "product-changed": { product: productReply } },
});
