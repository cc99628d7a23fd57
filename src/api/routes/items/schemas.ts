/** The schemas of items in HTTP replies. */

import { productTermNames, termsWith } from "../../../market/items/term-declarations.ts";
import { describe } from "../../http/schemas/reader.ts";
import {
  array,
  boolean,
  decimal,
  integer,
  namedSchema,
  rawJsonSchema,
  reply,
  string,
} from "../../http/schemas/replies.ts";
import { termReplyFields } from "./term-schemas.ts";

export const saleTermsReplyFields = termReplyFields(productTermNames);

const physicalStockFields = {
  committed: describe(
    "Sold units that are not shipped yet. Only for items that ship, and absent like `volume`.",
    integer,
  ),
  onHand: describe(
    "Units on the shelf: available, held and committed ones. Absent like `committed`.",
    integer,
  ),
};

const stockReply = namedSchema(
  "LocationStock",
  reply(
    { name: string, quantity: integer, held: integer },
    { sells: describe("Present only when false.", boolean), ...physicalStockFields },
  ),
);

export const itemReply = namedSchema(
  "Item",
  reply(
    {
      id: integer,
      name: string,
      price: decimal,
      priceMinor: integer,
      currency: string,
      quantity: describe("Units that can be bought now.", integer),
      held: describe("Units reserved by holds.", integer),
    },
    {
      volume: describe(
        "Units that all orders have traded, including cancelled ones. Absent only if sales figures are hidden from the caller.",
        integer,
      ),
      sellVolume: describe(
        "The part of `volume` that customers sold to the market. Only in markets that take sell orders, for items first ordered under rules 12 or later.",
        integer,
      ),
      unitsSold: describe(
        "Units that customers have bought, also through `uses`, less cancellations, returns and units sold to the market. Absent like `volume`.",
        integer,
      ),
      title: string,
      topic: string,
      sku: describe("The seller's own identifier for the item, such as a barcode.", string),
      ...saleTermsReplyFields,
      ...physicalStockFields,
      ...termReplyFields(termsWith("merge", "none")),
      product: string,
      options: rawJsonSchema({ type: "object", additionalProperties: string }),
      productTerms: describe(
        "The terms that the product's variants share. The item's own fields show the stricter of both.",
        reply({}, saleTermsReplyFields),
      ),
      uses: array(reply({ id: integer, name: string, units: integer })),
      ownQuantity: describe("The free units of the item's own stock, if it also has `uses`.", integer),
      locations: describe("Absent if the item's only location has always been `default`.", array(stockReply)),
    },
  ),
);
