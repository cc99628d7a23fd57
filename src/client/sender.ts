/**
 * Owns the client's connections, and retries a request until there is a final reply or the deadline has passed.
 * retry.ts decides whether and when to retry.
 */
import { monotonicNs } from "./clock.ts";
import { ClientFailure, type ClientFailureCode } from "./failure.ts";
import { FetchTransport } from "./fetch-transport.ts";
import { hasNodeModules, NodeTransport } from "./node-transport.ts";
import type { ConnectionOptions } from "./options.ts";
import { hasBazaarError, reasonIn } from "./parse.ts";
import {
  type Effect,
  mayHaveHappened,
  type RetryCause,
  retryCause,
  waitBeforeRetryMs,
  wholeOutcome,
} from "./retry.ts";
import type { TokenCache } from "./token-cache.ts";
import type { Answered, Attempt, AttemptOutcome, Transport } from "./transport.ts";
import type { ClientCounters, ReplyFacts } from "./types.ts";

/** The maximum number of pending calls. Further calls fail at once with `overloaded`. */
const pendingCallsMax = 10_000;

/** The longest pause before a long-running call retries after an interruption. */
const reconnectDelayMsMax = 2_000;

export type { Answered };

/** The reply that ends a call, after any number of attempts. */
export interface FinalReply {
  readonly answer: Answered;
  /**
   * Whether the call certainly had no effect on the market: every attempt, including the last, was a read, was
   * rejected, or was never sent.
   */
  readonly first: boolean;
  readonly facts: ReplyFacts;
}

/** The defaults documented in `ConnectionOptions`. */
const defaultOptions = {
  connections: 64,
  deadlineMs: 30_000,
  attemptTimeoutMs: 2_000,
  random: Math.random,
  clock: monotonicNs,
} as const satisfies Partial<ConnectionOptions>;

/** One call with all its attempts. */
interface PendingCall {
  readonly what: Attempt;
  readonly effect: Effect;
  readonly reads: boolean;
  readonly startNs: number;
  /** The call's time limit, measured from `startNs`. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  /** The idempotency key: the caller's own, or one that the service issued in an earlier reply. */
  key: string | undefined;
  /** Whether no attempt so far can have had an effect. */
  definite: boolean;
  attempts: number;
  /** How many attempts were answered, and the latest of those answers. */
  answers: number;
  lastAnswer: Answered | undefined;
  /** How long the connection may be silent in the next attempt. */
  silenceMs: number;
}

type CallState = Pick<PendingCall, "definite" | "key" | "signal">;

const counterByRetryCause = {
  lost: "retriesLost",
  "503": "retries503",
  "504": "retries504",
  "429": "retries429",
} as const satisfies Record<RetryCause, keyof ClientCounters>;

/** Overrides the client's timeouts for one call. */
export interface CallTimes {
  /** A time limit for this call. It applies only if it is shorter than the client's `deadlineMs`. */
  readonly withinMs?: number | undefined;
  /**
   * How long the service was asked to delay its reply, as in a long poll. The deadline and the attempt timeout are both
   * extended by this much.
   */
  readonly delayMs?: number | undefined;
  /** Aborts the call, which then throws the signal's reason. A request that was already sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
}

export class Sender {
  readonly counters: ClientCounters = {
    requests: 0,
    retriesLost: 0,
    retries503: 0,
    retries504: 0,
    retries429: 0,
    ordersResent: 0,
  };
  readonly #options: Required<ConnectionOptions>;
  /** The path of the market's base URL, which is prepended to the path of every request. */
  readonly #pathPrefix: string;
  readonly #transport: Transport;
  /** Streams have their own transport, because each would occupy a pooled connection indefinitely. */
  readonly #streamTransport: Transport;
  readonly #tokens: TokenCache | undefined;
  /** Callbacks that each wake one waiting call. */
  readonly #wakeCallbacks = new Set<() => void>();
  #isClosed = false;
  #pendingCalls = 0;

  /** If `tokens` is given, it supplies the `Authorization` header of each request. */
  constructor(given: ConnectionOptions, tokens?: TokenCache) {
    // JavaScript callers may pass `undefined` for an option, which must not override its default.
    const stated = Object.entries(given).filter(([, value]) => value !== undefined);
    const options = { ...defaultOptions, ...(Object.fromEntries(stated) as ConnectionOptions) };
    const { connections, clock } = options;
    const url = new URL(options.url);
    if (url.protocol !== "http:" && url.protocol !== "https:")
      throw new TypeError(`the URL must begin with http:// or https://: ${options.url}`);
    this.#options = options;
    this.#pathPrefix = url.pathname.replace(/\/$/, "");
    this.#transport = hasNodeModules ? new NodeTransport(url, connections, clock) : new FetchTransport(url);
    this.#streamTransport = hasNodeModules ? new NodeTransport(url, Infinity, clock) : this.#transport;
    this.#tokens = tokens;
  }

