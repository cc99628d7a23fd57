/** Runs one process of the market: takes its configuration from the supervisor, and starts its role. */
import { flushCompileCache } from "node:module";
import { setFlagsFromString } from "node:v8";
import { assert } from "../../lib/assert.ts";
import { type StartRole, SupervisedHost } from "../../processes/supervisor/children/process-host.ts";
import type { CourseConfig } from "../../protocol/course.ts";
import type { ProcessConfig, ProcessHost, RunningProcess } from "../../protocol/process.ts";

/**
 * Node writes its compile cache when a process exits normally, but these processes are often killed. So the cache is
 * written once, some time after the start, when the processor is less busy.
 */
const compileCacheFlushDelayMs = 3_000;

/**
 * These flags are set when the role has started. On the command line, like those in supervisor/children/layout.ts, they would make V8
 * reject the precompiled code of Node's own modules, in every thread. V8 reads both anew at each collection.
 */
const garbageCollectorFlags = [
  // V8 would create orders and their answers in the old generation, because many survive one collection. But they die
  // soon after, and only collections of the whole heap would free them.
  "--no-allocation-site-pretenuring",
  // Under a light load V8 would mark the whole heap whenever it has grown by 8 MB, up to several times a second.
  "--heap-growing-percent=100",
];

/** Excludes the processes of the published teaching protocol, which have their own entry points. */
type ProductionConfig = Exclude<ProcessConfig, CourseConfig>;
type ConfigOf<Role> = Extract<ProductionConfig, { readonly role: Role }>;
type Start<Role> = (config: ConfigOf<Role>, host: ProcessHost) => Promise<RunningProcess>;

export function runRole<Role extends ProductionConfig["role"]>(role: Role, start: Start<Role>): void {
  new SupervisedHost(roleStarter(role, start));
}

/** Adapts `start` to the configurations that a supervisor sends. */
export function roleStarter<Role extends ProductionConfig["role"]>(
  role: Role,
  start: Start<Role>,
): StartRole {
  return async (config, host) => {
    assert(config.role === role && !("log" in config), `this program is for processes of the role ${role}`);
    const running = await start(config as ConfigOf<Role>, host);
    setFlagsFromString(garbageCollectorFlags.join(" "));
    setTimeout(flushCompileCache, compileCacheFlushDelayMs).unref();
    return running;
  };
}
