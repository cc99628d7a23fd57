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
    "Sold units that are not shipped yet. Absent if the item does not ship, or if sales figures are hidden from the caller.",
    integer,
  ),
  onHand: describe(
    "Units on the shelf: available, held and committed ones. This field is present whenever `committed` is present.",
    integer,
  ),
};

const stockReply = namedSchema(
  "LocationStock",
  reply(
    { name: string, quantity: integer, held: integer },
    {
      sells: describe("False if the units at this location cannot be bought. Otherwise absent.", boolean),
      ...physicalStockFields,
    },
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
        "The item's units in all orders so far, including cancelled orders. Absent only if sales figures are hidden from the caller.",
        integer,
      ),
      sellVolume: describe(
        "The part of `volume` that customers sold to the market. It is present only if the market takes sell orders, and the item was first ordered under rules version 12 or later.",
        integer,
      ),
      unitsSold: describe(
        "The units that customers have bought, alone or in bundles. Cancellations, returns and orders of the type `sell` lower it. Absent if sales figures are hidden from the caller.",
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
        "The limits and sale dates that the product's variants share. The item's own fields show the stricter value: if you set `maxPerOrder` to 5 on the item and to 2 on its product, the item shows 2.",
        reply({}, saleTermsReplyFields),
      ),
      uses: array(reply({ id: integer, name: string, units: integer })),
      ownQuantity: describe(
        "A bundle can have a stock of its own besides its components, such as a gift set's boxes. This field counts the units of that stock that are neither held nor sold.",
        integer,
      ),
      locations: describe(
        "The stock at each location. Absent if the item's only location has always been `default`.",
        array(stockReply),
      ),
    },
  ),
);
