/** The remedies of the questions about headings and columns. */
import { type Cases, withNorth } from "./case.ts";

export const columnCases: Cases = {
  "a count without headings": {
    code: "which-headings",
    job: "count",
    file: "M-1,12\nB-1,13",
    outcomes: {
      "answer=headings=none and column=sku=1 and column=quantity=2": {
        Mug: { stock: 12 },
        Bowl: { stock: 13 },
      },
      "answer=headings=none and column=sku=M-1 and column=quantity=2": {
        Mug: { stock: 12 },
        Bowl: { stock: 13 },
      },
      "answer=headings=yes and column=sku=1 and column=quantity=2": { Bowl: { stock: 13 } },
      "answer=headings=none and column=ignore=M-1 and column=ignore=2": "stops",
    },
  },
  "a count with foreign headings": {
    code: "which-columns",
    job: "count",
    file: "Tuote,Määrä\nMug,12",
    outcomes: {
      "column=name=Tuote and column=quantity=Määrä": { Mug: { stock: 12 } },
      "column=sku=Tuote and column=ignore=Määrä": "stops",
    },
  },
  "a count whose numeric skus are under an unknown heading": {
    code: "which-columns",
    market: "name,sku,price,quantity\nMug,4711,5,10",
    job: "count",
    file: "cod $A,name,quantity\n4711,Mug,12",
    outcomes: { "column=sku=cod $A": { Mug: { stock: 12 } }, "column=ignore=cod $A": { Mug: { stock: 12 } } },
  },
  "a delivery with further columns of integers": {
    code: "which-columns",
    job: "receive",
    file: 'sku,quantity,Aux,"Bob\'s ""B"""\nM-1,2,3,4',
    outcomes: {
      "column=quantity=quantity": { Mug: { stock: 12 } },
      "column=quantity=Aux": { Mug: { stock: 13 } },
      'column=quantity=Bob\'s "B"': { Mug: { stock: 14 } },
      'column=ignore=Aux and column=ignore=Bob\'s "B"': { Mug: { stock: 12 } },
    },
  },
  "a delivery with a column that may name locations": {
    code: "which-columns",
    market: withNorth,
    job: "receive",
    parameters: ["location=default"],
    file: "sku,quantity,Where\nM-1,2,north",
    outcomes: {
      "column=location=Where": { Mug: { "at north": 5 } },
      "column=ignore=Where": { Mug: { stock: 12 } },
    },
  },
  "two rows of one name that differ in an unknown column": {
    code: "which-columns",
    job: "edit",
    parameters: ["similar=new"],
    file: "name,price,Flavor\nTea,3,Mint\nTea,4,Rose",
    outcomes: {
      "column=options=Flavor": {
        "Tea - Mint": { product: "Tea", price: 3 },
        "Tea - Rose": { product: "Tea", price: 4 },
      },
      "column=ignore=Flavor": "stops",
    },
  },
  "a new item without a known column of prices": {
    code: "unknown-item",
    job: "edit",
    file: "name,sku,topic,Hinta\nMug,M-1,Cups,6\nJug,J-1,Jugs,7",
    outcomes: {
      "column=price=Hinta": {
        Mug: { topic: "Cups", price: 6 },
        Jug: { sku: "J-1", topic: "Jugs", price: 7 },
      },
      "skipUnknown=true": { Mug: { topic: "Cups" } },
    },
  },
  "a column that takes an item off sale": {
    code: "restriction",
    job: "edit",
    file: "sku,price,Active\nM-1,6,no",
    outcomes: { "column=retired=": { Mug: { price: 6 } } },
  },
  "a column that hides a new item": {
    code: "restriction",
    job: "edit",
    file: "name,sku,price,quantity,Is hidden\nJug,J-1,6,4,yes",
    outcomes: { "column=hidden=": { Jug: { sku: "J-1", price: 6, stock: 4 } } },
  },
};