  /**
   * Send a request until there is a final reply. Rejects with a `ClientFailure` if there is none within the deadline,
   * or if the request must not be repeated.
   */
  async send(
    what: Attempt,
    effect: Effect,
    { withinMs = Infinity, delayMs = 0, signal }: CallTimes = {},
  ): Promise<FinalReply> {
    const { clock, attemptTimeoutMs, deadlineMs } = this.#options;
    const call: PendingCall = {
      what,
      effect,
      reads: effect.kind === "read",
      startNs: clock(),
      deadlineMs: Math.min(deadlineMs, withinMs) + delayMs,
      signal,
      key: effect.kind === "read" ? undefined : effect.key,
      definite: true,
      attempts: 0,
      answers: 0,
      lastAnswer: undefined,
      silenceMs: attemptTimeoutMs + delayMs,
    };
    this.#throwIfClosedOrAborted(call);
    if (this.#pendingCalls >= pendingCallsMax) {
      throw createFailure(
        call,
        "overloaded",
        `${pendingCallsMax} calls are already pending; retry when some have finished`,
      );
    }
    this.#pendingCalls++;
    try {
      return await this.#sendUntilAnswered(call);
    } finally {
      this.#pendingCalls--;
    }
  }

  async #sendUntilAnswered(call: PendingCall): Promise<FinalReply> {
    const { clock, random } = this.#options;
    const { startNs, deadlineMs, reads } = call;
    const tokens = this.#tokens;
    let mayRenew = true;
    for (;;) {
      const token = tokens && (tokens.current ?? (await this.#waitForNewToken(tokens, call)));
      const outcome = await this.#attempt(call, token);
      if (token !== undefined && outcome.kind === "answered" && outcome.status === 401) {
        tokens?.discard(token);
        if (mayRenew) {
          mayRenew = false;
          continue;
        }
      }
      const endNs = clock();
      const cause = retryCause(outcome, call.definite || call.key !== undefined);
      if (cause === undefined && outcome.kind === "answered") {
        const { status, position, replayed, cache, ageMs } = outcome;
        const { attempts } = call;
        const facts = { status, position, replayed, cache, ageMs, startNs, endNs, attempts };
        return { answer: outcome, first: call.definite, facts };
      }
      this.#throwIfClosedOrAborted(call);
      if (cause === undefined)
        throw createGaveUpFailure(
          call,
          outcome,
          "the request has no idempotency key, so it cannot be retried safely",
        );
      const waitMs = waitBeforeRetryMs(outcome, call.attempts, random);
      if ((endNs - startNs) / 1e6 + waitMs >= deadlineMs) {
        throw createGaveUpFailure(
          call,
          outcome,
          `no ${call.answers === 0 ? "answer" : "result"} in ${call.attempts} ${call.attempts === 1 ? "attempt" : "attempts"} within ${deadlineMs} ms`,
        );
      }
      this.counters[counterByRetryCause[cause]]++;
      if (!reads) this.counters.ordersResent++;
      await this.#wait(waitMs, call);
    }
  }

  /** Waits until the client's `token` function returns a token, or the call's deadline passes. */
  async #waitForNewToken(tokens: TokenCache, call: PendingCall): Promise<string> {
    const renewal = tokens.renew();
    await this.#wait(this.#timeLeftMs(call), call, renewal);
    const { definite, key } = call;
    try {
      // Use the new token if it has arrived, and otherwise fail at once. If both promises are already settled, `race`
      // picks the first.
      return await Promise.race([
        renewal,
        Promise.reject(new Error("the client's `token` function returned no token before the deadline")),
      ]);
    } catch (cause) {
      tokens.abandon(renewal);
      const message = `the function in the option "token" failed: ${cause instanceof Error ? cause.message : cause}`;
      throw new ClientFailure("not-authorised", message, { definite, key, cause });
    }
  }

  #timeLeftMs({ startNs, deadlineMs }: PendingCall): number {
    return deadlineMs - (this.#options.clock() - startNs) / 1e6;
  }

