/**
 * Tracks the unanswered commands that this front-end has submitted for traced HTTP requests, to add their steps to the
 * traces (protocol/request-events.ts).
 */
import type { SubmissionCallback } from "../../../api/http/services/replica-client.ts";
import type { AttemptObserver, CommandObservers, WatchedRequest } from "../../../protocol/request-events.ts";
import type { PendingSubmission } from "./outbox.ts";

interface ObservedCommand extends CommandObservers {
  /** Set once the command has been sent. */
  correlationId?: number;
}

export class TracedSubmissions {
  readonly #commands = new Map<SubmissionCallback, ObservedCommand>();
  /** The last attempt of each command that has a span, keyed by its correlation id, which all its attempts share. */
  readonly #attempts = new Map<number, { readonly link: number; readonly span: AttemptObserver }>();
  /**
   * The traced requests whose items have not been announced yet. (An announcement tells the leader in advance that this
   * front-end will not serve those items from its cache.) Each trace gets a step when the announcement is sent.
   */
  #awaitingAnnouncement: WatchedRequest[] = [];

  get size(): number {
    return this.#commands.size;
  }

  /** Whether `watch --requests` follows any of the commands. */
  get hasWatchedCommands(): boolean {
    for (const { watched } of this.#commands.values()) if (watched !== undefined) return true;
    return false;
  }

  /**
   * Starts tracing a command that is submitted for a traced request. Returns a wrapper of the completion callback
   * `settled`, which also ends the tracing. The caller must submit the command with the wrapper instead of `settled`.
   */
  add(observers: CommandObservers, settled: SubmissionCallback, announces: boolean): SubmissionCallback {
    const { watched, span } = observers;
    const command: ObservedCommand = { watched, span };
    if (announces && watched !== undefined) this.#awaitingAnnouncement.push(watched);
    const traced: SubmissionCallback = (result, nowMs) => {
      this.#commands.delete(traced);
      if (command.correlationId !== undefined) this.#attempts.delete(command.correlationId);
      span?.endAttempt(result.outcome.kind === "reply" ? undefined : "no-answer");
      settled(result, nowMs);
    };
    this.#commands.set(traced, command);
    return traced;
  }

  /** Ends the attempt of one command on this link, or without `correlationId` those of all commands. */
  recordFailure(link: number, error: string, correlationId?: number): void {
    const attempts =
      correlationId === undefined ? this.#attempts.values() : [this.#attempts.get(correlationId)];
    for (const attempt of attempts) if (attempt?.link === link) attempt.span.endAttempt(error);
  }

  recordAnnouncement(isAnnounced: boolean): void {
    if (this.#awaitingAnnouncement.length === 0) return;
    if (isAnnounced)
      for (const watched of this.#awaitingAnnouncement) watched.step({ kind: "items-claimed" });
    this.#awaitingAnnouncement = [];
  }

  /**
   * Adds a "command sent" step to each command's trace, if it has one. Returns the messages that tell the leader which
   * commands to trace.
   */
  recordSending(
    submissions: readonly PendingSubmission<SubmissionCallback>[],
    link: number,
    to: string,
  ): readonly { correlationId: number; request: number }[] {
    return submissions.flatMap(({ correlationId, request, sent }) => {
      const command = this.#commands.get(request);
      if (command === undefined) return [];
      command.correlationId = correlationId;
      const { watched, span } = command;
      span?.beginAttempt(to);
      if (span !== undefined) this.#attempts.set(correlationId, { link, span });
      watched?.step({ kind: "command-sent", to, isRepeated: sent });
      return watched === undefined ? [] : { correlationId, request: watched.number };
    });
  }
}
