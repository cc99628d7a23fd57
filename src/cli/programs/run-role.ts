/**
 * Runs one process of the market: receives its configuration from the supervisor, and starts it as a front-end, catalog
 * or order replica.
 */

import { flushCompileCache } from "node:module";
import { setFlagsFromString } from "node:v8";
import { assert } from "../../lib/assert.ts";
import { collectAfterStart, collectWhenIdle } from "../../lib/threads/idle-collection.ts";
import { type StartRole, SupervisedProcessHost } from "../../processes/supervisor/children/process-host.ts";
import type { CourseConfig } from "../../protocol/course.ts";
import type { ProcessConfig, ProcessHost, RunningProcess } from "../../protocol/process.ts";

/**
 * Node writes its compile cache when a process exits normally, but these processes are often killed. So the cache is
 * written once, some time after the start, when the processor is less busy.
 */
const compileCacheFlushDelayMs = 3_000;

/**
 * V8 flags that the process sets after it has started. Passing them on the command line would make V8 reject the
 * precompiled code of Node's own modules, in every thread. Setting them late works, because V8 rereads these flags at
 * each garbage collection.
 */
const garbageCollectorFlags = [
  // Without this flag, V8 would allocate order and reply objects directly in the old generation, because many survive
  // one collection. But they die soon after, and only a full collection would free them there.
  "--no-allocation-site-pretenuring",
  // Without this flag, under a light load V8 would mark the whole heap whenever it has grown by 8 MB, up to several
  // times a second.
  "--heap-growing-percent=100",
  // Without this flag, a full collection would free the hidden classes of short-lived objects, and with them the
  // optimized code that uses them.
  "--retain-maps-for-n-gc=1000",
];

/**
 * The configuration of a production process. It excludes the processes of `--log course` (the unsafe teaching
 * protocol), because they have their own entry points.
 */
type ProductionConfig = Exclude<ProcessConfig, CourseConfig>;
type ConfigForRole<Role> = Extract<ProductionConfig, { readonly role: Role }>;
type RoleStartFunction<Role> = (config: ConfigForRole<Role>, host: ProcessHost) => Promise<RunningProcess>;

export function runRole<Role extends ProductionConfig["role"]>(
  role: Role,
  start: RoleStartFunction<Role>,
): void {
  const host = new SupervisedProcessHost(roleStarter(role, start));
  const stopCollecting = collectWhenIdle();
  // A collection would discard the code that the warm-up compiles.
  host.onWarmUp = stopCollecting;
}

/**
 * Wraps a role's `start` function for the supervisor. The wrapper checks that the configuration is for this role,
 * starts the process, and then tunes V8.
 */
export function roleStarter<Role extends ProductionConfig["role"]>(
  role: Role,
  start: RoleStartFunction<Role>,
): StartRole {
  return async (config, host) => {
    assert(config.role === role && !("log" in config), `this program is for processes of the role ${role}`);
    const running = await start(config as ConfigForRole<Role>, host);
    setFlagsFromString(garbageCollectorFlags.join(" "));
    void collectAfterStart();
    setTimeout(flushCompileCache, compileCacheFlushDelayMs).unref();
    return running;
  };
}
