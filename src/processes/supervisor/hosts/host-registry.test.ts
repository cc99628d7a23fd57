import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { MemoryEngine } from "../../../replication/external/memory-engine.test-support.ts";
import { firstRecord } from "../../../replication/external/port/driver.test-support.ts";
import { newHostPosition } from "../data-directory/highest-position.ts";
import { type HostRecord, hostKey } from "../data-directory/host-record.ts";
import { HostRegistry } from "./host-registry.ts";

const hourMs = 3_600_000;

const recordOf = (name: string, changes: Partial<HostRecord> = {}): HostRecord => ({
  ...{ name, cluster: "market", address: "127.0.0.1", controlPort: 1, beat: Date.now(), run: name },
  ...{ orders: [{ id: 11, name: "order-11", port: 2 }], highestPosition: 100, knownRules: 16, ...changes },
});

/** Hosts on an in-memory engine, with a clock that only the test advances. */
function createWorld(t: TestContext) {
  const engine = new MemoryEngine();
  let nowMs = 0;
  t.mock.timers.enable({ apis: ["setTimeout", "Date"], now: 100 * hourMs });
  t.mock.method(performance, "now", () => nowMs);
  const advance = async (ms: number): Promise<void> => {
    nowMs += ms;
    t.mock.timers.tick(ms);
    await turn();
  };
  return {
    engine,
    advance,
    store: (record: HostRecord) => engine.keyValues.set(hostKey(record.name), JSON.stringify(record)),
    has: (name: string): boolean => engine.keyValues.has(hostKey(name)),
    async run(seconds: number): Promise<void> {
      for (let i = 0; i < seconds; i++) await advance(1_000);
    },
    async start(
      self: HostRecord,
      { areHostsDisposable = true, answering = [""], healthy = [""], on = engine } = {},
    ) {
      const connection = on.connect();
      const asked = new Set<string | undefined>();
      const twins: HostRecord[] = [];
      const seenUp = new Set<string>();
      const registry = new HostRegistry({
        engine: connection,
        areHostsDisposable,
        self: async () => self,
        statusOf: async ({ record: { name, run } }) => {
          asked.add(run);
          if (healthy.includes(name)) return { processes: [] };
          return answering.includes(name) ? { processes: [], engineProblem: "no answer" } : undefined;
        },
        onTwin: (twin) => twins.push(twin),
        synced: (_, others) => {
          for (const { record, isUp } of others) if (isUp) seenUp.add(record.name);
        },
      });
      await registry.start();
      return { registry, connection, twins, seenUp, asked };
    },
  };
}

test("a starting host counts as up only the hosts that update their record", async (t) => {
  const world = createWorld(t);
  await (await world.start(recordOf("stopped"))).registry.close();
  world.store(recordOf("killed"));
  world.store(recordOf("answering"));
  await world.start(recordOf("writing"));
  const { seenUp } = await world.start(recordOf("a"), { answering: ["answering", "stopped"] });
  assert.deepEqual([...seenUp], []);
  await world.run(10);
  assert.deepEqual([...seenUp], ["writing"]);
});

test("a host before 2.0 counts as too old only if it still writes its record", async (t) => {
  const world = createWorld(t);
  const { knownRules: _, ...earliest } = recordOf("earliest");
  const beating = [earliest, recordOf("old", { knownRules: 15 }), recordOf("previous", { knownRules: 16 })];
  const stopping = recordOf("stopping", { knownRules: 14 });
  for (const record of [...beating, stopping, recordOf("killed", { knownRules: 14 })]) world.store(record);
  const { registry } = await world.start(recordOf("a"));
  await world.run(3);
  assert.deepEqual([registry.awaitsProofs, registry.tooOldHosts], [true, []]);
  for (const record of [...beating, { ...stopping, isStopped: true }]) world.store({ ...record, beat: 1 });
  await world.run(3);
  assert.deepEqual([registry.awaitsProofs, registry.tooOldHosts], [false, ["earliest", "old"]]);
});

