/**
 * The table of all subcommands: their help texts and their flags. A subcommand either sends a request to the supervisor and prints its
 * reply, or has a program (lib/command-line/subcommand.ts). Features add subcommands, and flags of `up`.
 */

import { allFaultKinds } from "../../../lab/torture/fault-kinds.ts";
import { httpLimits } from "../../api/http/exchange/limits.ts";
import { featureSettings, featureSubcommands } from "../../app/operation.ts";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import {
  choice,
  type Flags,
  type FlagValues,
  integer,
  number,
  text,
  texts,
  toggle,
} from "../../lib/command-line/flags.ts";
import { data, json, type Subcommand } from "../../lib/command-line/subcommand.ts";
import { linkLimits } from "../../lib/net/link-faults.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { type ControlRequest, orderReplicasMax } from "../../processes/supervisor/control/control.ts";
import { engines } from "../../processes/supervisor/data-directory/cluster-file.ts";
import { dialectNames } from "../../protocol/dialects.ts";
import { logLevels } from "../../protocol/log-record.ts";
import { topics } from "../../protocol/timeline.ts";
import { engineFlag, logFlag, optionalEngineFlag } from "./log-flag.ts";

export interface SubcommandSpec<Given extends Flags = Flags> extends Subcommand<Given> {
  /** The feature whose folder has the program; absent: it is in this folder. */
  readonly feature?: string;
  /** Run by other subcommands, not by people: left out of `--help`. */
  readonly internal?: true;
  /** The request to the supervisor. Such a subcommand has the flag `data`, and no program. */
  request?(operands: readonly string[], flags: FlagValues<Given>): ControlRequest;
}

/** Lets the compiler infer the types of the flags. */
const subcommand = <Given extends Flags>(spec: SubcommandSpec<Given>): SubcommandSpec<Given> => spec;

const groupNames =
  "NAME is the name of a process as in `status`, or leader, followers (the other order replicas), frontends, catalogs or all.";

/** A subcommand that does the same to each process of a group. */
function forGroup(name: "start" | "pause" | "resume", summary: string): SubcommandSpec {
  const request = ([group = ""]: readonly string[]): ControlRequest => ({ verb: name, name: group });
  return { summary, operands: ["NAME"], flags: { data }, notes: [groupNames], request };
}

const replicaCounts = ["1", "3", "5"] as const;
const anyNumber = Number.MAX_SAFE_INTEGER;
const portMax = 65_535;
const mebibytesMax = 1024 * 1024;

const archiveFlags = {
  archive: text(
    "DIR|URL",
    "keep a continuous backup in this directory, or in s3://BUCKET/PATH; it has the market's secret, see docs/backups.md",
  ),
  "archive-keep": number("DAYS", [0.0001, 3_650], "how far back the archive can be restored", 7),
};

