/** Deliberate bugs in API keys, access modes and buyers' permissions. The simulator must detect each of them. */
import type { MutantTable } from "../../sim/mutant.ts";

export const mutants: MutantTable = {
  "keys-never-outdated": {
    rule: "a front-end that cannot renew its keys stops accepting them",
    file: "api/services/access/access-copy.ts",
    from: "nowMs < this.#readSentAtMs + keysValidMs && ",
    to: "",
  },
  "revocation-answered-at-once": {
    rule: "a revocation is answered when every front-end's keys are outdated",
    file: "api/routes/access/api.ts",
    from: "status }, { delayMs: keyCacheExpiryMs })",
    to: "status })",
  },
  "revoked-key-admitted": {
    rule: "the rules refuse a change whose key was revoked while it was under way",
    file: "features/access/feature.ts",
    from: '?.status === "active";',
    to: " !== undefined;",
  },
  "stranger-admitted": {
    rule: "the rules refuse a stranger's change in a closed market",
    file: "features/access/feature.ts",
    from: '!isRequest || accessAfter(market, later).kind === "open"',
    to: "true",
  },
  "proxy-overlooked": {
    rule: "a request that came through a proxy needs credentials for what only an operator may do",
    file: "api/services/access/gate.ts",
    from: "createStrangers(copy, proxiedProblem)",
    to: "this.#directStrangers",
  },
  "stranger-orders-hidden-item": {
    rule: "the rules refuse a stranger's order of a hidden item",
    file: "features/access/hidden-items.ts",
    from: "isFromStranger({ market, actor }) ?",
    to: "false ?",
  },
  "cache-skips-the-gate": {
    rule: "a cached reply is only for callers who may read it",
    file: "processes/frontend/reads/cached-replies.ts",
    from: "gate.pass(request, peer, isUsable(visible) || gate.isOpen ? allowVisitors : allowStaff)",
    to: "{ actor: undefined, lacks: () => undefined }",
  },
  "waiting-read-not-checked-again": {
    rule: "a stranger's read gets no answer if the market was closed while it waited",
    file: "processes/frontend/server/http-server.ts",
    from: "http.readers = route.allow;",
    to: "{}",
  },
  "token-foreign-until-keys-are-known": {
    rule: "a front-end that has not heard of the keys does not take a buyer for a stranger",
    file: "api/services/access/gate.ts",
    from: 'strangers === "shop" && this.isOpen',
    to: "this.#accessCopy.isKnown",
  },
  "remembered-token-never-expires": {
    rule: "a token that was verified before still expires",
    file: "api/services/access/credentials.ts",
    from: "Date.now() < known.expiresMs",
    to: "true",
  },
  "buyer-reads-for-others": {
    rule: "a buyer sees only their own holds and orders",
    file: "api/http/request/own-customer.ts",
    from: "actor.buyer === customer",
    to: "customer !== undefined",
  },
  "buyer-lists-other-spellings": {
    rule: "a buyer's orders are those of exactly their name",
    file: "api/http/pages/render-order-page.ts",
    from: "owner === undefined || state.order.customer === owner",
    to: "true",
  },
  "buyer-extends-for-others": {
    rule: "a buyer extends only their own holds",
    file: "features/access/buyer-rules.ts",
    from: "hold?.customer !== buyer",
    to: "hold === undefined",
  },
  "buyer-releases-for-others": {
    rule: "a buyer releases only their own holds",
    file: "features/access/buyer-rules.ts",
    from: "currentHold(market, command.hold)?.customer !== buyer) return notFound;\n    const hold = buyerLimitsOf",
    to: "false) return notFound;\n    const hold = buyerLimitsOf",
  },
  "buyers-share-idempotency-keys": {
    rule: "each buyer has their own idempotency keys",
    file: "api/http/writes/idempotency-keys.ts",
    from: "{buyer}",
    to: '{"buyer"}',
  },
  "idempotency-keys-end-with-the-key": {
    rule: "a request that is repeated with a rotated key is applied once",
    file: "api/http/writes/request-identity.ts",
    from: "identityFromKey(context, text,",
    to: 'identityFromKey(context, text.replace("key-", "key-" + http.caller.actor?.key?.id + "-"),',
  },
  "units-limited-for-each-hold": {
    rule: "the limit of units is for all holds of a buyer together",
    file: "features/access/buyer-rules.ts",
    from: "requested <= available",
    to: "requested <= allowed",
  },
  "refund-includes-the-current-tick": {
    rule: "a buyer cannot keep an item by holding it anew within each tick",
    file: "features/access/buyer-rules.ts",
    from: "market.ticks + 1)",
    to: "market.ticks)",
  },
  "extension-not-charged": {
    rule: "an extension counts towards the time for which a buyer keeps an item",
    file: "features/access/buyer-rules.ts",
    from: 'decide({ ...command, ticks });\n    if ("kind" in result)',
    to: "decide({ ...command, ticks });\n    if (false)",
  },
  "author-of-the-previous-command": {
    rule: "the feed names who made each change",
    file: "market/core/apply.ts",
    from: "transaction.actor = command.by;",
    to: "transaction.actor = command.by && { ...command.by, key: transaction.actor?.key ?? command.by.key };",
  },
};
