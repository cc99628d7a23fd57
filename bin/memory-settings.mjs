/**
 * Settings that keep a process small, and that are read only when it starts. Children inherit the allocator's settings.
 * To get them itself, a command executes itself again with execve(2), which keeps its process id, parent and standard streams.
 * After a sale, a standalone market is then about a quarter smaller.
 */
import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";

/** For glibc's allocator: see mallopt(3). Other allocators ignore them. */
const allocatorVariables = {
  // By default each thread gets an arena of its own, and each arena keeps its freed memory.
  MALLOC_ARENA_MAX: "2",
  // A block of this size is mapped by itself, and so is given back when it is freed. The default rises to 32 MiB.
  MALLOC_MMAP_THRESHOLD_: "131072",
};

/** By default V8 lets garbage grow to three times the decoded state. A market's processes set their own share later. */
const slowGrowth = ["--heap-growing-percent=50"];

/** The subcommands that serve or read a whole market, and their flags. For the others, a second start of Node would not pay. */
const flagsBySubcommand = new Map(
  Object.entries({ up: [], backup: slowGrowth, restore: slowGrowth, recover: slowGrowth }),
);

/** O_CLOEXEC, as /proc shows it. Node sets it on the inherited descriptors that have low numbers. */
const closeOnExecFlag = 0o2000000;

/** @param {string} descriptor */
function isClosedOnExec(descriptor) {
  const path = `/proc/self/fdinfo/${descriptor}`;
  // Node keeps the standard streams. The descriptor that listed the directory is closed by now.
  if (Number(descriptor) <= 2 || !existsSync(path)) return false;
  const [, flags] = /^flags:\s*(\d+)/m.exec(readFileSync(path, "latin1"));
  return (Number.parseInt(flags, 8) & closeOnExecFlag) !== 0;
}

/**
 * Whether a new program would lose an inherited descriptor, such as a lock or the file of `--market /dev/fd/3`. Node's
 * own descriptors are event queues, /dev/null, and pipes of which it has both ends.
 */
function mayLoseInheritedFile() {
  try {
    const descriptors = readdirSync("/proc/self/fd").filter(isClosedOnExec);
    const targets = descriptors.map((descriptor) => readlinkSync(`/proc/self/fd/${descriptor}`));
    const isOwnPipe = (target) =>
      target.startsWith("pipe:") && targets.indexOf(target) !== targets.lastIndexOf(target);
    return !targets.every((target) => /^(anon_inode:|\/dev\/null$)/.test(target) || isOwnPipe(target));
  } catch {
    return true; // Only Linux lists the descriptors in this way.
  }
}

/**
 * Adds the settings that the user has not made. It does not return if it executes the command again, so call it before anything
 * is read or written.
 * @param {boolean} isEntryPoint False if another program has imported the command, and would run twice.
 */
export function applyMemorySettings(isEntryPoint) {
  const { argv, env, execArgv, execPath } = process;
  for (const [name, value] of Object.entries(allocatorVariables)) env[name] ??= value;
  const flags = flagsBySubcommand.get(argv[2]);
  // If Node has flags, either the user has set them, or this is already the second execution.
  if (!isEntryPoint || execArgv.length > 0 || flags === undefined) return;
  // A preloaded module would run twice, and the permission model may forbid the call.
  if (/(^|\s)(-r|--require|--import|--permission)\b/.test(env.NODE_OPTIONS ?? "") || mayLoseInheritedFile())
    return;
  // src/processes/supervisor/children/layout.ts gives the children the same size, and explains it.
  const [, megabytes = "16"] = /.*--max.semi.space.size=(\d+)/.exec(env.NODE_OPTIONS ?? "") ?? [];
  process.execve(execPath, [execPath, `--max-semi-space-size=${megabytes}`, ...flags, ...argv.slice(1)], env);
}
