import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { seededRandom } from "../../lib/random.ts";
import { frontendId, logIndex, replicaId, term } from "../../lib/units.ts";
import { bytes, readCommittedEntries, until } from "../log/group.test-support.ts";
import { bootstrapLog } from "./bootstrap-log.ts";
import { EngineLog } from "./engine-log.ts";
import { MemoryEngine } from "./memory-engine.test-support.ts";
import { decodeRecord, encodeRecord } from "./port/chunk-codec.ts";
import type { LogRecord } from "./port/engine.ts";

const [ann, ben] = [frontendId(71), frontendId(72)];
const ids = [replicaId(1), replicaId(2), replicaId(11)] as const;
let lastHolder = 0;

/** Starts three replicas, of which the first leads. `records` collects every record that the engine stores. */
async function startGroup(t: TestContext) {
  const engine = new MemoryEngine();
  await bootstrapLog(engine.connect(), "test");
  const records: LogRecord[] = [];
  engine.watch((record) => records.push(record));
  const eventually = <T>(find: () => T | undefined | false) =>
    until(
      () => find() || undefined,
      () => t.signal.aborted,
    );
  const start = async (id: (typeof ids)[number]) => {
    const connection = engine.connect();
    const log = await EngineLog.open({
      engine: connection,
      cluster: "test",
      id,
      incarnation: id,
      members: ids,
      applied: { index: logIndex(0), term: term(0) },
      keptBytes: 0,
      random: seededRandom(id),
      onEvent: () => {},
      fitness: () => "fit",
      onWentBack: () => assert.fail("the engine has lost nothing"),
    });
    t.after(() => log.close());
    for (const peer of ids) if (peer !== id) log.peerConnected(peer);
    return Object.assign(log, { id, connection });
  };
  const first = await start(ids[0]);
  await eventually(() => first.leadership.leading);
  const [second, third] = [await start(ids[1]), await start(ids[2])];
  /** Returns the lease's number, and the time until which its holder may rely on it. */
  const acquire = (frontend: typeof ann) =>
    eventually(() => {
      const [holder, askedAt] = [++lastHolder, performance.now()];
      const remainingMs = first.leases.grant(holder, true, frontend);
      return remainingMs !== undefined && { holder, validUntil: askedAt + remainingMs };
    });
  /** Tells `log` that its connection to the leader has closed, and waits until it leads. */
  const depose = async (leader: typeof first, log: typeof first) => {
    leader.connection.isCut = true;
    log.peerLost(leader.id);
    await eventually(() => log.leadership.leading);
  };
  return { engine, records, first, second, third, acquire, depose, eventually };
}

async function commitTime(leader: EngineLog): Promise<number> {
  const index = leader.append(bytes("a"), leader.leadership.term, 1);
  await readCommittedEntries(leader, 1, logIndex(index - 1));
  return performance.now();
}

describe("a failover on an engine", { concurrency: true }, () => {
  test("a leader that stops recalls its leases, and names a successor on another host", async (t) => {
    const { records, first, second, third, acquire, eventually } = await startGroup(t);
    const { holder } = await acquire(ann);
    first.leases.onRecall(() => first.leases.end(holder));
    await first.handOver();
    const vacant = records.find(({ leader }) => leader === undefined);
    assert.partialDeepStrictEqual(vacant, { successor: third.id, leasesEnded: true });
    assert.deepEqual(vacant?.roster, []);
    await eventually(() => second.leadership.leading || third.leadership.leading);
    assert.equal(records.at(-1)?.successor, undefined);
  });

  test("the successor of a stopped leader waits for a holder that has ignored the recall", async (t) => {
    const { first, second, third, acquire, eventually } = await startGroup(t);
    const { validUntil } = await acquire(ann);
    await first.handOver();
    const next = await eventually(() => [second, third].find((log) => log.leadership.leading));
    assert.ok((await commitTime(next)) >= validUntil);
  });

  test("a lease is based only on a record that names its holder", async (t) => {
    const { engine, first } = await startGroup(t);
    assert.equal(first.leases.grant(++lastHolder, true, ann), undefined);
    await first.barrier();
    assert.deepEqual(engine.record?.roster, [ann]);
    assert.equal(first.leases.grant(++lastHolder, true, ben), undefined);
  });

  test("a closed connection starts a take-over at once, but ends no lease", async (t) => {
    const { first, second, acquire, eventually } = await startGroup(t);
    const { validUntil } = await acquire(ann);
    // The leader lives on and keeps writing, so nothing but the hint makes the follower try.
    second.peerLost(first.id);
    await eventually(() => second.leadership.leading);
    assert.ok((await commitTime(second)) >= validUntil);
  });

  test("one front-end's surrender does not end another's lease, nor does one for an earlier term", async (t) => {
    const { first, second, acquire, depose } = await startGroup(t);
    await acquire(ann);
    const { validUntil } = await acquire(ben);
    const formerTerm = first.leadership.term;
    await depose(first, second);
    second.leases.surrenders?.record(ann, second.leadership.term);
    second.leases.surrenders?.record(ben, formerTerm);
    assert.equal(second.leases.surrenders?.isAwaited(ann), false);
    assert.ok((await commitTime(second)) >= validUntil);
  });

  test("the last surrender commits the waiting entries at once", async (t) => {
    const { engine, first, second, acquire, depose, eventually } = await startGroup(t);
    await acquire(ann);
    await depose(first, second);
    const index = second.append(bytes("a"), second.leadership.term, 1);
    await eventually(() => engine.record?.last === index);
    await second.barrier();
    second.leases.surrenders?.record(ann, second.leadership.term);
    assert.equal(second.commitIndex, index);
  });

  test("a short-lived leader passes the former leader's holders on", async (t) => {
    const { first, second, third, acquire, depose } = await startGroup(t);
    const { validUntil } = await acquire(ann);
    await depose(first, second);
    second.leases.grant(++lastHolder, true, ben);
    await second.barrier();
    await depose(second, third);
    third.leases.surrenders?.record(ben, third.leadership.term);
    assert.ok((await commitTime(third)) >= validUntil);
  });

  test("after a record without a roster, no surrender shortens the wait", async (t) => {
    const { engine, first, second, acquire, depose } = await startGroup(t);
    const { validUntil } = await acquire(ann);
    first.connection.isCut = true;
    const { roster: _, ...record } = engine.record as LogRecord;
    engine.write({ ...record, sequence: record.sequence + 1 }, undefined);
    await depose(first, second);
    second.leases.surrenders?.record(ann, second.leadership.term);
    assert.ok((await commitTime(second)) >= validUntil);
  });

  test("a stored record keeps an empty roster, and loses a malformed one", async (t) => {
    const record = (await startGroup(t)).engine.record as LogRecord;
    const stored = (roster: unknown) => decodeRecord(encodeRecord({ ...record, roster } as LogRecord)).roster;
    assert.deepEqual([[], [ann], ["ann"], 7].map(stored), [[], [ann], undefined, undefined]);
  });
});
