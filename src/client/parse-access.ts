/**
 * Parses replies about API keys, access settings, and who made a change. Unknown enumeration values are returned
 * unchanged.
 */
import { list, type Parser } from "./fields.ts";
import * as generated from "./parsers.generated.ts";
import type { Access, ApiKey } from "./types.ts";

export const parseKey: Parser<ApiKey> = generated.parseKey;

export function parseKeys(value: unknown): ApiKey[] {
  return list(value, "the list of keys").map(parseKey);
}

export const parseAccess: Parser<Access> = generated.parseAccess;
