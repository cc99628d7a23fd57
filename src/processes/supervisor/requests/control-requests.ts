/** Carries out the requests that arrive on the control socket. A request that cannot be carried out gets the reply `refused`. */
import type { NamedProcess } from "../../../lib/command-line/process-groups.ts";
import { type LinkRules, noLinkRules } from "../../../lib/net/link-faults.ts";
import { poll } from "../../../lib/waiting.ts";
import { areLinked, linkRulesForProcess, withCut, withSlowLinks } from "../children/link-rules.ts";
import { selectProcesses } from "../children/process-selection.ts";
import type { SupervisedProcess } from "../children/supervised-process.ts";
import type { Supervisor } from "../children/supervisor.ts";
import {
  type ControlKind,
  type ControlReply,
  type ControlRequest,
  combineReplies,
  done,
  refused,
} from "../control/control.ts";
import type { ReplicaChanges } from "./replica-changes.ts";
import type { StoreRepair } from "./store-repair.ts";

/** The parts of a running market that control requests act on. */
export interface ControlledMarket {
  readonly supervisor: Supervisor;
  readonly repairs: StoreRepair;
  /** Adds and removes replicas. Undefined while the market is starting, and with `--log course`. */
  readonly replicas: ReplicaChanges | undefined;
  /** Stops all processes. */
  readonly stop: () => Promise<void>;
}

/**
 * The kinds of control request that have a handler here. `watch` is excluded, because the control server handles it
 * itself.
 */
type HandledKind = Exclude<ControlKind, "watch">;
type Handler<Kind extends HandledKind> = (
  market: ControlledMarket,
  request: ControlRequest<Kind>,
) => Promise<ControlReply>;

const membershipUnavailableMessage =
  "Members can be changed only after the market has started, and not in a market with a published protocol (--protocol).";
const untilHealText = "until `heal`";
/** Shorter than the time for which a subcommand waits for its reply. */
const readyPolling = { withinMs: 25_000, everyMs: 20 };

/** Explains why a published protocol may not notice that its leader was killed. */
function failoverAdvice({ protocol }: Supervisor["market"]): string {
  const probe = protocol === "asterix" ? "order" : "heartbeat";
  return `, and restarts at once. A leader that is back before the next ${probe} causes no failover; to see one, add --stay-down.`;
}

/** Waits for a published server's resynchronization. Until that ends, the death of the server's peer loses data. */
async function awaitReady(process: SupervisedProcess, formerPid: number | undefined): Promise<ControlReply> {
  const isReady = (): boolean => process.life === "ready" && process.pid !== formerPid;
  await poll(readyPolling, () => isReady() || process.failure);
  if (isReady()) return done(`${process.name} is ready`);
  return refused(`${process.name} is not ready. ${process.failure ?? "See `status`."}`);
}

/**
 * Builds a handler that runs `act` on each process that the request's `name` selects. The request is refused only if
 * `act` refuses for all of them.
 */
function multiProcessHandler<Kind extends "kill" | "start" | "pause" | "resume" | "slow">(
  act: (
    process: SupervisedProcess,
    request: ControlRequest<Kind>,
    supervisor: Supervisor,
  ) => ControlReply | Promise<ControlReply>,
): Handler<Kind> {
  return async ({ supervisor }, request) => {
    const [processes = []] = await selectProcesses(supervisor, request.name);
    if (typeof processes === "string") return refused(processes);
    return combineReplies(
      await Promise.all(processes.map(async (process) => await act(process, request, supervisor))),
    );
  };
}

/** Builds a handler for a request whose `name` must select exactly one process. */
function singleProcessHandler<Kind extends "repair" | "member-remove">(
  act: (name: string, market: ControlledMarket) => Promise<ControlReply>,
): Handler<Kind> {
  return async (market, request) => {
    const [processes = []] = await selectProcesses(market.supervisor, request.name);
    if (typeof processes === "string") return refused(processes);
    const [process, another] = processes;
    if (process === undefined || another !== undefined)
      return refused("This subcommand acts on one process at a time. Name a single order replica.");
    return await act(process.name, market);
  };
}

