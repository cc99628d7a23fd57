/**
 * Tests that the data directories, backups and archives of released versions can still be opened without loss, and that
 * the previous release's public interface still exists.
 */

import assert from "node:assert/strict";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { call } from "../../../lab/harness/http.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { featureMetrics } from "../../../src/api/routes/index.ts";
import { latestRules } from "../../../src/app/schema.ts";
import { acceptedFlags } from "../../../src/cli/arguments/parse.ts";
import * as client from "../../../src/client/index.ts";
import { oldestServedRules } from "../../../src/market/versions.ts";
import { metricFamilies } from "../../../src/protocol/metrics.ts";
import { isFullDepth, startMarket, temporaryDirectory } from "../market.test-support.ts";
import {
  assertExportMatchesRelease,
  assertRecordedReplies,
  assertReplicasAgree,
  databasePath,
  deleteDatabase,
  type ReleasedFormat,
  readOrderRows,
  releasedFile,
  unpackReleasedData,
  waitForNewestRules,
} from "../released.test-support.ts";

interface Release {
  readonly format: ReleasedFormat;
  readonly rules: number;
  readonly hasArchive?: true;
  /** If the archive has several markets or timelines: the path of the one that gave the recorded replies. */
  readonly timeline?: string;
  /** Settings that the recorded replies depend on, and that the data does not store. */
  readonly flags?: readonly string[];
}

const partedArchive = {
  kept: "798dd49fa4ff80c6594381ef25f42b6f/70d25f2c141a2c74451ff00000000041",
  abandoned: "798dd49fa4ff80c6594381ef25f42b6f/cb9dc1ce641a2c74479f600000000043",
};

const allReleases: readonly Release[] = [
  { format: 2, rules: 4 },
  { format: 3, rules: 5 },
  { format: 4, rules: 6 },
  { format: 5, rules: 7 },
  { format: 6, rules: 8, hasArchive: true },
  { format: 7, rules: 9, hasArchive: true },
  { format: "7-stocks", rules: 9, hasArchive: true },
  { format: 8, rules: 10, hasArchive: true },
  { format: "8-stocks", rules: 10, hasArchive: true },
  { format: 9, rules: 11, hasArchive: true },
  { format: "9-stocks", rules: 11, hasArchive: true },
  { format: 10, rules: 12, hasArchive: true, timeline: partedArchive.kept },
  { format: 11, rules: 13, hasArchive: true, timeline: "3f645dfca16b12c431488b52e2855f1f" },
  {
    format: 12,
    rules: 14,
    hasArchive: true,
    timeline: "7db64fce3c03f4925d81b0c1b5f32a4e/4928c976c11a2d44aa56000000000031",
  },
  { format: 13, rules: 15, hasArchive: true, flags: ["--card-refunds", "staff"] },
  { format: 14, rules: 16, hasArchive: true },
];

/** A format's second folder needs the full depth. */
const releases = allReleases.filter(({ format }) => isFullDepth || typeof format === "number");

/** Restores a backup or an archive, which verifies its state hash. Returns the new data directory. */
async function restore(t: TestContext, source: string): Promise<string> {
  const data = join(temporaryDirectory(t), "restored");
  const { code, stderr } = await bazaar("restore", source, "--data", data, "--orders", "1");
  assert.equal(code, 0, stderr);
  return data;
}

function unpack(t: TestContext, format: ReleasedFormat, name: "data" | "archive"): string {
  const directory = join(temporaryDirectory(t), name);
  unpackReleasedData(format, directory, `${name}.tar.gz`);
  return directory;
}

/** Compares a restore with the release's own database. Starts are costly, so formats before the last two answer only at the full depth. */
async function assertRestores(t: TestContext, source: string, format: ReleasedFormat): Promise<void> {
  const restored = await restore(t, source);
  const [rows, releasedRows] = [readOrderRows(restored), readOrderRows(unpack(t, format, "data"))];
  assert.equal(rows.length, releasedRows.length);
  for (const [i, row] of rows.entries()) assert.partialDeepStrictEqual(row, releasedRows[i]);
  if (!isFullDepth && !releases.slice(-2).some((each) => each.format === format)) return;
  const market = await startMarket(t, {
    standalone: true,
    words: releases.find((each) => each.format === format)?.flags ?? [],
    prepare: (data) => renameSync(restored, data),
  });
  await waitForNewestRules(market, 1);
  await assertRecordedReplies(market, format);
  if (isFullDepth) await assertReplicasAgree(market);
}

