/**
 * Measures a front-end's memory per buyer in a waiting room, and how long counting those buyers (the census) blocks its
 * event loop: `npm run bench -- room`.
 */
import { PresenceTable } from "../src/api/services/waiting-room/presence-table.ts";

const rounds = 21;
const presenceTable = new PresenceTable(0x9e37_79b9);
const initialResidentBytes = process.memoryUsage.rss();

/**
 * Counts the waiting room's present buyers once (a census), and returns the processor time that this took, in
 * milliseconds. Unlike wall time, processor time hardly depends on other programs.
 */
function timeCensus(nowMs: number): number {
  const before = process.threadCpuUsage();
  presenceTable.takeCensus(nowMs, 0, 0);
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1_000;
}

function describeCensusTimes(nowMs: number): string {
  const times = Array.from({ length: rounds }, () => timeCensus(nowMs)).sort((a, b) => a - b);
  return `census ${times[rounds >> 1]?.toFixed(1)} ms, at most ${times.at(-1)?.toFixed(1)} ms`;
}

for (const buyers of [200_000, 500_000, 1_000_000]) {
  while (presenceTable.size < buyers) {
    const lot = Math.floor(Math.random() * 2 ** 48);
    presenceTable.set(lot, { rank: Math.floor(lot / 2 ** 20), dueMs: 0, untilMs: 1 });
    // Count the buyers after every 10,000 new ones, because each count (census) builds on the previous one. A real
    // front-end counts at least this often.
    if (presenceTable.size % 10_000 === 0) timeCensus(0);
  }
  const bytes = Math.round((process.memoryUsage.rss() - initialResidentBytes) / buyers);
  console.log(`${buyers} buyers: ${bytes} resident bytes each, ${describeCensusTimes(0)}`);
}
console.log(`when all leave at once: ${describeCensusTimes(2)}`);
