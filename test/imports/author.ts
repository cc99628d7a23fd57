/** Imports a file as its author would: previews it, and takes only those offers that are true of the file. */
import { type Caller, type Reply, withoutDigest } from "./callers.ts";
import type { Attempt } from "./drawn-file.ts";

export class Author {
  /** The remedies that the author has followed, each as `parameter=value`. */
  readonly answers: string[] = [];
  readonly #caller: Caller;
  readonly #attempt: Attempt;

  constructor(caller: Caller, attempt: Attempt) {
    this.#caller = caller;
    this.#attempt = attempt;
  }

  send(dryRun: boolean, ...further: readonly string[]): Promise<Reply> {
    return this.#caller(this.#attempt, [...this.answers, ...further], dryRun);
  }

  /** Repeats the dry run with true remedies, until it has no problem, or none that the author can answer. */
  async preview(): Promise<Reply> {
    const reply = await this.send(true);
    const open = this.#attempt.truths.filter((one) => !this.answers.map(withoutDigest).includes(one));
    const truth = open.map(reply.offers).find(Boolean);
    if (truth === undefined) return reply;
    // The author says all that they know about the columns in one round.
    const isColumn = (one: string): boolean => one.startsWith("column=");
    this.answers.push(...(isColumn(truth) ? open.filter(isColumn) : [truth]));
    return await this.preview();
  }

  /** Imports the file after its preview, even if that has problems: then nothing may change. */
  async importAfter({ previewId }: Reply): Promise<void> {
    await this.#attempt.meanwhile?.();
    await this.send(false, ...(previewId ? [`preview=${previewId}`] : []));
  }
}
