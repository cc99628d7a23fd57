/**
 * Tests that the data directories, backups and archives of released versions can still be opened without loss, and that
 * those versions' public interfaces still exist.
 */

import assert from "node:assert/strict";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { call } from "../../lab/harness/http.ts";
import type { Market } from "../../lab/harness/market.ts";
import { bazaar } from "../../lab/harness/processes.ts";
import { featureMetrics } from "../../src/api/routes/index.ts";
import { acceptedFlags } from "../../src/cli/arguments/parse.ts";
import * as client from "../../src/client/index.ts";
import { metricFamilies } from "../../src/protocol/metrics.ts";
import { lockDirectory } from "../../src/storage/sqlite/file/directory-lock.ts";
import { isFullDepth, startMarket, temporaryDirectory } from "./market.test-support.ts";
import {
  assertRecordedReplies,
  assertReplicasAgree,
  type ReleasedFormat,
  releasedFile,
  replicaRulesVersions,
  unpackReleasedData,
  waitForNewestRules,
} from "./released.test-support.ts";

async function restoreAndStartMarket(t: TestContext, backup: string): Promise<Market> {
  const { code, stderr } = await bazaar("restore", backup, "--data", `${backup}.restored`, "--orders", "1");
  assert.equal(code, 0, stderr);
  return await startMarket(t, {
    standalone: true,
    prepare: (data) => renameSync(`${backup}.restored`, data),
  });
}

async function testReleasedDataDirectory(
  t: TestContext,
  format: ReleasedFormat,
  rules: number,
): Promise<void> {
  const held = { release: (): void => undefined };
  const market = await startMarket(t, {
    // Start a catalog process only in the full test run. released-1.test.ts covers catalogs in every run.
    catalogs: isFullDepth ? 1 : 0,
    prepare: (data) => {
      unpackReleasedData(format, data);
      // Lock one replica's directory so that it cannot start. The market then does not know which rules versions that
      // replica supports, and cannot upgrade.
      Object.assign(held, lockDirectory(join(data, "order-1")));
    },
  });

  await t.test(
    "a market with data from a released version still gives the recorded replies under its original rules version",
    async () => {
      await assertRecordedReplies(market, format);
      assert.deepEqual(await replicaRulesVersions(market), [rules, rules]);
    },
  );

  await t.test(
    "a market with data from an earlier release gives the same replies as that release, even after a replica loses its database",
    async () => {
      rmSync(join(market.replicaDirectory("order-1"), "orders.sqlite"));
      held.release();
      await market.start("order-1");
      await waitForNewestRules(market);
      await assertRecordedReplies(market, format);
      await assertReplicasAgree(market);
      assert.equal((await market.run("log", "show", "order-1", "--last", "1")).code, 0);
    },
  );

  if (format === 7)
    await t.test(
      "the sales report shows the correct refunded tax and net sales for orders stored by an earlier release",
      async () => {
        const { body } = await call(`${market.url}/reports/sales?from=2026-12-27&to=2026-12-27`);
        const taxable = { collectedMinor: 9992, refundedMinor: 6544, netMinor: 3448, undetermined: 0 };
        const taxes = [{ included: true, collectedMinor: 638, refundedMinor: 513, netMinor: 125, taxable }];
        assert.deepEqual(JSON.parse(body).data?.total.taxes, taxes, body);
      },
    );

  if (format === 4 || format === 5)
    await t.test("an API key of an earlier version is still accepted, unless it was revoked", async () => {
      const { keys } = JSON.parse(readFileSync(releasedFile(format, "expected.json"), "utf8"));
      assert.equal((await call(`${market.url}/orders/0`, { token: keys.active })).status, 200);
      assert.equal((await call(`${market.url}/orders/0`, { token: keys.revoked })).status, 401);
    });

  // These formats lie between two releases, so they have no interface of their own.
  if (format === 3 || format === 4 || format === 5) return;

  await t.test(
    "all routes, subcommands, flags, metrics and client methods of a released version still exist",
    async () => {
      const surface = JSON.parse(readFileSync(releasedFile(format, "surface.json"), "utf8"));
      const { paths } = JSON.parse((await call(`${market.url}/openapi.json`)).body);
      const example = new client.BazaarClient({ url: market.url });
      const missing = [
        ...surface.routes.filter((route: string) => {
          const [method = "", path = ""] = route.split(" ");
          return paths[path]?.[method.toLowerCase()] === undefined;
        }),
        ...Object.entries<string[]>(surface.verbs).flatMap(([subcommand, flags]) =>
          flags
            .filter((flag) => acceptedFlags(subcommand)[flag.slice(2)] === undefined)
            .map((flag) => `${subcommand} ${flag}`),
        ),
        ...surface.metrics.filter((name: string) => !(name in metricFamilies || name in featureMetrics)),
        ...surface.client.exports.filter((name: string) => !(name in client)),
        ...surface.client.methods.filter((name: string) => !(name in example)),
      ];
      example.close();
      assert.deepEqual(missing, []);
    },
  );
}

