/** Recovery instructions for the operator when a replica cannot continue. */

import { dirname, join } from "node:path";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import type { Market } from "../../market/state/market.ts";
import { orderCount } from "../../market/state/order-numbers.ts";
import type { OrderConfig } from "../../protocol/process.ts";
import { countWithNoun } from "../../protocol/process-events.ts";
import {
  type Deployment,
  lostDatabaseRecoverySteps,
  lostLogRecoverySteps,
  lostLogRefusal,
  recoverAdvice,
  recoverOrElse,
} from "../../protocol/recovery-advice.ts";

export const describeDeployment = ({ directory, archive, isStandalone }: OrderConfig): Deployment => ({
  data: dirname(directory),
  archive: archive?.location,
  isStandalone,
});

/**
 * Whether this replica holds the only copy of the market's data. Never true with etcd or PostgreSQL (`engine`), because
 * there may then be hosts that this one does not know.
 */
export const isOnlyCopy = ({ engine, orders }: Pick<OrderConfig, "engine" | "orders">): boolean =>
  engine === undefined && orders.length === 1;

/**
 * Returns the advice for a standalone market that finds its database damaged while it runs. The process must exit at
 * once, so the advice is written without checking the log.
 */
export function damagedDatabaseAdvice({ message }: Error, config: OrderConfig): string {
  return [
    `${message}.`,
    "The next start rebuilds the database by itself if the log was never compacted, or with --auto-restore. Otherwise:",
    ...lostDatabaseRecoverySteps({ ...describeDeployment(config), readableReplica: config.name }),
  ].join("\n");
}

const describeData = ({ name }: OrderConfig, market: Market): string =>
  market.position === 0
    ? `${name} has no data.`
    : `${name} has ${countWithNoun(orderCount(market), "order")}, up to position ${market.position}.`;

/** Tells the operator how to rescue a market whose log is lost. `problem` says what is wrong with the log. */
export function lostLogAdvice(problem: string, config: OrderConfig, market: Market): string {
  const steps =
    config.engine === undefined
      ? recoverOrElse({ isRunning: !config.isStandalone }, [restoreSteps(config, market)]).join("\n")
      : `${describeData(config, market)} Stop every host, and go to the one with the highest position. ${recoverAdvice}`;
  return `${problem} ${lostLogRefusal}\n${steps}`;
}

/**
 * Tells the operator what to do when applying a log entry keeps crashing the replica. `highestPosition` is the highest
 * position that any replica has reached.
 */
export function crashAdvice(
  error: string,
  config: OrderConfig,
  market: Market,
  highestPosition: number,
): string {
  const { name, directory } = config;
  const problem = `It crashed repeatedly, because ${error}\nIts log in ${join(dirname(directory), "logs")} has the stack trace.`;
  const repair =
    config.orders.length === 1
      ? "install the version that applied it, and restart the market."
      : `install the version that applied it and run ${quoteCommand("start", name)}, or rebuild its database with ${quoteCommand("repair", name)}.`;
  if (highestPosition > market.position)
    return `${problem}\nThe market has applied that entry before, so a restore from ${name} could lose orders. Instead, ${repair}`;
  return [
    problem,
    `${config.isStandalone ? "This" : `If other replicas are already beyond position ${market.position}, do not restore: ${repair}\nOtherwise this`} is a bug in Bazaar, and there are two ways to recover. Both keep every acknowledged order.`,
    "1. Install a fixed version, and restart the market. It continues with that entry.",
    "2. Restore the state before that entry, and never start the old data directory again. The same command would crash the restored market too, so stop its sender first.",
    restoreSteps(config, market),
  ].join("\n");
}

/** Returns the instructions for restoring the market from this replica, an archive or a backup. */
function restoreSteps(config: OrderConfig, market: Market): string {
  const { name, engine, cluster, archive, isStandalone } = config;
  const { position } = market;
  const deployment = {
    ...describeDeployment(config),
    isOnEngine: engine !== undefined,
    isRunning: !isStandalone,
  };
  const onEngine = [
    "Run the first command on every host. NEW_LOG is the engine's address with a new name, as in etcd://HOSTS/second or",
    "postgres://HOSTS/DATABASE?name=second. If you chose a --host-name, pass it to `restore` too.",
    "The other hosts then use --join with that address, and an empty data directory. See docs/operate/several-machines.md.",
  ];
  const folder = archive && quoteForShell(`${archive.location.replace(/\/+$/, "")}/${cluster}`);
  if (position === 0 && !isOnlyCopy(config))
    return `${name} has no data. Restore the market from another replica.`;
  if (position === 0) {
    const source =
      folder === undefined ? "Set BACKUP to your newest backup, and restore it" : "Restore the archive";
    return [
      `${name} has no data. ${source}. Later orders are lost.`,
      ...lostLogRecoverySteps(deployment, { source: folder ?? '"$BACKUP"' }),
    ].join("\n");
  }
  const choice = isOnlyCopy(config)
    ? "its database"
    : "the failed replica with the highest position. If that is this replica";
  return [
    `${describeData(config, market)} Restore the market from ${choice}:`,
    ...lostLogRecoverySteps(deployment, { replica: name }),
    ...(folder === undefined
      ? []
      : [
          `If the archive can be read and has later sales, \`up\` refuses to start, and ${quoteCommand("recover")} offers to restore them.`,
        ]),
    ...(engine === undefined ? [] : onEngine),
  ].join("\n");
}
