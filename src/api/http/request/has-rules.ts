/** The one place where the API compares versions of the market's rules. */
import type { RulesNotice } from "../../../protocol/service.ts";

/**
 * Whether the market is known to use this version of the rules or a later one.
 *
 * `rules` is undefined until a leader has reported them. Only version 1 is assumed then, because an older replica cannot
 * decode newer commands and queries. If that assumption would give a wrong answer, refuse the request with `unsupported`
 * or the route's `since`, or wait with `whenRulesKnown`.
 */
export function hasRules(rules: RulesNotice | undefined, version: number): boolean {
  return (rules?.version ?? 1) >= version;
}
