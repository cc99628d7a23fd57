import assert from "node:assert/strict";
import { test } from "node:test";
import { makeClusterStatus as plainCluster } from "../../health/cluster.test-support.ts";
import { DurationHistogram } from "../../lib/duration-histogram.ts";
import type { ArchiveStatus } from "../../protocol/archive.ts";
import type { Sample } from "../../protocol/metrics.ts";
import type { ClusterStatus, ProcessRow } from "../../protocol/process.ts";
import { judgeCluster } from "../../ui/model/judge-cluster.ts";
import { type DoctorFacts, diagnose } from "./doctor-checks.ts";

const disk = { dataBytes: 2 ** 20, freeBytes: 2 ** 30, totalBytes: 2 ** 32, fullInSeconds: 4 * 86_400 };
const disks = [disk, { ...disk, host: "b" }];

const archive = { location: "/archive", lagMs: 900, isRestorable: true, fullCopyAtMs: 1, gaps: [] };

const acknowledgedWarnings = { gaps: [{ fromMs: 0, toMs: 1 }], damaged: ["a"] };

/**
 * Builds a cluster status in which every replica reports a healthy archive. `changes` overrides fields of single
 * processes.
 */
const clusterWithArchive: typeof plainCluster = (changes = {}, others = {}) => {
  const replicas = [1, 2, 3].map((id) => [`order-${id}`, { archive, ...changes[`order-${id}`] }]);
  return plainCluster({ ...changes, ...Object.fromEntries(replicas) }, others);
};

function factsWithArchiveStatus(
  report: Partial<ArchiveStatus> | undefined,
  ids = [1, 2, 3],
): Pick<DoctorFacts, "cluster"> {
  const rows = ids.map((id) => [`order-${id}`, { archive: report && { ...archive, ...report } }]);
  return { cluster: clusterWithArchive(Object.fromEntries(rows)) };
}

const factsWithFrontend = (
  row: Partial<ProcessRow>,
  others: Partial<ClusterStatus> = {},
): Pick<DoctorFacts, "cluster"> => ({
  cluster: clusterWithArchive({ "frontend-1": { access: "shop", ...row } }, { disks, ...others }),
});

function factsWithMetric(name: string, value: Sample["value"], labels = {}): Pick<DoctorFacts, "metrics"> {
  const samples = [
    { name, value, labels } as Sample,
    { name: "bazaar_connections_max", value: 20_000 } as const,
  ];
  return { metrics: [{ process: "frontend-1", role: "frontend", samples }] };
}

function factsWithLogWrites(quick: number, slow: number): Pick<DoctorFacts, "metrics"> {
  const durations = new DurationHistogram();
  for (let i = 0; i < quick + slow; i++) durations.add(i < quick ? 100 : 101);
  return factsWithMetric("bazaar_log_write_duration_seconds", durations.counts());
}

const healthyFacts: DoctorFacts = {
  ...factsWithFrontend({}),
  ...factsWithMetric("bazaar_certificate_left_seconds", 6 * 86_400),
  fileSystemProblem: undefined,
  engineServers: { kind: "etcd", up: 3, down: 0, unknown: 0, needed: 2 },
  access: { kind: "shop", hideSalesFigures: true },
  retiredItems: [{ name: "Draft", hidden: true }],
  saleWarnings: [],
  keys: [{ status: "active", scopes: ["checkout"] }],
  webhooks: [{ id: 4, status: "active" }],
};

test("a healthy market passes all applicable checks of the `doctor` command", () => {
  const passed = ["processes", "access", "tls", "disks", "limits", "archive", "sales", "webhooks"];
  const webhooks = [{ id: 4, status: "active", failing: [] }];
  assert.deepEqual(diagnose(healthyFacts), { findings: [], unchecked: [], passed, webhooks });
});

test("`doctor` reports a warning about a sale's settings as a notice, the lowest severity", () => {
  const warning = { title: "The sale has hidden items", meaning: "Nobody sees them.", advice: "Show them." };
  assert.partialDeepStrictEqual(diagnose({ ...healthyFacts, saleWarnings: [warning] }).findings, [
    { ...warning, topic: "sales", severity: "notice" },
  ]);
});

