/**
 * The driver that stores the replicated log in etcd. All of a market's etcd keys begin with the same prefix.
 *
 * The log's control record is stored under one key. etcd's version counter for that key equals the record's `sequence`,
 * so a transaction can compare-and-swap on it. The key of a chunk (a batch of entries) contains the chunk's last index,
 * so one range request finds the chunk of any entry.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { LogIndex } from "../../../lib/units.ts";
import { decodeChunk, decodeRecord, encodeChunk, encodeRecord } from "../port/chunk-codec.ts";
import { type Chunk, type Engine, type EngineServers, type LogRecord, lastIndexOf } from "../port/engine.ts";
import { engineTimes } from "../port/engine-times.ts";
import { EtcdClient, type EtcdOptions } from "./etcd-client.ts";
import { EtcdError, isEtcdError } from "./etcd-error.ts";
import { EtcdMembers } from "./etcd-members.ts";

export interface EtcdEngineOptions extends EtcdOptions {
  /**
   * Set if etcd's history is compacted automatically or by an operator's job. The driver then never requests a
   * compaction.
   */
  readonly compactedExternally?: boolean;
}

/**
 * Bounds on the number of log chunks per read. etcd's gateway may refuse a response above gRPC's default limit of 4
 * MiB; `min` chunks always stay below it.
 */
const chunksPerRead = { min: 2, max: 16 } as const;
/** If the user lacks permission to compact, the driver waits this long before it tries again. */
const compactionRetryMs = 60_000;
const compactionAdvice = (etcdctl: string): string =>
  `its history grows until the quota is full. Run \`${etcdctl} user grant-role USER root\`, or start every member with --auto-compaction-mode periodic --auto-compaction-retention 1m and add compaction=external to the address`;

const base64 = (data: string | Uint8Array): string => Buffer.from(data as Uint8Array).toString("base64");

interface KeyValue {
  readonly key: string;
  readonly value: string;
}

/** An event of an etcd watch. The event for a deletion has no value. */
interface WatchEvent {
  readonly kv?: Partial<KeyValue>;
}

export class EtcdEngine implements Engine {
  readonly #client: EtcdClient;
  readonly #members: EtcdMembers;
  readonly #prefix: string;
  readonly #etcdctl: string;
  readonly #shouldCompact: boolean;
  readonly #closing = new AbortController();
  /**
   * The size of the largest chunk that the last read returned. It is used to estimate how many chunks to request next.
   */
  #largestChunkBytes = Number.POSITIVE_INFINITY;
  #refusedCompaction: { readonly error: EtcdError; readonly at: number } | undefined;

  /** `prefix` is prepended to all etcd keys of this market, and must end with a slash. */
  constructor(options: EtcdEngineOptions, prefix: string) {
    this.#client = new EtcdClient(options);
    this.#prefix = prefix;
    this.#etcdctl = options.etcdctl;
    this.#members = new EtcdMembers(options, this.#recordKey);
    this.#shouldCompact = !options.compactedExternally;
  }

