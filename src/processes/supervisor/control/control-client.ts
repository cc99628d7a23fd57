/** The client side of the control socket, for subcommands. */
import { once } from "node:events";
import { existsSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join, resolve as resolvePath } from "node:path";
import { CommandFailure, commandFailure, exitCodes } from "../../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import { LineReader } from "../../../lib/line-reader.ts";
import type { ClusterStatus } from "../../../protocol/process.ts";
import type { WatchLevel } from "../../../protocol/request-events.ts";
import { readSupervisorFile, type SupervisorFile } from "../data-directory/supervisor-file.ts";
import { type ControlReply, type ControlRequest, controlLimits, digestTimeoutMs } from "./control.ts";

/** No supervisor runs for this data directory. */
export class NotRunning extends Error {
  override readonly name = "NotRunning";
}

async function connectToSupervisor(directory: string): Promise<Socket> {
  const file = readSupervisorFile(directory);
  if (file === undefined) {
    throw new NotRunning(
      existsSync(join(directory, "cluster.json"))
        ? `No market is running in ${directory}.`
        : `There is no Bazaar data directory at ${directory}.`,
    );
  }
  const socket = connect(file.socket);
  await once(socket, "connect").catch((cause: unknown) => {
    const causes = "it has crashed or was killed, or the directory was copied while it ran";
    throw new NotRunning(`No market is running in ${directory} (${causes}).`, { cause });
  });
  return socket;
}

/**
 * Sends one request, and calls `receive` with every reply. It ends when `receive` returns "done", `stop` is aborted, or
 * the supervisor closes the connection. Rejects if the connection fails.
 */
async function sendAndReceive(
  socket: Socket,
  request: ControlRequest,
  receive: (reply: ControlReply) => "more" | "done",
  stop?: AbortSignal,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const reader = new LineReader(controlLimits.replyBytes, (line) => {
    if (receive(JSON.parse(line) as ControlReply) === "done") socket.destroy();
  });
  socket.on("data", (chunk: Buffer) => {
    if (!reader.push(chunk))
      socket.destroy(new Error("The supervisor's reply exceeds the size limit of the control socket."));
  });
  socket.on("error", reject);
  socket.on("close", () => resolve());
  socket.write(`${JSON.stringify(request)}\n`);
  if (stop?.aborted) socket.destroy();
  stop?.addEventListener("abort", () => socket.destroy(), { once: true });
  await promise;
}

/**
 * Sends one request and returns its reply, or `undefined` if the connection ends or the signal `limit` is aborted
 * first.
 */
export async function askOverSocket(
  socket: Socket,
  request: ControlRequest,
  limit: AbortSignal,
): Promise<ControlReply | undefined> {
  let answer: ControlReply | undefined;
  const receive = (reply: ControlReply): "done" => {
    answer = reply;
    return "done";
  };
  await sendAndReceive(socket, request, receive, limit);
  return answer;
}

/** Returns the client's timeout for a request, which is always longer than the supervisor's own timeout. */
function replyTimeoutMs({ verb }: ControlRequest): number {
  if (verb === "digests") return digestTimeoutMs + 30_000;
  return verb === "member-add" || verb === "member-remove" ? 90_000 : 30_000;
}

/** Send one request, and return its reply. Rejects with `CommandFailure` if none comes in time. */
export async function askSupervisor(
  directory: string,
  request: ControlRequest,
  withinMs = replyTimeoutMs(request),
): Promise<ControlReply> {
  const limit = AbortSignal.timeout(withinMs);
  const answer = await askOverSocket(await connectToSupervisor(directory), request, limit);
  if (answer === undefined && limit.aborted) {
    throw new CommandFailure(
      exitCodes.unreachable,
      `The supervisor of ${directory} has not answered within ${withinMs / 1_000} s. It may still carry out the request.`,
      [`Check whether process ${readSupervisorFile(directory)?.pid} is suspended, or waits for a disk.`],
    );
  }
  if (answer === undefined) throw new NotRunning(`The supervisor of ${directory} stopped before it replied.`);
  return answer;
}

/** Sends a request to the supervisor of a subcommand's `--data` directory. A `refused` reply is thrown as `CommandFailure`. */
export async function askSupervisorOrThrow(data: string, request: ControlRequest): Promise<ControlReply> {
  const reply = await askSupervisor(resolvePath(data), request);
  if (reply.kind === "refused") throw commandFailure(reply.message);
  return reply;
}

/** A supervisor does not name its version. It records all settings that it knows, and those of 2.0 are the oldest without `import-similar` and with `card-refunds`. */
function isTooOld({ settings }: SupervisorFile): boolean {
  const knows = (setting: string): boolean => settings.some(({ name }) => name === setting);
  return knows("import-similar") || !knows("card-refunds");
}

/** Throws `CommandFailure` if the supervisor is older than 2.0. `down` does not ask for the status, so it stops any version. */
export async function askStatus(data: string): Promise<ClusterStatus> {
  const file = readSupervisorFile(resolvePath(data));
  const reply = await askSupervisorOrThrow(data, { verb: "status" });
  if (reply.kind !== "status") throw commandFailure("The supervisor did not return a status.");
  if (file === undefined || !isTooOld(file)) return reply.cluster;
  throw commandFailure(
    `The market in ${resolvePath(data)} was started by a version before 2.0, which cannot work together with this one.`,
    `Stop the market with ${quoteCommand("down")}, and start it with this version (docs/operate/upgrade.md).`,
  );
}

interface WatchOptions {
  readonly stop?: AbortSignal;
  readonly level?: WatchLevel;
  /** Called when the supervisor begins to send events. */
  readonly onStarted?: () => void;
}

/**
 * Passes a supervisor's events to `receive` until the supervisor exits or `stop` is aborted. `from` is the supervisor's
 * data directory, or an open connection to it.
 */
export async function watchSupervisor(
  from: string | Socket,
  receive: (reply: Extract<ControlReply, { kind: "event" | "dropped" }>) => void,
  { stop, level, onStarted }: WatchOptions = {},
): Promise<void> {
  const request = { verb: "watch", requests: level === "requests" } as const;
  const take = (reply: ControlReply): "more" => {
    if (reply.kind === "event" || reply.kind === "dropped") receive(reply);
    else if (reply.kind === "done") onStarted?.();
    return "more";
  };
  await sendAndReceive(
    typeof from === "string" ? await connectToSupervisor(from) : from,
    request,
    take,
    stop,
  );
}
