/** Parses keys, the access and who made a change, as parse.ts does other replies. Words of a newer service are passed on. */
import { list, type Parser } from "./fields.ts";
import * as generated from "./parsers.generated.ts";
import type { Access, Actor, ApiKey } from "./types.ts";

export const parseKey: Parser<ApiKey> = generated.parseKey;

export function parseKeys(value: unknown): ApiKey[] {
  return list(value, "the list of keys").map(parseKey);
}

export const parseAccess: Parser<Access> = generated.parseAccess;

export const parseActor: Parser<Actor> = generated.parseActor;
