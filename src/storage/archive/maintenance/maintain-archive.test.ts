import assert from "node:assert/strict";
import { test } from "node:test";
import { dayMs } from "../../../lib/iso-time.ts";
import { logIndex, term } from "../../../lib/units.ts";
import type { ArchiveSurvey } from "../../../protocol/archive.ts";
import { ChunkEncoder } from "../../backup/chunks.ts";
import type { MarketOrigin } from "../../backup/metadata.ts";
import { MemoryObjects } from "../objects/objects.test-support.ts";
import { buildSegmentDescriptor, encodeSegment } from "../objects/segment.ts";
import { listArchiveInventory } from "./inventory.ts";
import { maintainArchive } from "./maintain-archive.ts";

/** An in-memory archive for these tests, with one log entry in each segment. */
class TestArchive {
  readonly objects = new MemoryObjects();
  survey: ArchiveSurvey | undefined;
  index = 0;

  async archiveNextEntry(): Promise<void> {
    const entry = { index: logIndex(++this.index), term: term(1), payload: new Uint8Array(0) };
    const bytes = await encodeSegment({ entries: [entry], stateHash: undefined });
    await this.objects.put(buildSegmentDescriptor(this.index, entry, Date.now()).key, bytes);
  }

  maintain(): Promise<void> {
    return maintainArchive({
      ...{
        objects: this.objects,
        keepDays: 3,
        through: this.index,
        origin: {} as MarketOrigin,
        now: Date.now,
      },
      ...{ notes: new MemoryObjects(), folder: "archive", surveyor: "only" },
      takeBackup: async (output) => {
        const encoder = new ChunkEncoder();
        for (const bytes of [encoder.begin(), encoder.chunk({ kind: "end", bytes: new Uint8Array(1) })])
          await output.write(bytes);
        return { index: this.index };
      },
      report: (survey) => {
        this.survey = survey;
      },
    });
  }

  async describeContents(): Promise<string> {
    const { copies, segments } = await listArchiveInventory(this.objects);
    return `copies ${copies.map(({ index }) => index)}; log ${segments.map(({ last }) => last)}`;
  }
}

test("maintenance takes a full copy every day, and deletes what the retention period does not need", async (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: 1e12 });
  const archive = new TestArchive();
  const halfDays = async (count: number) => {
    for (let i = 0; i < count; i++) {
      t.mock.timers.tick(dayMs / 2);
      await archive.archiveNextEntry();
      await archive.maintain();
    }
  };
  await halfDays(12);
  assert.equal(await archive.describeContents(), "copies 5,7,9,11; log 6,7,8,9,10,11,12");

  const part = [...archive.objects.stored.keys()].filter((key) => key.includes("part-"))[1] ?? "";
  (await archive.objects.get(part)).fill(0, 30, 40);
  await halfDays(2);
  assert.equal(
    await archive.describeContents(),
    "copies 5,9,11,13; log 6,7,8,9,10,11,12,13,14",
    "7 was damaged",
  );
});

test("a gap in the archived log triggers a new full backup, and remains listed in the archive's status", async (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: 1_000 });
  const archive = new TestArchive();
  await archive.maintain();
  t.mock.timers.tick(1_000);
  await archive.archiveNextEntry();
  archive.index++;
  t.mock.timers.tick(1_000);
  await archive.maintain();
  assert.deepEqual(archive.survey, {
    isRestorable: true,
    surveyedAtMs: 3_000,
    fullCopyAtMs: 3_000,
    gaps: [{ fromMs: 2_000, toMs: 3_000 }],
  });
});

test("archive maintenance keeps its backups when the clock jumps a year ahead, and one failed step does not block the other steps", async (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: 1e12 });
  const archive = new TestArchive();
  for (const days of [0, 1, 1]) {
    t.mock.timers.tick(days * dayMs);
    await archive.archiveNextEntry();
    await archive.maintain();
  }
  t.mock.timers.tick(365 * dayMs);
  await archive.archiveNextEntry();
  await archive.maintain();
  assert.equal(await archive.describeContents(), "copies 1,2,3,4; log 1,2,3,4");

  t.mock.timers.tick(dayMs);
  await archive.archiveNextEntry();
  const refuse = (method: "put" | "delete") =>
    t.mock.method(archive.objects, method, () => Promise.reject(new Error(method)));
  const locked = refuse("delete");
  await assert.rejects(archive.maintain(), /delete/);
  assert.equal(await archive.describeContents(), "copies 1,2,3,4,5; log 1,2,3,4,5");
  locked.mock.restore();
  refuse("put");
  await assert.rejects(archive.maintain(), /put/);
  assert.equal(await archive.describeContents(), "copies 2,3,4,5; log 3,4,5");
});
