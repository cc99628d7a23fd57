/** Runs the real healers and scrubbers of a group whose databases, states and clock are made up. */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { byDepth } from "../../lib/depth.test-support.ts";
import { HashSum } from "../../lib/hash128.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { position } from "../../lib/units.ts";
import type { ClusterStatus, ProcessRow } from "../../protocol/process.ts";
import { CopyMark } from "../../storage/sqlite/file/copy-mark.ts";
import { Healer } from "./healer.ts";
import { Scrubber } from "./scrubber.ts";

const hourSeconds = 3_600;

const root = mkdtempSync(join(tmpdir(), "bazaar-healer-"));
after(() => rmSync(root, { recursive: true }));
let directoryCount = 0;

class FakeReplica {
  readonly id: number;
  readonly #group: Group;
  healer: Healer;
  isDamaged = false;
  /** Whether a rebuilt database is damaged again. */
  hasBadDisk = false;
  hash = "right";
  readonly #directory = join(root, `${directoryCount++}`);
  copyMark = new CopyMark(this.#directory, 0);
  recoversUntil = 0;
  row: Partial<ProcessRow> = {};
  afterScrub = (): void => {};
  readonly scrubbedAt: number[] = [];
  readonly finishedAt: number[] = [];
  #running: PromiseWithResolvers<void> | undefined;

  constructor(group: Group, id: number) {
    this.#group = group;
    this.id = id;
    this.healer = this.#start(false);
  }

  get isRecovering(): boolean {
    return this.#group.seconds < this.recoversUntil;
  }

  get status(): ProcessRow {
    const { id, hash } = this;
    const reports = [{ position: this.#group.position, hash }];
    return {
      ...{ name: `order-${id}`, role: "order", id, pid: id, address: "", port: 0, restarts: 0 },
      ...{ up: true, life: "ready", state: this.isRecovering ? "recovering" : "follower" },
      // The same hash is reported three times, and must count once.
      ...(!this.isRecovering && {
        position: this.#group.position,
        stateHash: hash,
        hashes: reports,
        recentHashes: reports,
      }),
      scrub: this.healer.status,
      ...this.row,
    };
  }

  async beginCopy(): Promise<void> {
    mkdirSync(this.#directory);
    await this.copyMark.begin();
  }

  async copyFrom({ hash }: FakeReplica): Promise<void> {
    await this.beginCopy();
    this.hash = hash;
    this.copyMark.finish(this.#group.seconds + 1);
  }

  poll(): void {
    if (this.#group.seconds >= (this.scrubbedAt.at(-1) ?? 0) + this.#group.scrubSeconds)
      this.#running?.resolve();
    void this.healer.poll();
  }

  restart(): void {
    this.healer = this.#start(false);
  }

  #start(wasRebuilt: boolean): Healer {
    const group = this.#group;
    this.copyMark = new CopyMark(this.#directory, group.seconds);
    const digest = async () => {
      const problems = this.isDamaged ? ["a row is missing"] : [];
      const hash = new HashSum().value();
      this.scrubbedAt.push(group.seconds);
      if (group.scrubSeconds > 0) {
        this.#running = Promise.withResolvers();
        await this.#running.promise;
      }
      this.finishedAt.push(group.seconds);
      this.afterScrub();
      return { position: position(0), stored: hash, computed: hash, orders: 0, problems };
    };
    return new Healer({
      name: `order-${this.id}`,
      wasRebuilt,
      copyMark: this.copyMark,
      scrubber: new Scrubber(
        {
          digest,
          stopPacedCheck: () => this.#running?.reject(new Error("stopped")),
          position: () => group.position,
          now: () => group.seconds * 1_000,
          warn() {},
        },
        wasRebuilt,
      ),
      state: () => ({
        ...{ position: group.position, activePosition: group.activePosition },
        ...{ replicaCount: group.replicas.length, mayScrub: !this.isRecovering },
      }),
      cluster: async () => group.status(),
      warn() {},
      rebuild: () => {
        group.beforeRebuild();
        group.rebuilt.push(this.id);
        this.isDamaged = this.hasBadDisk;
        this.hash = "right";
        this.recoversUntil = group.seconds + 20;
        this.healer = this.#start(true);
      },
    });
  }
}

class Group {
  seconds = 0;
  /** The position of every replica. */
  position = 0;
  commandsPerSecond = 1;
  scrubSeconds = 0;
  activePosition = 0;
  statusRequests = 0;
  leader = 1;
  freeBytes = 1_000;
  beforeRebuild = (): void => {};
  readonly rebuilt: number[] = [];
  readonly replicas: readonly FakeReplica[];

  constructor(size = 3) {
    this.replicas = Array.from({ length: size }, (_, i) => new FakeReplica(this, i + 1));
  }

  replica(id: number): FakeReplica {
    return this.replicas[id - 1] ?? assert.fail(`no replica ${id}`);
  }

  status(): ClusterStatus {
    this.statusRequests++;
    return {
      ...{ market: "toys", resource: "toys", engine: "embedded", leader: `order-${this.leader}`, term: 1 },
      disks: [{ dataBytes: 300, freeBytes: this.freeBytes, totalBytes: 2_000 }],
      processes: this.replicas.map(({ status }) => status),
    };
  }

  /** All replicas poll at the same moment, so none sees what another decides in that poll. */
  async run(seconds: number): Promise<void> {
    for (const end = this.seconds + seconds; this.seconds < end;) {
      this.seconds += 5;
      this.position += 5 * this.commandsPerSecond;
      for (const replica of this.replicas) replica.poll();
      await new Promise(setImmediate);
    }
  }
}

test("a replica scrubs a minute after its start, and then every 12 hours", async () => {
  const group = new Group(2);
  await group.run(13 * hourSeconds);
  assert.deepEqual(
    group.replicas.map(({ scrubbedAt }) => scrubbedAt),
    [
      [60, 43_260],
      [65, 43_265],
    ],
  );
  assert.equal(
    group.statusRequests,
    5,
    "two replicas cannot outvote each other, and ask only whose turn it is",
  );
});

test("under drawn loads, routine scrubs avoid sales and each other, and all begin within an hour", async () => {
  const firstSeed = Number(process.env.BAZAAR_TEST_SEED ?? 1);
  for (let seed = firstSeed; seed < firstSeed + byDepth(5, 25, 1_000); seed++) {
    const replay = `BAZAAR_TEST_SEED=${seed}`;
    const random = seededRandom(seed);
    const group = new Group(integerBetween(random, 1, 5));
    group.scrubSeconds = 5 * integerBetween(random, 1, 200);
    const saleShare = 1.2 * random();
    while (group.seconds < 60 + hourSeconds + group.scrubSeconds) {
      if (group.seconds % 100 === 0) group.commandsPerSecond = random() < saleShare ? 5_000 : 50;
      await group.run(5);
      const running = group.replicas.filter(({ status }) => status.scrub?.isRunning).length;
      if (group.commandsPerSecond > 50 && group.seconds < 41 * 60) assert.equal(running, 0, replay);
      if (group.seconds < 61 * 60) assert.ok(running <= 1, replay);
    }
    for (const { finishedAt } of group.replicas) assert.equal(finishedAt.length, 1, replay);
  }
});

test("a scrub that a sale has stopped starts over two minutes after it, and waits for no dead replica", async () => {
  const group = new Group(2);
  group.scrubSeconds = 100;
  group.replica(1).row = { up: false };
  await group.run(100);
  group.commandsPerSecond = 200;
  await group.run(100);
  group.commandsPerSecond = 199;
  await group.run(300);
  assert.deepEqual([group.replica(2).scrubbedAt, group.replica(2).finishedAt], [[60, 320], [420]]);
});

test("a requested scrub does not wait for the end of a routine one", async () => {
  const group = new Group();
  group.scrubSeconds = 600;
  await group.run(100);
  group.replica(2).row = { scrub: { requestedPosition: 100 } };
  group.activePosition = 101;
  await group.run(100);
  assert.deepEqual(group.replica(1).scrubbedAt, [60, 110]);
});

test("a sale delays no scrub that confirms a finding, was requested or follows a rebuild", async () => {
  const group = new Group();
  group.scrubSeconds = 20;
  group.replica(1).isDamaged = true;
  await group.run(80);
  group.commandsPerSecond = 5_000;
  await group.run(180);
  assert.deepEqual(group.rebuilt, [1]);
  assert.deepEqual(
    group.replicas.map(({ finishedAt }) => finishedAt.length),
    [3, 1, 1],
  );
});

test("a scrub without a verdict is repeated after growing pauses, and is overdue after a day", async () => {
  const group = new Group(1);
  const only = group.replica(1);
  only.afterScrub = () => assert.fail("out of memory");
  await group.run(24 * hourSeconds);
  assert.deepEqual(
    only.scrubbedAt.slice(0, 9).map((at) => at / 60),
    [1, 2, 4, 8, 16, 32, 64, 124, 184],
  );
  assert.deepEqual(only.status.scrub, {});
  await group.run(5);
  assert.deepEqual(only.status.scrub, { overdue: "out of memory" });
});

test("a finding that a second scrub does not confirm is dropped", async () => {
  const group = new Group();
  const first = group.replica(1);
  first.isDamaged = true;
  first.afterScrub = () => {
    first.isDamaged = false;
  };
  await group.run(300);
  assert.deepEqual([group.rebuilt, first.status.scrub?.problem], [[], undefined]);
});

test("idle replicas compare hashes once a minute, but one that omits a change is outvoted at the next poll", async () => {
  const group = new Group();
  await group.run(125);
  group.statusRequests = 0;
  await group.run(180);
  assert.equal(group.statusRequests, 3 * 3);
  group.activePosition = 306;
  for (const id of [1, 2]) group.replica(id).hash = "changed";
  await group.run(5);
  assert.deepEqual(group.rebuilt, [3]);
});

for (const restarts of [false, true])
  test(`a diverged replica and a ${restarts ? "restarted " : ""}copy of it do not outvote the healthy one`, async () => {
    const group = new Group();
    await group.run(100);
    Object.assign(group.replica(1), { hash: "wrong", isDamaged: true });
    group.activePosition = 101;
    await group.replica(2).copyFrom(group.replica(1));
    if (restarts) group.replica(2).restart();
    await group.run(300);
    assert.deepEqual(group.rebuilt, []);
    assert.partialDeepStrictEqual(group.replica(1).status.scrub, {
      problem: "a row is missing",
      disputedPosition: 105,
    });
  });

test("a healthy replica and a copy of it outvote a diverged one after both have scrubbed", async () => {
  const group = new Group();
  await group.run(100);
  group.replica(1).hash = "wrong";
  await group.replica(2).copyFrom(group.replica(3));
  group.activePosition = 101;
  await group.run(10);
  assert.deepEqual(group.rebuilt, [1]);
});

test("only an agreement on the copied state confirms a copy, and that survives a restart", async () => {
  const group = new Group();
  const copy = group.replica(2);
  await copy.beginCopy();
  await group.run(100);
  assert.ok(copy.status.scrub?.isUnconfirmedCopy);
  copy.copyMark.finish(200);
  await group.run(95);
  assert.ok(copy.status.scrub?.isUnconfirmedCopy);
  await group.run(60);
  copy.restart();
  assert.equal(copy.status.scrub?.isUnconfirmedCopy, undefined);
});

test("a clean scrub from before a finding does not justify a rebuild", async () => {
  const group = new Group();
  await group.run(65);
  for (const replica of group.replicas) replica.isDamaged = true;
  await group.run(300);
  assert.deepEqual(group.rebuilt, []);
  assert.ok(group.replicas.every(({ status }) => status.scrub?.problem));
});

test("a replica that is damaged again after its rebuild only reports that, and lets others heal", async () => {
  const group = new Group();
  group.leader = 3;
  Object.assign(group.replica(1), { isDamaged: true, hasBadDisk: true });
  group.replica(2).isDamaged = true;
  await group.run(600);
  assert.deepEqual(group.rebuilt, [1, 2]);
});

test("a damaged replica waits for disk space, and for a peer whose release scrubs", async () => {
  const group = new Group();
  group.replica(1).isDamaged = true;
  group.freeBytes = 99;
  await group.run(200);
  group.freeBytes = 100;
  for (const id of [2, 3]) Object.assign(group.replica(id).row, { scrub: undefined });
  await group.run(200);
  assert.deepEqual(group.rebuilt, []);
  group.replica(2).row = {};
  await group.run(10);
  assert.deepEqual(group.rebuilt, [1]);
});

test("in drawn groups, only damaged replicas rebuild, one at a time and beside an intact one, until all are healed", async () => {
  const faults = [{ up: false }, { silent: true }, { diskFull: true }, { inDoubt: true }] as const;
  const firstSeed = Number(process.env.BAZAAR_TEST_SEED ?? 1);
  for (let seed = firstSeed; seed < firstSeed + byDepth(20, 50, 1_000); seed++) {
    const replay = `BAZAAR_TEST_SEED=${seed}`;
    const random = seededRandom(seed);
    const group = new Group(integerBetween(random, 1, 5));
    const { replicas } = group;
    for (const replica of replicas) replica.isDamaged = random() < 0.6;
    const damaged = replicas.filter(({ isDamaged }) => isDamaged).map(({ id }) => id);
    group.beforeRebuild = () =>
      assert.ok(
        replicas.every(({ isRecovering, row }) => !isRecovering && Object.keys(row).length === 0),
        replay,
      );
    while (group.seconds < 200) {
      group.leader = integerBetween(random, 1, replicas.length);
      for (const replica of replicas) replica.row = faults[integerBetween(random, 0, 20)] ?? {};
      await group.run(integerBetween(random, 1, 20));
    }
    for (const replica of replicas) replica.row = {};
    await group.run(300);
    const canHeal = replicas.length >= 3 && damaged.length < replicas.length;
    assert.deepEqual(group.rebuilt.toSorted(), canHeal ? damaged : [], replay);
  }
});
