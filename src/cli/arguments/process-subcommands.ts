import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { choice, number, text, toggle } from "../../lib/command-line/flags.ts";
import { data, json } from "../../lib/command-line/subcommand.ts";
import { linkLimits } from "../../lib/net/link-faults.ts";
import { type ControlRequest, orderReplicasMax } from "../../processes/supervisor/control/control.ts";
import { engines } from "../../processes/supervisor/data-directory/cluster-file.ts";
import { realShopFlag, type SubcommandSpec, subcommand } from "./subcommand-spec.ts";

const processNameHelp =
  "NAME is a process that `status` lists, or `leader`, `followers` (the other order replicas), `frontends`, `catalogs` or `all`.";

/** Declares a subcommand that applies one action to each process of a group. */
function processGroupSubcommand(name: "start" | "pause" | "resume", summary: string): SubcommandSpec {
  const request = ([group = ""]: readonly string[]): ControlRequest => ({ verb: name, name: group });
  const flags = name === "pause" ? { ...realShopFlag, data } : { data };
  return { summary, operands: ["NAME"], flags, notes: [processNameHelp], request };
}

function parseDelay(text: string): number {
  const delayMs = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN;
  if (delayMs <= linkLimits.delayMsMax) return delayMs;
  throw usageFailure(
    `The delay in milliseconds must be an integer from 0 to ${linkLimits.delayMsMax}, not ${text}.`,
  );
}

export const processSubcommands = {
  kill: subcommand({
    summary: "kill a process (SIGKILL); the supervisor restarts it",
    operands: ["NAME"],
    flags: { "stay-down": toggle("do not restart it until `start NAME`"), ...realShopFlag, data },
    notes: [processNameHelp],
    request: ([name = ""], flags) => ({ verb: "kill", name, stayDown: flags["stay-down"] }),
  }),
  start: processGroupSubcommand("start", "start a process that is down or has failed"),
  pause: processGroupSubcommand("pause", "suspend a process (SIGSTOP) until `resume`"),
  resume: processGroupSubcommand("resume", "continue a paused process (SIGCONT)"),
  cut: subcommand({
    summary: "block all traffic between two processes, as a network partition does, until `heal`",
    operands: ["A", "B"],
    flags: { "one-way": toggle("block only what A sends to B"), ...realShopFlag, data },
    notes: [
      "Connections stay open, and blocked data arrives after `heal`. Connections of clients are not affected.",
      "If the market runs a published system's protocol (`up --protocol`), a cut can also lose requests between servers. If such a request times out while it is blocked, it is not delivered after `heal`.",
      "A and B are names of processes, or `leader`, `followers` (the other order replicas), `frontends`, `catalogs` or `all`, as in `cut leader followers`.",
    ],
    request: ([a = "", b = ""], flags) => ({ verb: "cut", a, b, oneWay: flags["one-way"] }),
  }),
  slow: subcommand({
    summary: "delay everything that a process sends to or receives from other processes by MS milliseconds",
    operands: ["NAME", "MS"],
    flags: {
      loss: number(
        "P",
        [0, linkLimits.lossMax],
        "probability of packet loss, which adds a delay of 200 ms for the retransmission",
        0,
      ),
      ...realShopFlag,
      data,
    },
    notes: ["`slow NAME 0` removes the delay. Connections of clients are not affected.", processNameHelp],
    request: ([name = "", ms = ""], { loss }) => ({ verb: "slow", name, delayMs: parseDelay(ms), loss }),
  }),
  heal: subcommand({
    summary: "undo every `cut` and `slow`",
    flags: { data },
    request: () => ({ verb: "heal" }),
  }),
  member: subcommand({
    summary:
      "add or remove an order replica without stopping orders; to replace a lost one, remove it, then add one",
    operands: ["add|remove", "[NAME]"],
    flags: { data },
    notes: [
      "A new replica first copies the data, and votes once it has caught up. If the leader is to be removed, it transfers leadership first.",
      "Bazaar refuses to add or remove a replica if no majority of the replicas would respond afterwards. Without a majority, the market could not even undo that change.",
      "With the default `--log embedded`, adding or removing a replica needs a leader. If there is none, the command stops waiting after a minute. Bazaar remembers your request, even across restarts, and keeps trying to carry it out.",
      `A market has at most ${orderReplicasMax} replicas.`,
      "In a market on several hosts, `member remove HOST` retires a host that is gone for good.",
    ],
    request: ([change, name]) => {
      if (change === "add" && name === undefined) return { verb: "member-add" };
      if (change === "remove" && name !== undefined) return { verb: "member-remove", name };
      throw usageFailure("`member` got unexpected arguments. Usage: `member add` or `member remove NAME`.");
    },
  }),
  repair: subcommand({
    summary:
      "rebuild the database of an order replica from the log and the other replicas; the old file is kept",
    operands: ["NAME"],
    flags: { data },
    request: ([name = ""]) => ({ verb: "repair", name }),
  }),
  check: subcommand({
    summary: "compare the order replicas' copies of the market; exit code 3 if they differ",
    flags: {
      deep: toggle(
        "recompute each replica's state hash from its database, and check that database's checksums and its indexes of keys and holds",
      ),
      data,
      json,
    },
  }),
  process: subcommand({
    summary: "run one process under its supervisor",
    flags: {
      role: choice(["order", "catalog", "frontend"], "role of the process"),
      name: text("NAME", "name of the process"),
      log: choice(engines, "replication protocol"),
      run: text("TOKEN", "identifies the processes of one start"),
      data,
    },
    internal: true,
  }),
} as const;
