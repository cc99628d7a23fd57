/**
 * Refuses item edits during an import. Its rows are validated before they are applied, so the items must not change in
 * between.
 */
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { refusal } from "../../market/state/reply.ts";
import { dropDryRun } from "./drop-import.ts";
import { isImporting } from "./tables.ts";

export const importInProgress = refusal("import-in-progress", 30, {});

export const importLock: Policy<AnyCommand, typeof importInProgress> = {
  refusals: [importInProgress],
  decide(transaction, command, decide) {
    dropDryRun(transaction);
    return isImporting(transaction.market) ? { reason: "import-in-progress" } : decide(command);
  },
};
