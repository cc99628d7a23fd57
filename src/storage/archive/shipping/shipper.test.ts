import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeBatch } from "../../../app/schema.ts";
import { seededRandom } from "../../../lib/random.ts";
import { logIndex, term } from "../../../lib/units.ts";
import type { LogEntry } from "../../../replication/log/port.ts";
import { MemoryObjects } from "../objects/objects.test-support.ts";
import { ArchiveFailure } from "../objects/objects.ts";
import { contiguousSegmentsAfter, decodeSegment, listSegments } from "../objects/segment.ts";
import { listTimelines } from "../timelines/timelines.ts";
import { Shipper, type ShipperOwner } from "./shipper.ts";

/** A fake replica group: one committed log, and replicas that apply it, ship it to an archive and compact it. */
class FakeReplicaGroup {
  readonly objects = new MemoryObjects();
  readonly entries: LogEntry[] = [];
  readonly warnings: (string | undefined)[] = [];
  nowMs = 0;
  leader = 0;
  /** Decides whether the next request to the archive fails. A failed write may still have stored its object. */
  shouldFail = (): boolean => false;

  commitEntry(): void {
    const payload = encodeBatch(this.nowMs, []);
    this.entries.push({ index: logIndex(this.entries.length + 1), term: term(1), payload });
  }

  startReplica(id: number, state = { applied: 0, compacted: 0, bytes: 0 }) {
    const group = this;
    const log = {
      get leadership() {
        return { leading: group.leader === id };
      },
      barrier: async () => group.entries.length,
      stats: state,
      read: async (from: number) =>
        from <= state.compacted ? undefined : this.entries.slice(from - 1, Math.min(from + 4, state.applied)),
    } as unknown as ShipperOwner["log"];
    const check = (): void => {
      if (this.shouldFail()) throw new ArchiveFailure("no answer");
    };
    const objects: ShipperOwner["objects"] = {
      async put(key, bytes) {
        check();
        await group.objects.put(key, bytes);
        check();
      },
      get: (key) => group.objects.get(key),
      async *list(folder, after) {
        check();
        yield* group.objects.list(folder, after);
      },
    };
    const shipper = new Shipper({
      ...{ objects, log, keptBytes: 1, now: () => this.nowMs },
      applied: () => ({ index: logIndex(state.applied), stateHash: `hash ${state.applied}` }),
      writtenByLeader: async () => [],
      onGap: (warning) => this.warnings.push(warning),
    });
    const step = (): Promise<void> => {
      while (state.applied < this.entries.length) shipper.add(logIndex(++state.applied), true);
      state.compacted = Math.max(state.compacted, shipper.compactable(logIndex(state.applied)));
      return shipper.poll();
    };
    return { state, shipper, step };
  }

  /** Simulates this many seconds, with a new entry every 200 ms. */
  async run(seconds: number, ...replicas: { step(): Promise<void> }[]): Promise<void> {
    for (let i = 0; i < 5 * seconds; i++) {
      this.nowMs += 200;
      this.commitEntry();
      await Promise.all(replicas.map(({ step }) => step()));
    }
  }

  async archivedThroughAfter(index: number): Promise<number> {
    return contiguousSegmentsAfter(await listSegments(this.objects), index).at(-1)?.last ?? index;
  }
}

test("the archive gets every log entry, even while leaders change, replicas restart and storage requests fail", async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const group = new FakeReplicaGroup();
    const replicas = [0, 1, 2].map((id) => group.startReplica(id));
    await group.run(2, ...replicas);
    group.shouldFail = () => random() < 0.3;
    for (let round = 0; round < 15; round++) {
      const id = Math.floor(3 * random());
      if (random() < 0.3) group.leader = Math.floor(4 * random());
      if (random() < 0.3) replicas[id] = group.startReplica(id, replicas[id]?.state);
      await group.run(1, ...replicas.filter(() => random() < 0.7));
    }
    group.shouldFail = () => false;
    await group.run(5, ...replicas);
    assert.ok((await group.archivedThroughAfter(0)) >= group.entries.length - 15, `seed ${seed}`);
    assert.deepEqual(group.warnings, [], `seed ${seed}`);
    for (const segment of await listSegments(group.objects)) {
      const { entries, stateHash } = await decodeSegment(segment, await group.objects.get(segment.key));
      const texts = (some: readonly LogEntry[]) =>
        some.map(({ index, payload }) => `${index} ${[...payload]}`);
      assert.deepEqual(texts(entries), texts(group.entries.slice(segment.first - 1, segment.last)));
      assert.ok([undefined, `hash ${segment.last}`].includes(stateHash));
    }
  }
});

