/**
 * The only place where the API compares rules versions. The rules version says which commands and queries the market's
 * replicas support.
 */
import type { RulesNotice } from "../../../protocol/service.ts";

/**
 * Whether the market is known to use this rules version or a later one.
 *
 * `rules` is undefined until a leader has reported the version. Version 1 is assumed until then, because an older
 * replica cannot decode newer commands and queries. If that assumption would give a wrong answer, refuse the request
 * with `unsupported` or the route's `since`, or wait with `whenRulesKnown`.
 */
export function hasRulesVersion(rules: RulesNotice | undefined, version: number): boolean {
  return (rules?.version ?? 1) >= version;
}
