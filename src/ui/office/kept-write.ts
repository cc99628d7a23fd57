/**
 * The tab stores each write before it sends it, and keeps it until staff know what became of it, even over a reload.
 * No other write is sent before then, so at most one is kept.
 */
import { keyLifetimeTicks } from "../../market/values/idempotency-key-lifetime.ts";
import {
  type Attempt,
  type EarlierWrite,
  EarlierWriteError,
  isRefusal,
  isToRepeat,
  type MarketApi,
  type Reply,
  RequestRefusedError,
} from "./office.ts";

export interface HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly content?: string | Blob | undefined;
}

/** Rejects with `RequestRefusedError`. `key` is the idempotency key. */
export type SendOnce = <Data>(request: HttpRequest, key?: string) => Promise<Reply<Data>>;

type KeptWrite = Omit<EarlierWrite, "outcome" | "reply"> & Readonly<{ request: HttpRequest; key: string }>;

/** Writes that the market always refuses, because no parcel has such an id, and no sale such a name. Each scope that may write permits one. */
const emptyWrites = (unusedName: string): readonly HttpRequest[] => [
  { method: "POST", path: "to-ship/999999999999/fulfillments/cancel", content: '{"id":999999999999}' },
  { method: "POST", path: `sales/${unusedName}/pause` },
];

/**
 * Repeating the write would carry it out, perhaps long after staff gave it up. So its key is first sent with an empty
 * write. The market gives a key to the first request that has it: either the write has come first, and repeating it
 * only fetches its reply, or it can never be saved any more.
 */
async function traceWrite(
  send: SendOnce,
  { request, key, sentAt }: KeptWrite,
): Promise<Pick<EarlierWrite, "outcome" | "reply">> {
  // An erasure ignores idempotency keys.
  if (request.path === "customers/forget") return { outcome: "repeatable" };
  if (Date.now() - sentAt > 1_000 * keyLifetimeTicks) return { outcome: "untraceable" };
  let refusal: RequestRefusedError["details"] | undefined;
  for (const empty of emptyWrites(key)) {
    refusal = await send(empty, key).then(
      () => undefined,
      (error: RequestRefusedError) => error.details,
    );
    if (refusal?.code !== 403) break;
  }
  if (refusal?.reason !== "idempotency-key-reused")
    return { outcome: refusal?.isDecided ? "unsaved" : "unknown" };
  return await send(request, key).then(
    (reply) => ({ outcome: "saved", reply }),
    // Somebody else may have signed in since, whose key does not permit the write.
    ({ details }: RequestRefusedError) => ({
      outcome: details.isDecided ? "unsaved" : details.code === 403 ? "untraceable" : "unknown",
    }),
  );
}

export interface WriteKeeper extends Pick<MarketApi, "attempt" | "findOut" | "dismiss"> {
  /** `check` runs last before the write is sent. It is skipped if the write turns out to be saved already. */
  write<Data>(request: HttpRequest, check?: () => Promise<void>): Promise<Reply<Data>>;
}

export function keepWrites(send: SendOnce, storageKey: string): WriteKeeper {
  let current: Attempt | undefined;
  /** The id of the latest attempt that has saved something. */
  let savingAttempt: string | undefined;
  let traced: (KeptWrite & EarlierWrite) | undefined;
  let latest: Promise<unknown> = Promise.resolve();
  /** A write that is on its way must not be traced, and must not be replaced by another. */
  const inTurn = <Result>(work: () => Promise<Result>): Promise<Result> => {
    const result = latest.then(work);
    latest = result.catch(() => {});
    return result;
  };
  const readKept = (): KeptWrite | null => JSON.parse(sessionStorage.getItem(storageKey) ?? "null");
  const forget = (): void => sessionStorage.removeItem(storageKey);
  const findOut = async (): Promise<typeof traced> => {
    const kept = readKept();
    if (kept === null) return undefined;
    if (traced?.key !== kept.key || traced.outcome === "unknown")
      traced = { ...kept, ...(await traceWrite(send, kept)) };
    return traced;
  };
  /** Throws unless staff are repeating the kept write's attempt, or are entering again what it has failed to save. */
  const checkEarlier = async ({ id, name }: Attempt): Promise<typeof traced> => {
    const earlier = await findOut();
    if (earlier === undefined || (isToRepeat(earlier) && earlier.name === name)) return undefined;
    if (earlier.id !== id || earlier.outcome === "untraceable") throw new EarlierWriteError(earlier);
    if (earlier.outcome === "unknown")
      throw new RequestRefusedError({ reason: "outcome-unknown", message: "" });
    return earlier;
  };
  const write = async <Data>(request: HttpRequest, check?: () => Promise<void>): Promise<Reply<Data>> => {
    const attempt = current ?? { id: crypto.randomUUID(), name: "Your last change" };
    const saved = await checkEarlier(attempt);
    if (saved && JSON.stringify(saved.request) !== JSON.stringify(request))
      throw new EarlierWriteError(saved);
    forget();
    if (saved) {
      savingAttempt = attempt.id;
      return saved.reply as Reply<Data>;
    }
    await check?.();
    const key = crypto.randomUUID();
    const kept: KeptWrite = {
      ...attempt,
      request,
      key,
      sentAt: Date.now(),
      isLater: savingAttempt === attempt.id,
    };
    sessionStorage.setItem(storageKey, JSON.stringify(kept));
    const reply = await send<Data>(request, key).catch((error: unknown) => {
      if (!isRefusal(error, "outcome-unknown")) forget();
      throw error;
    });
    forget();
    savingAttempt = attempt.id;
    return reply;
  };
  return {
    dismiss() {
      // The notice on the screen may be about the write before.
      if (traced?.outcome !== "unknown" && traced?.key === readKept()?.key) forget();
    },
    findOut: () => inTurn(findOut),
    write: (request, check) => inTurn(() => write(request, check)),
    async attempt(attempt, work) {
      // A review reads the market, and would take the effect of the earlier write for a colleague's change.
      await inTurn(() => checkEarlier(attempt));
      current = attempt;
      return await work().finally(() => {
        current = undefined;
      });
    },
  };
}
