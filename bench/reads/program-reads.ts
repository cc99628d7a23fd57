/** The everyday commands, and the calls of the client that may send several requests. Its other calls are one read of the API. */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { BazaarClient } from "../../src/client/index.ts";
import { token } from "../delay-shop.ts";
import type { Samples } from "./fill.ts";
import { fillIn, type Read, reviewPurchases } from "./read.ts";

/** The shops have no archive. */
const doctorWarnsCode = 3;

const commands = [
  "status",
  "doctor",
  "key list",
  "sale list",
  "webhook list",
  "access",
  "export items",
  "export count-sheet",
  ...["orders", "payments", "taxes", "cash-book", "movements"].map(
    (what) => `export ${what} --from {oldDay} --to {oldDay} --time-zone UTC`,
  ),
];

export const commandReads: readonly Read[] = commands.map((command) => ({
  name: `bazaar ${command}`,
  prepare({ shop, samples }) {
    const [subcommand = "", ...words] = fillIn(command, samples).split(" ");
    return async () => {
      const { code, stdout, stderr } = await shop.market.run(subcommand, ...words);
      assert.equal(code, subcommand === "doctor" ? doctorWarnsCode : 0, `${command}: ${stderr}${stdout}`);
      return stdout.length;
    };
  },
}));

const collect = (rows: AsyncIterable<unknown>): Promise<unknown> => Readable.from(rows).toArray();

const calls: Readonly<Record<string, (client: BazaarClient, samples: Samples) => Promise<unknown>>> = {
  "allItems()": (client) => client.allItems(),
  "eachHold()": (client) => collect(client.eachHold()),
  "eachWaitingListEntry()": (client) => collect(client.eachWaitingListEntry()),
  "eachOrder({ customer })": (client, { customer }) => collect(client.eachOrder({ customer: `${customer}` })),
  "eachOrder({ since, until })": (client, { oldDay, oldDayEnd }) =>
    collect(client.eachOrder({ since: `${oldDay}T00:00Z`, until: `${oldDayEnd}T00:00Z` })),
  "eachChange({ after }).next()": async (client, { oldPosition }) => {
    for await (const change of client.eachChange({ after: Number(oldPosition) })) return change;
    return undefined;
  },
  "purchasesInNeed()": (client) => client.purchasesInNeed(),
  "ordersToShip()": (client) => client.ordersToShip(),
  "exportOrders({ since, until })": (client, { oldDay, oldDayEnd }) =>
    client.exportOrders({ since: `${oldDay}T00:00Z`, until: `${oldDayEnd}T00:00Z` }),
};

export const clientReads: readonly Read[] = Object.entries(calls).map(([name, call]) => ({
  name: `client.${name}`,
  async prepare(context) {
    await reviewPurchases(context);
    return async () => {
      const client = new BazaarClient({ url: context.shop.market.url, token });
      return JSON.stringify(await call(client, context.samples).finally(() => client.close())).length;
    };
  },
}));
