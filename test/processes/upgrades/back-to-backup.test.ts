/**
 * Follows "Going back" of docs/operate/upgrade.md in a shop that 2.0 created, with each release's payout program and a mock of
 * Stripe. The test keeps its own ledger of what each buyer paid, is owed and was sent.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { fileURLToPath } from "node:url";
import type { Session } from "../../../examples/drop/demo/stand-in-session.ts";
import { StripeStandIn } from "../../../examples/drop/demo/stripe-stand-in.ts";
import { bazaarScriptPath } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { latestRules } from "../../../src/app/schema.ts";
import { BazaarClient, type Order } from "../../../src/client/index.ts";
import { present } from "../../../src/lib/assert.ts";
import type { ClusterStatus } from "../../../src/protocol/process.ts";
import { startManualProgram, thisCheckout } from "../../payouts/manual-program.ts";
import { installRelease, needsRelease } from "../../payouts/old-release.ts";
import { addPayment, done, resumeUnchecked } from "../../payouts/stripe-shop.ts";
import { inlineCommand } from "../guide-reader.test-support.ts";
import { registerCleanup } from "../market.test-support.ts";
import { commandBlocks, ShopFolder } from "../shop-folder.test-support.ts";

const [stock, priceMinor] = [100, 2_000];
const start = "bazaar up --config bazaar.json";

interface Buyer {
  readonly payment: Session;
  number: number;
  owedToCardMinor: number;
  parcels: number;
  isCancelled: boolean;
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
const refundedMinor = ({ payment }: Buyer): number => sum(payment.refunds.map(({ amount }) => amount));

/** Starts a webhook's receiver, which notes the address of each order that it would ship. */
async function startWarehouse(t: TestContext): Promise<{ url: string; addresses: () => readonly string[] }> {
  const addressByChange = new Map<string, string>();
  async function receive(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { type, data } = (await json(request)) as { type: string; data: { id: string; order: Order } };
    if (type === "order.placed") addressByChange.set(data.id, `${data.order.metadata?.address}`);
    response.end();
  }
  const server = createServer((request, response) => void receive(request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  registerCleanup(t, () => server.close().closeAllConnections());
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    addresses: () => [...addressByChange.values()],
  };
}

/** Opens a shop with 2.0. Each buyer buys one mug, and has their name as their address. */
async function openShop(t: TestContext) {
  const release = installRelease(t, "2.0");
  const folder = new ShopFolder(t);
  const installOld = (): void => folder.install(fileURLToPath(`${release}bin/bazaar.mjs`));
  const settingsPath = join(folder.directory, "bazaar.json");
  folder.usualFlags = "--standalone";
  installOld();
  await folder.run(
    "bazaar init . --name Shop --currency EUR --shipping yes --card-refunds program < /dev/null",
  );
  writeFileSync(
    settingsPath,
    readFileSync(settingsPath, "utf8").replace("{", '{"allow-private-webhooks": true,'),
  );
  await folder.run(start);
  const key = present(/bzk_\S+/.exec(await folder.run("bazaar key add owner --scope admin"))?.[0], "a key");
  await folder.run("bazaar key add web --scope checkout");
  const warehouse = await startWarehouse(t);
  await folder.run(`bazaar webhook add ${warehouse.url}`);
  const standIn = await StripeStandIn.start(folder.url);
  // Nothing here receives callbacks, so the mock never sends one.
  standIn.callbackDelay = new Promise(() => {});
  registerCleanup(t, () => standIn.close());
  const buyers = new Map<string, Buyer>();
  const buyer = (name: string): Buyer => present(buyers.get(name), name);
  const clients = new Map<string, BazaarClient>();
  registerCleanup(t, () => {
    for (const client of clients.values()) client.close();
  });
  function market(): BazaarClient {
    const client = clients.get(folder.url) ?? new BazaarClient({ url: folder.url, token: key });
    clients.set(folder.url, client);
    return client;
  }
  const rules = async (): Promise<readonly unknown[]> => {
    const { processes } = await folder.json<ClusterStatus>("status");
    return [...new Set(processes.filter(({ role }) => role === "order").map((row) => row.rules))];
  };
  // The program has run before, so it pays the refunds that are recorded while it starts.
  let position: string | undefined = "0";
  let program = startManualProgram(t, release, folder.url, key, standIn, position);
  await market().addItem({ name: "Mug", priceMinor, quantity: stock });

  const shop = {
    folder,
    buyer,
    market,
    warehouse,
    installOld,
    async stopPayouts(): Promise<void> {
      position = await program.stop();
    },
    startPayouts(checkout = release): void {
      program = startManualProgram(t, checkout, folder.url, key, standIn, position);
    },
    async upgrade(): Promise<void> {
      await shop.stopPayouts();
      const backup = inlineCommand("operate/upgrade", "backup");
      await folder.run("rm -f before-upgrade.bak", backup, "bazaar down");
      folder.install(bazaarScriptPath);
      await folder.run(start);
      await eventually("the new rules", async () => `${await rules()}` === `${latestRules}`, 60_000);
      await resumeUnchecked(market());
      shop.startPayouts(thisCheckout);
    },
    /** Runs a line such as `bazaar key resume ID` for each row that the subcommand's `list` shows. */
    async runForEach(line: string): Promise<void> {
      const rows = await folder.json<readonly { id: number }[]>(`${line.split(" ")[1]} list`);
      assert.notDeepEqual(rows, []);
      for (const { id } of rows) await folder.run(line.replace("ID", `${id}`));
    },
    async sell(...names: readonly string[]): Promise<void> {
      assert.ok(folder.isOnUsualPort, "buyers find the shop");
      for (const name of names) {
        const payment = addPayment(standIn, name, priceMinor, { currency: "eur" });
        const wish = { name: "Mug", quantity: 1, reference: `pi_${name}`, metadata: { address: name } };
        const number = await done(market().order(wish));
        buyers.set(name, { payment, number, owedToCardMinor: 0, parcels: 0, isCancelled: false });
      }
    },
    /** Sends a parcel for every order that the market lists as waiting. */
    async ship(): Promise<void> {
      for (const { number, metadata } of (await market().ordersToShip()).orders) {
        buyer(`${metadata?.address}`).parcels++;
        await done(market().fulfillOrder(number, { tracking: `DHL ${metadata?.address}` }));
      }
    },
    async refund(name: string, refundMinor: number, paidElsewhere = false): Promise<void> {
      await done(market().refundOrder(buyer(name).number, { refundMinor, paidElsewhere }));
      if (!paidElsewhere) buyer(name).owedToCardMinor += refundMinor;
    },
    async cancel(name: string): Promise<void> {
      await done(market().cancelOrder(buyer(name).number));
      buyer(name).owedToCardMinor = priceMinor;
      buyer(name).isCancelled = true;
    },
    /** Waits for the newest order's event, and checks that the warehouse got each order once. */
    async assertAnnounced(): Promise<void> {
      const names = [...buyers.keys()];
      await eventually(
        "the newest order's event",
        () => warehouse.addresses().at(-1) === names.at(-1),
        60_000,
      );
      assert.deepEqual(warehouse.addresses(), names);
    },
    /** Waits until the program has read the whole feed, and compares the provider's refunds with the ledger. */
    async assertPaid(): Promise<void> {
      const { changes } = await market().changes({ after: "0", limit: 1_000 });
      await program.reaches(present(changes.at(-1), "a change").position);
      const byBuyer = (amount: (buyer: Buyer) => number) =>
        Array.from(buyers, ([name, each]) => `${name} ${amount(each)}`);
      assert.deepEqual(
        byBuyer(refundedMinor),
        byBuyer((each) => each.owedToCardMinor),
      );
    },
    /** Checks the ledger. `absent` are the buyers whose orders the market may lack. */
    async assertSettled(absent: readonly string[] = []): Promise<void> {
      await shop.assertPaid();
      await shop.assertAnnounced();
      for (const [name, { parcels, isCancelled }] of buyers)
        assert.equal(parcels, isCancelled ? 0 : 1, `${name}'s parcels`);
      assert.deepEqual(
        (await market().orders()).orders.map((each) => `${each.reference} ${each.number}`).sort(),
        [...buyers]
          .flatMap(([name, { number }]) => (absent.includes(name) ? [] : `pi_${name} ${number}`))
          .sort(),
      );
      const mug = await market().item("Mug");
      const sold = [...buyers.values()].filter(({ isCancelled }) => !isCancelled).length;
      assert.equal(mug.kind === "found" && mug.item.quantity, stock - sold);
      await folder.run("bazaar check --deep");
      // `doctor` warns until the archive has its first full copy.
      await eventually(
        "`doctor` to pass",
        async () => (await folder.attempt("bazaar doctor")).code === 0,
        60_000,
      );
    },
  };
  return shop;
}

test("a shop goes back to its backup, and nobody is paid or served twice", needsRelease("2.0"), async (t) => {
  const [close = "", save = "", restore = "", reopen = "", ...others] = commandBlocks(
    "operate/upgrade.md",
    "Going back",
  );
  assert.deepEqual(others, []);
  const shop = await openShop(t);
  const { folder, market } = shop;
  await shop.sell("ada");
  await shop.ship();
  await shop.refund("ada", 200);
  await shop.sell("ben", "bea");
  await shop.upgrade();
  await shop.cancel("bea");
  await shop.sell("cleo");
  await shop.ship();
  await shop.sell("dan");
  await shop.refund("ada", 300);
  await shop.refund("ben", 400, true);
  await shop.refund("cleo", 500);
  await shop.refund("dan", 600);
  await shop.assertPaid();
  await shop.stopPayouts();
  await shop.refund("ada", 100);

  await folder.run("bazaar down", close);
  assert.ok(!folder.isOnUsualPort, "buyers are shut out");
  await shop.assertAnnounced();
  await folder.run(save);
  assert.equal(statSync(join(folder.directory, "abandoned")).mode & 0o777, 0o700);
  shop.installOld();
  await folder.run(restore);
  assert.ok(!folder.isOnUsualPort, "buyers are still shut out");
  // Pasting this block again must neither overwrite the export nor stop the restored market.
  assert.notEqual((await folder.attempt(save)).code, 0);
  await shop.runForEach("bazaar key resume ID");
  const exported = readFileSync(join(folder.directory, "abandoned/orders.jsonl"), "utf8").trim().split("\n");
  const restoredOrders = (await market().orders()).orders;
  // This is the page's table. It knows only the exported file and the restored market.
  for (const order of exported.map((line) => JSON.parse(line) as Order)) {
    const { reference = "", metadata = {}, fulfillments = [], refunds = [] } = order;
    const quantity = sum(order.lines.map((line) => line.quantity));
    const restored = restoredOrders.find(({ number }) => number === order.number);
    const isLost = restored === undefined;
    if (isLost && fulfillments.length > 0) {
      await market().changeItem("Mug", { delta: -quantity });
      continue;
    }
    const number = isLost
      ? await done(market().order({ name: "Mug", quantity, reference, metadata }))
      : order.number;
    shop.buyer(`${metadata.address}`).number = number;
    for (const { tracking = "" } of fulfillments.slice(restored?.fulfillments?.length))
      await done(market().fulfillOrder(number, { tracking }));
    for (const { refundMinor, paidElsewhere = false } of refunds.slice(restored?.refunds?.length))
      await done(market().refundOrder(number, { refundMinor, paidElsewhere }));
    if (order.status === "cancelled" && restored?.status !== "cancelled")
      await done(market().cancelOrder(number));
  }
  await shop.runForEach(inlineCommand("operate/upgrade", "webhook remove"));
  await folder.run(
    inlineCommand("operate/upgrade", "webhook add").replace("URL", shop.warehouse.url),
    reopen,
  );
  shop.startPayouts();

  await shop.sell("eve");
  assert.deepEqual([shop.buyer("dan").number, shop.buyer("eve").number], [1_000_003, 1_000_004]);
  await shop.ship();
  await shop.refund("eve", 200);
  await shop.assertSettled(["cleo"]);
  await shop.upgrade();
  await shop.refund("eve", 700);
  await shop.assertSettled(["cleo"]);
});