const ownSubcommands = {
  up: subcommand({
    summary: "start a market, and run until Ctrl-C",
    settings: "all",
    flags: {
      market: text(
        "NAME|FILE",
        "stocks, numbered-stocks, toys, books or a file, see docs/market-files.md (default: as in the data directory; for a new one stocks, or the dialect's)",
      ),
      dialect: choice(dialectNames, "also serve the API of a published system (docs/published-systems.md)"),
      port: integer("N", [0, portMax], "public port; 0: any free port", 8_000),
      host: text("ADDRESS", "address to listen on", "127.0.0.1"),
      "tls-cert": text("FILE", "speak HTTPS with this certificate and its chain (PEM), see docs/tls.md"),
      "tls-key": text(
        "FILE",
        "the certificate's private key (PEM); both files are read again when they change",
      ),
      "keep-alive": integer(
        "SECONDS",
        [1, 3_600],
        "for how long a client's idle connection stays open",
        httpLimits.keepAliveMs / 1_000,
      ),
      "allow-origin": texts(
        "ORIGIN",
        "let web pages of this origin, such as https://shop.example, use the API; '*': any origin; may be repeated",
      ),
      "guard-sells": toggle("orders of type sell need BAZAAR_TOKEN, or a key that also has the scope stock"),
      "no-token": toggle("forget the BAZAAR_TOKEN of an earlier start, which otherwise stays in force"),
      ...Object.fromEntries(featureSettings.map((setting) => [setting.flag, setting])),
      orders: choice(
        replicaCounts,
        "number of order replicas (default: as in the data directory; for a new one 3)",
      ),
      log: logFlag(
        "what replicates the market: embedded, an etcd cluster such as etcd://10.0.0.1:2379,10.0.0.2:2379, PostgreSQL such as postgres://user:password@10.0.0.1,10.0.0.2/database, or course, a published protocol for teaching, UNSAFE: it loses and duplicates orders",
      ),
      join: engineFlag(
        "run a market of other hosts on this one too; the address is that of its --log, and the environment variable BAZAAR_SECRET its secret",
      ),
      "create-on": text(
        "NAME",
        "with --join: if the engine has no market, the host with this name creates it, and the others wait",
      ),
      "host-name": text("NAME", "name of this host among those of the market (default: the machine's)"),
      "host-address": text(
        "ADDRESS",
        "address at which the market's other hosts reach this one (default: the one towards the engine)",
      ),
      frontends: integer(
        "N",
        [1, 8],
        "number of front-ends; they share the public port, and each also has one of its own",
        1,
      ),
      catalogs: integer("N", [0, 8], "number of catalogs", 2),
      cache: integer(
        "N|off",
        [0, 100_000],
        "number of replies that each front-end caches (default: as many as fit into 64 MiB)",
      ),
      console: integer(
        "N|off",
        [0, portMax],
        "port of the console on 127.0.0.1, a page that shows the market; if it is taken, any free one (default: 100 above --port)",
      ),
      control: toggle("let the console place orders and change items"),
      lab: toggle("let the console break the market, and run shoppers"),
      print: choice(
        ["text", "json"],
        "json: print the logs of all processes, one object on each line, and open no console",
        "text",
      ),
      "log-level": choice(
        logLevels,
        "print only what has at least this level; the access log and the files in logs/ are not filtered",
        "info",
      ),
      "access-log": toggle("print one line of JSON for each request, without secrets or customers"),
      "log-keep": number(
        "MIB",
        [0, mebibytesMax],
        "size of the log that is kept on disk, so that replicas can catch up after being down",
        256,
      ),
      "log-segment": number("MIB", [0.0625, 1_024], "maximum size of a log file", 64),
      ...archiveFlags,
      "auto-restore": toggle(
        "if the data directory has no market, restore it from --archive; never create one",
      ),
      "ignore-archived": texts(
        "ID",
        "create or restore a market as if the archive did not have the one with this id; may be repeated",
      ),
      data,
    },
    notes: [
      'Each flag --some-flag is also the variable BAZAAR_SOME_FLAG, and the key "some-flag" in the file of --config. A flag overrides a variable, and a variable the file. `config` shows the result.',
      "--market, --orders, --access, --no-token and --host-name are stored in the data directory (`member` changes the replicas). All other flags may differ at each start.",
      "If the environment variable BAZAAR_TOKEN is set, requests that change items, cancel orders or list them must send it, or a key, as `Authorization: Bearer TOKEN`. The market stays protected at later starts without the variable, until --no-token.",
    ],
  }),
  status: subcommand({
    summary: "show all processes, the leader, and how far each replica is",
    flags: { data, json },
  }),
  doctor: subcommand({
    summary: "check the market before a sale, and say what to do about each finding",
    flags: { data, json },
    notes: [
      "It changes nothing. The exit code is 3 if it finds more than notices, and 1 if a check could not be made.",
    ],
  }),
  config: subcommand({
    summary: "show the settings in force, and where each comes from",
    settings: "all",
    flags: { next: toggle("show and check what `up` would use now, even if the market runs"), data, json },
    notes: [
      "If the market runs, these are the settings that it was started with. Secrets and passwords are hidden.",
      "It also takes the flags of `up`, which imply --next. Exit code 2: `up` would refuse the settings.",
    ],
  }),
  watch: subcommand({
    summary: "show events of all processes as they happen, such as elections and recoveries",
    flags: {
      only: text("LIST", `only these topics, separated by commas: ${topics.join(", ")}`),
      all: toggle("show every event, without combining frequent ones"),
      data,
      json: toggle("print each event as one line of JSON"),
    },
    notes: ["Try `kill leader`, `pause`, `cut` or `slow` in another terminal, with `shop` for some load."],
  }),
  console: subcommand({
    summary: "serve a page that shows the market: what is wrong, what happens, orders and stock",
    flags: {
      control: toggle("let the page place orders and change items"),
      lab: toggle("let the page break the market, and run shoppers that verify every answer"),
      port: integer("N", [0, portMax], "port on 127.0.0.1; 0: any free port", 0),
      data,
    },
    notes: [
      "`up` prints the address of such a page too. The address contains a token: give it only to people who may see all orders.",
    ],
  }),
  drain: subcommand({
    summary: "prepare this host for a stop: report not ready, hand over the leadership, and let requests end",
    flags: {
      grace: integer("SECONDS", [0, 3_600], "time for load balancers to notice; wait at least this long", 10),
      timeout: integer(
        "SECONDS",
        [0, 3_600],
        "after that, wait at most this long for requests and the new leader",
        10,
      ),
      undo: toggle("end the draining, as a restart does"),
      data,
    },
    notes: [
      "Requests that still arrive are served. After a timeout the exit code is 1, and the host goes on draining.",
    ],
  }),
  down: subcommand({
    summary: "stop the market and all its processes",
    flags: { data },
    request: () => ({ verb: "down" }),
  }),
  kill: subcommand({
    summary: "kill a process (SIGKILL); the supervisor restarts it",
    operands: ["NAME"],
    flags: { "stay-down": toggle("do not restart it until `start NAME`"), data },
    notes: [groupNames],
    request: ([name = ""], flags) => ({ verb: "kill", name, stayDown: flags["stay-down"] }),
  }),
  start: forGroup("start", "start a process that is down or has failed"),
  pause: forGroup("pause", "suspend a process (SIGSTOP) until `resume`"),
  resume: forGroup("resume", "continue a paused process (SIGCONT)"),
  cut: subcommand({
    summary: "block all traffic between two processes, as a network partition does, until `heal`",
    operands: ["A", "B"],
    flags: { "one-way": toggle("block only what A sends to B"), data },
    notes: [
      "Connections stay open, and blocked data arrives after `heal`. Connections of clients are not affected.",
      "A and B are names of processes, or leader, followers (the other order replicas), frontends, catalogs or all: `cut leader followers`.",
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
      data,
    },
    notes: ["`slow NAME 0` removes the delay. Connections of clients are not affected.", groupNames],
    request: ([name = "", ms = ""], { loss }) => ({ verb: "slow", name, delayMs: parseDelay(ms), loss }),
  }),
  heal: subcommand({
    summary: "undo every `cut` and `slow`",
    flags: { data },
    request: () => ({ verb: "heal" }),
  }),
  member: subcommand({
    summary:
      "add or remove an order replica without stopping orders; to replace a lost one, remove it, then add",
    operands: ["add|remove", "[NAME]"],
    flags: { data },
    notes: [
      "A new replica first copies the data, and votes once it has caught up. If the leader is to be removed, it transfers leadership first.",
      "A change after which no majority of the replicas would respond is refused, because it could not be undone.",
      `A group has at most ${orderReplicasMax} replicas.`,
      "In a market on several hosts, `member remove HOST` retires a host that is gone for good.",
    ],
    request: ([change, name]) => {
      if (change === "add" && name === undefined) return { verb: "member-add" };
      if (change === "remove" && name !== undefined) return { verb: "member-remove", name };
      throw usageFailure("Usage: `member add` or `member remove NAME`.");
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
    summary: "compare the states of the order replicas; exit code 3 if they differ",
    flags: { deep: toggle("recompute each replica's state hash from its database"), data, json },
  }),
  lesson: subcommand({
    summary: "check whether you have completed a lesson of docs/course; exit code 3 if not",
    operands: ["[N]"],
    flags: { data },
    notes: ["Without a number it lists all lessons and marks those that you have completed."],
  }),
  shop: subcommand({
    summary:
      "simulate clients that look up items, place orders and verify each one; exit code 3 on a mismatch",
    flags: {
      url: text("URL", "address of the market (default: that of the data directory)"),
      clients: integer("N", [1, 10_000], "concurrent clients", 5),
      p: number("P", [0, 1], "probability of an order in the modes session and mixed", 0.8),
      iterations: integer("N", [1, 1e9], "number of rounds of each client (default 100)"),
      seconds: number("S", [0.1, 1e6], "run for this long instead of --iterations"),
      rate: number("R", [0.01, 1e6], "rounds per second of all clients together"),
      seed: integer("N", [0, anyNumber], "seed of the random choices; the same seed repeats them", 1),
      sides: choice(["buy", "sell", "mix"], "types of order", "mix"),
      quantity: text("A..B", "range of units in an order", "1..10"),
      items: text("uniform|zipf|NAME,…", "how items are chosen, or their names", "uniform"),
      mode: choice(
        ["session", "mixed", "search", "lookup", "order", "query"],
        "what a client does in each round",
        "session",
      ),
      dialect: choice(dialectNames, "use the API of this published system"),
      record: text("FILE", "record all requests and replies for `verify`"),
      alone: toggle(
        "mark the recording as complete, because nobody else places orders: `verify` then checks exact values",
      ),
      data,
      json,
    },
    notes: [
      "Modes: `session` looks up an item, and may order it if it is in stock. `mixed` either orders, or looks up or searches. `search`, `lookup` and `order` do only that. `query` places a few orders, then looks them up.",
      "--record leaves out items that use others. --alone allows for restocks with --data or `--dialect toystore`; with --url alone, the market's rule for them is not known.",
      "In a `shop` or `private` market it sends the token of its machine. With --url it sends only BAZAAR_TOKEN, which may be the secret of a key with the scope `checkout`.",
    ],
  }),
  rehearse: subcommand({
    summary: "play a sale on a copy of the market; exit code 3 if a unit or a payment is not accounted for",
    flags: {
      market: text("NAME|FILE", "play on a new market, as for `up`, instead of a copy of --data"),
      sale: text("NAME", "sell the items of this sale (default: of the market's only sale)"),
      item: texts(
        "NAME",
        "sell this item; may be repeated (default: without a sale, the first one in stock)",
      ),
      product: texts("NAME", "sell the variants of this product; may be repeated"),
      units: integer("N", [1, 1_000_000], "stock of each item in the copy (default: as in the market)"),
      buyers: integer("N", [1, 500_000], "number of buyers; each wants one unit", 2_000),
      greedy: number("P", [0, 1], "share of buyers who ask early and often, and try to cheat", 0.01),
      leave: number("P", [0, 1], "share of buyers who leave, before or at their admission", 0.333),
      "pay-late": number("P", [0, 1], "share of buyers who pay after their hold has expired", 0.05),
      "pay-twice": number("P", [0, 1], "share of buyers who pay twice", 0.05),
      "pay-never": number("P", [0, 1], "share of buyers who let their hold expire", 0.05),
      "waiting-list": number(
        "P",
        [0, 1],
        "share of buyers who join the waiting list if they get nothing",
        0.05,
      ),
      cancel: number(
        "P",
        [0, 1],
        "share of orders that are cancelled in the end, for the waiting list",
        0.02,
      ),
      "admission-seconds": integer(
        "S",
        [10, 900],
        "how long an admission lasts (default: as in the sale; otherwise 10 to 120, by the number of buyers)",
      ),
      "hold-seconds": integer("S", [1, 900], "how long a hold or an offer lasts", 10),
      "buyer-tokens": toggle("let each buyer call with a token of their own, instead of the shop's key"),
      "no-kill": toggle("do not kill the leader when half of the units are held"),
      orders: choice(replicaCounts, "number of order replicas", "3"),
      frontends: integer("N", [1, 8], "number of front-ends", 2),
      catalogs: integer("N", [0, 8], "number of catalogs", 2),
      seed: integer("N", [0, anyNumber], "seed for who behaves how", 1),
      data,
      json,
    },
    notes: [
      "The market in --data may be running or stopped, and is only read. The copy is temporary, and delivers no webhooks. See docs/rehearsal.md.",
    ],
  }),
  sim: subcommand({
    summary: "run the whole system in a simulation, from seeds; exit code 3 if a guarantee was violated",
    flags: {
      seed: integer("S", [0, anyNumber], "run only this seed, and print every event"),
      seeds: integer("N", [1, 10_000_000], "number of seeds to run", 100),
      from: integer("S", [0, anyNumber], "first seed (default: random; with --log course: 1)"),
      minutes: number("M", [0, 100_000], "run for this many minutes of real time instead of --seeds"),
      seconds: number(
        "S",
        [1, 100_000],
        "simulated seconds with faults for each seed (default 120; with --log course: 20)",
      ),
      "no-faults": toggle("run without faults"),
      log: choice(
        ["embedded", "engine", "course"],
        "which system to run; engine: with the log on an external engine; course: the published protocol, until its known errors were found",
        "embedded",
      ),
      json,
    },
    notes: [
      "With --log course, exit code 0 means that a lost order, a duplicated order and stock taken without an order were found; 3 means that one of them was not.",
    ],
  }),
  verify: subcommand({
    summary: "check a recorded history for linearizability; exit code 3 if it is not linearizable",
    operands: ["FILE"],
    flags: {
      linearizable: toggle(
        "search for a sequential order that explains all replies, even in a large history",
      ),
      smallest: toggle(
        "show only the first violation, reduced to as few operations as possible, and draw it",
      ),
      json,
    },
  }),
  torture: subcommand({
    summary: "start a separate market and inject faults under load; exit code 3 on any anomaly",
    flags: {
      seconds: number("S", [1, 1e6], "how long faults are injected", 60),
      faults: text("all|LIST", "names of faults, or prefixes such as kill, separated by commas", "all"),
      seed: integer("N", [0, anyNumber], "seed for the sequence of faults (default: random, and printed)"),
      clients: integer("N", [1, 1_000], "concurrent clients", 24),
      rate: number("R", [1, 1e5], "orders per second", 300),
      orders: choice(replicaCounts, "number of order replicas", "3"),
      frontends: integer("N", [1, 8], "number of front-ends", 2),
      catalogs: integer("N", [0, 8], "number of catalogs", 2),
      record: text("FILE", "record all requests and replies for `verify`"),
      json,
    },
    notes: [
      `Faults: ${allFaultKinds.join(", ")}.`,
      "The same seed gives the same sequence of faults. Their exact timing and targets vary, because the processes are real.",
      "Some faults need root or tools: strace, libfaketime, mount. Faults that are not possible here are listed and skipped.",
    ],
  }),
  evaluate: subcommand({
    summary: "repeat the published systems' experiments on a separate market, and write a page with plots",
    flags: {
      out: text("DIR", "directory for the page, index.html; its other files stay", "report"),
      quick: toggle("take less than a minute, with rough figures, instead of up to ten"),
      json,
    },
    notes: [
      "It measures latency by order probability, the time in each tier, what coherent caches cost, what clients notice when processes are killed, and the hit rate by cache size. The page shows each result beside the published one.",
      "Exit code 3: a client got an error or a wrong answer, or the databases differed in the end.",
    ],
  }),
  log: subcommand({
    summary: "show the log of an order replica (or `leader`), each command with its outcome",
    operands: ["show", "NAME"],
    flags: {
      from: integer("N", [1, anyNumber], "first entry to show", 1),
      last: integer("N", [1, 1e9], "show the last N committed entries, instead of --from"),
      limit: integer("N", [1, 1e9], "maximum number of entries", requestLimits.pageMax),
      uncommitted: toggle(
        "include entries that are not known to be committed: a leader may still replace them",
      ),
      data,
      json,
    },
    notes: ["The replica may be down."],
  }),
  export: subcommand({
    summary:
      "print all items, orders or movements of stock; or the orders of one order replica (or `leader`)",
    operands: ["items|orders|movements|NAME"],
    flags: {
      from: text("TIME", "only orders and movements from this day or time on, such as 2027-03-01"),
      to: text("TIME", "only those up to the end of this day, or before this time"),
      format: choice(["csv", "jsonl"], "format of items, orders and movements (default csv)"),
      decimal: choice(
        ["comma", "point"],
        "comma: items for spreadsheets that expect decimal commas, with semicolons between the cells (default point)",
      ),
      through: integer(
        "POSITION",
        [0, anyNumber],
        "for NAME: state of the orders at this position, which is the same on every replica (default: the newest)",
      ),
      bom: toggle(
        "start with a byte order mark, so that spreadsheets recognise UTF-8 (otherwise some show Käse as KÃ¤se)",
      ),
      raw: toggle(
        "for NAME: print texts exactly as clients wrote them (default: put a ' before texts that a spreadsheet would read as a formula)",
      ),
      data,
    },
    notes: ["A replica may be down if it is named. For the whole market, a majority must run."],
  }),
  backup: subcommand({
    summary: "copy a running market into one file, without stopping orders",
    operands: ["FILE"],
    flags: {
      force: toggle("replace FILE if it exists"),
      from: text(
        "NAME",
        "copy this order replica, also a stopped or failed one, even if others may have more orders: for a market that has lost its majority or its log",
      ),
      data,
    },
    notes: [
      "The file has every order that was acknowledged before the backup began. Keep it confidential: it contains customers' data.",
      "FILE may be - for standard output.",
    ],
  }),
  restore: subcommand({
    settings: ["log", "join", "orders", "host-name"],
    summary: "check a backup or an archive, and create a new market from it in an empty data directory",
    operands: ["FILE|ARCHIVE"],
    flags: {
      check: toggle("only check it and show what it contains; exit code 3 if it is damaged"),
      until: text(
        "TIME",
        "restore an archive to this moment, such as 2027-03-01T09:00 in local time, instead of its newest",
      ),
      orders: choice(
        replicaCounts,
        "number of order replicas (default: as many as the market was created with)",
      ),
      log: optionalEngineFlag("external engine that will keep the log, as for `up --log` (default: none)"),
      "host-name": text("NAME", "name of this host, as for `up`"),
      data,
    },
    notes: ["Start the new market with `up --data DIR`, and the same --log if you gave one."],
  }),
  archive: subcommand({
    summary: "take a full copy for the archive now, or acknowledge its warnings",
    operands: ["copy|acknowledge"],
    flags: { data },
    notes: [
      "Both concern the archive of this host. `copy` needs a running market, and waits until the copy is verified.",
    ],
  }),
  "archive-upkeep": subcommand({
    summary: "take a full copy for the archive if one is due, and delete what is too old",
    flags: {
      ...archiveFlags,
      through: integer("INDEX", [0, anyNumber], "entry that it must include", 0),
      surveyor: text("ID", "identifies the replica since its start or its last gap", ""),
      data,
    },
    internal: true,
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

export type FlagsOf<Name extends keyof typeof ownSubcommands> = FlagValues<
  (typeof ownSubcommands)[Name]["flags"]
>;

/** By their names, in the order of `--help`. */
export const subcommands: Readonly<Record<string, SubcommandSpec>> = Object.fromEntries(
  Object.entries<SubcommandSpec>(ownSubcommands).flatMap((own) => {
    const following = featureSubcommands.filter(({ after = "heal" }) => after === own[0]);
    return [own, ...following.map((each) => [each.name, each] as const)];
  }),
);

function parseDelay(text: string): number {
  const delayMs = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN;
  if (delayMs <= linkLimits.delayMsMax) return delayMs;
  throw usageFailure(`MS must be a whole number from 0 to ${linkLimits.delayMsMax}, not ${text}.`);
}