test("`doctor` still finds a market healthy if its requests for the access settings and the retired items go unanswered", () => {
  assert.deepEqual(
    diagnose({ ...healthyFacts, access: "no answer", retiredItems: "no answer" }),
    diagnose(healthyFacts),
  );
});

test("`doctor` reports each kind of fault exactly once, with the expected severity and topic", () => {
  const cases: readonly (readonly [Partial<DoctorFacts>, ...string[]])[] = [
    [{ access: { kind: "shop" } }, "notice access: Strangers can see your sales figures"],
    [
      { setAside: [{ paths: ["/data/order-1"], bytes: 1 }] },
      "notice disks: Healing or a recovery has left old copies of the data on this host",
    ],
    [{ retiredItems: [{ name: "Draft" }] }, "notice access: Strangers can see retired items"],
    [factsWithFrontend({ access: "open" }), "warning access: The market is open"],
    [
      factsWithFrontend({
        access: "open",
        warnsOfOpenMarket: true,
        warnings: ["The market is open, and so on. Close it."],
      }),
      "warning access: Access to the market needs attention",
    ],
    [
      { keys: [{ status: "revoked", scopes: ["checkout"] }] },
      "warning access: No key has the scope checkout",
    ],
    [
      factsWithFrontend({ isUnencrypted: true, host: "b" }),
      "warning tls: Other machines reach the host b without TLS",
    ],
    [
      factsWithFrontend({ certificateProblem: "No key." }),
      "warning tls: The certificate of this host was not renewed",
    ],
    [
      factsWithMetric("bazaar_certificate_left_seconds", -1),
      "critical tls: The certificate of this host has expired",
    ],
    [
      factsWithFrontend({}, { clockOffsets: [{ host: "b", seconds: 9 }] }),
      "warning clocks: The clocks of the hosts differ",
    ],
    [
      { fileSystemProblem: "it is in memory" },
      "warning disks: The file system of this host's data directory is unsuitable",
    ],
    [
      factsWithFrontend({}, { disks: [{ ...disk, freeBytes: 2 ** 30 - 1 }] }),
      "warning disks: The disk of this host is running out of space",
    ],
    [
      factsWithFrontend({}, { disks: [disk, { ...disk, host: "b", fullInSeconds: 86_400 }] }),
      "warning disks: The disk of the host b is running out of space",
    ],
    [factsWithArchiveStatus(undefined), "warning archive: This host writes no archive"],
    [factsWithArchiveStatus({ lagMs: 5_001 }, [3]), "warning archive: The archive is behind"],
    [factsWithArchiveStatus({ lagMs: 5_001 }, [1, 2])],
    [
      factsWithArchiveStatus({ unarchivedRatio: 0.5 }, [3]),
      "warning archive: The archive needs 50 % of what the log keeps",
    ],
    [factsWithArchiveStatus({ location: "/other" }, [2])],
    [
      { cluster: { ...factsWithArchiveStatus({ location: "/other" }, [2]).cluster, engine: "etcd" } },
      "notice archive: The hosts write different archives",
    ],
    [factsWithArchiveStatus({ problem: "ENOSPC" }, [2]), "warning archive: The archive is not written"],
    [
      factsWithArchiveStatus({ problem: "ENOSPC", isOnlyCopyFailing: true }, [2]),
      "warning archive: The archive gets the log, but no full copy",
    ],
    [
      {
        cluster: clusterWithArchive({
          "order-1": { archive: { ...archive, problem: "ENOSPC", isOnlyCopyFailing: true } },
          "order-2": { archive: { ...archive, problem: "ENOSPC" } },
        }),
      },
      "warning archive: The archive is not written",
    ],
    [
      factsWithArchiveStatus({ isRestorable: false }, [3]),
      "warning archive: The archive cannot be restored yet",
    ],
    [
      factsWithArchiveStatus({ isRestorable: undefined as never }),
      "notice archive: The archive is being examined",
    ],
    [factsWithArchiveStatus({ isRestorable: false, fullCopyAtMs: 0 }, [1])],
    [factsWithArchiveStatus({ gaps: [{ fromMs: 0, toMs: 1 }] }), "warning archive: The archive has a gap"],
    [
      factsWithArchiveStatus({ acknowledged: acknowledgedWarnings, gaps: acknowledgedWarnings.gaps }),
      "notice archive: The archive has a gap",
    ],
    [
      factsWithArchiveStatus({ acknowledged: acknowledgedWarnings, gaps: [{ fromMs: 0, toMs: 2 }] }),
      "warning archive: The archive has a gap",
    ],
    [
      factsWithArchiveStatus({ acknowledged: acknowledgedWarnings, damaged: "a" }),
      "notice archive: The archive has a damaged file",
    ],
    [
      factsWithArchiveStatus({ acknowledged: acknowledgedWarnings, damaged: "b" }),
      "warning archive: The archive has a damaged file",
    ],
    [
      factsWithArchiveStatus({ acknowledged: acknowledgedWarnings, damaged: "a", isRestorable: false }),
      "warning archive: The archive has a damaged file",
      "warning archive: The archive cannot be restored yet",
    ],
    [factsWithLogWrites(990, 10)],
    [factsWithLogWrites(0, 999)],
    [factsWithLogWrites(989, 11), "warning disks: frontend-1 writes the log slowly"],
    [
      { ...factsWithLogWrites(989, 11), ...factsWithFrontend({}, { engine: "etcd" }) },
      "warning engine: frontend-1 writes the log slowly",
    ],
    [
      factsWithFrontend({ engineProblem: "full" }),
      "warning engine: Requests to etcd or PostgreSQL are failing",
    ],
    [
      factsWithMetric("bazaar_connections_max", 896),
      "warning limits: A front-end of this host serves only 896 connections",
    ],
    [
      factsWithMetric("bazaar_purchase_counts", 950_001),
      "warning limits: The table of purchases per customer is almost full",
    ],
    [
      { webhooks: [{ id: 4, status: "failing", error: "500" }] },
      "warning webhooks: Deliveries to webhook 4 fail",
    ],
    [
      { webhooks: [{ id: 4, status: "failed", error: "410", behindSeconds: 601 }] },
      "warning webhooks: Nothing is delivered to webhook 4",
    ],
    [
      { webhooks: [{ id: 4, status: "active", behindSeconds: 601 }] },
      "warning webhooks: Webhook 4 is behind",
    ],
    [factsWithFrontend({ draining: true }), "critical processes: This host is draining"],
    [
      { cluster: clusterWithArchive({ "order-3": { rules: 1 } }) },
      "notice processes: An upgrade is not complete",
    ],
  ];
  for (const [facts, ...expected] of cases) {
    const { findings } = diagnose({ ...healthyFacts, ...facts });
    assert.deepEqual(
      findings.map(({ severity, topic, title }) => `${severity} ${topic}: ${title}`),
      expected,
    );
  }
});

