/** Injects the faults that the console's page requests: the same faults as the command line offers, and the loss of a disk. */

import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { FaultRequest } from "../../src/health/faults.ts";
import { faultObstacle, resolveProcessNames } from "../../src/health/majority.ts";
import { present } from "../../src/lib/assert.ts";
import { type ControlRequest, parseRequest } from "../../src/processes/supervisor/control/control.ts";
import { askStatus, askSupervisorOrThrow } from "../../src/processes/supervisor/control/control-client.ts";
import { eventually } from "../harness/wait.ts";

/**
 * The supervisor requests that the console's web page may send. None of them stops the market or changes its
 * membership.
 */
const allowedRequests: ReadonlySet<ControlRequest["verb"]> = new Set([
  "kill",
  "start",
  "pause",
  "resume",
  "cut",
  "slow",
  "heal",
]);

const askProcess = async (directory: string, name: string) =>
  (await askStatus(directory)).processes.find((each) => each.name === name);

/**
 * Simulates the loss of a disk: kills the order replica named `given`, deletes its directory, and starts it again, so
 * that it recovers from the other replicas. `meanwhile` runs while the replica is down.
 */
export async function loseDisk(
  directory: string,
  given: string,
  meanwhile: () => Promise<unknown> = async () => undefined,
): Promise<string> {
  const cluster = await askStatus(directory);
  const obstacle = faultObstacle(cluster, { verb: "lose-disk", name: given });
  if (obstacle !== undefined) throw new Error(obstacle);
  const name = present(resolveProcessNames(given, cluster)[0], "a replica");
  await askSupervisorOrThrow(directory, { verb: "kill", name, stayDown: true });
  await eventually(`${name} to be down`, async () => {
    const now = await askProcess(directory, name);
    return now?.life === "down" && now.pid === null;
  });
  await rm(join(directory, name), { recursive: true });
  await meanwhile();
  await askSupervisorOrThrow(directory, { verb: "start", name });
  return `${name} has lost its disk, and starts with an empty one.`;
}

/** The supervisor may have restarted a killed process meanwhile, and then refuses to start it. */
async function startIfDown(directory: string, name: string): Promise<void> {
  await askSupervisorOrThrow(directory, { verb: "start", name }).catch(async (error: unknown) => {
    if (!(await askProcess(directory, name))?.pid) throw error;
  });
}

async function healAllFaults(directory: string): Promise<string> {
  await askSupervisorOrThrow(directory, { verb: "heal" });
  const { processes } = await askStatus(directory);
  for (const { name, life } of processes) {
    if (life === "paused") await askSupervisorOrThrow(directory, { verb: "resume", name });
    if (life === "down" || life === "failed") await startIfDown(directory, name);
  }
  return "Everything is healed.";
}

/**
 * Injects the fault that the console's web page has requested; `given` is the unvalidated request body. Returns a
 * description of what was done.
 */
export async function injectFault(directory: string, given: unknown): Promise<string> {
  const fault = given as FaultRequest | undefined;
  if (fault?.verb === "heal-all") return await healAllFaults(directory);
  if (fault?.verb === "lose-disk" && typeof fault.name === "string")
    return await loseDisk(directory, fault.name);
  const request = parseRequest(JSON.stringify(given ?? null));
  if (request === undefined || !allowedRequests.has(request.verb))
    throw new Error(
      "The console cannot inject this fault: its kind is not supported, or its fields are invalid.",
    );
  const reply = await askSupervisorOrThrow(directory, request);
  return reply.kind === "done" ? reply.message : "";
}
