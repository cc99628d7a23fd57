/** Tests the text that the `status` subcommand prints. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { latestRules } from "../../app/schema.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import { statusText } from "./status-text.ts";

type Row = ClusterStatus["processes"][number];

const mebibyte = 1024 * 1024;

function processRow(role: Row["role"], id: number, given: Partial<Row>): Row {
  const place = { pid: 100 + id, address: "127.0.0.1", port: 20_000 + id, rssBytes: 50 * mebibyte };
  return { name: `${role}-${id}`, role, id, ...place, up: true, life: "ready", restarts: 0, ...given };
}

const cacheStats = { entries: 64, hits: 998, misses: 2, evictions: 1, bypasses: 5, lapses: 0 };

function statusTextWith(...processes: Row[]): string {
  const market = { market: "stocks", resource: "stocks", engine: "embedded" };
  return statusText({ ...market, leader: "order-1", term: 7, processes });
}

test("`status` shows each process with its role, the positions of catalogs, and the hit rates of caches", () => {
  const lines = statusTextWith(
    processRow("order", 1, { state: "leader", position: 40, orders: 12, stateHash: "0123456789abcdef" }),
    processRow("catalog", 2, { position: 39 }),
    processRow("frontend", 3, { cache: cacheStats }),
    processRow("frontend", 4, { cache: { ...cacheStats, hits: 0, misses: 0 }, life: "paused", up: false }),
  ).split("\n");
  assert.equal(lines[0], "market stocks, order-1 leads in term 7");
  const cells = lines.slice(3, 7).map((line) => line.split(/ {2,}/));
  assert.deepEqual(cells[0]?.slice(0, 3), ["order-1", "order", "leader *"]);
  assert.deepEqual(cells[1]?.slice(0, 6), ["catalog-2", "catalog", "ready", "102", "20002", "39"]);
  assert.equal(cells[2]?.[8], "99% hits");
  assert.deepEqual([cells[3]?.[2], cells[3]?.[8]], ["paused", "-"]);
  assert.equal(lines.slice(7).join(""), "", "there is nothing to add");
});

test("`status` shows each host's disk, and advises when one is nearly full or fills fast", () => {
  const disk = { dataBytes: 300 * mebibyte, freeBytes: 10_240 * mebibyte, totalBytes: 20_480 * mebibyte };
  const disks = [
    { ...disk, fullInSeconds: 30 * 86_400 },
    { ...disk, host: "b", fullInSeconds: 86_400 },
    { ...disk, host: "c", freeBytes: 900 * mebibyte },
  ];
  const market = { market: "stocks", resource: "stocks", engine: "etcd", leader: null, term: 7 };
  const advice = "; free some space or enlarge the disk, because a full one stops orders";
  assert.deepEqual(statusText({ ...market, disks, processes: [] }).match(/^disk.*/gm), [
    "disk: 300 MiB of data, 10.0 GiB of 20.0 GiB free, full in about 30 days at the recent rate",
    `disk of b: 300 MiB of data, 10.0 GiB of 20.0 GiB free, full in about 24 hours at the recent rate${advice}`,
    `disk of c: 300 MiB of data, 900 MiB of 20.0 GiB free${advice}`,
  ]);
});

test("`status` shows the market's access mode, and prints a warning once even if several front-ends report it", () => {
  const open = { access: "open", warnings: ["Anybody can order."] };
  const below = (...rows: Row[]): string | undefined => statusTextWith(...rows).split("\n\n")[2];
  const first = processRow("frontend", 1, open);
  assert.equal(
    below(first, processRow("frontend", 11, { ...open, host: "b" })),
    "access: open\nAnybody can order.\n",
  );
  const closed = processRow("frontend", 2, { access: "shop" });
  assert.equal(below({ ...first, life: "paused", up: false }, closed), "access: shop\n");
  assert.match(below(first, closed) ?? "", /^access: open or shop, depending on the front-end$/m);
});

test("`status` lists the processes that must be upgraded before the market adopts the new rules version", () => {
  const knownRules = latestRules;
  const leader = processRow("order", 1, { state: "leader", rules: 1, knownRules });
  const known = [leader, processRow("catalog", 2, { knownRules })];
  const told = /the market still uses rules 1; it adopts rules \d+ (.*)\n$/;
  const waiting = statusTextWith(
    ...known,
    processRow("order", 3, { state: "follower" }),
    processRow("order", 4, { life: "down", up: false }),
    processRow("frontend", 5, {}),
    processRow("frontend", 6, { life: "down", up: false }),
  );
  assert.equal(
    told.exec(waiting)?.[1],
    "when these processes run this version too: order-3, order-4, frontend-5",
  );
  assert.equal(told.exec(statusTextWith(...known))?.[1], "in a moment");
  assert.doesNotMatch(
    statusTextWith({ ...leader, rules: latestRules }, processRow("frontend", 5, {})),
    /rules/,
  );
});

test("`status` lists cut and slowed network links below the process table, and a two-way cut takes one line", () => {
  const cuts = [
    { from: "order-1", to: "order-2" },
    { from: "order-3", to: "order-1" },
    { from: "order-2", to: "order-1" },
  ];
  const slows = [
    { name: "order-1", delayMs: 20, loss: 0 },
    { name: "order-2", delayMs: 0, loss: 0.1 },
  ];
  const cluster = { market: "stocks", resource: "stocks", engine: "embedded", leader: null, term: 1 };
  const said = statusText({ ...cluster, processes: [], links: { cuts, slows } });
  const lines = said.trimEnd().split("\n").slice(-4);
  assert.deepEqual(lines, [
    "order-1 and order-2 are cut off from each other",
    "traffic from order-3 to order-1 is blocked",
    "traffic of order-1 is delayed by 20 ms",
    "traffic of order-2 is delayed by 0 ms, with a loss probability of 0.1",
  ]);
});

test("`status` reports a replica's hung disk, and says whether orders stop or the other replicas continue", () => {
  const said = statusTextWith(
    processRow("order", 1, { state: "leader", diskHangsMs: 12_900 }),
    processRow("order", 2, { state: "follower", diskHangsMs: 1_000 }),
  );
  assert.match(said, /\norder-1: the disk has completed no write for 12 s; no other replica can lead/);
  assert.match(
    said,
    /\norder-2: the disk has completed no write for 1 s; the other replicas continue without it/,
  );
});

test("`status` lists recovering replicas and full disks below the process table", () => {
  const said = statusTextWith(
    processRow("order", 1, { state: "leader", diskFull: true }),
    processRow("order", 2, { state: "recovering", recovering: "waits for order-3 to answer" }),
  );
  assert.match(said, /\n\norder-1: the disk is full; it accepts no new entries/);
  assert.match(said, /\norder-2 is recovering: waits for order-3 to answer\n$/);
});

test("`status` names a silent host that leads, or that holds back new rules", () => {
  const processes = [processRow("order", 1, { rules: 1, knownRules: latestRules })];
  const cluster = { market: "m", resource: "m", engine: "etcd", term: 7, processes, silentHosts: ["b"] };
  assert.match(
    statusText({ ...cluster, leader: "order-1" }),
    /adopts rules \d+ when the host b .* a day, .*member remove b`\n$/,
  );
  assert.match(
    statusText({ ...cluster, leader: null, remoteLeader: { name: "order-11", host: "b" } }),
    /^market m, order-11 on b leads, but this host cannot reach it\n/,
  );
});