for (const { format, rules } of [
  { format: 2, rules: 4 },
  { format: 3, rules: 5 },
  { format: 4, rules: 6 },
  { format: 5, rules: 7 },
  { format: 6, rules: 8 },
  { format: 7, rules: 9 },
  { format: "7-stocks", rules: 9 },
  { format: 8, rules: 10 },
  { format: "8-stocks", rules: 10 },
  { format: 9, rules: 11 },
  { format: "9-stocks", rules: 11 },
] as const) {
  // These directories need the full depth. The standard depth restores the same markets from a replica or an archive.
  if ([3, 4, 5, "7-stocks", "8-stocks", "9-stocks"].includes(format) && !isFullDepth) continue;
  test(`a data directory written in the released format ${format} can still be opened, and answers requests as that release did`, (t) =>
    testReleasedDataDirectory(t, format, rules));
}

// Unless the tests run at full depth, restore only the backup of format 2. The tests below restore the later
// formats from an archive, which begins with a backup, or from a replica.
for (const format of isFullDepth
  ? ([2, 3, 4, 5, 6, 7, "7-stocks", 8, "8-stocks", 9, "9-stocks"] as const)
  : [2]) {
  test(`a market restored from a backup in the released format ${format} answers requests as that release did`, async (t) => {
    const backup = join(temporaryDirectory(t), "market.backup");
    writeFileSync(backup, gunzipSync(readFileSync(releasedFile(format, "market.backup.gz"))));
    const market = await restoreAndStartMarket(t, backup);
    await assertRecordedReplies(market, format);
    await assertReplicasAgree(market);
  });
}

for (const format of isFullDepth
  ? ([6, 7, "7-stocks", 8, "8-stocks", 9, "9-stocks"] as const)
  : ([6, "7-stocks", 8, "8-stocks", 9, "9-stocks"] as const)) {
  test(`a market restored from an archive in the released format ${format} answers requests as that release did`, async (t) => {
    const archive = join(temporaryDirectory(t), "archive");
    unpackReleasedData(format, archive, "archive.tar.gz");
    const market = await restoreAndStartMarket(t, archive);
    await assertRecordedReplies(market, format);
    await assertReplicasAgree(market);
  });
}

for (const format of isFullDepth
  ? ([1, 2, 3, 4, 5, 6, 7, "7-stocks", 8, "8-stocks", 9, "9-stocks"] as const)
  : [1, 3, 4, 5]) {
  test(`backing up a stopped replica of the released format ${format} leaves its database unchanged, and the backup can be restored`, async (t) => {
    const [data, backup] = ["data", "backup"].map((name) => join(temporaryDirectory(t), name)) as [
      string,
      string,
    ];
    unpackReleasedData(format, data);
    const database = () => readFileSync(join(data, "order-2", "orders.sqlite"));
    const before = database();
    const { code, stderr } = await bazaar("backup", backup, "--from", "order-2", "--data", data);
    assert.equal(code, 0, stderr);
    assert.ok(database().equals(before));
    await assertRecordedReplies(await restoreAndStartMarket(t, backup), format);
  });
}
