/**
 * Gives the lowest priority to the polls of waiting buyers, and to the TLS handshakes of unknown clients. These are
 * served in a short slice at the end of a turn of the event loop, so the turns stay short however many wait.
 *
 * Node takes one connection from the kernel's accept queue in each turn, and that queue has no priorities. Slices are therefore
 * put off while connections arrive: the crowd then waits here, where a checkout can overtake it.
 */
import type { ClientConnections } from "./client-connections.ts";
import type { RequestHead } from "./request-head.ts";

/** A time slice for polls lasts half as long as the other work since the last slice, within these bounds. So polls cannot starve. */
const sliceMs = { min: 1, minWhileAccepting: 0.25, max: 10 } as const;
/** New connections postpone a time slice for at most this many turns of the event loop. */
const postponedTurnsMax = 32;
/** While this share of all possible connections waits here, further ones are left to wait in the kernel. */
const waitingShare = 1 / 4;

/** Whether the request goes to a sale's queue. CORS preflights count too. */
export const isPoll = ({ url }: RequestHead): boolean => url.endsWith("/queue") && url.includes("/sales/");

type Task = () => void;

class TaskQueue {
  /** The oldest task is the last of `#older`, or else the first of `#newer`. */
  #older: Task[] = [];
  #newer: Task[] = [];

  get size(): number {
    return this.#older.length + this.#newer.length;
  }

  add(task: Task): void {
    this.#newer.push(task);
  }

  runOldest(): void {
    if (this.#older.length === 0) [this.#older, this.#newer] = [this.#newer.reverse(), this.#older];
    this.#older.pop()?.();
  }
}

export class PollQueue {
  readonly #now: () => number;
  readonly #connections: ClientConnections;
  readonly #waitingMax: number;
  /** A connection has at most one poll here, which bounds their number. */
  readonly #polls = new TaskQueue();
  readonly #handshakes = new TaskQueue();
  /** The replies of the running slice. Undefined between slices. */
  #writes: Task[] | undefined;
  /** When the next slice was scheduled. Undefined while the queue is empty. */
  #scheduledMs: number | undefined;
  /** Whether a connection has arrived in this turn. */
  #hasAccepted = false;
  #postponedTurns = 0;

  constructor(now: () => number, connections: ClientConnections) {
    this.#now = now;
    this.#connections = connections;
    this.#waitingMax = waitingShare * connections.max;
  }

  noteAccepted(): void {
    this.#hasAccepted = true;
  }

  add(answer: Task): void {
    this.#polls.add(answer);
    // Queued connections cannot be evicted, and live streams may occupy most of the other connections.
    if (this.#connections.areMostBusy) this.#polls.runOldest();
    this.#schedule();
  }

  /** Queues a TLS handshake. Each time slice starts only one, because a handshake costs about as much as all polls in a slice. */
  addHandshake(begin: Task): void {
    this.#handshakes.add(begin);
    if (this.#handshakes.size > this.#waitingMax || this.#connections.areMostBusy)
      this.#handshakes.runOldest();
    this.#schedule();
  }

  /** Calls `write` after the running slice, or at once. Polls and system calls are both faster if they do not alternate. */
  reply(write: Task): void {
    if (this.#writes === undefined) write();
    else this.#writes.push(write);
  }

  get #waiting(): number {
    return this.#polls.size + this.#handshakes.size;
  }

  #schedule(): void {
    if (this.#scheduledMs !== undefined) return;
    this.#scheduledMs = this.#now();
    this.#connections.backlogSinceMs ??= this.#scheduledMs;
    setImmediate(this.#endTurn);
  }

  readonly #endTurn = (): void => {
    const hasAccepted = this.#hasAccepted;
    this.#hasAccepted = false;
    if (hasAccepted && this.#postponedTurns++ < postponedTurnsMax && this.#waiting < this.#waitingMax) {
      setImmediate(this.#endTurn);
      return;
    }
    const nowMs = this.#now();
    const waitedMs = nowMs - (this.#scheduledMs ?? nowMs);
    const minMs = this.#postponedTurns === 0 ? sliceMs.min : sliceMs.minWhileAccepting;
    this.#runSlice(nowMs + Math.min(sliceMs.max, Math.max(minMs, waitedMs / 2)));
    this.#postponedTurns = 0;
    this.#scheduledMs = undefined;
    if (hasAccepted || this.#waiting > 0) this.#schedule();
    else this.#connections.backlogSinceMs = undefined;
  };

  #runSlice(untilMs: number): void {
    const writes: Task[] = [];
    this.#writes = writes;
    do this.#polls.runOldest();
    while (this.#polls.size > 0 && this.#now() < untilMs);
    this.#writes = undefined;
    for (const write of writes) write();
    this.#handshakes.runOldest();
  }
}
