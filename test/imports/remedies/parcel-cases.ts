/** The remedies of tracking tables. In each market, order 0 has two mugs and a bowl, and order 1 has a bowl. */
import { buildWorkbook } from "../../../src/imports/read/xlsx/workbook.test-support.ts";
import type { Case, Cases, File, State } from "./case.ts";
import { sheetOf } from "./reading-cases.ts";

/** The `earlier` table is imported first. */
const tracking = (file: File, earlier?: string): Pick<Case, "market" | "job" | "file"> => ({
  market: "name,sku,price,quantity,requires shipping\nMug,M-1,5,10,yes\nBowl,B-1,8,20,yes",
  job: "track",
  async file({ ok }) {
    await ok("POST /orders", {
      lines: [
        { name: "Mug", quantity: 2 },
        { name: "Bowl", quantity: 1 },
      ],
    });
    await ok("POST /orders", { name: "Bowl", quantity: 1 });
    if (earlier) await ok("POST /to-ship/import", earlier);
    return file;
  },
});

const shipsOrder1 = (label: string): State => ({ "order 1": { parcels: [label] }, Bowl: { stock: 19 } });

export const parcelCases: Cases = {
  "a tracking table with foreign headings": {
    code: "which-columns",
    ...tracking("Tilaus,Seuranta\n1,DHL-1"),
    outcomes: { "column=order=Tilaus and column=tracking=Seuranta": shipsOrder1("DHL-1") },
  },
  "two columns of tracking numbers": {
    code: "which-columns",
    ...tracking("order,tracking,tracking\n1,DHL-1,UPS-1"),
    outcomes: {
      "column=tracking=2": shipsOrder1("DHL-1"),
      "column=tracking=3": shipsOrder1("UPS-1"),
      "column=ignore=2": shipsOrder1("UPS-1"),
      "column=ignore=3": shipsOrder1("DHL-1"),
    },
  },
  "a label that is listed again with an unknown mark": {
    code: "which-columns",
    ...tracking("order,tracking,Mark\n1,DHL-1,\n1,DHL-1,Void"),
    outcomes: { "column=status=Mark": {}, "column=ignore=Mark": shipsOrder1("DHL-1") },
  },
  "a hidden parcel": {
    code: "hidden-rows",
    ...tracking(
      buildWorkbook({
        A: sheetOf("order,tracking\n1,DHL-1\n0,DHL-0").replace('<row r="3"', '$& hidden="1"'),
      }),
    ),
    outcomes: {
      "answer=hidden=skip": shipsOrder1("DHL-1"),
      "answer=hidden=read": {
        ...shipsOrder1("DHL-1"),
        "order 0": { parcels: ["DHL-0"] },
        Mug: { stock: 8 },
        Bowl: { stock: 18 },
      },
    },
  },
  "a parcel with an unknown status": {
    code: "unknown-status",
    ...tracking("order,tracking,status\n1,DHL-1,At the ramp"),
    outcomes: { "answer=status=ship": shipsOrder1("DHL-1"), "answer=status=skip": {} },
  },
  "a parcel that names one of its order's two items": {
    code: "unnamed-items",
    ...tracking("order,sku,tracking\n0,M-1,DHL-0"),
    outcomes: {
      "answer=items=named": { "order 0": { parcels: ["DHL-0"] }, Mug: { stock: 8 } },
      "answer=items=whole": { "order 0": { parcels: ["DHL-0"] }, Mug: { stock: 8 }, Bowl: { stock: 19 } },
    },
  },
  "a row that may be a new label of a recorded parcel": {
    code: "further-parcel",
    ...tracking("order,line,quantity,tracking\n0,0,1,DHL-2", "order,line,quantity,tracking\n0,0,1,DHL-1"),
    outcomes: {
      "answer=parcel-0=further": { "order 0": { parcels: ["DHL-1", "DHL-2"] }, Mug: { stock: 8 } },
      "answer=parcel-0=skip": "stops",
    },
  },
};
