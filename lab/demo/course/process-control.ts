/** What several scenes do with the processes of a published protocol. */
import { eventsOfKind } from "../../../src/cli/output/request-traces.ts";
import type { TimelineEvent } from "../../../src/protocol/timeline.ts";
import type { SceneContext } from "../scene.ts";
import { frontEnd, hasLines } from "./log-lines.ts";

/** The replica that the front-end has chosen. A replica's own opinion may be out of date. */
export async function chosenLeader({ market }: SceneContext): Promise<string> {
  const { leader } = await market.process(frontEnd);
  if (leader === undefined) throw new Error("The demo expected a leader, but the front-end has none.");
  return `order-${leader}`;
}

/** The names of the order replicas but `excluded`, the highest id first. */
export async function otherReplicas({ market }: SceneContext, excluded?: string): Promise<readonly string[]> {
  const rows = (await market.processes("order")).toSorted((a, b) => b.id - a.id);
  return rows.map(({ name }) => name).filter((name) => name !== excluded);
}

/** Waits until the events from index `start` on have lines with these beginnings, in this order. */
export async function waitForLines(
  { traced }: SceneContext,
  start: number,
  ...beginnings: readonly string[]
): Promise<void> {
  await traced.waitFor(
    `the log to show "${beginnings.join('", then "')}"`,
    () => hasLines(traced.events.slice(start), ...beginnings) || undefined,
  );
}

/** Starts a process that is down. Resolves to its events up to the moment at which it is ready or has failed. */
export async function restart(
  { market, traced }: SceneContext,
  name: string,
): Promise<readonly TimelineEvent[]> {
  const start = traced.events.length;
  // The supervisor also reports a failed start as an event, which the scene judges.
  await market.start(name).catch(() => undefined);
  return await traced.waitFor(`${name} to start or to fail`, () => {
    const own = traced.events.slice(start).filter(({ process }) => process === name);
    return eventsOfKind(own, "process-ready", "process-failed").length > 0 ? own : undefined;
  });
}
