/**
 * Wraps an etcd or PostgreSQL driver so that every failure is reported, even if the caller ignores it. Callers retry a
 * failed request many times a second, so each distinct message is reported at most once a minute.
 */
import type { Engine } from "./port/engine.ts";

const reportAgainMs = 60_000;
/** At most this many distinct messages are reported in a minute. Further ones differ mostly in the server's address. */
const distinctMessagesMax = 8;
/**
 * A method that has kept failing for this long is reported as a problem. Shorter failures may be just a lost message,
 * or an election in etcd or PostgreSQL.
 */
const persistentFailureMs = 2_000;

/**
 * Failures further apart than this belong to separate streaks. The value must exceed the interval at which the log is
 * trimmed, because trimming is the least frequent request.
 */
const failureStreakTimeoutMs = 15_000;

/** The failures of one method since its last success. */
interface FailureStreak {
  readonly message: string;
  readonly firstAt: number;
  readonly lastAt: number;
  /** The longest time between two consecutive failures. */
  readonly gapMs: number;
}

export interface ObservedEngine extends Engine {
  /** The error message from etcd or PostgreSQL, if some kind of request keeps failing. */
  problem(): string | undefined;
}

/**
 * Whether a streak of failures has ended because the method is no longer being called, for example after a change of
 * leader. That is assumed if the next failure is long overdue.
 */
const isStreakOver = ({ lastAt, gapMs }: FailureStreak, now: number): boolean =>
  now - lastAt > 2 * gapMs + 1_000;

export function observeEngine(engine: Engine, report: (message: string) => void): ObservedEngine {
  const streaks = new Map<keyof Engine, FailureStreak>();
  const reportedAt = new Map<string, number>();
  let isClosed = false;

  const failed = (method: keyof Engine, error: unknown): void => {
    if (isClosed) return;
    const message = error instanceof Error ? error.message : String(error);
    const now = performance.now();
    const before = streaks.get(method);
    const { firstAt, lastAt, gapMs } =
      before === undefined || now - before.lastAt > failureStreakTimeoutMs
        ? { firstAt: now, lastAt: now, gapMs: 0 }
        : before;
    streaks.set(method, { message, firstAt, lastAt: now, gapMs: Math.max(gapMs, now - lastAt) });
    for (const [known, at] of reportedAt) if (now - at >= reportAgainMs) reportedAt.delete(known);
    if (reportedAt.has(message) || reportedAt.size >= distinctMessagesMax) return;
    reportedAt.set(message, now);
    report(message);
  };

  /** Records whether `call` succeeds or fails. Returns the original promise, so that observing adds no latency. */
  const observed = <T>(method: keyof Engine, call: Promise<T>): Promise<T> => {
    call.then(
      () => streaks.delete(method),
      (error: unknown) => failed(method, error),
    );
    return call;
  };

  return {
    read: () => observed("read", engine.read()),
    write: (record, chunk, expected) => observed("write", engine.write(record, chunk, expected)),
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
    transport: () => engine.transport?.(),
    servers: async () => engine.servers?.(),
    isPasswordUnused: async () => (await engine.isPasswordUnused?.()) === true,
    close: () => {
      isClosed = true;
      return engine.close();
    },
    problem: () => {
      const now = performance.now();
      const lasting = [...streaks.values()].filter(
        (one) => one.lastAt - one.firstAt >= persistentFailureMs && !isStreakOver(one, now),
      );
      return lasting[0]?.message;
    },
  };
}
