/**
 * Bootstraps the market: the leader appends one command after another until the market has all items of its definition. A
 * new leader continues where the commands of the previous leader ended.
 */

import type { Command } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { isBootstrapped, type Market } from "../../market/state/market.ts";

/** The limit on commands that are appended and not yet applied. With several, the next one is read while the disks write. */
const inFlightMax = 4;

/**
 * Returns the command that creates the market, or the one that follows when the market has `existingItems` items.
 * Rejects with `OperatingFailure` if the command cannot be read.
 */
export type BootstrapCommands = (existingItems: number | undefined) => Promise<Command>;

export interface BootstrapperHost {
  readonly market: Market;
  readonly commands: BootstrapCommands;
  /** Whether this replica still leads in the same term. */
  leads(): boolean;
  /** Appends the command to the log. Throws as the log's `append` does. */
  append(command: Command): void;
  /** Called once for each reason why the next command cannot be read. The next call of `proceed` tries again. */
  onProblem(reason: string): void;
  onFatal(error: unknown): void;
}

export class Bootstrapper {
  readonly #host: BootstrapperHost;
  /** Number of items after all appended commands; `undefined` before the first command. */
  #items: number | undefined;
  #itemCount = 0;
  /** For each command that may not be applied yet: the number of items before it. */
  #inFlight: number[] = [];
  #proceeding = false;
  /** The last reported reason why a command could not be read. */
  #lastProblem: string | undefined;

  constructor(host: BootstrapperHost) {
    this.#host = host;
    const { definition, items } = host.market;
    if (definition === undefined) return;
    this.#items = items.length;
    this.#itemCount = definition.itemCount ?? 0;
  }

  /** Appends as many commands as the limit allows. Call it when the term begins, after each applied entry, and periodically. */
  proceed(): void {
    if (this.#proceeding || isBootstrapped(this.#host.market)) return;
    this.#proceeding = true;
    this.#append().then(
      () => {
        this.#proceeding = false;
      },
      (error) => this.#host.onFatal(error),
    );
  }

  get #mayAppend(): boolean {
    const { market } = this.#host;
    if (this.#items !== undefined && this.#items >= this.#itemCount) return false;
    const existingItems = market.definition === undefined ? -1 : market.items.length;
    this.#inFlight = this.#inFlight.filter((before) => before >= existingItems);
    return this.#inFlight.length < inFlightMax;
  }

  async #append(): Promise<void> {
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
      this.#inFlight.push(this.#items ?? -1);
      this.#appended(command);
    }
  }

  async #nextCommand(): Promise<Command | undefined> {
    const { commands, onProblem } = this.#host;
    try {
      return await commands(this.#items);
    } catch (error) {
      if (!(error instanceof OperatingFailure)) throw error;
      if (error.message !== this.#lastProblem) onProblem(error.message);
      this.#lastProblem = error.message;
      return undefined;
    }
  }

  #appended(command: Command): void {
    if (command.kind === "found") {
      this.#items = command.definition.items.length;
      this.#itemCount = command.definition.itemCount ?? 0;
    } else if (command.kind === "found-items") this.#items = command.after + command.items.length;
  }
}
