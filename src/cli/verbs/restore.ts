/** `restore`: checks a backup or an archive, and creates a new market from it in an empty data directory. */
import { resolve } from "node:path";
import { buildReplicas } from "../../backup/restored-replicas.ts";
import { type ExitCode, exitCodes } from "../../base/command-failure.ts";
import { lockDirectory } from "../../store/sqlite/directory-lock.ts";
import { rememberToken } from "../../supervisor/access-token.ts";
import { createRestoredCluster, prepareForRestore } from "../../supervisor/data-directory.ts";
import type { FirstStart } from "../../supervisor/hosts/host-setup.ts";
import { asInvoked } from "../invocation.ts";
import { fullDiskNotice, openSource, type RestoreSource } from "../restore-source.ts";
import { describeLosses } from "../restore-text.ts";
import type { FlagsOf } from "../verbs.ts";

export async function run(flags: FlagsOf<"restore">, [path = ""]: readonly string[]): Promise<ExitCode> {
  const source = await openSource(path, flags);
  try {
    await (flags.check ? source.check() : createMarket(source, flags));
    return exitCodes.ok;
  } finally {
    await source.close?.();
  }
}

async function createMarket({ origin, fill }: RestoreSource, flags: FlagsOf<"restore">): Promise<void> {
  const directory = resolve(flags.data);
  prepareForRestore(directory);
  const lock = lockDirectory(directory);
  try {
    const { engine, url } = flags.log ?? { engine: "embedded" };
    const { host } = url === undefined ? {} : await firstHost(url, flags["host-name"]);
    const orders = Number(flags.orders ?? origin.replicas);
    await createRestoredCluster(
      directory,
      { orders, secret: origin.secret, host },
      engine,
      async (replicas) => {
        rememberToken(directory, origin.tokenHash);
        const { state, restoration } = await buildReplicas(replicas, fill, fullDiskNotice(directory), url);
        describeLosses(restoration);
        return { market: state.definition, restorations: [...origin.restorations, restoration] };
      },
    );
  } finally {
    lock.release();
  }
  const log = flags.log === undefined ? "" : " --log URL";
  const start = `restored to ${directory}; start it with \`bazaar up --data ${flags.data}${log}\`\n`;
  process.stdout.write(asInvoked(start, process.env));
}

/** Throws `CommandFailure` if the log belongs to a market already. */
async function firstHost(url: string, name: string | undefined): Promise<FirstStart> {
  const { HostSetup } = await import("../../supervisor/hosts/host-setup.ts");
  return await new HostSetup({ url, joins: false, name, address: undefined, secret: undefined }).begin();
}
