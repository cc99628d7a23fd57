/** The remedies about locations. */
import { type Cases, exportOf, withNorth } from "./case.ts";

export const locationCases: Cases = {
  "an edit with an unknown location": {
    code: "unknown-location",
    market: withNorth,
    job: "edit",
    file: "name,sku,price,quantity @ Bob's $2 shop\nJug,J-1,6,4",
    outcomes: {
      "newLocation=Bob's $2 shop": { Jug: { sku: "J-1", price: 6, "at Bob's $2 shop": 4 } },
      "sameLocation=Bob's $2 shop=north": { Jug: { sku: "J-1", price: 6, "at north": 4 } },
    },
  },
  "an edit whose locations may be bins": {
    code: "unknown-location",
    market: "name,sku,price,quantity,quantity @ north\nMug,M-1,5,10,\nBowl,B-1,8,,20",
    job: "edit",
    parameters: ["setStock=true"],
    file: "sku,location,quantity\nM-1,A1,4",
    outcomes: {
      "newLocation=A1": { Mug: { "at A1": 4 } },
      "sameLocation=A1=north": { Mug: { "at north": 4 } },
      "job=count and column=location=": { Mug: { stock: 4 } },
    },
  },
  "a delivery to an unknown location": {
    code: "unknown-location",
    market: "name,sku,price,quantity,quantity @ north\nMug,M-1,5,10,\nBowl,B-1,8,,20",
    job: "receive",
    file: "sku,location,quantity\nM-1,A1,4",
    outcomes: {
      "sameLocation=A1=north": { Mug: { "at north": 4 } },
      "column=location=": { Mug: { stock: 14 } },
    },
  },
  "a count whose locations are bins": {
    code: "unknown-location",
    market: "name,sku,price,quantity,quantity @ north\nMug,M-1,5,10,\nBowl,B-1,8,,20",
    job: "count",
    file: "sku,location,quantity\nM-1,A1,4\nM-1,A2,3",
    outcomes: {
      "sameLocation=A1=north and sameLocation=A2=default": { Mug: { stock: 3, "at north": 4 } },
      "column=location=": { Mug: { stock: 7 } },
    },
  },
  "a chosen location that the market lacks": {
    code: "unknown-location",
    market: withNorth,
    job: "count",
    parameters: ["location=Mall"],
    file: "sku,quantity\nB-1,4",
    outcomes: { "sameLocation=Mall=north": { Bowl: { "at north": 4 } } },
  },
  "a renaming without the market's location": {
    code: "invalid-location",
    job: "count",
    parameters: ["sameLocation=Mall"],
    file: "sku,quantity\nM-1,4",
    outcomes: { "without sameLocation": { Mug: { stock: 4 } } },
  },
  "a renaming of the default location": {
    code: "invalid-location",
    market: withNorth,
    job: "count",
    parameters: ["sameLocation=default=north"],
    file: "sku,quantity\nB-1,4",
    outcomes: { "without sameLocation and location=north": { Bowl: { "at north": 4 } } },
  },
  "a delivery that names no location": {
    code: "missing-location",
    market: withNorth,
    job: "receive",
    file: "sku,quantity\nM-1,4",
    outcomes: { "location=north": { Mug: { "at north": 7 } }, "location=default": { Mug: { stock: 14 } } },
  },
  "a count that names no location, of an item at one": {
    code: "missing-location",
    market: withNorth,
    job: "count",
    file: "sku,quantity\nB-1,4",
    outcomes: { "location=north": { Bowl: { "at north": 4 } } },
  },
  "a count that names no location, of an item at two": {
    code: "missing-location",
    market: withNorth,
    job: "count",
    file: "sku,quantity\nM-1,4",
    outcomes: { "location=north": { Mug: { "at north": 4 } }, "location=default": { Mug: { stock: 4 } } },
  },
  "a chosen location for a file with a column for each": {
    code: "wrong-option",
    market: withNorth,
    job: "count",
    parameters: ["location=north"],
    file: "sku,quantity @ default,quantity @ north\nM-1,4,5",
    outcomes: {
      "without location": { Mug: { stock: 4, "at north": 5 } },
      "column=quantity=quantity @ north": { Mug: { "at north": 5 } },
    },
  },
  "a chosen location for an export": {
    code: "wrong-option",
    job: "edit",
    parameters: ["location=default"],
    file: async (shop) => (await exportOf(shop)).replace(",5,10,", ",6,12,"),
    outcomes: { "without location": { Mug: { price: 6, stock: 12 } } },
  },
  "a column of locations in an export": {
    code: "wrong-option",
    job: "edit",
    file: async (shop) =>
      (await exportOf(shop)).replace(",topic,", ",location,").replace(",,5,10,", ",A1,6,12,"),
    outcomes: { "column=location=": { Mug: { price: 6, stock: 12 } } },
  },
};
