/**
 * Adds credentials to the requests of simulated clients, and records every attempt, so that the reference models can
 * check it.
 */
import { dayMs } from "../../../src/lib/iso-time.ts";
import { createBuyerToken } from "../../harness/buyer-token.ts";
import type { Sender } from "../../sim/market/clients.ts";
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import { epochMs } from "../../sim/modules/clock.ts";
import type { Outcome, Request } from "../../sim/modules/http.ts";
import type { CallerIdentity, RecordedCall } from "./model-calls.ts";
import { draftItem } from "./model-hidden.ts";
import type { AccessSituation } from "./situations.ts";

/** An API key, or the operator's token, with the identity that it proves. */
export interface ApiKey {
  readonly by: CallerIdentity;
  readonly secret: string;
}

export interface Credentials {
  /** The caller's identity, or `undefined` for an anonymous caller. */
  readonly by: CallerIdentity | undefined;
  readonly secret?: string;
  /** When a buyer's token expires, in Unix milliseconds. */
  readonly expiresMs?: number;
}

/**
 * Expiry times of buyers' tokens are rounded up to a multiple of this. Tokens signed at about the same time are then
 * identical, and hit the front-ends' token caches.
 */
const tokenReuseMs = 2_000;

interface ReplyBody {
  readonly data?: unknown;
  readonly error?: { readonly reason: string };
}

export function createCallers({ clients, cluster, reached }: SimulationContext<AccessSituation>) {
  const calls: RecordedCall[] = [];

  /**
   * Returns a function that sends requests with credentials. `credentials` is called for each attempt, so a retry may
   * use another API key than the first attempt. A 401 or a 429 is passed to the client as a 503: all three say that
   * this attempt had no effect, and that a later one may succeed.
   */
  function authenticatedSender(credentials: (port: number) => Credentials): Sender {
    return async (port, request, timeoutMs) => {
      const outcome = await send(credentials(port), port, request, timeoutMs);
      if (outcome.kind !== "reply") return outcome;
      if (outcome.status === 401 || outcome.status === 429) return { ...outcome, status: 503 };
      // If the API key is revoked during a batch, only part of the batch may be executed. Report a 504, so that the
      // client repeats the batch.
      return outcome.body.includes('"reason":"unauthorized"') ? { ...outcome, status: 504 } : outcome;
    };
  }

  function wallMsAt(port: number): number {
    const { schedule, network } = cluster;
    return Math.floor(epochMs + schedule.now + network.machineAt(port).wallOffsetMs);
  }

  /**
   * Whether the front-end at `port` may believe that the market needs no API keys. True also while it is starting and
   * reports no access mode.
   */
  function mayBelieveMarketOpen(port: number): boolean {
    const { access = "open" } = cluster.processAt(cluster.network.machineAt(port))?.running?.status() ?? {};
    return access === "open";
  }

  async function send(
    credentials: Credentials,
    port: number,
    request: Request,
    timeoutMs: number,
  ): Promise<Outcome> {
    const { by, secret, expiresMs } = credentials;
    const headers = {
      ...request.headers,
      ...(secret !== undefined && { authorization: `Bearer ${secret}` }),
    };
    const start = clients.schedule.now;
    const startWallMs = wallMsAt(port);
    const isTokenRead = expiresMs !== undefined && request.url.startsWith(clients.itemPath(""));
    const wasOpen = isTokenRead && mayBelieveMarketOpen(port);
    const outcome = await clients.http.request(port, { ...request, headers }, timeoutMs);
    const hasJumped = cluster.network.machineAt(port).wallShiftedAt >= start;
    const stateAt = (wallMs: number): RecordedCall["token"] => {
      if (expiresMs === undefined) return undefined;
      // If the clock has jumped back since the token was signed, it may seem to last longer than is allowed.
      if (expiresMs > wallMs + dayMs) return "doubtful";
      return wallMs < expiresMs ? "valid" : "expired";
    };
    const token = stateAt(startWallMs);
    const isDoubtful = token !== undefined && (hasJumped || token !== stateAt(wallMsAt(port)));
    const { method, url } = request;
    const assignedKey = outcome.kind === "reply" ? outcome.headers.get("idempotency-key") : undefined;
    const call: RecordedCall = {
      ...{ by, method, url, start, end: clients.schedule.now },
      isProxied: "x-forwarded-for" in headers,
      asksForDraft: request.body?.includes(`"${draftItem.name}"`) === true,
      token: isDoubtful ? "doubtful" : token,
      isOpenRead: wasOpen || (isTokenRead && mayBelieveMarketOpen(port)),
      idempotencyKey: request.headers?.["idempotency-key"]?.replaceAll('"', "") ?? assignedKey,
      ...summarizeReply(url, outcome),
    };
    for (const situation of situationsReachedBy(call, calls)) reached(situation);
    calls.push(call);
    return outcome;
  }

  return {
    authenticatedSender,
    calls,

    /**
     * Signs a buyer's token. Its expiry time is based on the wall clock of the front-end at `port`, because simulated
     * clocks jump and stay wrong.
     */
    buyerToken({ by, secret }: ApiKey, buyer: string, port: number, lifetimeMs = 3_600_000): Credentials {
      const expiresMs = Math.ceil((wallMsAt(port) + lifetimeMs) / tokenReuseMs) * tokenReuseMs;
      return { by: { ...by, buyer }, secret: createBuyerToken(secret, buyer, expiresMs), expiresMs };
    },

    /**
     * Sends a request once, without retries. Its answer is only recorded in `calls`, for the access checks at the end of
     * the run.
     */
    sendProbe(credentials: Credentials, port: number, request: Request): void {
      void clients.request(port, {
        ...request,
        sender: authenticatedSender(() => credentials),
      });
    },
  };
}
export type Callers = ReturnType<typeof createCallers>;

