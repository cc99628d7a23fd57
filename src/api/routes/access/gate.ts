/** Authenticates, authorizes and rate-limits every request. */

import { accessSettings } from "../../../features/access/operation.ts";
import { settingsOf } from "../../../lib/command-line/setting.ts";
import type { AccessRule, Caller, Gate, Peer, RequestHead } from "../../http/request/caller.ts";
import { header } from "../../http/request/http-context.ts";
import { type Problem, problem } from "../../http/request/problem.ts";
import type { RouteContext } from "../../http/route-context.ts";
import type { AccessCopy } from "./access-copy.ts";
import { type ClientAddresses, clientAddresses } from "./client-address.ts";
import { Credentials, type Identity, type UnverifiedCredential, unknownKey } from "./credentials.ts";
import { keyPermissionProblem, strangerPermissionProblem, tokenWrong } from "./permissions.ts";
import { RateLimit, rateLimitProblem } from "./rate-limit.ts";

/** Replies to wrong credentials are delayed by this long. An address that sends too many per second gets 429. */
const wrongCredentialsDelayMs = 250;
const wrongCredentialsPerSecond = 10;
const reportEveryMs = 10_000;

const accessUnknown = problem(
  "unavailable",
  "This front-end cannot reach a leader, so it cannot check the caller's permission. Nothing happened; try again shortly.",
);

type Verdict = Caller | Problem;

export class AccessGate implements Gate {
  readonly counts = { "wrong-credentials": 0, "too-many-requests": 0, unknown: 0 };
  /** Whether any request has come through a proxy so far, and whether any came through a proxy that is not trusted. */
  readonly seen = { proxy: false, untrustedProxy: false };
  readonly #context: RouteContext;
  readonly #copy: AccessCopy;
  readonly #credentials: Credentials;
  readonly #addresses: ClientAddresses;
  readonly #rates = { buyers: new RateLimit(), strangers: new RateLimit(), wrong: new RateLimit() };
  readonly #stranger: Caller;
  /**
   * Represents a request whose bearer token does not belong to this market. An open market refuses it only on routes
   * that need a token.
   */
  readonly #pretender: Caller;
  /**
   * Represents a request whose JWT was assumed to belong to a gateway, without checking the API keys. The JWT may turn
   * out to be a buyer's token if the market begins to require API keys.
   */
  readonly #presumed: Caller;
  readonly #callers = new WeakMap<Identity, Caller>();
  /** Whether to check the next request for proxy headers. Only one request per tick is checked. */
  #looksForProxy = true;
  #unreported = { count: 0, address: "" };
  #reportAtMs = 0;

  constructor(context: RouteContext, copy: AccessCopy) {
    this.#context = context;
    this.#copy = copy;
    this.#credentials = new Credentials(context);
    this.#addresses = clientAddresses(settingsOf(accessSettings, context.config).trustedProxies);
    const lacks = (allow: AccessRule): Problem | undefined =>
      strangerPermissionProblem(allow, copy.kind, context.hasToken);
    this.#stranger = { actor: undefined, market: copy, lacks };
    this.#pretender = { actor: undefined, market: copy, lacks: (allow) => lacks(allow) && tokenWrong };
    this.#presumed = { actor: undefined, market: copy, lacks: (allow) => lacks(allow) && accessUnknown };
  }

  get isOpen(): boolean {
    return this.#copy.isKnown && this.#copy.kind === "open";
  }