  /** Make one attempt, and update the call with its outcome. */
  async #attempt(call: PendingCall, token: string | undefined): Promise<AttemptOutcome> {
    this.#throwIfClosedOrAborted(call);
    const { what, key, signal } = call;
    const leftMs = this.#timeLeftMs(call);
    // Only reads and requests with an idempotency key can be retried after an idle timeout. Any other request waits
    // until the deadline, because the service may merely be slow, as during a leader election.
    const silenceMs = call.reads || key !== undefined ? call.silenceMs : leftMs;
    const wholeMs = Math.max(1, Math.ceil(leftMs));
    const timeouts = { silenceMs: Math.min(wholeMs, Math.ceil(silenceMs)), wholeMs };
    const headers = { ...what.headers };
    if (key !== undefined) headers["idempotency-key"] = key;
    if (token !== undefined) headers.authorization = `Bearer ${token}`;
    this.counters.requests++;
    call.attempts++;
    const path = this.#pathPrefix + what.path;
    const transport = what.streamUntil === undefined ? this.#transport : this.#streamTransport;
    const sent = transport.send({ ...what, path, headers }, timeouts);
    if (signal !== undefined) await this.#wait(wholeMs, call, sent);
    const received = await sent;
    if (received.kind === "answered") {
      call.answers++;
      call.lastAnswer = received;
    }
    const outcome = wholeOutcome(received, call.effect);
    if (outcome.kind === "lost" && outcome.silent) call.silenceMs *= 2;
    if (call.effect.kind === "change") {
      if (mayHaveHappened(outcome, call.effect.isRejection)) call.definite = false;
      if (outcome.kind === "answered") call.key ??= outcome.key;
    }
    return outcome;
  }

  /**
   * Waits for `ms` milliseconds, for example between two polls. Throws as soon as the client is closed or `signal` is
   * aborted.
   */
  async pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
    await this.#wait(ms, { definite: true, key: undefined, signal });
  }

  /**
   * Waits for a random time before a reconnect, so that the clients of a dead front-end do not all return at once.
   * Throws if the client is closed or `signal` is aborted.
   */
  async pauseAfterInterruption(signal: AbortSignal | undefined): Promise<void> {
    await this.pause(reconnectDelayMsMax * this.#options.random(), signal);
  }

  /** Throws if the client is closed or `signal` is aborted. */
  checkOpen(signal: AbortSignal | undefined): void {
    this.#throwIfClosedOrAborted({ definite: true, key: undefined, signal });
  }

  /** Wait for `ms`, or until `sooner` is settled. Throws as soon as the client is closed or the call is aborted. */
  async #wait(ms: number, call: CallState, sooner?: Promise<unknown>): Promise<void> {
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#wakeCallbacks.delete(wake);
        call.signal?.removeEventListener("abort", wake);
        resolve();
      };
      const timer = setTimeout(wake, this.#isClosed || call.signal?.aborted ? 0 : ms);
      this.#wakeCallbacks.add(wake);
      call.signal?.addEventListener("abort", wake);
      sooner?.then(wake, wake);
    });
    this.#throwIfClosedOrAborted(call);
  }

  #throwIfClosedOrAborted(call: CallState): void {
    call.signal?.throwIfAborted();
    if (this.#isClosed) throw createFailure(call, "closed", "the client was closed");
  }

  /** Close all connections. Pending calls fail with `closed`. */
  close(): void {
    this.#isClosed = true;
    for (const wake of this.#wakeCallbacks) wake();
    this.#transport.close();
    this.#streamTransport.close();
  }
}

function createFailure(
  { definite, key }: CallState,
  code: ClientFailureCode,
  message: string,
  last?: AttemptOutcome,
): ClientFailure {
  return new ClientFailure(code, message, {
    definite,
    key,
    status: last?.kind === "answered" ? last.status : undefined,
    cause: last?.kind === "lost" ? last.cause : undefined,
  });
}

function describeAnswer({ status, body }: Answered): string {
  if (status === 200) return "an incomplete batch";
  return hasBazaarError(body, status) ? `status ${status} (${reasonIn(body)})` : `status ${status}`;
}

function createGaveUpFailure(call: PendingCall, outcome: AttemptOutcome, why: string): ClientFailure {
  const { what, definite, answers, lastAnswer } = call;
  // The query is left out, because it may name a customer.
  let message = `${what.method} ${what.path.split("?")[0]}: ${why}`;
  if (lastAnswer !== undefined)
    message += `; ${answers} answered, most recently with ${describeAnswer(lastAnswer)}`;
  if (outcome.kind === "lost") message += `; last attempt: ${outcome.cause.message}`;
  return createFailure(call, definite ? "unreachable" : "outcome-unknown", message, outcome);
}
