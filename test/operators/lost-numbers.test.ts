/**
 * Tests the law that no number which a client was given for one thing later names another. Clients keep what they were
 * told in a notebook, which knows nothing of how a restore chooses numbers.
 */
// Needs its own process, because it reuses store threads regardless of BAZAAR_TEST_DEPTH.

import assert from "node:assert/strict";
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { reuseStoreThreads } from "../../scripts/reuse-store-threads.ts";
import { testSeed } from "../../scripts/test-seed.ts";
import { idempotencyKeyId, named, order } from "../../src/app/fixture.test-support.ts";
import { apiKeysTable } from "../../src/features/access/tables.ts";
import { webhooksTable } from "../../src/features/webhooks/tables.ts";
import { present } from "../../src/lib/assert.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../src/lib/random.ts";
import { rowsOf } from "../../src/market/state/market.ts";
import { readMarketOrigin } from "../../src/processes/inspection/market-origin.ts";
import { openArchive } from "../../src/storage/archive/objects/location.ts";
import { objectsInFolder } from "../../src/storage/archive/objects/objects.ts";
import { openFileOutput } from "../../src/storage/backup/output.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { BoxOffice, nextDistinctTimeMs } from "./box-office.ts";
import { request } from "./clients.ts";
import { runRecover, runRestore } from "./commands.ts";

reuseStoreThreads();

/** A shop of which one market runs at a time. */
class Shop {
  data: string;
  readonly archive: string;
  readonly #root: string;
  /** What each number was given for, such as `order 3` for `seat 5`. */
  readonly #notebook = new Map<string, string>();
  #count = 0;

  private constructor(root: string) {
    [this.#root, this.data, this.archive] = [root, join(root, "data"), join(root, "archive")];
  }

  static async create(t: TestContext): Promise<Shop> {
    const shop = new Shop(temporaryDirectory(t));
    for (const folder of [shop.data, shop.archive]) mkdirSync(folder);
    await BoxOffice.create(shop.data);
    return shop;
  }

  async #run<T>(act: (office: BoxOffice) => Promise<T>): Promise<T> {
    const office = await BoxOffice.open(this.data);
    try {
      return await act(office);
    } finally {
      await office.close();
    }
  }

  newPath(): string {
    return join(this.#root, `${this.#count++}`);
  }

  /** Sells a seat, and adds a key and a webhook. Returns the order's number. */
  sell(): Promise<number> {
    const count = this.#count++;
    const seat = `seat ${count}`;
    return this.#run(async (office) => {
      const { market } = office.state;
      const url = `https://shop.example/${count}`;
      const old = rowsOf(market, webhooksTable).all();
      await office.commit(
        ...old.map(({ id }) => request("remove-webhook", { webhook: id })),
        request("add-webhook", { url }),
        request("add-key", { name: seat, scopes: ["checkout"], nonce: [1, 2, 3, 4] }),
        { ...order(idempotencyKeyId(count), "buy", named(seat, 1)), reference: seat },
      );
      const number = present((await office.orderNumbersBySeat()).get(seat), "the order");
      const [key] = rowsOf(market, apiKeysTable).all(({ name }) => name === seat);
      const [webhook] = rowsOf(market, webhooksTable).all();
      const ids = [`key ${present(key, "the key").id}`, `webhook ${present(webhook, "the webhook").id}`];
      for (const name of [`order ${number}`, `position ${market.position}`, ...ids]) {
        assert.equal(this.#notebook.get(name), undefined, `${name} was given out again, for ${seat}`);
        this.#notebook.set(name, seat);
      }
      return number;
    });
  }

  /** Returns the backup file. */
  backUp(): Promise<string> {
    return this.#run(async (office) => {
      const path = this.newPath();
      const output = await openFileOutput(path, false);
      await office.backUp(output);
      await output.finish();
      return path;
    });
  }

  /** Returns the market's folder in the archive. */
  shipToArchive(): Promise<string> {
    return this.#run(async (office) => {
      const { cluster } = readMarketOrigin(this.data);
      const objects = objectsInFolder(openArchive(this.archive, {}), `${cluster}/`);
      await office.connectToArchive(this.archive, objects);
      assert.ok(await office.shipToArchive(objects, false));
      return join(this.archive, cluster);
    });
  }

  /** Deletes the running market's data, and goes on from `source`. */
  async restore(source: string): Promise<void> {
    rmSync(this.data, { recursive: true });
    this.data = this.newPath();
    await runRestore(source, this.data);
  }

  async recover(action: string, untilMs?: number): Promise<void> {
    const { choices, choose } = await runRecover(this.data, this.archive, untilMs ? { untilMs } : {});
    const choice = choices.find((each) => each.action === action);
    this.data = present(await choose(present(choice, action)), "the restored directory");
  }
}

const seeds = Array.from({ length: byDepth(1, 1, 30) }, (_, i) => testSeed + i);

for (const seed of seeds)
  for (const save of ["backUp", "shipToArchive"] as const)
    test(`no number is given out twice when any earlier result of ${save} is restored at any time (seed ${seed})`, async (t) => {
      const random = seededRandom(seed);
      const shop = await Shop.create(t);
      const sources = [await shop[save]()];
      for (let restores = 0; restores < 6; restores++) {
        for (let steps = integerBetween(random, 0, 4); steps > 0; steps--)
          if (random() < 0.7) await shop.sell();
          else sources.push(await shop[save]());
        await shop.restore(present(sources[integerBetween(random, 0, sources.length - 1)], "a source"));
        if (random() < 0.8) await shop.sell();
      }
    });

test("each restore of one backup skips another million, and so does the restore of a restored market", async (t) => {
  const shop = await Shop.create(t);
  await shop.sell();
  const backup = await shop.backUp();
  const numbers = [await shop.sell()];
  for (const source of [backup, backup, undefined]) {
    await shop.restore(source ?? (await shop.backUp()));
    numbers.push(await shop.sell());
  }
  assert.deepEqual(numbers, [1, 1_000_001, 2_000_001, 3_000_002]);
});

test("a backup in a place that takes no note is still restored, and skips a million", async (t) => {
  const shop = await Shop.create(t);
  const backup = await shop.backUp();
  await shop.sell();
  writeFileSync(join(backup, "..", ".bazaar-restores"), "");
  await shop.restore(backup);
  assert.equal(await shop.sell(), 1_000_000);
});

test("`recover --until` reads the whole log, and so skips only the dropped numbers", async (t) => {
  const shop = await Shop.create(t);
  await shop.sell();
  await shop.shipToArchive();
  const moment = await nextDistinctTimeMs();
  await shop.sell();
  await shop.shipToArchive();
  await shop.sell();
  await shop.recover("restore-archive", moment);
  assert.equal(await shop.sell(), 3);
});

for (const action of ["restore-archive", "restore-log"])
  test(`after a snapshot was put back, ${action} skips the orders that never reached the archive`, async (t) => {
    const shop = await Shop.create(t);
    await shop.sell();
    await shop.shipToArchive();
    const snapshot = shop.newPath();
    cpSync(shop.data, snapshot, { recursive: true });
    await shop.sell();
    await shop.shipToArchive();
    await shop.sell();
    shop.data = snapshot;
    await shop.recover(action);
    assert.equal(await shop.sell(), 1_000_002);
  });
