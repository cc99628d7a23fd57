/**
 * The only place where the API compares rules versions. The rules version says which commands and queries the market's
 * replicas support.
 */
import { oldestServedRules } from "../../../market/versions.ts";
import type { RulesNotice } from "../../../protocol/service.ts";

/**
 * Whether the market is known to use this rules version or a later one.
 *
 * `rules` is undefined until a leader has reported the version. Until then this assumes the oldest rules that are served.
 */
export function hasRulesVersion(rules: RulesNotice | undefined, version: number): boolean {
  return (rules?.version ?? oldestServedRules) >= version;
}
