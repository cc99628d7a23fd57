/** The remedies that choose another column, or none, because of a heading or a cell. */
import type { Cases } from "./case.ts";

export const valueCases: Cases = {
  "a chosen column that the file lacks": {
    code: "missing-column",
    job: "edit",
    parameters: ["column=price=Net"],
    file: "sku,name,Gross\nM-1,Mug,6",
    outcomes: { "column=price=Gross": { Mug: { price: 6 } } },
  },
  "a chosen heading that two columns have": {
    code: "missing-column",
    job: "edit",
    parameters: ["column=price=Net"],
    file: "sku,Net,Net\nM-1,6,7",
    outcomes: { "column=price=2": { Mug: { price: 6 } }, "column=price=3": { Mug: { price: 7 } } },
  },
  "a row with two prices": {
    code: "rival-columns",
    job: "edit",
    file: "sku,price,price cents\nM-1,6,700",
    outcomes: { "column=price=": { Mug: { price: 7 } }, "column=price-cents=": { Mug: { price: 6 } } },
  },
  "a chosen price in another currency": {
    code: "unclear-heading",
    job: "edit",
    parameters: ["column=price=Price EUR"],
    file: "sku,topic,Price EUR,Ours\nM-1,Cups,6,7",
    outcomes: {
      "column=price=Ours": { Mug: { topic: "Cups", price: 7 } },
      "column=price=": { Mug: { topic: "Cups" } },
    },
  },
  "a count whose chosen quantities are money": {
    code: "unclear-heading",
    job: "count",
    parameters: ["column=quantity=Stock USD"],
    file: "sku,Stock USD,Found\nM-1,60,12",
    outcomes: { "column=quantity=Found": { Mug: { stock: 12 } } },
  },
  "prices in cents": {
    code: "price-unit",
    job: "edit",
    file: "sku,price\nM-1,500\nB-1,950",
    outcomes: { "column=price-cents=price": { Bowl: { price: 9.5 } } },
  },
  "prices in cents, in a column that was chosen as the price": {
    code: "price-unit",
    job: "edit",
    parameters: ["column=price=Ours"],
    file: "sku,Ours\nM-1,500\nB-1,950",
    outcomes: { "column=price-cents=Ours and column=price=": { Bowl: { price: 9.5 } } },
  },
  "whole amounts under a heading of cents": {
    code: "price-unit",
    job: "edit",
    file: "sku,price cents\nM-1,5\nB-1,9",
    outcomes: { "column=price=price cents": { Bowl: { price: 9 } } },
  },
  "a topic that is no valid text": {
    code: "invalid-value",
    job: "edit",
    file: "sku,price,topic\nM-1,6,Cups\u0007",
    outcomes: { "column=topic=": { Mug: { price: 6 } } },
  },
  "a supplier's skus": {
    code: "sku-conflict",
    job: "receive",
    file: "name,sku,quantity\nMug,ACME-7,2",
    outcomes: { "column=sku=": { Mug: { stock: 12 } } },
  },
  "product ids that are the skus of other items": {
    code: "sku-conflict",
    job: "edit",
    file: "Product ID,name,price\nM-1,Jug,6",
    outcomes: {
      "column=sku=Product ID then answer=name=same": { Mug: { price: 6 } },
      "column=sku=Product ID then answer=name=skip": {},
      "column=sku=Product ID then column=name=": { Mug: { price: 6 } },
      "column=sku=": { Jug: { price: 6 } },
    },
  },
  "new items without a known column of quantities": {
    code: "stock-meaning",
    job: "edit",
    file: "name,sku,price,Shelf total\nJug,J-1,6,4",
    outcomes: { "column=quantity=Shelf total": { Jug: { sku: "J-1", price: 6, stock: 4 } } },
  },
};
