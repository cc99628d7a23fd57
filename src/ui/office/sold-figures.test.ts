import assert from "node:assert/strict";
import { test } from "node:test";
import type { Api, Item } from "../shared/market-data.ts";
import { soldFigures } from "./sold-figures.ts";

const shown = (sides: Api["Caller"]["sides"], item: Partial<Item>) =>
  soldFigures({ sides } as Api["Caller"])
    .map(([title, read]) => `${title} ${read(item as Item)}`)
    .join(", ");

test("a market that trades shows each side's total, or else says that it shows a balance", () => {
  const both = ["buy", "sell"] as const;
  assert.equal(shown(both, { volume: 9, sellVolume: 7, unitsSold: -6 }), "Traded 9, Bought 2, Sold back 7");
  assert.equal(shown(both, { volume: 9, unitsSold: -6 }), "Traded 9, Bought 0 net, Sold back 6 net");
  assert.equal(shown(both, { volume: 0, unitsSold: 0 }), "Traded 0, Bought 0, Sold back 0");
  assert.equal(shown(["buy"], { volume: 9, unitsSold: 8 }), "Sold 8");
});
