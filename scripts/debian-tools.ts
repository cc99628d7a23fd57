/**
 * The system tools that some tests and benchmarks need. When run as root on Debian, they are installed automatically.
 * Elsewhere, a message says how to install them, and the tests that need them are skipped. With CI=true, a missing tool
 * fails the run instead.
 */
import { spawnSync } from "node:child_process";
import { accessSync, constants, globSync } from "node:fs";
import { delimiter, join } from "node:path";
import { findPostgresPrograms } from "../src/replication/external/postgres/postgres-programs.test-support.ts";

export interface DebianTool {
  readonly debianPackage: string;
  readonly isThere: () => boolean;
}

/** Finds an executable on the PATH or in /usr/sbin. Debian installs servers there, but only root has it on the PATH. */
export function findProgram(command: string): string | undefined {
  const directories = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin"];
  return directories
    .map((directory) => join(directory, command))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}

const isInstalled = (command: string): boolean => findProgram(command) !== undefined;

const testTools: readonly DebianTool[] = [
  { debianPackage: "strace", isThere: () => isInstalled("strace") },
  {
    debianPackage: "chromium-headless-shell",
    isThere: () => ["chromium-headless-shell", "chromium"].some(isInstalled),
  },
  { debianPackage: "iproute2", isThere: () => isInstalled("ip") },
  { debianPackage: "nginx", isThere: () => isInstalled("nginx") },
  { debianPackage: "caddy", isThere: () => isInstalled("caddy") },
  { debianPackage: "prometheus", isThere: () => isInstalled("prometheus") && isInstalled("promtool") },
  { debianPackage: "etcd-server", isThere: () => isInstalled("etcd") },
  { debianPackage: "etcd-client", isThere: () => isInstalled("etcdctl") },
  { debianPackage: "postgresql", isThere: () => findPostgresPrograms() !== undefined },
  { debianPackage: "patroni", isThere: () => isInstalled("patroni") },
  { debianPackage: "redis-server", isThere: () => isInstalled("redis-server") },
  { debianPackage: "wrk", isThere: () => isInstalled("wrk") },
  { debianPackage: "openssl", isThere: () => isInstalled("openssl") },
  { debianPackage: "e2fsprogs", isThere: () => isInstalled("mkfs.ext4") },
  { debianPackage: "pgbouncer", isThere: () => isInstalled("pgbouncer") },
  {
    debianPackage: "faketime",
    isThere: () => globSync("/usr/lib/*/faketime/libfaketimeMT.so.1").length > 0,
  },
];

function aptInstall(names: readonly string[]): boolean {
  const run = (...words: string[]): boolean => {
    const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
    return spawnSync("apt-get", words, { env, stdio: ["ignore", "ignore", "inherit"] }).status === 0;
  };
  const installed = (): boolean => run("install", "--yes", "--no-install-recommends", ...names);
  // If installing fails, update apt's package lists, which may be missing or outdated, and try again.
  return installed() || (run("update") && installed());
}

const isMissing = ({ isThere }: DebianTool): boolean => !isThere();

/**
 * Installs any of these tools that are missing, if this process runs as root on Debian. Returns the packages that were
 * installed.
 */
export function installMissingTools(wanted: readonly DebianTool[]): readonly string[] {
  const names = wanted.filter(isMissing).map(({ debianPackage }) => debianPackage);
  const mayInstall = names.length > 0 && process.getuid?.() === 0 && isInstalled("apt-get");
  return mayInstall && aptInstall(names) ? names : [];
}

/** Installs the tools that tests need, if possible. Returns the packages that are still missing. */
export function provideTestTools(): readonly string[] {
  const installed = installMissingTools(testTools);
  if (installed.length > 0) console.log(`installed ${installed.join(", ")}, which some tests need`);
  return testTools.filter(isMissing).map(({ debianPackage }) => debianPackage);
}
