/** Decides which access settings, keys and webhooks a restored market gets if several histories served customers. */

import type { AnyCommand } from "../../market/core/command.ts";
import type { Protections } from "./given-up-history.ts";

const ofKinds = (history: Protections | undefined, ...kinds: string[]): readonly AnyCommand[] =>
  history?.access?.filter(({ kind }) => kinds.includes(kind)) ?? [];

/**
 * `sourceTail` is the source's own history after the restore point. A setting can be changed back, so the last
 * history to serve customers decides it. Revoking a key and removing a webhook are final, so those commands are
 * taken from every history. Duplicates are removed.
 */
export function mergeAccessCommands(
  sourceTail: Protections | undefined,
  served: Protections | undefined,
  servedEarlier: readonly Protections[],
  warn: (message: string) => void,
): readonly AnyCommand[] {
  if (served && ofKinds(sourceTail, "move-webhook").length > 0)
    warn(
      "Webhooks that were moved after the restore point have their former URLs. Check them before you resume them.",
    );
  const commands = [
    // A rotation must precede the removal of its webhook.
    ...ofKinds(sourceTail, "rotate-webhook"),
    ...((served ?? sourceTail)?.access ?? []),
    // `served` may be an old snapshot, which never had the source's later settings.
    ...(served?.hasChangedAccess ? [] : ofKinds(sourceTail, "set-access")),
    ...[sourceTail, ...servedEarlier].flatMap((history) => ofKinds(history, "change-key", "remove-webhook")),
  ];
  return [...new Map(commands.map((command) => [JSON.stringify(command), command])).values()];
}