  pass(request: RequestHead, peer: Peer, allow: AccessRule): Caller | undefined {
    if (allow.strangers === "private") {
      peer.protectFromEviction?.();
      return this.#stranger;
    }
    if (this.#looksForProxy) this.#lookForProxy(request);
    const caller = this.#identify(request, allow);
    if (caller === undefined || caller.lacks(allow) !== undefined) return undefined;
    this.#spareServers(caller, peer);
    return this.#exceeds(caller, request, peer) === undefined ? caller : undefined;
  }

  decide(request: RequestHead, peer: Peer, allow: AccessRule, then: (verdict: Verdict) => void): void {
    const passed = this.pass(request, peer, allow);
    if (passed !== undefined) return then(passed);
    const copy = this.#copy;
    const sinceMs = this.#context.now();
    const authorization = header(request, "authorization") ?? "";
    const read = this.#credentials.read(authorization);
    const keyId = typeof read === "string" ? 0 : "keyId" in read ? read.keyId : read.actor.key.id;
    const isForeign = (): boolean =>
      typeof read === "object" && "keyId" in read && this.#isForeign(read, allow);
    const isReady = (): boolean =>
      typeof read === "string" || isForeign() ? copy.isKnown : keyId === 0 || copy.knowsKey(keyId, sinceMs);
    const conclude = (caller: Caller): void => {
      const lacking = caller.lacks(allow);
      if (lacking?.reason === "invalid-token" || (caller === this.#pretender && !this.isOpen))
        return this.#refuseWrong(request, peer, lacking ?? tokenWrong, then);
      this.#spareServers(caller, peer);
      const exceeded = this.#exceeds(caller, request, peer);
      if (exceeded !== undefined) this.counts["too-many-requests"]++;
      return then(exceeded ?? lacking ?? caller);
    };
    const proceed = (isMet: boolean): void => {
      if (!isMet) {
        this.counts.unknown++;
        return then(accessUnknown);
      }
      if (typeof read === "string") return conclude(read === "none" ? this.#stranger : this.#pretender);
      if (!("keyId" in read)) return conclude(this.#callerOf(read));
      const key = copy.key(keyId);
      if (key === undefined && read.isBuyer) return conclude(isForeign() ? this.#presumed : this.#pretender);
      const verified =
        key === undefined ? Promise.resolve(unknownKey) : this.#credentials.verify(authorization, read, key);
      return void verified.then((identity) => {
        if (typeof identity === "string")
          this.#refuseWrong(request, peer, problem("invalid-token", identity), then);
        else conclude(this.#callerOf(identity));
      });
    };
    return isReady() ? proceed(true) : copy.when(isReady, proceed);
  }

  tick(nowMs: number): void {
    this.#looksForProxy = !this.seen.untrustedProxy;
    if (this.#unreported.count === 0 || nowMs < this.#reportAtMs) return;
    this.#context.emit({ kind: "wrong-credentials", ...this.#unreported });
    this.#unreported = { count: 0, address: "" };
    this.#reportAtMs = nowMs + reportEveryMs;
  }

  /**
   * Whether to treat a JWT as a gateway's own, which happens in an open market that has no API keys. A front-end may
   * not know of new API keys yet, so it assumes this only for reads whose reply is the same for buyers and strangers.
   */
  #isForeign({ isBuyer }: UnverifiedCredential, { strangers }: AccessRule): boolean {
    return isBuyer && strangers === "shop" && this.isOpen && !this.#copy.mayHaveKeys;
  }

  /**
   * Identifies the caller synchronously. Returns undefined if that needs a read from the leader or a slow verification.
   */
  #identify(request: RequestHead, allow: AccessRule): Caller | undefined {
    const authorization = header(request, "authorization");
    const read = authorization === undefined ? "none" : this.#credentials.read(authorization);
    if (read === "none") return this.#copy.isKnown ? this.#stranger : undefined;
    if (read === "foreign") return this.isOpen ? this.#pretender : undefined;
    if ("keyId" in read)
      return this.#isForeign(read, allow) ? this.#presumed : this.#verifyAtOnce(authorization ?? "", read);
    const { id } = read.actor.key;
    return id === 0 || this.#copy.knowsKey(id, 0) ? this.#callerOf(read) : undefined;
  }

  #verifyAtOnce(authorization: string, claim: UnverifiedCredential): Caller | undefined {
    const key = this.#copy.key(claim.keyId);
    if (key === undefined || !this.#copy.knowsKey(key.id, this.#context.now())) return undefined;
    const identity = this.#credentials.verifyAtOnce(authorization, claim, key);
    return identity && this.#callerOf(identity);
  }

  #callerOf(identity: Identity): Caller {
    const known = this.#callers.get(identity);
    if (known !== undefined) return known;
    const { actor } = identity;
    const { id } = actor.key;
    const copy = this.#copy;
    const lacks = (allow: AccessRule): Problem | undefined =>
      id === 0 ? undefined : keyPermissionProblem(allow, actor, copy.key(id));
    const stillLacks = async (allow: AccessRule): Promise<Problem | undefined> => {
      const isKnown = (): boolean => id === 0 || copy.knowsKey(id, 0);
      const isCurrent = isKnown() || (await new Promise((resolve) => copy.when(isKnown, resolve)));
      return isCurrent ? lacks(allow) : accessUnknown;
    };
    const caller: Caller = { actor, market: copy, expiresMs: identity.expiresMs, lacks, stillLacks };
    // `Caller` objects are not cached for buyers: with many buyers, the weak map costs more in garbage collection than
    // it saves.
    if (actor.buyer === undefined) this.#callers.set(identity, caller);
    return caller;
  }

  /**
   * Protects the connections of the shop's servers (which send API keys) and of trusted proxies from eviction, because
   * each carries many buyers' requests.
   */
  #spareServers({ actor }: Caller, peer: Peer): void {
    if ((actor !== undefined && actor.buyer === undefined) || this.#addresses.isProxy(peer))
      peer.protectFromEviction?.();
  }

  /**
   * Counts the request against the rate limit of its buyer or address, and returns the 429 error if it exceeds that
   * limit. Requests with an API key are not rate-limited.
   */
  #exceeds({ actor }: Caller, request: RequestHead, peer: Peer): Problem | undefined {
    const { kind, access } = this.#copy;
    if (kind === "open" || (actor !== undefined && actor.buyer === undefined)) return undefined;
    const nowMs = this.#context.now();
    const { requestsPerBuyer: perBuyer, requestsPerAddress: perAddress } = access;
    if (actor?.buyer !== undefined)
      return this.#rates.buyers.take(actor.buyer, perBuyer, nowMs)
        ? undefined
        : rateLimitProblem("buyer", perBuyer, "of this buyer");
    if (
      perAddress === 0 ||
      this.#rates.strangers.take(this.#addresses.addressOf(request, peer), perAddress, nowMs)
    )
      return undefined;
    return rateLimitProblem("address", perAddress, "from this address");
  }

  /** Refuses wrong credentials. They have a separate rate limit, so they cannot lock out other callers at the same address. */
  #refuseWrong(request: RequestHead, peer: Peer, why: Problem, then: (verdict: Verdict) => void): void {
    const address = this.#addresses.addressOf(request, peer);
    this.counts["wrong-credentials"]++;
    this.#unreported = { count: this.#unreported.count + 1, address };
    if (this.isOpen) return then(why);
    const isAllowed = this.#rates.wrong.take(address, wrongCredentialsPerSecond, this.#context.now());
    const refusal = isAllowed
      ? why
      : rateLimitProblem("wrong-credentials", wrongCredentialsPerSecond, "with wrong credentials");
    return void setTimeout(() => then(refusal), wrongCredentialsDelayMs);
  }

  #lookForProxy(request: RequestHead): void {
    this.#looksForProxy = false;
    if (["x-forwarded-for", "forwarded", "x-real-ip"].every((name) => header(request, name) === undefined))
      return;
    this.seen.proxy = true;
    this.seen.untrustedProxy ||= settingsOf(accessSettings, this.#context.config).trustedProxies.length === 0;
  }
}
