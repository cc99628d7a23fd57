/**
 * What `up` does for a market of one's own, as opposed to a built-in sample, a dialect or a published system. A new one
 * gets a shop's defaults. One that was created without a kind of access is open, so its operator must choose a kind
 * before other machines can reach it.
 */
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { isBuiltinMarket } from "../../market/definition/builtin-markets.ts";
import { type AccessKind, type MarketDefinition, shopDefaults } from "../../market/definition/definition.ts";
import { readAccessFile, writeAccessFile } from "../../processes/supervisor/data-directory/access-file.ts";
import { isLoopback } from "../../processes/supervisor/data-directory/access-token.ts";
import { readClusterFile } from "../../processes/supervisor/data-directory/data-directory.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { chooseMarket } from "./market-choice.ts";

type Flags = FlagsOf<"up"> & { readonly [Name in "access" | "min-access"]?: AccessKind | undefined };

/** The clients of the published systems send no keys. */
const servesPublishedClients = ({ dialect, log }: Flags): boolean =>
  dialect !== undefined || log.engine === "course";

/** Returns the definition that `--market` names, if it is given. Throws `CommandFailure` for an invalid file. */
export async function requestedMarket(
  flags: Flags,
  directory: string,
): Promise<MarketDefinition | undefined> {
  if (flags.market === undefined) return undefined;
  const access = flags.access ?? flags["min-access"] ?? shopDefaults.access;
  return await chooseMarket(
    flags.market,
    directory,
    servesPublishedClients(flags) ? {} : { ...shopDefaults, access },
  );
}

const isUnchosen = (flags: Flags, directory: string, market: MarketDefinition): boolean =>
  !servesPublishedClients(flags) &&
  market.access === undefined &&
  !isBuiltinMarket(market) &&
  readAccessFile(directory) === undefined;

function isAccessUnchosen(flags: Flags, directory: string): boolean {
  const cluster = readClusterFile(directory);
  return cluster?.kind === "valid" && isUnchosen(flags, directory, cluster.file.market);
}

const isExposedWithoutChoice = (flags: Flags): boolean =>
  (flags.access ?? flags["min-access"]) === undefined && !isLoopback(flags.host);

/** Throws `CommandFailure` if this start would let other machines reach a market that nobody has chosen to leave open. */
export function requireChosenAccess(flags: Flags, directory: string): void {
  if (!isExposedWithoutChoice(flags) || !isAccessUnchosen(flags, directory)) return;
  throw usageFailure(
    `The market in ${directory} is open, and with --host ${flags.host} other machines could take its stock without paying.`,
    "Start it once with --access shop, after which orders need a key (docs/build/access.md), or with --access open to leave it open.",
    "The market stores your answer. Nothing was changed.",
  );
}

/** The same check for a host that joins `market` with an empty directory, and so does not know the market's access yet. */
export function requireAccessToJoin(flags: Flags, directory: string, market: MarketDefinition): void {
  if (!isExposedWithoutChoice(flags) || !isUnchosen(flags, directory, market)) return;
  throw usageFailure(
    `The market "${market.name}" may be open, and with --host ${flags.host} other machines could then take its stock without paying.`,
    "Join it with --min-access shop, after which orders need a key (docs/build/access.md), or with --access open to leave it open.",
  );
}

/** Stores `--access open` after a start. The front-ends store the other kinds. */
export function storeChosenAccess(flags: Flags, directory: string): void {
  if (flags.access === "open" && isAccessUnchosen(flags, directory)) writeAccessFile(directory, "open");
}
