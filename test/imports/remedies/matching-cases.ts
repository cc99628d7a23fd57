/** The remedies about which item a row means. */
import type { Cases } from "./case.ts";

const tees = "name,sku,size,price,quantity\nTee,T-S,S,9,10\nTee,T-M,M,9,20";
const wooCommerce = "ID,Type,SKU,Name,Regular price,Stock,Parent,Attribute 1 name,Attribute 1 value(s)";
const shopify = "Handle,Title,Option1 Value,Variant SKU,Variant Price,Variant Inventory Qty";

export const matchingCases: Cases = {
  "a delivery with an unknown item": {
    code: "unknown-item",
    job: "receive",
    file: "sku,quantity\nM-1,2\nJ-1,3",
    outcomes: { "skipUnknown=true": { Mug: { stock: 12 } } },
  },
  "an added item beside an item without a sku": {
    code: "similar-title",
    market: "name,price,quantity\nSteel kettel,30,5",
    job: "edit",
    file: "name,price,quantity\nSteel kettle,32,4",
    outcomes: { "similar=new": { "Steel kettle": { price: 32, stock: 4 } } },
  },
  "a row with the sku of one item and the name of another": {
    code: "item-conflict",
    job: "receive",
    file: "Item code,Item name,quantity\nM-1,Bowl,2",
    outcomes: {
      "answer=item=Item code": { Mug: { stock: 12 } },
      "answer=item=Item name": { Bowl: { stock: 22 } },
    },
  },
  "a row with the sku of one variant and the size of another": {
    code: "variant-conflict",
    market: tees,
    job: "receive",
    file: "sku,size,quantity\nT-S,M,2",
    outcomes: {
      "answer=variant=sku": { "Tee - S": { stock: 12 } },
      "answer=variant=options": { "Tee - M": { stock: 22 } },
    },
  },
  "a row without options beside its variants": {
    code: "ambiguous-item",
    job: "edit",
    file: "name,sku,size,price,quantity\nTee,T,,9,3\nTee,T-S,S,9,1\nTee,T-M,M,9,2",
    outcomes: {
      "answer=product-row=skip": {
        "Tee - S": { product: "Tee", sku: "T-S", price: 9, stock: 1 },
        "Tee - M": { product: "Tee", sku: "T-M", price: 9, stock: 2 },
      },
      "answer=product-row=item": {
        Tee: { sku: "T", price: 9, stock: 3 },
        "Tee - S": { product: "Tee", sku: "T-S", price: 9, stock: 1 },
        "Tee - M": { product: "Tee", sku: "T-M", price: 9, stock: 2 },
      },
    },
  },
  "a row with options, for an item without": {
    code: "ambiguous-item",
    job: "edit",
    file: "name,size,price,quantity\nMug,L,6,4",
    outcomes: {
      "answer=options=same": { Mug: { price: 6 } },
      "answer=options=other then similar=new": { "Mug - L": { product: "Mug", price: 6, stock: 4 } },
    },
  },
  "a shop's known id with another title": {
    code: "ambiguous-item",
    market: `${wooCommerce}\n7,simple,,Kettel,30,5,,,`,
    job: "edit",
    file: `${wooCommerce}\n7,simple,,Kettle,32,4,,,`,
    outcomes: {
      "answer=ids=same": { Kettel: { price: 32 } },
      "answer=ids=other then similar=new": { Kettle: { price: 32, stock: 4 } },
    },
  },
  "a shop's second handle for a known title": {
    code: "ambiguous-item",
    job: "edit",
    file: `${shopify}\nmug-2,Mug,Default Title,,6,4`,
    outcomes: {
      "answer=handles=same": { Mug: { price: 6 } },
      "answer=handles=other": { "Mug (mug-2)": { price: 6, stock: 4 } },
    },
  },
  "an edit with two skus under other names": {
    code: "uncertain-match",
    job: "edit",
    file: "sku,name,price\nM-1,Cup,6\nB-1,Cola,3",
    outcomes: {
      "answer=name=same": { Mug: { price: 6 }, Bowl: { price: 3 } },
      "answer=name=skip": {},
      "column=name=": { Mug: { price: 6 }, Bowl: { price: 3 } },
      "answer=name=each then column=name=": { Mug: { price: 6 }, Bowl: { price: 3 } },
      "answer=name=each then answer=name-2=same and answer=name-3=skip": { Mug: { price: 6 } },
      "answer=name=each then answer=name-2=skip and answer=name-3=same": { Bowl: { price: 3 } },
    },
  },
  "a delivery with a sku under another name": {
    code: "uncertain-match",
    job: "receive",
    file: "sku,name,quantity\nM-1,Cola,2\nB-1,Bowl,3",
    outcomes: {
      "answer=name=same": { Mug: { stock: 12 }, Bowl: { stock: 23 } },
      "answer=name=skip": { Bowl: { stock: 23 } },
      "column=name=": { Mug: { stock: 12 }, Bowl: { stock: 23 } },
    },
  },
  "a new item without a price, beside one with a price": {
    code: "unknown-item",
    job: "edit",
    file: "name,sku,price,quantity\nJug,J-1,6,4\nPot,P-1,,3",
    outcomes: { "answer=no-price=skip": { Jug: { sku: "J-1", price: 6, stock: 4 } } },
  },
  "a new item with a restriction that cannot be applied": {
    code: "unknown-status",
    job: "edit",
    file: "name,sku,price,quantity,Members only\nJug,J-1,6,4,yes",
    outcomes: {
      "answer=restriction=sell": { Jug: { sku: "J-1", price: 6, stock: 4 } },
      "answer=restriction=hide": { Jug: { sku: "J-1", price: 6, stock: 4, retired: true, hidden: true } },
    },
  },
};