test("followers archive nothing while the leader is archiving", async () => {
  const group = new FakeReplicaGroup();
  const replicas = [0, 1, 2].map((id) => group.startReplica(id));
  await group.run(30, ...replicas);
  const segments = await listSegments(group.objects);
  assert.ok(
    segments.length >= 20 && segments.every(({ first }, i) => first === (segments[i - 1]?.last ?? 0) + 1),
  );
});

test("during an archive outage, a replica keeps unarchived log entries up to a size limit, and warns if it has to drop any", async () => {
  const group = new FakeReplicaGroup();
  const replica = group.startReplica(0);
  await group.run(3, replica);
  const before = await group.archivedThroughAfter(0);
  group.shouldFail = () => true;
  await group.run(10, replica);
  assert.deepEqual([replica.shipper.problem, replica.state.compacted], ["no answer", before - 1]);
  assert.ok(replica.shipper.lagMs >= 9_800);
  replica.state.bytes = 1;
  await group.run(1, replica);
  replica.state.bytes = 0;
  group.shouldFail = () => false;
  await group.run(5, replica);
  assert.match(`${group.warnings}`, new RegExp(`^The archive has a gap: .* from ${before + 1} on`));
  assert.equal(replica.shipper.problem, undefined);
  assert.equal(await group.archivedThroughAfter(0), before);
  assert.ok((await group.archivedThroughAfter(group.entries.length - 15)) >= group.entries.length - 6);
});

test("after a gap, the log's last entry is archived at once, so that a full copy can name its history", async () => {
  const group = new FakeReplicaGroup();
  const replica = group.startReplica(0);
  await group.run(3, replica);
  for (let i = 0; i < 5; i++) group.commitEntry();
  Object.assign(replica.state, { applied: group.entries.length, compacted: group.entries.length - 2 });
  await replica.shipper.flush();
  assert.equal(replica.shipper.lastSegment?.last, group.entries.length);
  assert.equal(group.warnings.filter(Boolean).length, 1);
});

test("the log shipper warns once when all objects of the archive have been deleted", async () => {
  const group = new FakeReplicaGroup();
  const replica = group.startReplica(0);
  await group.run(3, replica);

  group.objects.stored.clear();
  await group.run(12, replica);
  assert.equal(group.warnings.length, 1);
});

test("a replica whose data was rolled back archives beside the newer history, and says so once", async () => {
  const group = new FakeReplicaGroup();
  await group.run(5, group.startReplica(0));
  const keys = [...group.objects.stored.keys()];
  group.entries.length = 5;
  const replica = group.startReplica(0, { applied: 5, compacted: 0, bytes: 0 });
  await group.run(11, replica);
  await replica.shipper.flush();
  assert.equal(replica.shipper.problem, undefined);
  assert.equal(group.warnings.length, 1);
  assert.match(`${group.warnings}`, /another history/);
  const timelines = await listTimelines(group.objects);
  const [old, own = [], ...others] = await Promise.all(timelines.map(({ objects }) => listSegments(objects)));
  assert.deepEqual(
    [old?.map(({ key }) => key), contiguousSegmentsAfter(own, 0).at(-1)?.last, others],
    [keys, 60, []],
  );
});

test("a replica that restarts between the first full copy and the first segment leaves no gap after that copy", async () => {
  const group = new FakeReplicaGroup();
  for (let i = 0; i < 9; i++) group.commitEntry();
  await group.objects.put("copies/1-a/done-3-1-0", new Uint8Array());
  await group.run(2, group.startReplica(0, { applied: 8, compacted: 0, bytes: 0 }));
  assert.ok((await group.archivedThroughAfter(3)) > 9);
});
