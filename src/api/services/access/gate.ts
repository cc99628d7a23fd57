/** Authenticates, authorizes and rate-limits every request. */

import { accessSettings } from "../../../features/access/operation.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import type { AccessRule, Caller, Gate, GateObserver, Peer, RequestHead } from "../../http/request/caller.ts";
import { headerValue } from "../../http/request/header-value.ts";
import { type Problem, problem } from "../../http/request/problem.ts";
import type { RouteContext } from "../../http/route-context.ts";
import type { AccessCopy } from "./access-copy.ts";
import { type AddressResolver, createAddressResolver } from "./client-address.ts";
import { Credentials, type Identity, type UnverifiedCredential, unknownKeyMessage } from "./credentials.ts";
import {
  keyPermissionProblem,
  proxiedProblem,
  strangerPermissionProblem,
  tokenMissingProblem,
  wrongTokenProblem,
} from "./permissions.ts";
import { showsProxy } from "./proxy-signs.ts";
import { RateLimiter, rateLimitProblem } from "./rate-limit.ts";

/**
 * How long to delay the reply to a request with wrong credentials. An address that sends too many such requests per
 * second gets 429.
 */
const wrongCredentialsDelayMs = 250;
const wrongCredentialsPerSecond = 10;
const wrongCredentialsReportEveryMs = 10_000;

const accessUnknownProblem = problem(
  "unavailable",
  "This front-end cannot reach a leader, so it cannot check the caller's permission. Nothing happened; try again shortly.",
);

type AccessVerdict = Caller | Problem;

/** The callers for requests that have none of this market's credentials. */
interface Strangers {
  readonly anonymous: Caller;
  /** Sends a bearer token that this market did not issue. An open market refuses it only on routes that need a token. */
  readonly withForeignToken: Caller;
  /**
   * Sends a JWT that is assumed to come from an API gateway, and was not verified. If the market begins to require API
   * keys, the JWT may turn out to be a buyer's token.
   */
  readonly presumedGateway: Caller;
}

/** `notOperator` is the error for an operator's request in an open market. Without it, the strangers may administer. */
function createStrangers(market: AccessCopy, notOperator: Problem | undefined): Strangers {
  const lacks = (allow: AccessRule): Problem | undefined =>
    strangerPermissionProblem(allow, market.kind, notOperator);
  const refusedWith = (why: Problem): Caller => ({
    actor: undefined,
    market,
    lacks: (allow) => lacks(allow) && why,
  });
  return {
    anonymous: { actor: undefined, market, lacks },
    withForeignToken: refusedWith(wrongTokenProblem),
    presumedGateway: refusedWith(accessUnknownProblem),
  };
}