test("with one of three replicas down, `doctor` warns that another failure stops the market, and gives the restart command", () => {
  const { findings } = diagnose({
    ...healthyFacts,
    cluster: clusterWithArchive({ "order-1": { life: "down", up: false } }),
  });
  assert.deepEqual(
    findings.map(({ title }) => title),
    ["order-1 is down", "The market cannot survive the failure of an order replica"],
  );
  assert.equal(findings[0]?.advice, "Start it. Run `bazaar start order-1`.");
});

const findingsText = (facts: Partial<DoctorFacts>): string =>
  JSON.stringify(diagnose({ ...healthyFacts, ...facts }).findings);

test("`doctor` asks for no restart of a replica that is healing", () => {
  for (const row of [{ state: "recovering" }, { life: "starting", up: false }] as const) {
    const text = findingsText({ cluster: clusterWithArchive({ "order-1": row }) });
    assert.match(text, /Wait for the recovery of order-1/);
    assert.doesNotMatch(text, /missing replicas/);
  }
});

test("`doctor` does not call the archive up to date while a damaged database writes to it", () => {
  const { cluster } = healthyFacts;
  const failure = { problem: "The rows differ.", sourceFault: "damaged" } as const;
  const processes = cluster.processes.map((row) =>
    row.archive ? { ...row, archive: { ...row.archive, ...failure } } : row,
  );
  const text = findingsText({ cluster: { ...cluster, processes } });
  assert.match(text, /a restore stops there/);
  assert.doesNotMatch(text, /up to date/);
});

