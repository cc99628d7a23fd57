import assert from "node:assert/strict";
import { cpSync, rmSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { idempotencyKeyId, named, order } from "../../app/fixture.test-support.ts";
import { type Command, latestRules } from "../../app/schema.ts";
import { orderNumber } from "../../lib/units.ts";
import { writeCurrentMetadata } from "../../storage/archive/objects/current-metadata.ts";
import { ArchivedShop } from "../carry-out/archived-shop.test-support.ts";
import { restore } from "./restore.ts";

const buy = (key: number, quantity = 1) => order(idempotencyKeyId(key), "buy", named("Rope", quantity));
const archiveOf = ({ lastSegment, origin }: ArchivedShop): string =>
  lastSegment.slice(0, lastSegment.indexOf(`/${origin.cluster}`));

/** A restore reads its time from `performance`, which must follow the fixture's mocked `Date`. */
function restoreLater(t: TestContext, shop: ArchivedShop): Promise<ArchivedShop> {
  t.mock.timers.tick(60_000);
  const offsetMs = Date.now() - performance.timeOrigin - performance.now();
  const now = performance.now.bind(performance);
  const { mock } = t.mock.method(performance, "now", () => now() + offsetMs);
  return shop.restore().finally(() => {
    mock.restore();
    t.mock.timers.tick(3_600_000);
  });
}

async function check(archive: string, until?: string): Promise<string> {
  const printed: string[] = [];
  const unset = { orders: undefined, "host-name": undefined, log: undefined, replaces: undefined };
  const flags = { ...unset, data: "unused", until, undo: [], check: true, staging: false, "keep-log": false };
  await restore(archive, flags, { say: () => {}, print: (text) => printed.push(text) });
  return printed.join("");
}

test("a check reads the history that replaced all others, but guesses none", async (t) => {
  const first = await ArchivedShop.create(t, latestRules);
  const archive = archiveOf(first);
  const second = await restoreLater(t, first);
  await writeCurrentMetadata(second.objects, second.origin);
  await second.run(buy(1));
  assert.match(
    await check(archive),
    new RegExp(
      `^Checking \\S+${second.origin.cluster}, which replaced:\n  \\S+${first.origin.cluster} .* items, 1 order`,
      "s",
    ),
  );
  await assert.rejects(check(archive, new Date().toISOString()), /has 2 markets/);
  // An original that runs on makes the restore a test copy, even if only the copy sells.
  await first.run();
  await second.run(buy(2));
  await assert.rejects(check(archive), /has 2 markets/);
  // It remains a test copy after its beginning was pruned.
  rmSync(`${archive}/${second.origin.cluster}`, { recursive: true });
  await second.takeFullCopy();
  await assert.rejects(check(archive), /has 2 markets/);
});

test("a restored market has not replaced another shop in its archive", async (t) => {
  const other = await ArchivedShop.create(t, latestRules);
  Object.assign(other.origin, { secret: "7".repeat(other.origin.secret.length) });
  await other.run(buy(1));
  await other.takeFullCopy();
  t.mock.timers.reset();
  const first = await ArchivedShop.create(t, latestRules);
  await restoreLater(t, first);
  cpSync(archiveOf(other), archiveOf(first), { recursive: true });
  await assert.rejects(check(archiveOf(first)), /has 3 markets/);
});

test("a restore prints each dropped order with its total and payment, but without its customer", async (t) => {
  const shop = await ArchivedShop.create(t, latestRules);
  const item = { kind: "name", name: "Rope" } as const;
  await shop.run({ kind: "change-item", id: idempotencyKeyId(9), item, priceMinor: 1250, delta: 9 }, buy(0));
  const moment = Date.now();
  assert.doesNotMatch((await shop.restore(moment)).restoreOutput, /container/);
  await shop.run({ ...buy(1, 2), reference: 'pi_"1"', customer: "ada@example.com" } as Command, buy(2));
  await shop.run({ kind: "cancel", id: idempotencyKeyId(3), order: orderNumber(2) });
  const { restoreOutput } = await shop.restore(moment);
  assert.deepEqual(restoreOutput.match(/order \d+: .*/g), [
    'order 1: 25.00 USD, payment "pi_\\"1\\""',
    "order 2: 12.50 USD, no payment reference, cancelled, refunds of 12.50 USD",
  ]);
  assert.match(restoreOutput, /one-off container/);
  assert.doesNotMatch(restoreOutput, /ada@/);
});
