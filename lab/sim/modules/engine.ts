/**
 * Replaces the connection to an external log engine, such as etcd (src/replication/external/open-engine.ts). All
 * simulated processes share one engine in memory. It is linearizable, as the real ones are. The network to it is
 * unreliable: requests and answers are late or lost, a write may arrive again long after its sender gave up, and a
 * machine may not reach the engine for seconds.
 */
import type { LogIndex } from "../../../src/lib/units.ts";
import {
  type Chunk,
  type Engine,
  type LogRecord,
  lastIndexOf,
} from "../../../src/replication/external/port/engine.ts";
import type { Machine } from "../machines/machine.ts";
import { currentMachine } from "./clock.ts";

const maxNormalDelayMs = 3;
const maxSlowDelayMs = 400;
const slowChance = 0.01;
const lossChance = 0.01;
const duplicateWriteChance = 0.02;
const duplicateWriteWithinMs = 4_000;
const outageChance = 0.000_5;
const outageMs = 5_000;
/** The time after which an unanswered request fails. */
const timeoutMs = 1_000;

interface Watcher extends Sender {
  readonly listener: (record: LogRecord) => void;
}

/** The process that has sent a write, or that watches. */
interface Sender {
  readonly machine: Machine;
  readonly generation: number;
}

/** A write that has reached the engine. */
export interface EngineWrite extends Sender {
  readonly record: LogRecord;
  /** The record that the engine had until then. */
  readonly before: LogRecord | undefined;
  readonly hasEntries: boolean;
  readonly isStored: boolean;
  /** The machines whose watch does not report this write. */
  readonly missedBy: readonly Machine[];
}

export const isTakeOver = ({ record, before }: EngineWrite): boolean => record.term !== before?.term;

/** The extra time that a machine's requests and their answers take. */
interface EngineDelay {
  readonly requestMs: number;
  readonly answerMs: number;
}

const noDelay: EngineDelay = { requestMs: 0, answerMs: 0 };

/** The machines whose next replica acts as version 1.0, which drops `roster` and `successor` from every record. */
export const machinesWithoutRosters = new WeakSet<Machine>();

const withoutRoster = ({ roster: _, successor: __, ...record }: LogRecord): LogRecord => record;

class SharedEngine {
  record: LogRecord | undefined;
  chunks: readonly Chunk[] = [];
  readonly texts = new Map<string, string>();
  /** How many times the data of the simulated etcd or PostgreSQL was restored from a backup or wiped. */
  restores = 0;
  readonly watchers = new Set<Watcher>();
  onTrim: (record: LogRecord) => void = () => {};
  onWrite: ((write: EngineWrite) => void) | undefined;
  /**
   * For each machine that is cut off from the simulated etcd or PostgreSQL, the virtual time at which that outage ends.
   */
  readonly outages = new Map<Machine, number>();
  /** For each machine whose watch reports nothing, the virtual time until which that lasts. */
  readonly mutedUntil = new Map<Machine, number>();
  readonly delays = new Map<Machine, EngineDelay & { readonly untilMs: number }>();

  delayOf(machine: Machine): EngineDelay {
    const delay = this.delays.get(machine);
    return delay !== undefined && machine.schedule.now < delay.untilMs ? delay : noDelay;
  }

  isCut(machine: Machine): boolean {
    return machine.schedule.now < (this.outages.get(machine) ?? 0);
  }

  write(record: LogRecord, chunk: Chunk | undefined, sender: Sender): boolean {
    const before = this.record;
    const isStored = record.sequence === (before?.sequence ?? 0) + 1;
    const missedBy = isStored ? this.#store(record, chunk) : [];
    const hasEntries = chunk !== undefined;
    this.onWrite?.({ ...sender, record, before, hasEntries, isStored, missedBy });
    return isStored;
  }

  /** Returns the machines whose watch misses the record. */
  #store(record: LogRecord, chunk: Chunk | undefined): readonly Machine[] {
    if (record.base.index > (this.record?.base.index ?? 0)) this.onTrim(record);
    this.record = record;
    if (chunk !== undefined) this.chunks = [...this.chunks, chunk];
    const missedBy: Machine[] = [];
    for (const { machine, generation, listener } of this.watchers) {
      if (machine.generation !== generation) continue;
      const { schedule } = machine;
      const isMuted = schedule.now < (this.mutedUntil.get(machine) ?? 0);
      if (isMuted || this.isCut(machine) || schedule.chance(lossChance)) missedBy.push(machine);
      else schedule.runOn(machine, drawDelayMs(machine), "input", () => listener(record));
    }
    return missedBy;
  }
}

let sharedEngine = new SharedEngine();

/** Discards the state of the simulated etcd or PostgreSQL. Call this at the end of a simulated run. */
export function removeEngine(): void {
  sharedEngine = new SharedEngine();
}

/** Calls `listener` with each record that advances the log's base, at the moment when the engine stores it. */
export function watchTrims(listener: (record: LogRecord) => void): void {
  sharedEngine.onTrim = listener;
}

/** Calls `listener` with each write at the moment when it reaches the engine, until the engine loses its data. */
export function watchWrites(listener: (write: EngineWrite) => void): void {
  sharedEngine.onWrite = listener;
}

