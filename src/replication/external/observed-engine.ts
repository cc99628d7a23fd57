/**
 * An engine whose failures are all reported, whoever makes the call and whatever they do with the rejection. Callers
 * repeat a failed request many times a second, so each message is reported once a minute at most.
 */
import type { Engine } from "./port/engine.ts";

const reportAgainMs = 60_000;
/** Further messages within the minute are not reported. They differ mostly in the address of the engine's machine. */
const messagesMax = 8;
/** A call that has failed for this long is a problem, not a lost message or an election of the engine. */
const lastingMs = 2_000;

/** Failures that are further apart are separate. The rarest call, the trimming of the log, is made more often. */
const gapMsMax = 15_000;

/** The failures of one method since its last success. */
interface Streak {
  readonly message: string;
  readonly firstAt: number;
  readonly lastAt: number;
  /** The longest time between two of them. */
  readonly gapMs: number;
}

export interface ObservedEngine extends Engine {
  /** The engine's own words, if some kind of request keeps failing. */
  problem(): string | undefined;
}

/** Without a failure for so long, the method is no longer called, for example by a former leader. */
const isOver = ({ lastAt, gapMs }: Streak, now: number): boolean => now - lastAt > 2 * gapMs + 1_000;

export function observeEngine(engine: Engine, report: (message: string) => void): ObservedEngine {
  const streaks = new Map<keyof Engine, Streak>();
  const reportedAt = new Map<string, number>();
  let isClosed = false;

  const failed = (method: keyof Engine, error: unknown): void => {
    if (isClosed) return;
    const message = error instanceof Error ? error.message : String(error);
    const now = performance.now();
    const before = streaks.get(method);
    const { firstAt, lastAt, gapMs } =
      before === undefined || now - before.lastAt > gapMsMax
        ? { firstAt: now, lastAt: now, gapMs: 0 }
        : before;
    streaks.set(method, { message, firstAt, lastAt: now, gapMs: Math.max(gapMs, now - lastAt) });
    for (const [known, at] of reportedAt) if (now - at >= reportAgainMs) reportedAt.delete(known);
    if (reportedAt.has(message) || reportedAt.size >= messagesMax) return;
    reportedAt.set(message, now);
    report(message);
  };

  /** Returns the same promise, so that the caller does not wait longer for it. */
  const observed = <T>(method: keyof Engine, call: Promise<T>): Promise<T> => {
    call.then(
      () => streaks.delete(method),
      (error: unknown) => failed(method, error),
    );
    return call;
  };

  return {
    read: () => observed("read", engine.read()),
    write: (record, chunk) => observed("write", engine.write(record, chunk)),
    chunks: (after, maxBytes) => observed("chunks", engine.chunks(after, maxBytes)),
    removeChunks: (through) => observed("removeChunks", engine.removeChunks(through)),
    putRecord: (key, value) => observed("putRecord", engine.putRecord(key, value)),
    addRecord: (key, value) => observed("addRecord", engine.addRecord(key, value)),
    removeRecord: (key) => observed("removeRecord", engine.removeRecord(key)),
    records: (prefix) => observed("records", engine.records(prefix)),
    watch: (listener) =>
      engine.watch(
        (record) => {
          streaks.delete("watch");
          listener(record);
        },
        (error) => failed("watch", error),
      ),
    close: () => {
      isClosed = true;
      return engine.close();
    },
    problem: () => {
      const now = performance.now();
      const lasting = [...streaks.values()].filter(
        (one) => one.lastAt - one.firstAt >= lastingMs && !isOver(one, now),
      );
      return lasting[0]?.message;
    },
  };
}