async function testReleasedDataDirectory(t: TestContext, release: Release): Promise<void> {
  const { format, rules, flags = [] } = release;
  const market = await startMarket(
    t,
    {
      // Start a catalog process only in the full test run. released-1.test.ts covers catalogs in every run.
      catalogs: isFullDepth ? 1 : 0,
      words: flags,
      prepare: (data) => {
        unpackReleasedData(format, data);
        deleteDatabase(data, "order-1");
      },
    },
    { awaitsLeader: false },
  );

  await t.test(
    "a market with data from an earlier release gives the same replies as that release, even after a replica loses its database",
    async () => {
      await waitForNewestRules(market);
      await assertRecordedReplies(market, format);
      await market.untilHealthy();
      if (!isFullDepth && rules < latestRules - 1) return;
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

  if (format === 13 || format === 14)
    await t.test("a replica that has rebuilt its database exports the same orders as the release", () =>
      assertExportMatchesRelease(market, format, "order-1"),
    );

  if (format === 4 || format === 5)
    await t.test("an API key of an earlier version is still accepted, unless it was revoked", async () => {
      const { keys } = JSON.parse(readFileSync(releasedFile(format, "expected.json"), "utf8"));
      assert.equal((await call(`${market.url}/orders/0`, { token: keys.active })).status, 200);
      assert.equal((await call(`${market.url}/orders/0`, { token: keys.revoked })).status, 401);
    });

  const isPreviousRelease = rules === oldestServedRules;
  if (!isPreviousRelease) return;

  await t.test(
    "all routes, subcommands, flags, metrics and client methods of the previous release still exist",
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
            .filter((flag) => !(flag.slice(2) in acceptedFlags(subcommand)))
            .map((flag) => `${subcommand} ${flag}`),
        ),
        ...surface.metrics.filter((name: string) => !(name in metricFamilies || name in featureMetrics)),
        ...surface.client.exports.filter((name: string) => !(name in client)),
        ...surface.client.methods.filter((name: string) => !(name in example)),
      ];
      example.close();
      // The changelog has removed this route.
      assert.deepEqual(missing, ["POST /orders/{number}/purchase/outcome"]);
    },
  );
}

/** Below the full depth, the directories of these formats are opened only by backing up a stopped replica. */
const formatsBetweenReleases: readonly ReleasedFormat[] = [3, 4, 5];

for (const release of releases) {
  const { format, hasArchive, timeline = "" } = release;

  if (isFullDepth || !formatsBetweenReleases.includes(format))
    test(`a data directory written in the released format ${format} can still be opened, and answers requests as that release did`, (t) =>
      testReleasedDataDirectory(t, release));

  test(`a backup in the released format ${format} restores that release's market`, async (t) => {
    const backup = join(temporaryDirectory(t), "market.backup");
    writeFileSync(backup, gunzipSync(readFileSync(releasedFile(format, "market.backup.gz"))));
    await assertRestores(t, backup, format);
  });

  if (hasArchive)
    test(`an archive in the released format ${format} restores that release's market`, (t) =>
      assertRestores(t, join(unpack(t, format, "archive"), timeline), format));
}

test("the abandoned history in an archive of the released format 10 can be restored too", async (t) => {
  const restored = await restore(t, join(unpack(t, 10, "archive"), partedArchive.abandoned));
  assert.equal(readOrderRows(restored).at(-1)?.reference, "abandoned");
});

for (const format of [1, ...(isFullDepth ? releases.map((each) => each.format) : formatsBetweenReleases)]) {
  test(`backing up a stopped replica of the released format ${format} leaves its database unchanged, and the backup can be restored`, async (t) => {
    const [data, backup] = [unpack(t, format, "data"), join(temporaryDirectory(t), "backup")];
    const database = () => readFileSync(databasePath(data, "order-2"));
    const before = database();
    const { code, stderr } = await bazaar("backup", backup, "--from", "order-2", "--data", data);
    assert.equal(code, 0, stderr);
    assert.ok(database().equals(before));
    await assertRestores(t, backup, format);
  });
}