test("a heartbeat that is first read after an outage does not make a dead host count as up", async (t) => {
  const world = createWorld(t);
  world.store(recordOf("old"));
  const { connection, seenUp } = await world.start(recordOf("a"));
  connection.isCut = true;
  await world.run(1);
  for (const name of ["old", "new"]) world.store(recordOf(name, { sees: ["a"] }));
  await world.run(10);
  connection.isCut = false;
  await world.run(3);
  assert.deepEqual([...seenUp], []);
  world.store(recordOf("new", { sees: ["a"] }));
  await world.run(1);
  assert.deepEqual([...seenUp], ["new"]);
});

test("with disposable hosts, a silent host and its progress are forgotten after five minutes, and it may return", async (t) => {
  const world = createWorld(t);
  world.store(recordOf("b"));
  world.engine.keyValues.set("progress/11", "7");
  const { registry } = await world.start(recordOf("a"));
  await world.run(295);
  assert.equal(registry.others.length, 1);
  await world.run(10);
  assert.deepEqual([registry.others, [...world.engine.keyValues.keys()]], [[], ["hosts/a"]]);
  await world.start(recordOf("b"));
  await world.run(1);
  assert.partialDeepStrictEqual(registry.others, [{ isUp: true }]);
});

test("a silent host is kept for a day if hosts are not disposable, or if it runs an older version", async (t) => {
  const world = createWorld(t);
  const { knownRules: _, ...released } = recordOf("released");
  for (const record of [released, recordOf("older", { knownRules: 15 }), recordOf("same")])
    world.store(record);
  const kept = (): readonly string[] => ["released", "older", "same"].filter(world.has);
  await world.start(recordOf("a"), { areHostsDisposable: false });
  await world.run(310);
  assert.deepEqual(kept(), ["released", "older", "same"]);
  await world.start(recordOf("b"));
  await world.run(310);
  assert.deepEqual(kept(), ["released", "older"]);
  await world.advance(24 * hourMs);
  await world.run(310);
  assert.deepEqual(kept(), []);
});

test("a host that still answers, or whose clock is days behind, is never forgotten", async (t) => {
  const world = createWorld(t);
  world.store(recordOf("answering", { beat: 0 }));
  world.store(recordOf("behind", { beat: 0 }));
  await world.start(recordOf("a"), { answering: ["answering"] });
  world.store(recordOf("answering", { beat: 1, sees: ["a"] }));
  for (let beat = 1; beat < 310; beat++) {
    world.store(recordOf("behind", { beat }));
    await world.run(1);
    assert.ok(world.has("behind") && world.has("answering"));
  }
});

test("a host forgets no other host for the time in which it was itself cut off, paused or unable to write", async (t) => {
  const world = createWorld(t);
  world.store(recordOf("b"));
  const { connection } = await world.start(recordOf("a"));
  connection.isCut = true;
  await world.run(310);
  connection.isCut = false;
  await world.run(5);
  await world.advance(hourMs);
  await world.run(5);
  const full = t.mock.method(connection, "putRecord", () => Promise.reject(new Error("out of space")));
  await world.run(310);
  full.mock.restore();
  await world.run(5);
  assert.ok(world.has("b"));
});

test("a new host forgets no other host, because their records show that it must have the log checked", async (t) => {
  const world = createWorld(t);
  world.store(recordOf("b", { beat: 0 }));
  await world.start(recordOf("a", { highestPosition: newHostPosition }));
  await world.run(310);
  assert.ok(world.has("b"));
});

test("of two hosts with one name, the one that started later stops, however often it was restarted", async (t) => {
  const world = createWorld(t);
  const original = await world.start(recordOf("a", { run: "z" }));
  original.connection.isCut = true;
  await world.advance(500);
  await (await world.start(recordOf("a", { run: "y" }))).registry.close();
  const copy = await world.start(recordOf("a", { run: "x" }));
  original.connection.isCut = false;
  for (let i = 0; i < 10; i++) await world.advance(500);
  assert.deepEqual([original.twins, copy.twins.map(({ run }) => run)], [[], ["z"]]);
  await copy.registry.close();
  assert.doesNotMatch(world.engine.keyValues.get("hosts/a") ?? "", /isStopped/);
});

