/** Reads a market's identity, which is written at the start of every backup. */

import { commandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import type { MarketOrigin } from "../../storage/backup/metadata.ts";
import { storedTokenHash } from "../supervisor/data-directory/access-token.ts";
import {
  type OpenedCluster,
  readClusterFile,
  readSecret,
} from "../supervisor/data-directory/data-directory.ts";

export const originOf = ({ file, secret }: OpenedCluster, tokenHash?: string): MarketOrigin => ({
  begun: new Date().toISOString(),
  market: file.market.name,
  cluster: file.cluster,
  replicas: file.orders,
  secret,
  restorations: file.restorations ?? [],
  ...(tokenHash !== undefined && { tokenHash }),
});

/** Reads the market's identity for a backup. Throws `CommandFailure` if the data directory cannot be backed up. */
export function readMarketOrigin(directory: string): MarketOrigin {
  const parsed = readClusterFile(directory);
  const secret = readSecret(directory);
  if (parsed?.kind !== "valid" || secret === undefined) {
    throw commandFailure(
      `${directory} cannot be read: its cluster.json or secret is missing or damaged, or it is still being created.`,
    );
  }
  if (parsed.file.engine === "course") {
    throw usageFailure(
      "A market with a published protocol (--protocol) cannot be backed up. Its logs are text files that you can copy.",
    );
  }
  return originOf({ file: parsed.file, secret }, storedTokenHash(directory));
}