test("`doctor` says that orders go on without the archive or a host only while a replica leads", () => {
  const rows = { "order-3": { archive: { ...archive, problem: "No answer" } } };
  const textWith = (leader: string | null): string =>
    findingsText({ cluster: clusterWithArchive(rows, { leader, silentHosts: ["b"] }) });
  for (const claim of [/Orders do not wait/, /other hosts continue/]) {
    assert.match(textWith("order-3"), claim);
    assert.doesNotMatch(textWith(null), claim);
  }
});

test("`doctor` advises no archive for a staging copy, and no restart if no replica is missing", () => {
  assert.match(findingsText(factsWithArchiveStatus(undefined)), /with --archive/);
  assert.doesNotMatch(findingsText({ ...factsWithArchiveStatus(undefined), isStaging: true }), /--archive/);
  const three = clusterWithArchive();
  const cluster = { ...three, processes: three.processes.slice(2) };
  assert.match(findingsText({ cluster }), /"Add replicas with/);
  assert.match(findingsText({ cluster: { ...cluster, engine: "etcd", silentHosts: ["b"] } }), /Restart the/);
});

test("`doctor` points to `status`, and not to `start`, for a replica that has found the log lost", () => {
  const refusedLog = { kind: "lost", problem: "The log is gone." } as const;
  const text = findingsText({ cluster: clusterWithArchive({ "order-1": { life: "failed", refusedLog } }) });
  assert.match(text, /the log is lost.*The log is gone.*bazaar status/);
  assert.doesNotMatch(text, /bazaar start/);
});

test("`doctor` reports a check as not done, rather than passed, if it could not fetch the metrics, API keys or webhooks", () => {
  const { findings, unchecked, passed } = diagnose({
    ...healthyFacts,
    metrics: [],
    keys: "No.",
    webhooks: "No.",
  });
  assert.deepEqual(
    unchecked.map(({ topic }) => topic),
    ["access", "tls", "limits", "webhooks"],
  );
  assert.deepEqual([findings, passed], [[], ["processes", "disks", "archive", "sales"]]);
});

test("`doctor` does not pass an archive whose disk does not answer", () => {
  const { unchecked, passed } = diagnose({ ...healthyFacts, archiveDisk: "late" });
  assert.deepEqual([unchecked.map(({ topic }) => topic), passed.includes("archive")], [["archive"], false]);
});

test("`doctor` lists disks as unchecked while the free space of any host is unknown", () => {
  for (const facts of [factsWithFrontend({ host: "c" }), factsWithFrontend({}, { silentHosts: ["c"] })])
    assert.deepEqual(diagnose({ ...healthyFacts, ...facts }).unchecked, [
      { topic: "disks", reason: "The free space of the host c is unknown." },
    ]);
});

test("on PostgreSQL, the topic `tls` passes only if the connection is known to be verified", () => {
  for (const engineTransport of [undefined, "plain", "unverified", "verified"] as const) {
    const facts = factsWithFrontend({}, { engine: "postgres", ...(engineTransport && { engineTransport }) });
    const { passed, findings } = diagnose({ ...healthyFacts, ...facts });
    assert.equal(passed.includes("tls"), engineTransport === "verified");
    const isPlain = findings.some(({ title }) => title.includes("PostgreSQL without TLS"));
    assert.equal(isPlain, engineTransport === "plain");
  }
});

test("doctor says how far a published replica is behind, which the console leaves to its comparison of the logs", () => {
  const cluster = plainCluster(
    { "order-2": { position: 20_100 }, "order-3": { position: 20_100 } },
    { engine: "course" },
  );
  const lags = (all: readonly { title: string; meaning: string }[]): readonly string[] =>
    all
      .filter(({ title }) => title.includes("far behind"))
      .map(({ title, meaning }) => `${title}. ${meaning}`);
  assert.deepEqual(lags(diagnose({ cluster } as DoctorFacts).findings), [
    "order-1 is far behind the leader. It has 20000 fewer orders.",
  ]);
  assert.deepEqual(lags(judgeCluster(cluster).problems), []);
});
