/**
 * Gives each host's name a number, and keeps two hosts from running under one name. Such twins would share their
 * process ids, so that the other hosts could reach only one of them at a time.
 */
import { hostname } from "node:os";
import { usageFailure } from "../../../lib/command-line/command-failure.ts";
import { poll } from "../../../lib/waiting.ts";
import type { HostIdentity } from "../data-directory/cluster-file.ts";
import { type HostRecord, hostKey } from "../data-directory/host-record.ts";
import { withEngine } from "./shared-market.ts";

const hostNumberKeyPrefix = "numbers/";
/** A running host updates its record within this time. */
const heartbeatWait = { withinMs: 2_500, everyMs: 250 } as const;

export const defaultHostName = (): string => hostname().replace(/[^\w.-]/g, "-") || "host";

/** The advice for a data directory whose host is running elsewhere. */
export const twinAdvice =
  "One of the two data directories is a copy or a replacement of the other. Start only the one that belongs to the market: both would sell its stock. " +
  "To add a host, use --join with an empty data directory and another --host-name.";

export const twinProblem = ({ name, address }: HostRecord): string =>
  `A host with the name ${name} is running this market already, at ${address}.`;

/**
 * Returns the record of the running host with this name, if any. `cluster` is the id of the market in the data directory,
 * if that has one. Unless the name is new or its host stopped cleanly, this takes some seconds.
 */
function findRunningHost(url: string, name: string, cluster?: string): Promise<HostRecord | undefined> {
  return withEngine(url, async (engine) => {
    const read = async (): Promise<HostRecord | undefined> => {
      const text = (await engine.records(hostKey(name))).get(hostKey(name));
      return text === undefined ? undefined : JSON.parse(text);
    };
    let record = await read();
    // Wait for two changes, because one may be a late write of a host that has died.
    for (let changes = 0; record !== undefined && record.isStopped !== true; changes++) {
      const { beat, cluster: itsCluster = cluster } = record;
      if (cluster !== undefined && itsCluster !== cluster) break;
      if (changes === 2) return record;
      record = await poll(heartbeatWait, read, (seen) => seen?.beat !== beat || seen.isStopped === true);
      if (record?.beat === beat) break;
    }
    return undefined;
  });
}

/** Throws `CommandFailure` if the host of a data directory is running elsewhere. */
export async function requireHostNotRunning(url: string, name: string, cluster: string): Promise<void> {
  const twin = await findRunningHost(url, name, cluster);
  if (twin !== undefined) throw usageFailure(twinProblem(twin), twinAdvice);
}

/**
 * Names and numbers a host with an empty data directory. In a deploy, the container that it replaces may still run under
 * the same name. So it becomes the first of NAME, NAME.2, NAME.3 and so on that is not running.
 */
export async function allocateHostIdentity(url: string, given: string): Promise<HostIdentity> {
  for (let suffix = 1; ; suffix++) {
    const name = suffix === 1 ? given : `${given}.${suffix}`;
    if ((await findRunningHost(url, name)) === undefined)
      return { name, number: await allocateHostNumber(url, name) };
  }
}

/**
 * Returns the number for the host with this name: the number that it had before, or else the next free one. A number is
 * never given to another name, because its host may return.
 */
export function allocateHostNumber(url: string, name: string): Promise<number> {
  return withEngine(url, async (engine) => {
    // Each repetition means that another host has just taken the number.
    for (;;) {
      const names = await engine.records(hostNumberKeyPrefix);
      let number = 1;
      while ((names.get(`${hostNumberKeyPrefix}${number}`) ?? name) !== name) number++;
      const key = `${hostNumberKeyPrefix}${number}`;
      if (names.has(key) || (await engine.addRecord(key, name))) return number;
    }
  });
}
