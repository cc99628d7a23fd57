import { labSubcommands } from "./arguments/lab-subcommands.ts";
import type { SubcommandProgram } from "./arguments/subcommand-spec.ts";
import { loadLab } from "./programs/load-lab.ts";
import { unbundledUrl } from "./programs/unbundled-url.ts";

/**
 * Loaders for the subcommands in the CLI's JavaScript bundle. The bundler (scripts/bundle.ts) includes a module because
 * it is imported here. `console` and `process` are left out, because they share modules with lab/.
 */
const bundledSubcommands: Readonly<Record<string, () => Promise<SubcommandProgram>>> = {
  access: () => import("./subcommands/access.ts"),
  "archive-upkeep": () => import("./subcommands/archive-maintenance.ts"),
  "rebuild-replica": () => import("./subcommands/rebuild-replica.ts"),
  archive: () => import("./subcommands/archive.ts"),
  backup: () => import("./subcommands/backup.ts"),
  check: () => import("./subcommands/check.ts"),
  config: () => import("./subcommands/config.ts"),
  count: () => import("./subcommands/count.ts"),
  doctor: () => import("./subcommands/doctor.ts"),
  drain: () => import("./subcommands/drain.ts"),
  export: () => import("./subcommands/export.ts"),
  "forget-customer": () => import("./subcommands/forget-customer.ts"),
  import: () => import("./subcommands/import.ts"),
  init: () => import("./subcommands/init.ts"),
  key: () => import("./subcommands/key.ts"),
  log: () => import("./subcommands/log.ts"),
  receive: () => import("./subcommands/receive.ts"),
  recover: () => import("./subcommands/recover.ts"),
  restore: () => import("./subcommands/restore.ts"),
  sale: () => import("./subcommands/sale.ts"),
  status: () => import("./subcommands/status.ts"),
  up: () => import("./subcommands/up.ts"),
  watch: () => import("./subcommands/watch.ts"),
  webhook: () => import("./subcommands/webhook.ts"),
};

export async function loadProgram(subcommand: string): Promise<SubcommandProgram> {
  const load = bundledSubcommands[subcommand];
  if (load !== undefined) return await load();
  if (Object.hasOwn(labSubcommands, subcommand)) return await (await loadLab()).loadProgram(subcommand);
  return await import(unbundledUrl(`src/cli/subcommands/${subcommand}`));
}
