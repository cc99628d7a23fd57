/**
 * An in-memory stand-in for etcd or PostgreSQL. Each replica has its own connection, which can be cut, and can lose,
 * delay and duplicate requests and answers as a network does.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { Random } from "../../lib/random.ts";
import type { LogIndex } from "../../lib/units.ts";
import { type Chunk, type Engine, type LogRecord, lastIndexOf } from "./port/engine.ts";

export interface NetworkFaults {
  readonly random: Random;
  /** The longest delay of a request, and of its answer. */
  readonly delayMs: number;
  /**
   * The probability of each of three faults: a request is lost, its answer is lost, or a write arrives a second time,
   * later.
   */
  readonly loss: number;
}

export class MemoryEngine {
  record: LogRecord | undefined;
  chunks: Chunk[] = [];
  readonly keyValues = new Map<string, string>();
  readonly #listeners = new Set<(record: LogRecord) => void>();

  connect(faults?: NetworkFaults): MemoryConnection {
    return new MemoryConnection(this, faults);
  }

  write(record: LogRecord, chunk: Chunk | undefined, expected?: LogRecord): boolean {
    if (expected !== undefined && !isDeepStrictEqual(expected, this.record)) return false;
    if (record.sequence !== (this.record?.sequence ?? 0) + 1) return false;
    this.record = record;
    if (chunk !== undefined) this.chunks.push(chunk);
    for (const listener of this.#listeners) listener(record);
    return true;
  }

  watch(listener: (record: LogRecord) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

export class MemoryConnection implements Engine {
  readonly #engine: MemoryEngine;
  readonly #faults: NetworkFaults | undefined;
  isCut = false;

  constructor(engine: MemoryEngine, faults: NetworkFaults | undefined) {
    this.#engine = engine;
    this.#faults = faults;
  }

  read(): Promise<LogRecord | undefined> {
    return this.#request(() => this.#engine.record);
  }

  write(record: LogRecord, chunk: Chunk | undefined, expected?: LogRecord): Promise<boolean> {
    const { random, loss, delayMs } = this.#faults ?? { random: () => 1, loss: 0, delayMs: 0 };
    if (random() < loss)
      void sleep(random() * 20 * delayMs).then(() => this.#engine.write(record, chunk, expected));
    return this.#request(() => this.#engine.write(record, chunk, expected));
  }

  chunks(after: LogIndex, maxBytes: number): Promise<readonly Chunk[]> {
    return this.#request(() => {
      const found: Chunk[] = [];
      let bytes = 0;
      for (const chunk of this.#engine.chunks) {
        if (lastIndexOf(chunk) <= after) continue;
        if (found.length > 0 && bytes >= maxBytes) break;
        found.push(chunk);
        bytes += chunk.payloads.reduce((sum, { length }) => sum + length, 0);
      }
      return found;
    });
  }

  removeChunks(through: LogIndex): Promise<void> {
    return this.#request(() => {
      this.#engine.chunks = this.#engine.chunks.filter((chunk) => lastIndexOf(chunk) > through);
    });
  }

  watch(listener: (record: LogRecord) => void): () => void {
    return this.#engine.watch((record) => {
      const { random, loss } = this.#faults ?? { random: () => 1, loss: 0 };
      if (!this.isCut && random() >= loss) queueMicrotask(() => listener(record));
    });
  }

  putRecord(key: string, value: string): Promise<void> {
    return this.#request(() => {
      this.#engine.keyValues.set(key, value);
    });
  }

  addRecord(key: string, value: string): Promise<boolean> {
    return this.#request(() => {
      const isNew = !this.#engine.keyValues.has(key);
      if (isNew) this.#engine.keyValues.set(key, value);
      return isNew;
    });
  }

  removeRecord(key: string): Promise<void> {
    return this.#request(() => {
      this.#engine.keyValues.delete(key);
    });
  }

  records(prefix: string): Promise<ReadonlyMap<string, string>> {
    return this.#request(
      () => new Map([...this.#engine.keyValues].filter(([key]) => key.startsWith(prefix))),
    );
  }

  close(): Promise<void> {
    this.isCut = true;
    return Promise.resolve();
  }

  async #request<T>(act: () => T): Promise<T> {
    const lost = (): Error => new Error("no answer");
    const { random, loss, delayMs } = this.#faults ?? { random: () => 1, loss: 0, delayMs: 0 };
    if (delayMs > 0) await sleep(random() * delayMs);
    if (this.isCut || random() < loss) throw lost();
    const answer = act();
    if (delayMs > 0) await sleep(random() * delayMs);
    if (this.isCut || random() < loss) throw lost();
    return answer;
  }
}