/** The size of the entries after the log's base. */
export function engineLogBytes(): number {
  const { bytes = 0, baseBytes = 0 } = sharedEngine.record ?? {};
  return bytes - baseBytes;
}

type EngineBackup = Pick<SharedEngine, "record" | "chunks" | "texts">;

export function backUpEngine(): EngineBackup {
  return { record: sharedEngine.record, chunks: sharedEngine.chunks, texts: new Map(sharedEngine.texts) };
}

/**
 * Restores the simulated etcd or PostgreSQL from a backup, or empties it if `backup` is `undefined`. Requests in flight
 * are dropped.
 */
export function restoreEngine(backup: EngineBackup | undefined): void {
  const { record, chunks = [], texts = new Map() } = backup ?? {};
  Object.assign(sharedEngine, { record, chunks, texts, restores: sharedEngine.restores + 1 });
  sharedEngine.onWrite = undefined;
}

/**
 * Cuts a machine off from the simulated etcd or PostgreSQL for `ms` milliseconds. Its requests are lost, and its
 * watchers are not notified of writes.
 */
export function cutFromEngine(machine: Machine, ms: number): void {
  const { outages } = sharedEngine;
  outages.set(machine, Math.max(outages.get(machine) ?? 0, machine.schedule.now + ms));
}

/** Lets a machine's watch miss all writes for `ms` milliseconds. Its requests are still answered. */
export function muteWatch(machine: Machine, ms: number): void {
  sharedEngine.mutedUntil.set(machine, machine.schedule.now + ms);
}

/** Delays the requests that a machine sends in the next `ms` milliseconds. */
export function delayEngine(machine: Machine, delay: EngineDelay, ms: number): void {
  sharedEngine.delays.set(machine, { ...delay, untilMs: machine.schedule.now + ms });
}

function drawDelayMs({ schedule }: Machine): number {
  return schedule.random() * (schedule.chance(slowChance) ? maxSlowDelayMs : maxNormalDelayMs);
}

/**
 * Simulates one request to etcd or PostgreSQL, with delays and losses; `act` is its effect. A request that was sent
 * takes effect even if its process ends meanwhile.
 */
function sendEngineRequest<T>(act: () => T, isWrite = false): Promise<T> {
  const machine = currentMachine();
  const { schedule, generation } = machine;
  const engine = sharedEngine;
  const { restores } = engine;
  const isOutdated = (): boolean => engine.restores !== restores;
  if (schedule.chance(outageChance)) cutFromEngine(machine, schedule.random() * outageMs);
  return new Promise((resolve, reject) => {
    const answer = (afterMs: number, tell: () => void): void => {
      if (machine.generation === generation) schedule.runOn(machine, afterMs, "input", tell);
    };
    const fail = (): void =>
      answer(timeoutMs, () =>
        reject(new Error("the request to the simulated etcd or PostgreSQL server timed out")),
      );
    const isLost = (): boolean => engine.isCut(machine) || schedule.chance(lossChance);
    if (isLost()) return fail();
    if (isWrite && schedule.chance(duplicateWriteChance))
      schedule.after(schedule.random() * duplicateWriteWithinMs, () => isOutdated() || act());
    const { requestMs, answerMs } = engine.delayOf(machine);
    schedule.after(requestMs + drawDelayMs(machine), () => {
      if (isOutdated()) return fail();
      const found = act();
      if (isLost()) fail();
      else answer(answerMs + drawDelayMs(machine), () => resolve(found));
    });
  });
}

export function openEngine(): Engine {
  const engine = sharedEngine;
  const machine = currentMachine();
  const sender = { machine, generation: machine.generation };
  const asKnown = machinesWithoutRosters.has(machine) ? withoutRoster : (record: LogRecord) => record;
  return {
    read: () => sendEngineRequest(() => engine.record && asKnown(engine.record)),
    write: (record, chunk) => {
      const known = asKnown(record);
      return sendEngineRequest(() => engine.write(known, chunk, sender), true);
    },
    chunks: (after: LogIndex, maxBytes: number) =>
      sendEngineRequest(() => {
        const found: Chunk[] = [];
        let bytes = 0;
        for (const chunk of engine.chunks) {
          if (lastIndexOf(chunk) <= after) continue;
          if (found.length > 0 && bytes >= maxBytes) break;
          found.push(chunk);
          for (const { length } of chunk.payloads) bytes += length;
        }
        return found;
      }),
    removeChunks: (through) =>
      sendEngineRequest(() => {
        engine.chunks = engine.chunks.filter((chunk) => lastIndexOf(chunk) > through);
      }),
    watch: (listener) => {
      const watcher = { ...sender, listener: (record: LogRecord) => listener(asKnown(record)) };
      engine.watchers.add(watcher);
      return () => engine.watchers.delete(watcher);
    },
    putRecord: (key, value) => sendEngineRequest(() => void engine.texts.set(key, value)),
    addRecord: (key, value) =>
      sendEngineRequest(() => {
        if (engine.texts.has(key)) return false;
        engine.texts.set(key, value);
        return true;
      }),
    removeRecord: (key) => sendEngineRequest(() => void engine.texts.delete(key)),
    records: (prefix) =>
      sendEngineRequest(() => new Map([...engine.texts].filter(([key]) => key.startsWith(prefix)))),
    close: () => Promise.resolve(),
  };
}