test("of two hosts that start with one name at the same moment, exactly one stops", async (t) => {
  const world = createWorld(t);
  const hosts = await Promise.all(["x", "y"].map((run) => world.start(recordOf("a", { run }))));
  for (let i = 0; i < 20; i++) await world.advance(500);
  assert.equal(hosts.flatMap(({ twins }) => twins).length, 1);
});

test("a host stops for a twin, but not for a late write or a host of another market", async (t) => {
  const world = createWorld(t);
  const twin = recordOf("a", { run: "earlier" });
  world.store(twin);
  const { twins } = await world.start(recordOf("a"));
  world.store({ ...twin, beat: 1 });
  await world.run(1);
  for (let beat = 2; beat < 10; beat++) {
    world.store({ ...twin, beat, cluster: "former" });
    await world.run(1);
  }
  assert.equal(twins.length, 0);
  world.store({ ...twin, beat: 10 });
  await world.run(1);
  assert.equal(twins.length, 1);
});

test("however databases are copied and hosts restarted, a host works with exactly the hosts on its own database", async (t) => {
  const world = createWorld(t);
  const random = seededRandom(75);
  const engines = [world.engine];
  const all: ({ on: MemoryEngine; name: string; run: string } & Awaited<ReturnType<typeof world.start>>)[] =
    [];
  const runningOn = (engine: MemoryEngine) =>
    all.filter(({ on, connection }) => on === engine && !connection.isCut);
  for (let step = 0; step < 60; step++) {
    const on = engines[integerBetween(random, 0, engines.length - 1)] ?? world.engine;
    const [name, run] = [`host-${integerBetween(random, 1, 3)}`, `run-${step}`];
    if (random() < 0.15) {
      const copy = new MemoryEngine();
      for (const [key, value] of on.keyValues) copy.keyValues.set(key, value);
      engines.push(copy);
    }
    for (const host of runningOn(on)) host.connection.isCut = host.name === name;
    all.push({ on, name, run, ...(await world.start(recordOf(name, { run }), { on })) });
    await world.run(3);
    for (const host of engines.flatMap(runningOn)) {
      const proven = host.registry.others.flatMap(({ record, isProven }) => (isProven ? record.run : []));
      assert.deepEqual(new Set([host.run, ...proven]), new Set(runningOn(host.on).map((each) => each.run)));
      assert.ok(all.every((other) => other.on === host.on || !host.asked.has(other.run)));
    }
  }
  assert.ok(engines.length > 3);
});

test("heartbeats that are replicated from another database prove nothing", async (t) => {
  const world = createWorld(t);
  const { seenUp, asked } = await world.start(recordOf("drill"));
  for (let i = 0; i < 3; i++) {
    world.store(recordOf("production", { sees: ["another"] }));
    await world.run(3);
  }
  assert.deepEqual([...seenUp, ...asked], []);
});

test("a proof outlasts an outage of the engine, but not a host's move to another database", async (t) => {
  const world = createWorld(t);
  const { registry, connection } = await world.start(recordOf("a"), {
    answering: ["cut"],
    healthy: ["moved"],
  });
  const proven = (): string =>
    `${registry.others.flatMap(({ record, isProven }) => (isProven ? record.name : []))}`;
  for (const name of ["cut", "moved"]) world.store(recordOf(name, { sees: ["a"] }));
  await world.run(1);
  connection.isCut = true;
  await world.run(30);
  assert.equal(proven(), "cut,moved");
  connection.isCut = false;
  await world.run(15);
  assert.equal(proven(), "cut");
  world.store(recordOf("moved", { sees: ["a"] }));
  await world.run(1);
  assert.equal(proven(), "cut,moved");
});

test("a host writes no record beside the log of another market", async (t) => {
  const world = createWorld(t);
  const { registry } = await world.start(recordOf("a"));
  world.engine.record = { ...firstRecord, cluster: "recovered" };
  world.engine.keyValues.clear();
  await world.run(3);
  await registry.close();
  assert.ok(!world.has("a"));
});