function summarizeReply(url: string, outcome: Outcome): Partial<RecordedCall> {
  if (outcome.kind !== "reply") return {};
  const { status, headers, body } = outcome;
  const hasPurchases = /^\/(orders|holds)/.test(url);
  const { data = [], error }: ReplyBody = status !== 200 || hasPurchases ? JSON.parse(body) : {};
  const shown =
    url === "/orders/batch" ? (data as ReplyBody[]).flatMap((part) => part.data ?? []) : [data].flat();
  return {
    status,
    reason: error?.reason,
    position: headers.has("bazaar-position") ? Number(headers.get("bazaar-position")) : undefined,
    isSlowed: headers.get("ratelimit-policy")?.includes("wrong-credentials") === true,
    hasFigures: body.includes('"unitsSold":'),
    hasHiddenItem: body.includes('"hidden":true'),
    isReplayed: headers.has("idempotent-replayed"),
    shown: shown as Required<RecordedCall>["shown"],
  };
}

function* situationsReachedBy(
  call: RecordedCall,
  earlier: readonly RecordedCall[],
): Iterable<AccessSituation> {
  const { by, token, method, url, status, reason, idempotencyKey } = call;
  if (reason === "unauthorized")
    yield by === undefined ? "a stranger was refused" : "a key was revoked while its change was under way";
  if (reason === "invalid-token")
    yield token === "expired" ? "an expired token was refused" : "a revoked key was refused";
  if (reason === "item-not-found" && call.asksForDraft) yield "a stranger asked for a hidden item";
  if (reason === "buyer-limit") yield "a buyer reached a limit";
  if (reason === "hold-not-found" && by?.buyer !== undefined) yield "a buyer asked for another's hold";
  if (status !== 200 || method === "GET") return;
  if (by === undefined) yield "a stranger ordered while the market was open";
  if (by?.buyer !== undefined && url === "/holds") yield "a buyer held units";
  const hadOtherKey = (other: RecordedCall): boolean =>
    other.idempotencyKey === idempotencyKey && other.by?.buyer === by?.buyer && other.by?.keyId !== by?.keyId;
  if (call.isReplayed === true && earlier.some(hadOtherKey)) yield "an answer was replayed to a rotated key";
}
