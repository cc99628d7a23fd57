/**
 * Creates a new market through the log. The leader appends one command after another until the market has all the
 * initial items of its definition. If the leader changes meanwhile, the new one continues where the previous one
 * stopped.
 */

import type { Command } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { isBootstrapped, type Market } from "../../market/state/market.ts";

/**
 * The maximum number of bootstrap commands that are appended but not yet applied. With several in flight, the leader
 * can read the next one from its file while earlier ones are written to disk.
 */
const unappliedCommandsMax = 4;

/**
 * Returns the next bootstrap command, which creates the market or adds initial items. `existingItems` is the market's
 * number of items so far, or `undefined` if the market does not exist yet. Rejects with `OperatingFailure` if the
 * command cannot be read.
 */
export type BootstrapCommandSource = (existingItems: number | undefined) => Promise<Command>;

export interface BootstrapperOwner {
  readonly market: Market;
  readonly commands: BootstrapCommandSource;
  /** Whether this replica is still the leader in the term for which the bootstrapper was created. */
  leads(): boolean;
  /** Appends the command to the log. Throws `OperatingFailure` if the log cannot accept it now. */
  append(command: Command): void;
  /**
   * Called if the next bootstrap command cannot be read. The same reason is not reported twice in a row. The next call
   * to `proceed` tries again.
   */
  onProblem(reason: string): void;
  onFatal(error: unknown): void;
}

export class Bootstrapper {
  readonly #owner: BootstrapperOwner;
  /**
   * The number of items that the market will have once all commands appended so far are applied. It is `undefined`
   * until the first command is appended.
   */
  #appendedItemCount: number | undefined;
  #totalItemCount = 0;
  /** One element for each appended command that may not be applied yet: the market's item count before that command. */
  #inFlight: number[] = [];
  #isAppendingCommands = false;
  /**
   * The last error that was reported for a failure to read the initial items. It is kept so that the same error is not
   * reported twice in a row.
   */
  #lastReportedReadError: string | undefined;

  constructor(host: BootstrapperOwner) {
    this.#owner = host;
    const { definition, items } = host.market;
    if (definition === undefined) return;
    this.#appendedItemCount = items.length;
    this.#totalItemCount = definition.itemCount ?? 0;
  }

  /**
   * Appends further commands with initial items, until `unappliedCommandsMax` of them are waiting to be applied. Call
   * it when the term begins, after each applied entry, and periodically.
   */
  proceed(): void {
    if (this.#isAppendingCommands || isBootstrapped(this.#owner.market)) return;
    this.#isAppendingCommands = true;
    this.#appendCommands().then(
      () => {
        this.#isAppendingCommands = false;
      },
      (error) => this.#owner.onFatal(error),
    );
  }

  get #mayAppend(): boolean {
    const { market } = this.#owner;
    if (this.#appendedItemCount !== undefined && this.#appendedItemCount >= this.#totalItemCount)
      return false;
    const existingItems = market.definition === undefined ? -1 : market.items.length;
    this.#inFlight = this.#inFlight.filter((before) => before >= existingItems);
    return this.#inFlight.length < unappliedCommandsMax;
  }

  async #appendCommands(): Promise<void> {
    const { leads, append } = this.#owner;
    while (leads() && this.#mayAppend) {
      const command = await this.#nextCommand();
      if (command === undefined || !leads()) return;
      try {
        append(command);
      } catch (error) {
        if (error instanceof OperatingFailure) return;
        throw error;
      }
      this.#inFlight.push(this.#appendedItemCount ?? -1);
      this.#recordAppended(command);
    }
  }

  async #nextCommand(): Promise<Command | undefined> {
    const { commands, onProblem } = this.#owner;
    try {
      return await commands(this.#appendedItemCount);
    } catch (error) {
      if (!(error instanceof OperatingFailure)) throw error;
      if (error.message !== this.#lastReportedReadError) onProblem(error.message);
      this.#lastReportedReadError = error.message;
      return undefined;
    }
  }

  #recordAppended(command: Command): void {
    if (command.kind === "found") {
      this.#appendedItemCount = command.definition.items.length;
      this.#totalItemCount = command.definition.itemCount ?? 0;
    } else if (command.kind === "found-items") this.#appendedItemCount = command.after + command.items.length;
  }
}