export class AccessGate implements Gate {
  readonly refusalCounts = { "wrong-credentials": 0, "too-many-requests": 0, unknown: 0 };
  /** Whether any request has come through a proxy so far, and whether any came through a proxy that is not trusted. */
  readonly proxiesSeen = { proxy: false, untrustedProxy: false };
  readonly #context: RouteContext;
  readonly #accessCopy: AccessCopy;
  readonly #credentials: Credentials;
  readonly #addressResolver: AddressResolver;
  readonly #rateLimits = {
    buyers: new RateLimiter(),
    strangers: new RateLimiter(),
    wrong: new RateLimiter(),
  };
  readonly #trustsProxies: boolean;
  readonly #directStrangers: Strangers;
  readonly #proxiedStrangers: Strangers;
  readonly #callersByIdentity = new WeakMap<Identity, Caller>();
  #unreportedWrongCredentials = { count: 0, address: "" };
  #reportAtMs = 0;

  constructor(context: RouteContext, copy: AccessCopy) {
    this.#context = context;
    this.#accessCopy = copy;
    this.#credentials = new Credentials(context);
    const { trustedProxies } = readSettingValues(accessSettings, context.config);
    this.#addressResolver = createAddressResolver(trustedProxies);
    this.#trustsProxies = trustedProxies.length > 0;
    this.#directStrangers = createStrangers(copy, context.hasToken ? tokenMissingProblem : undefined);
    this.#proxiedStrangers = context.hasToken ? this.#directStrangers : createStrangers(copy, proxiedProblem);
  }

  get isOpen(): boolean {
    return this.#accessCopy.isKnown && this.#accessCopy.kind === "open";
  }

  pass(request: RequestHead, peer: Peer, allow: AccessRule): Caller | undefined {
    if (allow.strangers === "private") {
      peer.protectFromEviction?.();
      // The request is not examined, so it gets the fewest permissions.
      return this.#proxiedStrangers.anonymous;
    }
    const caller = this.#identify(request, allow, this.#strangersFor(request, peer));
    if (caller === undefined || caller.lacks(allow) !== undefined) return undefined;
    this.#protectServerConnection(caller, peer);
    return this.#checkRateLimit(caller, request, peer) === undefined ? caller : undefined;
  }

  decide(
    request: RequestHead,
    peer: Peer,
    allow: AccessRule,
    then: (verdict: AccessVerdict) => void,
    observer?: GateObserver,
  ): void {
    const passed = this.pass(request, peer, allow);
    if (passed !== undefined) return then(passed);
    const copy = this.#accessCopy;
    const strangers = this.#strangersFor(request, peer);
    const sinceMs = this.#context.now();
    const authorization = headerValue(request, "authorization") ?? "";
    const read = this.#credentials.parseHeader(authorization);
    const keyId = typeof read === "string" ? 0 : "keyId" in read ? read.keyId : read.actor.key.id;
    const isForeign = (): boolean =>
      typeof read === "object" && "keyId" in read && this.#isGatewayToken(read, allow);
    const isReady = (): boolean =>
      typeof read === "string" || isForeign()
        ? copy.isKnown
        : keyId === 0 || copy.canCheckKey(keyId, sinceMs);
    const conclude = (caller: Caller): void => {
      const lacking = caller.lacks(allow);
      if (lacking?.reason === "invalid-token" || (caller === strangers.withForeignToken && !this.isOpen))
        return this.#refuseWrongCredentials(request, peer, lacking ?? wrongTokenProblem, then);
      this.#protectServerConnection(caller, peer);
      observer?.identified(caller);
      const exceeded = this.#checkRateLimit(caller, request, peer);
      if (exceeded !== undefined) this.refusalCounts["too-many-requests"]++;
      return then(exceeded ?? lacking ?? caller);
    };
    const proceed = (isMet: boolean): void => {
      if (!isMet) {
        this.refusalCounts.unknown++;
        return then(accessUnknownProblem);
      }
      if (typeof read === "string")
        return conclude(read === "none" ? strangers.anonymous : strangers.withForeignToken);
      if (!("keyId" in read)) return conclude(this.#identityToCaller(read));
      const key = copy.key(keyId);
      if (key === undefined && read.isBuyer)
        return conclude(isForeign() ? strangers.presumedGateway : strangers.withForeignToken);
      const verified =
        key === undefined
          ? Promise.resolve(unknownKeyMessage)
          : this.#credentials.verify(authorization, read, key);
      return void verified.then((identity) => {
        if (typeof identity === "string")
          this.#refuseWrongCredentials(request, peer, problem("invalid-token", identity), then);
        else conclude(this.#identityToCaller(identity));
      });
    };
    if (isReady()) return proceed(true);
    return copy.refreshUntil(isReady, (isMet) => {
      observer?.waited(sinceMs);
      proceed(isMet);
    });
  }

  tick(nowMs: number): void {
    if (this.#unreportedWrongCredentials.count === 0 || nowMs < this.#reportAtMs) return;
    this.#context.emit({ kind: "wrong-credentials", ...this.#unreportedWrongCredentials });
    this.#unreportedWrongCredentials = { count: 0, address: "" };
    this.#reportAtMs = nowMs + wrongCredentialsReportEveryMs;
  }

  /**
   * Whether to assume that a JWT belongs to an API gateway in front of the market, and is not a buyer's token. That is
   * assumed in an open market without API keys. This front-end may not have heard of a new key yet, so the assumption
   * is limited to reads that give buyers and strangers the same reply.
   */
  #isGatewayToken({ isBuyer }: UnverifiedCredential, { strangers }: AccessRule): boolean {
    return isBuyer && strangers === "shop" && this.isOpen && !this.#accessCopy.mayHaveKeys;
  }

  /**
   * Identifies the caller synchronously. Returns undefined if that needs a read from the leader or a slow verification.
   */
  #identify(request: RequestHead, allow: AccessRule, strangers: Strangers): Caller | undefined {
    const authorization = headerValue(request, "authorization");
    const read = authorization === undefined ? "none" : this.#credentials.parseHeader(authorization);
    if (read === "none") return this.#accessCopy.isKnown ? strangers.anonymous : undefined;
    if (read === "foreign") return this.isOpen ? strangers.withForeignToken : undefined;
    if ("keyId" in read)
      return this.#isGatewayToken(read, allow) ? strangers.presumedGateway : this.#tryVerifySync(read);
    const { id } = read.actor.key;
    return id === 0 || this.#accessCopy.canCheckKey(id, 0) ? this.#identityToCaller(read) : undefined;
  }

  #tryVerifySync(credential: UnverifiedCredential): Caller | undefined {
    const key = this.#accessCopy.key(credential.keyId);
    if (key === undefined || !this.#accessCopy.canCheckKey(key.id, this.#context.now())) return undefined;
    const identity = this.#credentials.tryVerifySync(credential, key);
    return identity && this.#identityToCaller(identity);
  }

  #identityToCaller(identity: Identity): Caller {
    const known = this.#callersByIdentity.get(identity);
    if (known !== undefined) return known;
    const { actor } = identity;
    const { id } = actor.key;
    const copy = this.#accessCopy;
    const lacks = (allow: AccessRule): Problem | undefined =>
      id === 0 ? undefined : keyPermissionProblem(allow, actor, copy.key(id));
    const stillLacks = async (allow: AccessRule): Promise<Problem | undefined> => {
      const isKnown = (): boolean => id === 0 || copy.canCheckKey(id, 0);
      const isCurrent = isKnown() || (await new Promise((resolve) => copy.refreshUntil(isKnown, resolve)));
      return isCurrent ? lacks(allow) : accessUnknownProblem;
    };
    const caller: Caller = { actor, market: copy, expiresMs: identity.expiresMs, lacks, stillLacks };
    // `Caller` objects are not cached for buyers: with many buyers, the weak map costs more in garbage collection than
    // it saves.
    if (actor.buyer === undefined) this.#callersByIdentity.set(identity, caller);
    return caller;
  }

  /**
   * Protects the connections of the shop's servers (which send API keys) and of trusted proxies from eviction, because
   * each carries many buyers' requests.
   */
  #protectServerConnection({ actor }: Caller, peer: Peer): void {
    if ((actor !== undefined && actor.buyer === undefined) || this.#addressResolver.isProxy(peer))
      peer.protectFromEviction?.();
  }

  /**
   * Counts the request against the rate limit of its buyer or address, and returns the 429 error if it exceeds that
   * limit. Requests with an API key are not rate-limited.
   */
  #checkRateLimit({ actor }: Caller, request: RequestHead, peer: Peer): Problem | undefined {
    const { kind, access } = this.#accessCopy;
    if (kind === "open" || (actor !== undefined && actor.buyer === undefined)) return undefined;
    const nowMs = this.#context.now();
    const { requestsPerBuyer: perBuyer, requestsPerAddress: perAddress } = access;
    if (actor?.buyer !== undefined)
      return this.#rateLimits.buyers.tryAdmit(actor.buyer, perBuyer, nowMs)
        ? undefined
        : rateLimitProblem("buyer", perBuyer, "from this buyer");
    if (
      perAddress === 0 ||
      this.#rateLimits.strangers.tryAdmit(this.#addressResolver.addressOf(request, peer), perAddress, nowMs)
    )
      return undefined;
    return rateLimitProblem("address", perAddress, "from this address");
  }

  /**
   * Refuses a request with wrong credentials. Such requests have a separate rate limit, so that they cannot lock out
   * other callers at the same address.
   */
  #refuseWrongCredentials(
    request: RequestHead,
    peer: Peer,
    why: Problem,
    then: (verdict: AccessVerdict) => void,
  ): void {
    const address = this.#addressResolver.addressOf(request, peer);
    this.refusalCounts["wrong-credentials"]++;
    this.#unreportedWrongCredentials = { count: this.#unreportedWrongCredentials.count + 1, address };
    if (this.isOpen) return then(why);
    const isAllowed = this.#rateLimits.wrong.tryAdmit(
      address,
      wrongCredentialsPerSecond,
      this.#context.now(),
    );
    const refusal = isAllowed
      ? why
      : rateLimitProblem("wrong-credentials", wrongCredentialsPerSecond, "with wrong credentials");
    return void setTimeout(() => then(refusal), wrongCredentialsDelayMs);
  }

  /** Decides whether the request came through a proxy. Whoever reaches a proxy is not known to be the operator. */
  #strangersFor(request: RequestHead, peer: Peer): Strangers {
    if (!showsProxy(request))
      return this.#addressResolver.isProxy(peer) ? this.#proxiedStrangers : this.#directStrangers;
    this.proxiesSeen.proxy = true;
    this.proxiesSeen.untrustedProxy = !this.#trustsProxies;
    return this.#proxiedStrangers;
  }
}