const handlers: { readonly [Kind in HandledKind]: Handler<Kind> } = {
  status: async ({ supervisor }) => ({
    kind: "status",
    cluster: { ...(await supervisor.status()), ...supervisor.remoteHosts?.problems() },
  }),
  digests: async ({ supervisor }) => ({ kind: "digests", digests: await supervisor.collectDigests() }),
  kill: multiProcessHandler(async (process, { stayDown, name: given }, supervisor) => {
    const { name, role } = process;
    const { market } = supervisor;
    // A group's processes must die together, so only a single one waits for the status.
    const mayLead = market.protocol !== undefined && role === "order" && !stayDown;
    const leads =
      mayLead && (given === "leader" || (given === name && (await supervisor.status()).leader === name));
    if (process.pid === undefined && !stayDown) return refused(`${name} is not running.`);
    process.kill(stayDown);
    if (stayDown) return done(`${name} was killed and stays down until \`start ${name}\``);
    return done(`${name} was killed${leads ? failoverAdvice(market) : ""}`);
  }),
  start: multiProcessHandler((process, _, { market }) => {
    const { name, pid } = process;
    if (!process.restart()) return refused(`${name} is already running.`);
    return market.protocol === undefined ? done(`${name} is starting`) : awaitReady(process, pid);
  }),
  pause: multiProcessHandler(async (process) => {
    const { name } = process;
    // Fetch the status now, so that `status` can show it while the process is paused.
    await process.ask("ask-status", {});
    if (process.pause()) return done(`${name} is paused until \`resume ${name}\``);
    return refused(`${name} is ${process.life}; only a ready process can be paused.`);
  }),
  resume: multiProcessHandler((process) => {
    const { name } = process;
    return process.resume()
      ? done(`${name} was resumed`)
      : refused(`${name} is ${process.life}, not paused.`);
  }),
  slow: multiProcessHandler(async (process, { delayMs, loss }, supervisor) => {
    const { name } = process;
    process.emit({ kind: "link-slowed", delayMs, loss });
    await supervisor.setLinks(withSlowLinks(supervisor.links, { name, delayMs, loss }));
    if (delayMs === 0 && loss === 0) return done(`traffic of ${name} is no longer slowed`);
    const lossy = loss === 0 ? "" : `, with a loss probability of ${loss},`;
    return done(`traffic of ${name} is delayed by ${delayMs} ms${lossy} ${untilHealText}`);
  }),
  cut: async ({ supervisor }, { a, b, oneWay }) => {
    const [ones = [], others = []] = await selectProcesses(supervisor, a, b);
    if (typeof ones === "string") return refused(ones);
    if (typeof others === "string") return refused(others);
    return await cutLinks(supervisor, ones, others, oneWay, (rules) => supervisor.setLinks(rules));
  },
  heal: async ({ supervisor }) => {
    const affected = supervisor.processes.filter(
      ({ plan }) => linkRulesForProcess(supervisor.links, plan.name) !== noLinkRules,
    );
    if (affected.length === 0) return done("no link was cut or slowed");
    for (const process of affected) process.emit({ kind: "links-healed" });
    await supervisor.setLinks(noLinkRules);
    return done(`the links of ${affected.map(({ plan }) => plan.name).join(", ")} work again`);
  },
  "member-add": async ({ replicas }) => (await replicas?.add()) ?? refused(membershipUnavailableMessage),
  "member-remove": singleProcessHandler(
    async (name, { replicas }) => (await replicas?.remove(name)) ?? refused(membershipUnavailableMessage),
  ),
  repair: singleProcessHandler((name, { repairs }) => repairs.repair(name)),
  drain: async ({ supervisor }, { on }) => {
    const message = on
      ? "this host is draining"
      : `this host ${supervisor.isDraining ? "is no longer" : "was not"} draining`;
    supervisor.setDraining(on);
    return done(message);
  },
  metrics: async ({ supervisor }) => ({ kind: "metrics", processes: await supervisor.localMetrics() }),
  "engine-servers": async () => refused("This market uses neither etcd nor PostgreSQL."),
  links: async ({ supervisor }, { rules }) => {
    await supervisor.setLinks(rules);
    return done("the rules for links were replaced");
  },
  down: async ({ supervisor, stop }) => {
    await stop();
    return stoppedReply(supervisor, "the market has stopped");
  },
};

/** Requests that a standalone market refuses, because they stop, start or disconnect individual processes. */
const kindsNeedingSeparateProcesses: ReadonlySet<HandledKind> = new Set([
  "kill",
  "start",
  "pause",
  "resume",
  "slow",
  "cut",
  "links",
  "repair",
  "member-add",
  "member-remove",
]);
const standaloneRefusalMessage =
  "This needs separate processes, but the market runs as one. Stop it, and run `up` without --standalone. docs/operate/one-process.md shows how to add replicas.";

/** The reply to `down`. It repeats the warnings of the stop, because its user may not see the output of `up`. */
export const stoppedReply = ({ stopWarnings = new Set() }: Supervisor, message: string): ControlReply =>
  done([message, ...Array.from(stopWarnings, (warning) => `Warning: ${warning}`)].join("\n"));

export function handleControlRequest<Kind extends HandledKind>(
  market: ControlledMarket,
  request: ControlRequest<Kind>,
): Promise<ControlReply> {
  if (market.supervisor.isStandalone && kindsNeedingSeparateProcesses.has(request.verb))
    return Promise.resolve(refused(standaloneRefusalMessage));
  const handle = handlers[request.verb] as Handler<Kind>;
  return handle(market, request);
}

/**
 * Cuts the network links between each process of the first group and each process of the second, all at once. `apply`
 * installs the new link rules.
 */
export async function cutLinks(
  supervisor: Supervisor,
  firstGroup: readonly NamedProcess[],
  secondGroup: readonly NamedProcess[],
  oneWay: boolean,
  apply: (rules: LinkRules) => Promise<void>,
): Promise<ControlReply> {
  const allPairs = firstGroup.flatMap((a) => secondGroup.map((b) => ({ a, b, from: a.name, to: b.name })));
  // If two processes are each in both groups, their pair appears twice, as (a, b) and (b, a). For a two-way cut, keep
  // only the first.
  const pairs = allPairs.filter(({ from, to }, i) => {
    const back = allPairs.findIndex((pair) => pair.from === to && pair.to === from);
    return oneWay || back < 0 || back >= i;
  });
  const linked = pairs.filter(
    ({ a, b, from, to }) => from !== to && areLinked(a.role, b.role, supervisor.isLeaderless),
  );
  if (linked.length === 0) {
    const refusals = pairs.map(({ from, to }) =>
      from === to
        ? `${from} cannot be cut off from itself.`
        : `${from} and ${to} do not communicate, so there is no link to cut.`,
    );
    return refused(refusals.join("\n"));
  }
  let rules = supervisor.links;
  for (const { from, to } of linked) {
    supervisor.process(from)?.emit({ kind: "link-cut", peer: to, oneWay });
    rules = withCut(rules, from, to, oneWay);
  }
  await apply(rules);
  const lines = linked.map(({ from, to }) =>
    oneWay
      ? `traffic from ${from} to ${to} is blocked ${untilHealText}`
      : `${from} and ${to} are cut off from each other ${untilHealText}`,
  );
  return done(lines.join("\n"));
}
