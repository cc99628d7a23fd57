/** Decides which callers may use which routes. expected-permissions.md has the resulting table. */

import type { KeyRow } from "../../../features/access/tables.ts";
import type { Actor } from "../../../market/changes/actor.ts";
import type { AccessKind } from "../../../market/definition/definition.ts";
import type { AccessRule } from "../../http/request/caller.ts";
import { type Problem, problem } from "../../http/request/problem.ts";

export const tokenMissingProblem = problem(
  "unauthorized",
  "This call needs the market's operator token (BAZAAR_TOKEN, or the file `token` in its data directory). Send it as Authorization: Bearer <token>.",
);
export const proxiedProblem = problem(
  "unauthorized",
  "This call needs a key, because the request came through a proxy or from a proxy's address (--trust-proxy). Create a key on the market's machine with `bazaar key add`, and send it as Authorization: Bearer <secret>.",
);
const keyMissingProblem = problem(
  "unauthorized",
  "This call needs a key, or a buyer's token if the call is open to buyers. Send it as Authorization: Bearer <secret>.",
);
const adminKeyMissingProblem = problem(
  "unauthorized",
  "This call needs a key with the scope admin, or BAZAAR_TOKEN. On the market's machine, use `bazaar key` or `bazaar access`.",
);
export const wrongTokenProblem = problem(
  "invalid-token",
  "The market does not accept this bearer token. Send an API key's secret, a buyer's token whose kid header is the signing key's id, or the value of BAZAAR_TOKEN.",
);
const signingKeyInvalidProblem = problem(
  "invalid-token",
  "The API key that signed this buyer's token was revoked or suspended. Get a new token from the shop.",
);
const notForBuyersProblem = problem(
  "forbidden",
  "A buyer may not make this call. Make it from the shop's server, with the shop's key.",
);

/**
 * Returns an error if a caller without credentials may not use the route. `notOperator` says why this caller may not
 * administer an open market, and is undefined if the caller may.
 */
export function strangerPermissionProblem(
  { strangers, keys }: AccessRule,
  kind: AccessKind,
  notOperator: Problem | undefined,
): Problem | undefined {
  if (strangers === "private" || (strangers === "shop" && kind !== "private")) return undefined;
  if (strangers === "never") return keys === "any" ? keyMissingProblem : adminKeyMissingProblem;
  if (kind !== "open") return keyMissingProblem;
  return strangers === "tokenless" ? notOperator : undefined;
}

/** Returns the error for an API key that is revoked or suspended, or undefined if the key is active. */
function keyStatusProblem(key: KeyRow | undefined): Problem | undefined {
  if (key?.status === "active") return undefined;
  const why =
    key?.status === "suspended"
      ? `was restored from a backup, and may have been revoked since. If not, the operator accepts it again with \`bazaar key resume ${key.id}\`.`
      : "was revoked. Use another one.";
  return problem("invalid-token", `The key ${why}`);
}

/**
 * Returns an error if the caller may not use the route. The caller is an API key, or a buyer whose token that key
 * signed. The market's access mode (open, shop or private) makes no difference here.
 */
export function keyPermissionProblem(
  allow: AccessRule,
  { buyer }: Actor,
  key: KeyRow | undefined,
): Problem | undefined {
  if (key?.status !== "active") return buyer === undefined ? keyStatusProblem(key) : signingKeyInvalidProblem;
  if (buyer !== undefined) return allow.buyers ? undefined : notForBuyersProblem;
  const { keys: needed } = allow;
  if (needed === "any" || key.scopes.some((scope) => scope === "admin" || needed.includes(scope)))
    return undefined;
  const scopes = needed.length === 0 ? "admin" : needed.join(" or ");
  return problem(
    "forbidden",
    `This call needs a key with the scope ${scopes}; this one has ${key.scopes.join(", ")}.`,
  );
}
