/** The leader's part of `watch --requests`: reports what happens to the commands that front-ends have marked as traced. */
import { type Command, type Reply, schema } from "../../app/schema.ts";
import type { ItemId, LogIndex, Position, ReplicaId } from "../../lib/units.ts";
import { type Market, resolveItem } from "../../market/state/market.ts";
import type { ProcessHost } from "../../protocol/process.ts";
import { takeExcerpt } from "../../protocol/request-events.ts";
import type { ReplicatedLog } from "../../replication/log/port.ts";
import type { AppliedEntry } from "./applier.ts";

/**
 * How long the leader keeps tracing a command that has not been applied. After the command is applied,
 * `lateAcknowledgementMs` is the limit instead.
 */
const traceDurationMs = 10_000;
/** How long to keep tracing an applied command, because slower followers may acknowledge its entry later. */
const lateAcknowledgementMs = 500;

interface TracedCommand {
  readonly request: string;
  readonly storedBy: Set<ReplicaId>;
  entry?: LogIndex;
  untilMs: number;
}

export interface EntryTracerOwner {
  readonly process: Pick<ProcessHost, "emit" | "tracesRequests">;
  readonly log: Pick<ReplicatedLog, "leadership" | "onStored">;
  readonly market: Market;
  /** Returns the time of a monotonic clock, in milliseconds. */
  now(): number;
}

/**
 * Summarises a command for a trace. The command's own description is not used, because it may contain a hold id or
 * client-supplied text.
 */
function summarizeCommand(command: Command, market: Market) {
  const items = schema.kindOf(command).announcedItems?.(command) ?? [];
  const quantities: readonly { readonly quantity: number }[] = ("lines" in command && command.lines) || [];
  const lines = items.map((item, i) => ({ item, quantity: quantities[i]?.quantity ?? 0 }));
  return {
    action: command.kind === "place" ? command.side : command.kind,
    lines: takeExcerpt(lines, ({ item, quantity }) => ({ name: resolveItem(market, item)?.name, quantity })),
  };
}

function summarizeReply(reply: Reply) {
  return {
    outcome: reply.kind,
    reason: reply.kind === "refused" ? reply.refusal.reason : undefined,
    order: "order" in reply ? reply.order.number : undefined,
  };
}

const isRestock = (change: { kind: string }): change is { kind: string; item: ItemId; units: number } =>
  change.kind === "item-restocked";

export class EntryTracer {
  readonly #owner: EntryTracerOwner;
  /** The commands being traced. This map stays small, because front-ends trace only a sample of their requests. */
  readonly #tracedCommands = new Map<Command, TracedCommand>();

  constructor(host: EntryTracerOwner) {
    this.#owner = host;
    host.log.onStored?.((replica, through) => this.#reportStored(replica, through));
  }

  follow(command: Command, request: string): void {
    this.#forgetExpired();
    this.#tracedCommands.set(command, {
      request,
      storedBy: new Set(),
      untilMs: this.#owner.now() + traceDurationMs,
    });
  }

  /** Stops tracing at the end of the term, because the next leader may put other commands at the same indexes. */
  termEnded(): void {
    this.#tracedCommands.clear();
  }

  /** Records that an entry was appended. `position` is that of its last command. */
  appended(entry: LogIndex, position: Position, commands: readonly Command[]): void {
    if (this.#tracedCommands.size === 0) return;
    const { process, market } = this.#owner;
    for (const [command, traced] of this.#tracedCommands) {
      if (traced.entry !== undefined || !commands.includes(command)) continue;
      traced.entry = entry;
      const step = { request: traced.request, entry, position, commands: commands.length };
      process.emit({ kind: "entry-appended", ...step, ...summarizeCommand(command, market) });
    }
  }

  #reportStored(replica: ReplicaId, through: LogIndex): void {
    if (this.#tracedCommands.size === 0) return;
    const { process, log } = this.#owner;
    for (const { request, entry, storedBy } of this.#tracedCommands.values()) {
      if (entry === undefined || entry > through || storedBy.has(replica)) continue;
      storedBy.add(replica);
      const follower = replica === log.leadership.leader ? undefined : `order-${replica}`;
      process.emit({ kind: "entry-stored", request, entry, follower });
    }
  }

  /**
   * Reports the outcomes of the traced commands in an applied entry. Call this only for entries that this replica
   * proposed.
   */
  applied({ index: entry, commands, replies }: AppliedEntry): void {
    const { process, now } = this.#owner;
    if (this.#tracedCommands.size === 0) return;
    for (const [command, traced] of this.#tracedCommands) {
      const reply = traced.entry === entry ? replies[commands.indexOf(command)] : undefined;
      if (reply === undefined) continue;
      traced.untilMs = now() + lateAcknowledgementMs;
      process.emit({ kind: "entry-applied", request: traced.request, entry, ...summarizeReply(reply) });
    }
    this.#forgetExpired();
  }

  /** Call this for each entry of a term in which this replica led, even if it has been deposed since. */
  reportRestocks({ journal }: AppliedEntry): void {
    const { process, market } = this.#owner;
    if (process.tracesRequests !== true) return;
    const restocks = journal.flatMap(({ entries }) => entries.filter(isRestock));
    if (restocks.length === 0) return;
    const items = takeExcerpt(restocks, ({ item: id, units }) => {
      return { name: resolveItem(market, { kind: "id", id })?.name ?? "", quantity: units };
    });
    process.emit({ kind: "items-restocked", items });
  }

  #forgetExpired(): void {
    const nowMs = this.#owner.now();
    for (const [command, { untilMs }] of this.#tracedCommands)
      if (untilMs < nowMs) this.#tracedCommands.delete(command);
  }
}
