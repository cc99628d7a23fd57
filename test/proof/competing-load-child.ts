/**
 * A child process that sends one competing load to the given port until its standard input closes. It prints an empty
 * line when it starts sending, and at the end the number of replies per status. It runs at the lowest priority, because
 * real clients would be on other machines.
 */
import { writeFileSync } from "node:fs";
import { setPriority } from "node:os";

const niceness = 19;
setPriority(niceness);
try {
  // Lower the priority of this process's session too. Linux divides processor time between sessions first (sched(7),
  // "The autogroup feature"), and the market runs in another session.
  writeFileSync("/proc/self/autogroup", `${niceness}`);
} catch {
  // This is not Linux, or the kernel lacks this feature.
}
// Import this module only after lowering the priority. Importing takes much processor time when several of these
// processes start at once.
const { competingLoads } = await import("./competing-load.ts");
const [name, port] = process.argv.slice(2);
const load = competingLoads.find((one) => one.name === name);
if (load === undefined) throw new Error(`no load ${name}`);
const stop = new AbortController();
const replyCountByStatus: Record<string, number> = {};
process.stdin.resume().once("end", () => stop.abort());
process.stdout.write("\n");
await load.run(Number(port), stop.signal, (status) => {
  replyCountByStatus[status] = (replyCountByStatus[status] ?? 0) + 1;
});
process.stdout.write(JSON.stringify(replyCountByStatus), () => process.exit());
