/** The remedies about what a file is for, and about units that may be counted twice or not at all. */
import { type Cases, exportOf } from "./case.ts";

const countSheet = "/stocks?format=csv&countSheet=true";

export const jobCases: Cases = {
  "an invoice as an edit": {
    code: "other-job",
    job: "edit",
    file: "sku,quantity,price,line total\nM-1,2,3.20,6.40",
    outcomes: { "answer=job=edit": { Mug: { price: 3.2 } }, "job=receive": { Mug: { stock: 12 } } },
  },
  "a count as a delivery": {
    code: "other-job",
    job: "receive",
    file: "sku,counted\nM-1,2",
    outcomes: { "answer=job=receive": { Mug: { stock: 12 } }, "job=count": { Mug: { stock: 2 } } },
  },
  "a delivery as a count": {
    code: "other-job",
    job: "count",
    file: "sku,Qty received\nM-1,2",
    outcomes: { "answer=job=count": { Mug: { stock: 2 } }, "job=receive": { Mug: { stock: 12 } } },
  },
  "a delivery as an edit that sets the stock": {
    code: "other-job",
    job: "edit",
    parameters: ["setStock=true", "column=quantity=Qty received"],
    file: "sku,Qty received\nM-1,2",
    outcomes: { "answer=job=count": { Mug: { stock: 2 } }, "job=receive": { Mug: { stock: 12 } } },
  },
  "an edited export as a count": {
    code: "other-job",
    job: "count",
    async file(shop) {
      const file = (await exportOf(shop)).replace(",5,10,", ",6,12,");
      await shop.ok("POST /orders", { name: "Mug", quantity: 3 });
      return file;
    },
    outcomes: { "answer=job=count": { Mug: { stock: 12 } }, "job=edit": { Mug: { price: 6, stock: 9 } } },
  },
  "an export whose quantities were renamed to a count": {
    code: "unclear-heading",
    job: "edit",
    parameters: ["setStock=true"],
    file: async (shop) =>
      (await exportOf(shop)).replace(",quantity,", ",counted,").replace(",5,10,", ",5,7,"),
    correct: (file) => file.replace(/,[^,\n]*$/gm, ""),
    outcomes: { "job=count": { Mug: { stock: 7 } } },
  },
  "an export that sets the stock, and would keep more units than it has": {
    code: "count-surplus",
    market: "name,sku,price,quantity,requires shipping\nMug,M-1,5,10,yes",
    job: "edit",
    parameters: ["setStock=true"],
    async file(shop) {
      await shop.ok("POST /orders", { name: "Mug", quantity: 3 });
      return (await exportOf(shop)).replace(",5,7,", ",5,9,");
    },
    outcomes: {
      "without setStock": { Mug: { stock: 12 } },
      "job=count then answer=job=count and column=ignore=on hand read-only": { Mug: { stock: 9 } },
      "job=count then answer=job=count and column=quantity=on hand read-only": {},
      "job=count then job=edit": { Mug: { stock: 12 } },
    },
  },
  "two rows of one item in an edit": {
    code: "repeated-item",
    job: "edit",
    file: "sku,bin,quantity\nM-1,A1,4\nM-1,A2,3",
    outcomes: { "job=count": { Mug: { stock: 7 } }, "job=receive": { Mug: { stock: 17 } } },
  },
  "two rows of one item and location in an edit": {
    code: "repeated-item",
    job: "edit",
    parameters: ["setStock=true"],
    file: "sku,location,bin,quantity\nM-1,default,A1,4\nM-1,default,A2,3",
    outcomes: { "job=count": { Mug: { stock: 7 } } },
  },
  "a delivery with goods that did not arrive": {
    code: "doubtful-units",
    job: "receive",
    file: "sku,quantity,status\nM-1,2,backorder",
    outcomes: { "answer=units=confirm": { Mug: { stock: 12 } } },
  },
  "a delivery in an unknown unit": {
    code: "unknown-unit",
    job: "receive",
    file: "sku,quantity,unit\nM-1,2,firkin",
    outcomes: { "answer=unit=confirm": { Mug: { stock: 12 } } },
  },
  "a delivery under a second name": {
    code: "repeated-delivery",
    job: "receive",
    async file({ ok }) {
      await ok("POST /stocks/import?delivery=Note 1", "sku,quantity\nM-1,2");
      return "sku,quantity\nM-1,2";
    },
    outcomes: { "answer=delivery=new": { Mug: { stock: 14 } } },
  },
  "an edited export whose stock was adjusted alike": {
    code: "repeated-edit",
    job: "edit",
    async file(shop) {
      const file = (await exportOf(shop)).replace(",5,10,", ",6,12,");
      await shop.ok("POST /stocks/import?delivery=Note 1", "sku,quantity\nM-1,2");
      return file;
    },
    outcomes: {
      "answer=applied=yes": { Mug: { price: 6, stock: 12 } },
      "answer=applied=no": { Mug: { price: 6, stock: 14 } },
    },
  },
  "an export of another market": {
    code: "foreign-export",
    job: "edit",
    async file(shop) {
      const file = (await exportOf(shop)).replaceAll(/(?<=v\d:)\w+/g, "other").replace(",5,10,", ",6,10,");
      await shop.ok("POST /stocks/import", "sku,price\nB-1,9");
      return file;
    },
    outcomes: { "answer=export=all": { Mug: { price: 6 }, Bowl: { price: 8 } } },
  },
  "a count with a row that may be a recount or a total": {
    code: "repeated-count",
    job: "count",
    file: "sku,bin,quantity\nM-1,A1,3\nM-1,A1,4\nM-1,,7",
    outcomes: {
      "answer=rows=add": { Mug: { stock: 14 } },
      "answer=rows=parts": { Mug: { stock: 7 } },
      "answer=rows=last then answer=rows-2=last": { Mug: { stock: 11 } },
      "answer=rows=last then answer=rows-2=add": { Mug: { stock: 14 } },
      "answer=rows=last then answer=rows-2=parts": { Mug: { stock: 7 } },

      "answer=rows=each then answer=rows-2=add": { Mug: { stock: 14 } },
      "answer=rows=each then answer=rows-2=last": { Mug: { stock: 11 } },
      "answer=rows=each then answer=rows-2=parts": { Mug: { stock: 7 } },
    },
  },
  "a count sheet with two items whose units have moved": {
    code: "moved-stock",
    job: "count",
    async file(shop) {
      const sheet = await exportOf(shop, countSheet);
      await shop.ok("POST /stocks/import?delivery=Note 1", "sku,quantity\nM-1,2\nB-1,3");
      return sheet.replace(",,10,", ",9,10,").replace(",,20,", ",19,20,");
    },
    outcomes: {
      "answer=moved=skip": {},
      "answer=moved=counted": { Mug: { stock: 9 }, Bowl: { stock: 19 } },
      "answer=moved=each then answer=moved-2=counted and answer=moved-3=skip": { Mug: { stock: 9 } },
      "answer=moved=each then answer=moved-2=skip and answer=moved-3=counted": { Bowl: { stock: 19 } },
    },
  },
  "a count sheet with an item whose movements cancel out": {
    code: "moved-stock",
    job: "count",
    async file(shop) {
      const sheet = await exportOf(shop, countSheet);
      await shop.ok("POST /orders", { name: "Mug", quantity: 5 });
      await shop.ok("POST /stocks/import?delivery=Note 1", "sku,quantity\nM-1,5");
      return sheet.replace(",,10,", ",5,10,").replace(",,20,", ",19,20,");
    },
    outcomes: {
      "answer=moved=skip": { Bowl: { stock: 19 } },
      "answer=moved=counted": { Mug: { stock: 5 }, Bowl: { stock: 19 } },
    },
  },
  "a count sheet of another market": {
    code: "moved-stock",
    job: "count",
    file: async (shop) => (await exportOf(shop, countSheet)).replace(/,,10,v1:\w+/, ",9,10,v1:other"),
    outcomes: { "answer=moved=skip": {}, "answer=moved=counted": { Mug: { stock: 9 } } },
  },
};
