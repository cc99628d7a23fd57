/** Pygmy's files `SERVER_METHOD_time.txt`, from which its report takes the mean time of a request in each tier. */
import { appendFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import type { Handler, Request } from "../protocol/messages.ts";
import type { Emit } from "../protocol/trace.ts";
import type { Role } from "../wires/codec/wire.ts";

/** A catalog sees a purchase as a look-up and an update. */
const methods: Partial<Record<Request["kind"], string>> = {
  search: "search",
  "look-up": "lookup",
  trade: "buy",
  update: "buy",
};

/** Returns a handler that also appends each answered request's duration, in seconds, to a file in `directory`. */
export function withTimeFiles(handle: Handler, role: Role, directory: string, emit: Emit): Handler {
  let hasWarned = false;
  return async (request) => {
    const [method, startMs] = [methods[request.kind], performance.now()];
    const reply = await handle(request);
    if (method === undefined) return reply;
    const line = `${((performance.now() - startMs) / 1_000).toFixed(6)}\n`;
    try {
      // The report has its reader delete the files before each experiment, while the servers run.
      await mkdir(directory, { recursive: true, mode: 0o700 });
      await appendFile(join(directory, `${role}_${method}_time.txt`), line, { mode: 0o600 });
    } catch (error) {
      if (!hasWarned) emit({ kind: "warning", message: `cannot write its times: ${String(error)}` });
      hasWarned = true;
    }
    return reply;
  };
}
