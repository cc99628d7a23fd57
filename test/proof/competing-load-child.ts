/**
 * Runs one competing load in a process of its own, on the given port, until its input ends. Prints an empty line when
 * it sends the first requests, and at the end the number of replies by status. It has the lowest priority, because its
 * clients stand for other machines.
 */
import { writeFileSync } from "node:fs";
import { setPriority } from "node:os";

const niceness = 19;
setPriority(niceness);
try {
  // Linux divides the processors between sessions first (sched(7), "The autogroup feature"). So between this process
  // and the market, which are in different sessions, only the priority of its session counts.
  writeFileSync("/proc/self/autogroup", `${niceness}`);
} catch {
  // This is not Linux, or the kernel lacks this feature.
}
// Loaded afterwards, because this takes much processor time when several loads start at once.
const { competingLoads } = await import("./competing-load.ts");
const [name, port] = process.argv.slice(2);
const load = competingLoads.find((one) => one.name === name);
if (load === undefined) throw new Error(`no load ${name}`);
const stop = new AbortController();
const replies: Record<string, number> = {};
process.stdin.resume().once("end", () => stop.abort());
process.stdout.write("\n");
await load.run(Number(port), stop.signal, (status) => {
  replies[status] = (replies[status] ?? 0) + 1;
});
process.stdout.write(JSON.stringify(replies), () => process.exit());
