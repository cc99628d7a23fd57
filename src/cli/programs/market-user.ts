/**
 * Makes root run each subcommand as the user whose market it is. Files that root created would be unusable for that
 * user. Giving them away afterwards is not safe: the user could plant links in the data directory, and root would follow
 * them. If the user cannot do the work, root does it, and prints the repair.
 */
import { existsSync, globSync, lstatSync, realpathSync, type Stats, statSync } from "node:fs";
import { userInfo } from "node:os";
import { dirname, join, relative, resolve, sep } from "node:path";
import { attempt, posix } from "../../lib/command-line/root-access.ts";
import { programFolder } from "../../lib/module-url.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { clusterJson } from "../../processes/supervisor/data-directory/cluster-file.ts";
import { hasSuccessor } from "../../processes/supervisor/data-directory/successor.ts";
import { type ParsedSubcommand, subcommandSpec } from "../arguments/parse.ts";

/** These only read the market, and work on files of their caller. */
const tools: readonly string[] = ["shop", "rehearse", "config"];

const nearestExisting = (path: string): string => (existsSync(path) ? path : nearestExisting(dirname(path)));

/** Changes the effective user and the groups. A user without an account, as in a container, gets the file's group. */
function become({ uid, gid }: Stats): void {
  posix.seteuid(uid);
  const account = attempt(userInfo);
  posix.seteuid(0);
  // Node's type declarations lack `initgroups`.
  if (account) Reflect.get(process, "initgroups")(account.username, account.gid);
  else posix.setgroups([gid]);
  posix.setgid(account?.gid ?? gid);
  posix.seteuid(uid);
}

/** Tells whether the effective user owns each file in `directory`, or has the permission `bits` for it. */
function mayUseAll(directory: string, bits: number): boolean {
  // Node's `access` would answer for the real user, which is still root.
  return globSync("**", { cwd: directory }).every((name) => {
    const file = lstatSync(`${directory}/${name}`, { throwIfNoEntry: false });
    if (file === undefined || file.uid === posix.geteuid() || name === "lost+found") return true;
    return ((file.mode >> (posix.getgroups().includes(file.gid) ? 3 : 0)) & bits) === bits;
  });
}

/** If root runs the subcommand for another user's market, switches to that user, or else prints a warning. */
export function actAsMarketUser(
  { subcommand, operands: [source = ""] }: ParsedSubcommand,
  flags: Readonly<Record<string, unknown>>,
): void {
  const spec = subcommandSpec(subcommand);
  if (process.geteuid?.() !== 0 || typeof flags.data !== "string") return;
  if (spec.internal || tools.includes(subcommand) || flags.check) return;
  const [data, restores] = [resolve(flags.data), subcommand === "restore"];
  const existing = nearestExisting(data);
  // A restore continues somebody's market. In contrast, a market that root creates with `up` is root's own.
  const continues = restores || subcommand === "recover" || hasSuccessor(data);
  const owner = attempt(() => lstatSync(join(data, clusterJson))) ?? (continues && statSync(existing));
  if (!owner || owner.uid === 0) return;
  const isArchive = restores && attempt(() => statSync(source).isDirectory());
  const [gid, groups] = [posix.getgid(), posix.getgroups()];
  // These may need root's ports, keys or credentials, which no check of files can rule out.
  const needsRoot =
    ["up", "recover"].includes(subcommand) ||
    (restores && (`${source}${flags.archive}`.includes("://") || flags.log !== undefined));
  const switchUser = (): boolean => {
    become(owner);
    for (const path of [new URL("bin", programFolder), process.execPath, existing]) statSync(path);
    return mayUseAll(data, 0o6) && (!isArchive || (existsSync(source) && mayUseAll(source, 0o4)));
  };
  if (needsRoot || !attempt(switchUser)) {
    posix.seteuid(0);
    posix.setgid(gid);
    attempt(() => posix.setgroups(groups));
    // A restore may create parents of the data directory too.
    const written = [join(realpathSync(existing), relative(existing, data).split(sep)[0] ?? "")];
    if (typeof flags.archive === "string" && !flags.archive.includes("://"))
      written.push(resolve(flags.archive));
    const warn = (): boolean =>
      process.stderr.write(
        `Warning: This command runs as root, so it may leave files that the market's user cannot use. Afterwards, repair that with \`chown -R ${owner.uid}:${owner.gid} ${written.map(quoteForShell).join(" ")}\`. To run a command as that user, put \`setpriv --reuid ${owner.uid} --regid ${owner.gid} --clear-groups\` before it.\n`,
      );
    warn();
    // A recovery prints much, and its market cannot start without the repair.
    if (flags.choose !== undefined) process.once("exit", warn);
    return;
  }
  // Give up root for good, unless `withAccessTo` needs it for the file that the operator named.
  if (spec.operands?.some((name) => name.includes("FILE"))) return;
  posix.seteuid(0);
  posix.setuid(owner.uid);
}
