/** What an operator is told when the market's log is lost, or cannot be applied: the commands that lead to a running market. */

import { dirname, join } from "node:path";
import { shellWord } from "../../lib/shell-word.ts";
import type { Market } from "../../market/state/market.ts";
import { orderCount } from "../../market/state/order-numbers.ts";
import type { OrderConfig } from "../../protocol/process.ts";

/** Tells the operator how to rescue a market whose log is lost. `found` says what is wrong with the log. */
export function rescueAdvice(found: string, config: OrderConfig, market: Market): string {
  const refusal = `${found} The market does not continue from this log, because it would sell the same units again.`;
  return `${refusal}\n${restoreSteps(config, market)}`;
}

/** Tells the operator what to do about an entry that throws. `highestPosition` is the highest that any replica has reached. */
export function crashAdvice(
  error: string,
  config: OrderConfig,
  market: Market,
  highestPosition: number,
): string {
  const { name, directory } = config;
  const found = `It crashed repeatedly, because ${error}\nIts log in ${join(dirname(directory), "logs")} has the stack.`;
  const repair = `install the version that applied it and run \`bazaar start ${name}\`, or rebuild its database with \`bazaar repair ${name}\`.`;
  if (highestPosition > market.position)
    return `${found}\nThe market has applied that entry before, so a restore from ${name} could lose orders. Instead, ${repair}`;
  return [
    found,
    `If other replicas have got beyond position ${market.position}, do not restore: ${repair}`,
    "Otherwise this is a bug in Bazaar, and there are two ways back. Both keep every acknowledged order.",
    "1. Install a fixed version, and restart the market. It continues with that entry.",
    "2. Restore the state before that entry, and never start the old data directory again. The same command would crash the restored market too, so stop its sender first.",
    restoreSteps(config, market),
  ].join("\n");
}

/** The steps of a restore, as text. They omit the engine's address, which may contain a password. */
function restoreSteps({ name, directory, engine }: OrderConfig, market: Market): string {
  const [position, orders] = [market.position, orderCount(market)];
  const data = shellWord(dirname(directory));
  // A service may write only there, and in a container nothing else lasts.
  const restored = shellWord(join(dirname(directory), "restored"));
  const file = shellWord(join(dirname(directory), "rescue.backup"));
  const log = engine === undefined ? "" : ' --log "$NEW_LOG"';
  const onEngine = [
    "Run the first command on every host. NEW_LOG is the engine's address with a new name, as in etcd://HOSTS/second or",
    "postgres://HOSTS/DATABASE?name=second. Give `restore` the --host-name, if you chose one.",
    "The other hosts then use --join with that address, and an empty data directory. See docs/several-machines.md.",
  ];
  if (position === 0) return `${name} has no data. Restore the market from another replica.`;
  return [
    `${name} has ${orders} ${orders === 1 ? "order" : "orders"}, up to position ${position}. Restore the market from the failed replica with the highest position. If that is this one:`,
    `    bazaar down --data ${data}`,
    `    bazaar backup ${file} --from ${name} --data ${data}`,
    `    bazaar restore ${file} --data ${restored}${log}`,
    `    bazaar up --data ${restored}${log}`,
    "Run them as the market's user, and give `up` its other flags and BAZAAR_TOKEN as before.",
    ...(engine === undefined ? [] : onEngine),
  ].join("\n");
}
