/**
 * Bootstraps the market: the leader appends one command after another until the market has all items of its definition. A
 * new leader continues where the commands of the previous leader ended.
 */

import type { Command } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { isBootstrapped, type Market } from "../../market/state/market.ts";

/**
 * The maximum number of bootstrap commands that are appended but not yet applied. Allowing several lets the leader read
 * the next command while the disks write.
 */
const unappliedCommandsMax = 4;

/**
 * Returns the next bootstrap command for a market that has `existingItems` items, or the command that creates the
 * market if that is undefined. Rejects with `OperatingFailure` if the command cannot be read.
 */
export type BootstrapCommands = (existingItems: number | undefined) => Promise<Command>;

export interface BootstrapperHost {
  readonly market: Market;
  readonly commands: BootstrapCommands;
  /** Whether this replica is still the leader in the term for which the bootstrapper was created. */
  leads(): boolean;
  /** Appends the command to the log. Throws `OperatingFailure` if the log cannot accept it now. */
  append(command: Command): void;
  /**
   * Reports why the next command cannot be read; the same reason is not reported twice in a row. The next call of
   * `proceed` tries again.
   */
  onProblem(reason: string): void;
  onFatal(error: unknown): void;
}

export class Bootstrapper {
  readonly #host: BootstrapperHost;
  /**
   * The number of items that the market will have once all appended commands are applied; `undefined` before the first
   * command.
   */
  #appendedItemCount: number | undefined;
  #totalItemCount = 0;
  /**
   * One element per appended command that may not be applied yet: the number of items that the market has before that
   * command.
   */
  #inFlight: number[] = [];
  #proceeding = false;
  /** The last reported reason why a command could not be read. */
  #lastProblem: string | undefined;

  constructor(host: BootstrapperHost) {
    this.#host = host;
    const { definition, items } = host.market;
    if (definition === undefined) return;
    this.#appendedItemCount = items.length;
    this.#totalItemCount = definition.itemCount ?? 0;
  }

  /**
   * Appends further bootstrap commands, up to `unappliedCommandsMax` unapplied ones. Call it when the term begins, after each
   * applied entry, and periodically.
   */
  proceed(): void {
    if (this.#proceeding || isBootstrapped(this.#host.market)) return;
    this.#proceeding = true;
    this.#appendCommands().then(
      () => {
        this.#proceeding = false;
      },
      (error) => this.#host.onFatal(error),
    );
  }

  get #mayAppend(): boolean {
    const { market } = this.#host;
    if (this.#appendedItemCount !== undefined && this.#appendedItemCount >= this.#totalItemCount)
      return false;
    const existingItems = market.definition === undefined ? -1 : market.items.length;
    this.#inFlight = this.#inFlight.filter((before) => before >= existingItems);
    return this.#inFlight.length < unappliedCommandsMax;
  }

  async #appendCommands(): Promise<void> {
    const { leads, append } = this.#host;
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
    const { commands, onProblem } = this.#host;
    try {
      return await commands(this.#appendedItemCount);
    } catch (error) {
      if (!(error instanceof OperatingFailure)) throw error;
      if (error.message !== this.#lastProblem) onProblem(error.message);
      this.#lastProblem = error.message;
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