  get #recordKey(): string {
    return base64(`${this.#prefix}record`);
  }

  #chunkKey(last: number): string {
    return base64(`${this.#prefix}log/${last.toString(16).padStart(14, "0")}`);
  }

  async read(): Promise<LogRecord | undefined> {
    const [found] = await this.#readRange({ key: this.#recordKey });
    return found === undefined ? undefined : decodeRecord(Buffer.from(found.value, "base64").toString());
  }

  async write(record: LogRecord, chunk: Chunk | undefined, expected?: LogRecord): Promise<boolean> {
    const put = (key: string, value: string): unknown => ({ request_put: { key, value } });
    const success = [put(this.#recordKey, base64(encodeRecord(record)))];
    if (chunk !== undefined)
      success.push(put(this.#chunkKey(lastIndexOf(chunk)), base64(encodeChunk(chunk))));
    const version = `${record.sequence - 1}`;
    const equal = { key: this.#recordKey, result: "EQUAL" };
    const compare: unknown[] = [{ ...equal, target: "VERSION", version }];
    if (expected) compare.push({ ...equal, target: "VALUE", value: base64(encodeRecord(expected)) });
    const { succeeded } = await this.#client.call("/v3/kv/txn", { compare, success });
    return succeeded === true;
  }

  /**
   * Reads the log chunks that follow the index `after`. etcd limits a range by number of keys, not by bytes, so
   * `maxBytes` is converted to a count using the chunk sizes of the last read.
   */
  async chunks(after: LogIndex, maxBytes: number): Promise<readonly Chunk[]> {
    const { min, max } = chunksPerRead;
    const limit = Math.max(min, Math.min(max, Math.floor(maxBytes / this.#largestChunkBytes)));
    // If this read fails, perhaps because it is too large, the next read requests the minimum number of chunks.
    this.#largestChunkBytes = Number.POSITIVE_INFINITY;
    // Committed entries never change, so any etcd server may answer from its local copy (`serializable`).
    const range = { key: this.#chunkKey(after + 1), range_end: this.#chunkKey(2 ** 53), serializable: true };
    const found = await this.#readRange({ ...range, limit }).catch((error: unknown) => {
      if (!isEtcdError(error, "too-large")) throw error;
      return this.#readRange({ ...range, limit: min });
    });
    const encoded = found.map(({ value }) => Buffer.from(value, "base64"));
    if (encoded.length > 0) this.#largestChunkBytes = Math.max(...encoded.map(({ length }) => length));
    return encoded.map(decodeChunk);
  }

  /**
   * Deletes the log chunks up to the index `through`, and then compacts etcd's history. Rejects if the compaction
   * fails, even though the chunks were deleted.
   */
  async removeChunks(through: LogIndex): Promise<void> {
    const { header } = await this.#client.call("/v3/kv/deleterange", {
      key: this.#chunkKey(0),
      range_end: this.#chunkKey(through + 1),
    });
    if (this.#shouldCompact) await this.#compact((header as { readonly revision: string }).revision);
  }

  /**
   * Compacts etcd's history up to `revision`. Without compaction, etcd keeps every version of every key. Compaction
   * affects the keys of all etcd users, so since etcd 3.4.42, 3.5.28 and 3.6.9 it requires the `root` role.
   */
  async #compact(revision: string): Promise<void> {
    const refused = this.#refusedCompaction;
    if (refused !== undefined && performance.now() - refused.at < compactionRetryMs) throw refused.error;
    try {
      await this.#client.call("/v3/kv/compaction", { revision });
    } catch (cause) {
      // "Already compacted" is not a failure: either nothing was written since the last compaction, or another client
      // has compacted.
      if (isEtcdError(cause, "compacted")) return;
      if (!isEtcdError(cause, "not-permitted")) throw cause;
      const message = `etcd refuses to compact: ${cause.etcdMessage}; ${compactionAdvice(this.#etcdctl)}`;
      const error = new EtcdError(cause.kind, message, cause.etcdMessage, cause);
      this.#refusedCompaction = { error, at: performance.now() };
      throw error;
    }
  }

  watch(listener: (record: LogRecord) => void, onError: (error: unknown) => void = () => {}): () => void {
    const ending = new AbortController();
    void this.#keepWatching(listener, onError, AbortSignal.any([ending.signal, this.#closing.signal]));
    return () => ending.abort();
  }

  async #keepWatching(
    listener: (record: LogRecord) => void,
    onError: (error: unknown) => void,
    signal: AbortSignal,
  ): Promise<void> {
    while (!signal.aborted) {
      let pauseMs: number = engineTimes.pollMs;
      const onAnswer = ({ events = [] }: { readonly events?: readonly WatchEvent[] }): void => {
        pauseMs = engineTimes.retryMs;
        try {
          for (const { kv } of events)
            if (kv?.value !== undefined) listener(decodeRecord(Buffer.from(kv.value, "base64").toString()));
        } catch (error) {
          onError(error);
        }
      };
      try {
        await this.#client.call(
          "/v3/watch",
          { create_request: { key: this.#recordKey } },
          { onAnswer, signal },
        );
      } catch (error) {
        if (!signal.aborted) onError(error);
      }
      await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
    }
  }

  async putRecord(key: string, value: string): Promise<void> {
    await this.#client.call("/v3/kv/put", { key: base64(this.#prefix + key), value: base64(value) });
  }

  async addRecord(key: string, value: string): Promise<boolean> {
    const compare = [{ key: base64(this.#prefix + key), target: "VERSION", result: "EQUAL", version: "0" }];
    const success = [{ request_put: { key: base64(this.#prefix + key), value: base64(value) } }];
    const { succeeded } = await this.#client.call("/v3/kv/txn", { compare, success });
    return succeeded === true;
  }

  async removeRecord(key: string): Promise<void> {
    await this.#client.call("/v3/kv/deleterange", { key: base64(this.#prefix + key) });
  }

  async records(prefix: string): Promise<ReadonlyMap<string, string>> {
    const start = this.#prefix + prefix;
    // The end of the range is the prefix with its last character, which is ASCII, increased by one.
    const end = start.slice(0, -1) + String.fromCharCode(start.charCodeAt(start.length - 1) + 1);
    const found = await this.#readRange({ key: base64(start), range_end: base64(end) });
    const text = (value: string): string => Buffer.from(value, "base64").toString();
    return new Map(found.map(({ key, value }) => [text(key).slice(this.#prefix.length), text(value)]));
  }

  async servers(): Promise<EngineServers> {
    return { ...(await this.#members.survey()), etcdctl: this.#etcdctl };
  }

  isPasswordUnused(): Promise<boolean> {
    return this.#client.isPasswordUnused(this.#recordKey);
  }

  close(): Promise<void> {
    this.#closing.abort();
    this.#client.close();
    this.#members.close();
    return Promise.resolve();
  }

  async #readRange(request: Readonly<Record<string, unknown>>): Promise<readonly KeyValue[]> {
    const { kvs = [] } = await this.#client.call("/v3/kv/range", request);
    // etcd omits empty strings from its JSON response.
    return (kvs as Partial<KeyValue>[]).map(({ key = "", value = "" }) => ({ key, value }));
  }
}
