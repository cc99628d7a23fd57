/** Defines the groups of test files and test programs, and the sequence in which they run. `test.ts` runs them. */
import { readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { root } from "./check.ts";
import { needsOwnProcess } from "./test-file.ts";

export interface TestGroup {
  readonly name: string;
  /** Whether a test file belongs to this group. If several groups match, the first one in `groups` gets the file. */
  readonly matches: (file: string) => boolean;
  /**
   * The time after which a test file is killed as hung: about three times what the group's slowest file takes on a busy
   * machine. `npm run prove` uses a longer limit.
   */
  readonly limitMs: number;
}

export interface TestStage {
  /** The names of groups whose files run concurrently. */
  readonly groups: readonly string[];
  /**
   * How many test processes run at once. It can exceed the number of processors if the tests mostly wait. The simulator
   * uses all processors by itself.
   */
  readonly concurrency: number;
}

const conformanceImport = /^import .*\/conformance\.test-support\.ts";$/m;
const browserImport = /\/browser\.test-support\.ts";$/m;
const faultTests =
  /^test\/processes\/faults\/(copies|disks|host-faults|host-identity|hosts|links|lost-log|membership|postgres-log|promises|recovery|self-healing|stopping|torture)\.test/;

const longUnitTests = [
  /^src\/storage\/sqlite\/(file\/damage|disk-full|many-items|order-history|read-only-view|refill-note|revenue\/revenue)\./,
  /^src\/storage\/sqlite\/(open-sqlite-store|scrub-threads|skipped-orders|snapshots|indexes\/(clock-steps|customer-spellings|fulfillment-index))\./,
  /^src\/storage\/sqlite\/(stored-holds|order-queries|indexes\/(key-finder|known-keys|payment-index))\./,
  /^src\/storage\/archive\/(maintenance\/verification|storage-faults)\./,
  /^src\/storage\/archive\/(objects\/s3-objects|reading\/clock-errors|timelines\/timelines)\./,
  /^src\/storage\/state-copy\/copy-state\./,
  /^src\/api\/routes\/imports\/(import-job|reading|renamed-locations|row-identity)\./,
  /^src\/api\/routes\/packing\/(import-parcels|long-work|pick-list)\./,
  /^src\/api\/services\/webhooks\/(concurrent-delivery|delivery|receiver)\./,
  /^src\/(processes\/frontend\/exports\/spool|ui\/office\/previews)\./,
  /^(bench|test\/advice)\//,
  /^src\/api\/(services\/waiting-room\/room|routes\/webhooks\/webhooks)\.test/,
  /^src\/api\/(openapi\/openapi|routes\/imports\/repeated-imports)\.test/,
  /^src\/imports\/(read\/xlsx\/workbook|interpret\/row-limit)\.test/,
  /^src\/api\/routes\/(customers\/erasure-law|orders\/redundant-patches)\.test/,
  /^src\/recovery\/(sources|carry-over|carry-out)\/(?!carry-changes\.test)/,
  /^src\/recovery\/entrances\/restore\./,
  /^src\/(lib\/threads\/idle-collection\.|ui\/manual\/html-pages\.)/,
  /^lab\/sim\/(mutant-hunt|course-search|modules\/store-threads)\./,
  /^src\/storage\/(sqlite\/(erasure-cost|indexes\/(merge-runs|order-finder)|search\/search-index)|archive\/shipping\/shipper)\./,
  /^src\/api\/(http\/pages\/next-link|routes\/(holds\/replayed-hold|orders\/refunds\/refund-laws\/refund-laws))\./,
  /^src\/processes\/(console\/live-market|supervisor\/(hosts\/host-registry|requests\/replica-changes))\./,
  /^(src\/ui\/console\/connection\.|test\/frozen\/shop\/)/,
  /^published\//,
  /^lab\/(check|cli|console|evaluate|lessons|playground|rehearse|shopper|sim\/market|torture)\//,
  /^scripts\/(api-types|layers|pages|test-file)\./,
];

const defineTestGroup = (name: string, files: RegExp, limitMs: number): TestGroup => ({
  name,
  matches: (file) => files.test(file),
  limitMs,
});

const defineImportingGroup = (name: string, source: RegExp, limitMs: number): TestGroup => ({
  name,
  matches: (file) => source.test(readFileSync(resolve(root, file), "utf8")),
  limitMs,
});

export const testGroups: readonly TestGroup[] = [
  defineTestGroup("readme", /^test\/processes\/guides\/readme\./, 600_000),
  defineTestGroup(
    "servers",
    /^(src\/replication\/external\/(etcd|postgres)\/|bench\/(peers\/|run\.)|test\/(alerts|pyro)\/|lab\/torture\/wall-clock\.)/,
    600_000,
  ),
  { name: "long-unit", matches: (file) => longUnitTests.some((each) => each.test(file)), limitMs: 600_000 },
  defineImportingGroup("conformance", conformanceImport, 600_000),
  defineTestGroup("cluster", /^(src\/replication\/raft|test\/cluster)\//, 600_000),
  // Only `npm run prove` runs these tests, because cheaper tests cover the same behaviour:
  // - forget-customer: readers.test.ts also erases a customer.
  // - office-guides: office.test.ts and office-money.test.ts use the same dialogs, but do not read the pages.
  // - older-money/released: older-money/histories.test.ts makes the same comparison on drawn data.
  // - orders-first: unit tests show that orders take priority over list queries.
  // - patroni: engine-checks.test.ts and the alerts' cases judge the same counts, but do not take them from Patroni.
  // - record-label: office.test.ts visits the same screens.
  // - server-guides, tool-guides: other tests run the same subcommands, but do not take them from the pages.
  defineTestGroup(
    "variants",
    /^test\/(older-money\/released|processes\/\w+\/(forget-customer|office-guides|orders-first|patroni|record-label|server-guides|tool-guides))\./,
    600_000,
  ),
  defineTestGroup("unit", /^(src|published|lab|scripts|test\/frozen)\//, 300_000),
  defineTestGroup("histories", /^test\/sim\/(webhook-)?histories\./, 1_200_000),
  defineTestGroup("engine-histories", /^test\/sim\/engine-histories\./, 1_200_000),
  defineTestGroup("simulator", /^test\/sim\//, 600_000),
  defineTestGroup("archives", /^test\/archive\//, 900_000),
  defineTestGroup("containers", /^test\/containers\//, 900_000),
  defineTestGroup("spreadsheets", /^test\/toolchains\/libreoffice\./, 900_000),
  defineTestGroup("toolchains", /^test\/toolchains\//, 900_000),
  defineTestGroup("tiers", /^test\/processes\/published\/tiers-/, 600_000),
  defineTestGroup("faults", faultTests, 600_000),
  defineTestGroup("operators", /^test\/operators\//, 600_000),
  defineImportingGroup("browsers", browserImport, 600_000),
  defineTestGroup("processes", /./, 600_000),
];

/**
 * How many of the shorter test files in test/ share one process. With more, the last process would keep running long
 * after the others.
 */
const filesPerProcess = 5;

/** Each of these folders gets its own process. Otherwise the process for `src/api` would run long after all others. */
const heavyFolder = /^src\/api\/routes\/(orders|imports)\//;

/** Loading the market's modules takes about as long as the unit tests of each of these folders, so they share a process. */
const lightFolders = /^(lab|src\/(app|cli|client|features|health|market|protocol|recovery))\//;

/**
 * Divides a group's test files among processes. The unit tests of one folder, such as `src/storage`, share a process.
 */
export function assignFilesToProcesses(
  group: string,
  files: readonly string[],
): readonly (readonly string[])[] {
  const isByFolder = group === "long-unit" || quickStages.some((stage) => stage.groups.includes(group));
  let shorter = 0;
  const keyOf = (file: string): string | number => {
    if (needsOwnProcess(resolve(root, file))) return file;
    if (group === "unit" && lightFolders.test(file)) return "light";
    if (isByFolder) return heavyFolder.exec(file)?.[0] ?? dirname(file).split("/", 2).join("/");
    return ["operators", "browsers", "processes"].includes(group) && !slowestFiles.includes(file)
      ? Math.floor(shorter++ / filesPerProcess)
      : file;
  };
  return [...Map.groupBy(files, keyOf).values()];
}

/** The stages that `npm test` runs after the static checks. They need no programs besides npm packages. */
export const quickStages: readonly TestStage[] = [
  { groups: ["conformance", "cluster", "unit", "readme", "simulator"], concurrency: 4 },
];

export const slowStages: readonly TestStage[] = [
  { groups: ["histories", "engine-histories"], concurrency: 2 },
  { groups: ["tiers"], concurrency: 2 },
  { groups: ["servers", "faults", "operators", "browsers", "processes", "long-unit"], concurrency: 3 },
];

/** Only `npm run prove` runs these stages. Some need programs that CI does not install, so all their tests may be skipped. */
export const proveStages: readonly TestStage[] = [
  { groups: ["variants", "archives", "containers", "toolchains", "spreadsheets"], concurrency: 1 },
];

const proofCommands = (...names: readonly string[]): readonly string[] =>
  names.map((name) => `test/proof/run.ts ${name}`);
const mutantShardCount = 4;

/**
 * Returns the test programs that only `npm run prove` runs, in groups of at most 15 minutes. Each passes if its exit
 * code is 0. They run before the test files, and the timing-sensitive ones come first, so that an overloaded machine is
 * noticed within minutes.
 */
export function proveProgramsByGroup(tortureMinutes: number): Readonly<Record<string, readonly string[]>> {
  const mutants = Array.from({ length: mutantShardCount }, (_, i) => [
    `mutants-${i + 1}`,
    [`test/mutants/run.ts --part ${i + 1}/${mutantShardCount}`],
  ]);
  return {
    fuzz: ["test/fuzz/run.ts"],
    "proofs-load": proofCommands("orders-first", "memory", "catch-up", "live-stock"),
    "proofs-faults": proofCommands("leader-kills", "one-key", "pauses", "majority-lost", "dead-parts"),
    "proofs-caches": proofCommands("front-ends --only undisturbed --only leader-kills --only transfers"),
    "proofs-pauses": proofCommands("front-ends --only pauses"),
    "proofs-engines": proofCommands("engine-log"),
    rehearsal: ["test/proof/rehearsal.ts"],
    torture: [`bin/bazaar.mjs torture --seconds ${tortureMinutes * 60}`],
    ...Object.fromEntries(mutants),
  };
}

/**
 * The slowest test files, which start first so that none of them runs alone at the end. Files that mostly wait
 * alternate with CPU-heavy ones.
 */
export const slowestFiles: readonly string[] = [
  "src/api/routes/access/permissions.test.ts",
  "test/cluster/cluster.test.ts",
  "src/storage/sqlite/sqlite.test.ts",
  "test/processes/guides/readme.test.ts",
  "src/replication/embedded/embedded-log.test.ts",
  "test/sim/sim.test.ts",
  "test/processes/published/lessons.test.ts",
  "src/storage/sqlite/file/damage.test.ts",
  "test/processes/pages/pages.test.ts",
  "test/processes/faults/lost-log.test.ts",
  "test/processes/pages/office.test.ts",
  "test/processes/pages/office-money.test.ts",
  "test/processes/pages/first-minute.test.ts",
  "test/processes/guides/guides.test.ts",
  "test/processes/faults/promises.test.ts",
  "test/processes/faults/recovery.test.ts",
  "test/processes/example-shop/drop.test.ts",
  "test/processes/upgrades/released.test.ts",
  "test/processes/upgrades/released-crashed.test.ts",
  "test/processes/upgrades/back-to-backup.test.ts",
  "test/processes/upgrades/hosts-upgrade.test.ts",
  "test/processes/upgrades/rolling-upgrade.test.ts",
  "test/processes/command-line/package.test.ts",
  "test/processes/restores/outdated-data.test.ts",
  "test/processes/faults/separate-hosts.test.ts",
  "test/processes/restores/disposable-hosts.test.ts",
  "test/processes/faults/hosts.test.ts",
  "test/processes/restores/backup.test.ts",
  "test/processes/published/evaluate.test.ts",
  "test/processes/command-line/subcommands.test.ts",
  "test/processes/published/dialects.test.ts",
  "test/processes/api/api.test.ts",
  "test/processes/pages/console.test.ts",
  "test/processes/pages/console-statements.test.ts",
  "test/processes/restores/archive.test.ts",
  "test/processes/faults/throwing-command.test.ts",
  "test/processes/command-line/standalone.test.ts",
  "test/processes/command-line/rehearse.test.ts",
  "test/processes/faults/disks.test.ts",
  "test/processes/faults/host-faults.test.ts",
  "test/processes/faults/links.test.ts",
  "test/processes/access/proxies.test.ts",
  "test/processes/faults/torture.test.ts",
  "test/operators/histories.test.ts",
  "test/payouts/histories.test.ts",
  "test/payouts/mutants.test.ts",
  "test/older-money/histories.test.ts",
  "test/processes/command-line/refusals.test.ts",
  "test/operators/served-histories.test.ts",
];
