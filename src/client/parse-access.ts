/** Parses keys, the access and who made a change, as parse.ts does other replies. Words of a newer service are passed on. */
import { fields, integer, list, optionalInteger, optionalText, text } from "./fields.ts";
import type { Access, Actor, ApiKey, Scope } from "./types.ts";

export function parseKey(value: unknown): ApiKey {
  const key = fields(value, "a key");
  return {
    id: integer(key, "id"),
    name: text(key, "name"),
    scopes: list(key.scopes, `"scopes"`).map(String) as Scope[],
    status: text(key, "status") as ApiKey["status"],
    addedAt: text(key, "addedAt"),
  };
}

export function parseKeys(value: unknown): ApiKey[] {
  return list(value, "the list of keys").map(parseKey);
}

export function parseAccess(value: unknown): Access {
  const access = fields(value, "the access");
  return {
    kind: text(access, "kind") as Access["kind"],
    requestsPerBuyer: integer(access, "requestsPerBuyer"),
    requestsPerAddress: integer(access, "requestsPerAddress"),
    unitsPerBuyer: integer(access, "unitsPerBuyer"),
    secondsPerItem: integer(access, "secondsPerItem"),
    ...(access.hideSalesFigures === true && { hideSalesFigures: true }),
  };
}

export function parseActor(value: unknown): Actor {
  const by = fields(value, `"by"`);
  return { key: text(by, "key"), keyId: optionalInteger(by, "keyId"), buyer: optionalText(by, "buyer") };
}
