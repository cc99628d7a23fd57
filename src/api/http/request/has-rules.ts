/**
 * The only place where the API compares rules versions. The rules version says which commands and queries the market's
 * replicas support.
 */
import type { RulesNotice } from "../../../protocol/service.ts";

/**
 * Whether the market is known to use this rules version or a later one.
 *
 * `rules` is undefined until a leader has reported the version. Until then this assumes version 1, because an older
 * replica cannot decode newer commands and queries. A route for which that assumption gives a wrong answer must either
 * wait with `whenRulesKnown`, or refuse the request (by calling `unsupported`, or by declaring `since`).
 */
export function hasRulesVersion(rules: RulesNotice | undefined, version: number): boolean {
  return (rules?.version ?? 1) >= version;
}
