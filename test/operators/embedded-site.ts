/** The market of undo-history.ts with the embedded log, in this process. Its item is the first seat. */
import assert from "node:assert/strict";
import { cpSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { basename } from "node:path";
import { findItem, named, tick } from "../../src/app/fixture.test-support.ts";
import type { Command } from "../../src/app/schema.ts";
import { lastPathFile } from "../../src/cli/startup/copied-data.ts";
import { webhooksTable } from "../../src/features/webhooks/tables.ts";
import { present } from "../../src/lib/assert.ts";
import { orderNumber } from "../../src/lib/units.ts";
import { grandTotal } from "../../src/market/money/order-amounts.ts";
import { rowsOf } from "../../src/market/state/market.ts";
import { newOrderNumber } from "../../src/market/state/order-numbers.ts";
import { readMarketOrigin } from "../../src/processes/inspection/market-origin.ts";
import { containsCluster } from "../../src/processes/supervisor/data-directory/data-directory.ts";
import { currentDataDirectory } from "../../src/processes/supervisor/data-directory/successor.ts";
import { recover } from "../../src/recovery/entrances/recover.ts";
import { openArchive } from "../../src/storage/archive/objects/location.ts";
import { objectsInFolder } from "../../src/storage/archive/objects/objects.ts";
import {
  openArchiveNotes,
  readUnacknowledgedWarnings,
} from "../../src/storage/archive/shipping/local-notes.ts";
import { BoxOffice, listOrderNumbers, seatsMarket } from "./box-office.ts";
import { request, unrevokedKeys } from "./clients.ts";
import { findStartupRefusal, runArchiveComparison, runFileRestore, writeBackup } from "./commands.ts";
import type { RunningShop, Site } from "./undo-history.ts";
import type { Change, Order } from "./undo-model.ts";

const line = named("seat 0", 1);
const { item } = line;
const webhooksOf = ({ state }: BoxOffice) => rowsOf(state.market, webhooksTable).all();

async function readOrders({ state: { store, market } }: BoxOffice): Promise<readonly Order[]> {
  const states = await store.ordersNumbered(listOrderNumbers(market));
  return states
    .flatMap((state) => state?.order ?? [])
    .map((order) => ({
      number: order.number,
      totalMinor: grandTotal(order),
      customer: order.customer,
      reference: order.reference,
    }));
}

async function commandFor(change: Change, office: BoxOffice): Promise<Command> {
  switch (change.kind) {
    case "sell": {
      const { customer, reference } = change;
      return request("place", { side: "buy", shape: "single", lines: [line], customer, reference });
    }
    case "erase": {
      const theirs = (await readOrders(office)).filter(({ customer }) => customer === change.customer);
      const orders = theirs.map(({ number }) => orderNumber(number));
      return { kind: "forget-customer", customer: change.customer, orders, changes: [] };
    }
    case "set-price":
      return request("change-item", { item, priceMinor: change.priceMinor });
    case "add-stock":
      return request("edit-item", { item, delta: change.delta });
    case "add-key":
      return request("add-key", { name: change.name, scopes: ["checkout"], nonce: [1, 2, 3, 4] });
    case "revoke-key": {
      const key = unrevokedKeys(office).find(({ name }) => name === change.name)?.id;
      return request("change-key", { key, status: "revoked" });
    }
    case "add-webhook":
      return request("add-webhook", { url: `https://shop.example/${change.name}` });
    case "remove-webhook":
      return request("remove-webhook", {
        webhook: webhooksOf(office).find(({ url }) => basename(url) === change.name)?.id,
      });
  }
}

const runningShop = (office: BoxOffice): RunningShop => ({
  async apply(change) {
    const number = newOrderNumber(office.state.market);
    assert.ok(await office.commit(await commandFor(change, office)), change.kind);
    return number;
  },
  async read() {
    const { priceMinor, quantity } = present(findItem(office.state.market, item), "the item");
    return {
      priceMinor,
      quantity,
      orders: await readOrders(office),
      keys: unrevokedKeys(office).map(({ name }) => name),
      webhooks: webhooksOf(office).map(({ url }) => basename(url)),
    };
  },
});

/** Both directories must exist. The data directory is created in `root`. */
export function embeddedSite(root: string, archive: string): Site {
  const data = mkdtempSync(`${root}/data-`);
  return {
    data,
    async run(work) {
      const current = currentDataDirectory(data);
      const refusal = await findStartupRefusal(current, archive);
      if (refusal !== undefined) throw new Error(refusal);
      if (!containsCluster(current)) await BoxOffice.create(current);
      const folder = objectsInFolder(openArchive(archive, {}), `${readMarketOrigin(current).cluster}/`);
      const office = await BoxOffice.open(current);
      try {
        await office.connectToArchive(archive, folder, true);
        await office.commit(tick);
        assert.ok(await office.shipToArchive(folder, false), "the start is archived");
        await work(runningShop(office));
        assert.ok(await office.shipToArchive(folder, false), "the work is archived");
        await runArchiveComparison(current, archive, office.mark);
      } finally {
        await office.close();
      }
      return JSON.stringify([...(await readUnacknowledgedWarnings(openArchiveNotes(current)))]);
    },
    async recover(untilMs, choose) {
      const said: string[] = [];
      const start = {
        data: currentDataDirectory(data),
        location: archive,
        name: seatsMarket.name,
        ignored: [],
      };
      const { text } = await recover(untilMs === undefined ? start : { ...start, untilMs }, {
        ...{ data, choose, log: { engine: "embedded" }, orders: "1", "host-name": undefined, "quiet-for": 0 },
        chooseName: () => assert.fail("the directory has a market"),
        say: (each) => said.push(each),
      });
      return [...said, text].join("\n");
    },
    async backUp() {
      const file = `${mkdtempSync(`${root}/backup-`)}/file`;
      await writeBackup(currentDataDirectory(data), file);
      return async (how) => {
        rmSync(data, { recursive: true });
        return await runFileRestore(file, data, how === "alone" ? undefined : archive);
      };
    },
    async copy() {
      const site = embeddedSite(root, archive);
      // The copy cannot see its original's directory, as on another machine.
      cpSync(data, site.data, { recursive: true, filter: (path) => !path.endsWith(lastPathFile) });
      const putBack = async (): Promise<void> => {
        rmSync(data, { recursive: true });
        renameSync(site.data, data);
      };
      return { site, putBack };
    },
  };
}
