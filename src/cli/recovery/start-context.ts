/** The settings on which the decision about a start depends. */
import { resolve } from "node:path";
import type { Deployment } from "../../protocol/recovery-advice.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { archiveConfigFromFlags } from "../startup/archive-flags.ts";

export interface StartContext {
  /** The absolute path of the data directory. */
  readonly data: string;
  /** The archive's location. */
  readonly location?: string | undefined;
  /** The market's name. */
  readonly name: string;
  /** The values of `--ignore-archived`. */
  readonly ignored: readonly string[];
  readonly engineUrl?: string | undefined;
  readonly isStandalone?: boolean;
  readonly autoRestores?: boolean;
  readonly joins?: boolean;
  /** Whether `--create-on` is set. */
  readonly hasCreator?: boolean;
}

export const startContextOf = (flags: FlagsOf<"up">, name = ""): StartContext => ({
  data: resolve(flags.data),
  location: archiveConfigFromFlags(flags)?.location,
  name,
  ignored: flags["ignore-archived"],
  engineUrl: (flags.join ?? flags.log).url,
  isStandalone: flags.standalone,
  autoRestores: flags["auto-restore"],
  joins: flags.join !== undefined,
  hasCreator: flags["create-on"] !== undefined,
});

export const deploymentOf = ({ data, location, isStandalone }: StartContext): Deployment => ({
  data,
  archive: location,
  isStandalone,
});

/** The drivers of etcd and PostgreSQL are loaded only for a market that uses them. */
export const loadEngineAccess = () => import("../../processes/supervisor/hosts/shared-market.ts");
