/**
 * Estimates how many storage requests three replicas send to a shared backup archive in 30 days, at four orders a
 * second. On a virtual clock, the script runs log shipping for ten minutes, and archive maintenance for one day with a
 * retention of seven days. It assumes that each full copy of the market fits in one stored object.
 */
import { mock } from "node:test";
import { dayMs } from "../src/lib/iso-time.ts";
import { logIndex, term } from "../src/lib/units.ts";
import type { LogEntry } from "../src/replication/log/port.ts";
import { maintainArchive } from "../src/storage/archive/maintenance/maintain-archive.ts";
import { FullCopyWriter } from "../src/storage/archive/objects/full-copy.ts";
import { MemoryObjects } from "../src/storage/archive/objects/objects.test-support.ts";
import { ArchiveFailure, type MarketObjects } from "../src/storage/archive/objects/objects.ts";
import { keyBeforeSegment, segmentsFolder } from "../src/storage/archive/objects/segment.ts";
import { Shipper, type ShipperOwner } from "../src/storage/archive/shipping/shipper.ts";
import type { BackupOutput } from "../src/storage/backup/backup-writer.ts";
import { ChunkEncoder } from "../src/storage/backup/chunks.ts";
import type { MarketOrigin } from "../src/storage/backup/metadata.ts";

const [orderMs, entriesPerSegment, keepDays, maintenanceMs, keysPerPage] = [250, 5, 7, 15 * 60_000, 1_000];
const replicas = [0, 1, 2];
const requestsPerMonth = { PUT: 0, GET: 0, DELETE: 0, LIST: 0, "listed keys": 0 };
const now = (): number => Date.now();
const lastIndex = (): number => Math.floor(now() / orderMs);

/** Wraps the archive's object store to count its requests in `requestsPerMonth`, extrapolated from a run of `runMs` to 30 days. */
function withRequestCounting(objects: MarketObjects, runMs: number): MarketObjects {
  const count = (name: keyof typeof requestsPerMonth): MarketObjects => {
    requestsPerMonth[name] += (30 * dayMs) / runMs;
    return objects;
  };
  return {
    put: (key, bytes) => count("PUT").put(key, bytes),
    get: (key) => count("GET").get(key),
    delete: (key) => count("DELETE").delete(key),
    async *list(folder, after) {
      const page: string[] = [];
      for await (const key of count("LIST").list(folder, after)) {
        if (page.length === keysPerPage) {
          yield* page.splice(0);
          count("LIST");
        }
        count("listed keys");
        page.push(key);
      }
      yield* page;
    },
  };
}

async function runLogShipping(runMs: number): Promise<void> {
  const objects = withRequestCounting(new MemoryObjects(), runMs);
  const entries: LogEntry[] = [];
  const read = async (from: number): Promise<LogEntry[]> => entries.slice(from - 1);
  const shippers: Shipper[] = replicas.map((id) => {
    const log = {
      leadership: { leading: id === 0, term: 1 },
      lastIndex: 0,
      read,
    } as unknown as ShipperOwner["log"];
    return new Shipper({
      ...{ objects, log, now, keptBytes: 1, onGap: () => {} },
      applied: () => ({ index: logIndex(entries.length), stateHash: "" }),
      writtenByLeader: async () => shippers[0]?.written ?? [],
    });
  });
  for (; now() < runMs; mock.timers.tick(50)) {
    if (entries.length < lastIndex()) {
      const index = logIndex(lastIndex());
      entries.push({ index, term: term(1), payload: new Uint8Array(0) });
      for (const shipper of shippers) shipper.add(index, true);
    }
    if (now() % 200 === 0) for (const shipper of shippers) await shipper.poll();
  }
}

/**
 * Creates a fake archive whose list of log segments is computed from the clock. Reading a segment fails as if it had
 * been pruned: that counts as one request, like a real read, but needs no decoding.
 */
function createGrowingArchive(): MarketObjects {
  const others = new MemoryObjects();
  const missing = new ArchiveFailure("pruned", undefined, "missing");
  const indexIn = (key: string): number => Number(/\d{16}/.exec(key)?.[0] ?? 0);
  let pruned = lastIndex();
  return {
    put: (key, bytes) => others.put(key, bytes),
    get: (key) => (key.startsWith(segmentsFolder) ? Promise.reject(missing) : others.get(key)),
    delete(key) {
      pruned = Math.max(pruned, indexIn(key));
      return others.delete(key);
    },
    async *list(folder, after = "") {
      if (folder !== segmentsFolder) return yield* others.list(folder, after);
      const from = Math.ceil(Math.max(pruned + 1, indexIn(after)) / entriesPerSegment) * entriesPerSegment;
      for (let last = from, end = lastIndex(); last <= end; last += entriesPerSegment)
        yield `${keyBeforeSegment(last)}-${last - entriesPerSegment + 1}-${last * orderMs}-0000000000000000.gz`;
    },
  };
}

async function writeFakeBackup(output: BackupOutput): Promise<{ readonly index: number }> {
  const encoder = new ChunkEncoder();
  await output.write(encoder.begin());
  await output.write(encoder.chunk({ kind: "end", bytes: new Uint8Array(1) }));
  return { index: lastIndex() };
}

async function runMaintenance(runMs: number): Promise<void> {
  const archive = createGrowingArchive();
  for (let day = 0; day <= keepDays; day++) {
    const output = new FullCopyWriter(archive);
    await output.finish((await writeFakeBackup(output)).index);
    mock.timers.tick(day < keepDays ? dayMs : dayMs / 2);
  }
  const common = {
    notes: new MemoryObjects(),
    folder: "",
    origin: {} as MarketOrigin,
    keepDays,
    now,
    takeBackup: writeFakeBackup,
  };
  const round = async (objects: MarketObjects): Promise<void> => {
    mock.timers.tick(maintenanceMs);
    for (const id of replicas)
      await maintainArchive({
        ...common,
        objects,
        surveyor: `${id}`,
        through: lastIndex(),
        report: () => {},
      });
  };
  // Run archive maintenance once before counting its storage requests, so that only later runs are measured.
  await round(archive);
  for (let ms = 0; ms < runMs; ms += maintenanceMs) await round(withRequestCounting(archive, runMs));
}

mock.timers.enable({ apis: ["Date"] });
await runLogShipping(10 * 60_000);
await runMaintenance(dayMs);
for (const [name, count] of Object.entries(requestsPerMonth))
  process.stdout.write(`${name.padEnd(12)}${count.toLocaleString("en").padStart(14)}\n`);
