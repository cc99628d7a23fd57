/**
 * The entry point of a timed market's process. It runs the `bazaar` command at `TIMED_ENTRY`, which may be a release's,
 * with a clock that the benchmark sets. It also reports its own processor time, because /proc counts in steps of 10 ms.
 *
 * Each line on the socket `TIMED_SOCKET` is empty or a new time in Unix milliseconds, and is answered with the processor
 * time in microseconds.
 */
import { createServer } from "node:net";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";
import { present } from "../../src/lib/assert.ts";
import { installTestClock } from "../../src/lib/market-clock.ts";

const clock = { offsetMs: Number(process.env.TIMED_NOW_MS) - Date.now(), attach(): void {} };
installTestClock(clock);
createServer((socket) => {
  createInterface({ input: socket.unref() }).on("line", (line) => {
    if (line !== "") clock.offsetMs = Number(line) - Date.now();
    const { user, system } = process.cpuUsage();
    socket.write(`${user + system}\n`);
  });
})
  .listen(present(process.env.TIMED_SOCKET, "TIMED_SOCKET"))
  .unref();
await import(pathToFileURL(present(process.env.TIMED_ENTRY, "TIMED_ENTRY")).href);
