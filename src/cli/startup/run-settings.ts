/** Validates the flags of `up` as a whole, for `up` itself and for the subcommands that predict a start. */

import { featureSettings } from "../../app/operation.ts";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import type { RunSettings } from "../../processes/supervisor/children/layout.ts";
import { readAccessFile } from "../../processes/supervisor/data-directory/access-file.ts";
import { requiresToken } from "../../processes/supervisor/data-directory/access-token.ts";
import { readCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { archiveConfigFromFlags } from "./archive-flags.ts";
import { refuseCopyBesideOriginal } from "./copied-data.ts";
import { requestedMarket, requireChosenAccess } from "./own-market.ts";
import { asksForTraces } from "./trace-variables.ts";
import {
  openCertificateFiles,
  requireCourseSupportsFlags,
  requireJoinFlags,
  requireTokenFlags,
  requireValidOrigins,
} from "./up-options.ts";

const bytesPerMebibyte = 1024 * 1024;

/**
 * Converts the flags of `up` to the settings that the market's processes run with. Throws `CommandFailure` for flags
 * that conflict.
 */
export function runSettingsFromFlags(flags: FlagsOf<"up">): RunSettings {
  const { log, frontends, catalogs, cache, dialect, protocol } = flags;
  if (log.engine === "course") requireCourseSupportsFlags(flags);
  requireJoinFlags(flags);
  requireValidOrigins(flags["allow-origin"]);
  if (flags["access-log-customers"] && !flags["access-log"])
    throw usageFailure(
      "--access-log-customers adds a field to the access log, which is off; add --access-log.",
    );
  return {
    frontends,
    catalogs,
    cache,
    dialect,
    protocol,
    isExact: flags.exact,
    guardsSells: flags["guard-sells"],
    settings: Object.fromEntries(featureSettings.map(({ name, flag }) => [name, Reflect.get(flags, flag)])),
    allowedOrigins: flags["allow-origin"],
    keepAliveMs: flags["keep-alive"] * 1_000,
    hasAccessLog: flags["access-log"],
    logsCustomers: flags["access-log-customers"],
    exportsTraces: asksForTraces(process.env),
    keptLogBytes: Math.round(flags["log-keep"] * bytesPerMebibyte),
    segmentBytes: Math.round(flags["log-segment"] * bytesPerMebibyte),
    archive: archiveConfigFromFlags(flags),
  };
}

/** Throws `CommandFailure` if the flags leave the market less protected than they suggest. `market` is that of `--market`. */
export function requireAccessFlags(
  flags: FlagsOf<"up">,
  directory: string,
  market: MarketDefinition | undefined,
): void {
  const hasToken = requiresToken(directory, flags.host, flags["no-token"]);
  requireTokenFlags(flags, hasToken, readAccessFile(directory) ?? market?.access);
  requireChosenAccess(flags, directory);
}

/** Validates the flags as `up` would, except for the checks that must open a port or connect to etcd or PostgreSQL. */
export async function validateUpFlags(flags: FlagsOf<"up">, directory: string): Promise<void> {
  runSettingsFromFlags(flags);
  const market = await requestedMarket(flags, directory);
  requireAccessFlags(flags, directory, market);
  refuseCopyBesideOriginal(directory);
  (await openCertificateFiles(flags))?.close();
  readCluster(directory, {
    isStandalone: flags.standalone,
    engine: (flags.join ?? flags.log).engine,
    ...(flags.orders !== undefined && { orders: Number(flags.orders) }),
    ...(market !== undefined && { market }),
  });
}
