/**
 * The logs of the published protocols. Each process logs its own part of each request. `bazaar watch --requests` joins
 * the parts by the request's trace id, which travels with the messages, and which no decision of a protocol reads.
 *
 * A line names only items that exist, because a client's own text must not reach a terminal.
 */
import type { ProcessEvent } from "../../src/protocol/process.ts";
import { FailedAnswer, type Link, NoAnswer, type Reply, type Request, unlessNoAnswer } from "./messages.ts";

export type Emit = (event: ProcessEvent) => void;

/** One process's part of a client's request. Without an id, it stands for background work, such as a heartbeat. */
export class Trace {
  readonly #emit: Emit;
  readonly id: string | undefined;

  constructor(emit: Emit, id?: string) {
    this.#emit = emit;
    this.id = id;
  }

  log(text: string): void {
    this.#emit({ kind: "course-step", text, ...(this.id !== undefined && { request: this.id }) });
  }

  /** Sends a request as a part of this trace. Rejects with `NoAnswer` if no reply arrives in time. */
  async ask(link: Link, request: Request, withinMs?: number): Promise<Reply> {
    try {
      return await link.ask({ ...request, ...(this.id !== undefined && { trace: this.id }) }, withinMs);
    } catch (error) {
      if (error instanceof NoAnswer)
        this.log(`gets ${error instanceof FailedAnswer ? "an error" : "no answer"} from ${link.name}`);
      throw error;
    }
  }

  /** Like `ask`, but resolves to `undefined` if there is no answer. */
  tryToAsk(link: Link, request: Request, withinMs?: number): Promise<Reply | undefined> {
    return unlessNoAnswer(this.ask(link, request, withinMs));
  }
}
