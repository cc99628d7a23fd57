/** The subcommands that start, observe and stop a market. */
import { httpLimits } from "../../api/http/request/limits.ts";
import { featureSettings } from "../../app/operation.ts";
import { cardRefunders } from "../../features/orders/operation.ts";
import {
  choice,
  integer,
  number,
  portRange,
  text,
  texts,
  toggle,
  withComputedDefault,
} from "../../lib/command-line/flags.ts";
import { data, json } from "../../lib/command-line/subcommand.ts";
import { dialectNames } from "../../protocol/dialects.ts";
import { logLevels } from "../../protocol/log-record.ts";
import { watchTopics } from "../../protocol/timeline.ts";
import { engineFlag, logFlag } from "./log-flag.ts";
import { archiveFlags, portMax, replicaCounts, subcommand } from "./subcommand-spec.ts";

const mebibytesMax = 1024 * 1024;

export const marketSubcommands = {
  init: subcommand({
    summary: "prepare a new shop with safe settings, see docs/start/open-a-shop.md",
    operands: ["DIR"],
    flags: {
      name: text("NAME", "the shop's name (default: that of DIR)"),
      currency: text("CODE", "the shop's currency, such as EUR; it cannot be changed later"),
      shipping: choice(
        ["yes", "no"],
        "yes if sold goods stay on the shelf until they are shipped or picked up (default: yes)",
      ),
      "card-refunds": choice(
        cardRefunders,
        "who makes refunds at your payment provider: a payout program, or your staff (default: not stated)",
      ),
    },
    notes: [
      "In a terminal, `init` asks you for each setting that you did not give as a flag. It writes DIR/bazaar.json and DIR/market.json, overwrites nothing, and prints the command that starts the shop.",
    ],
  }),
  up: subcommand({
    summary: "start a market, and run until Ctrl-C",
    settings: "all",
    flags: {
      market: withComputedDefault(
        text(
          "NAME|FILE",
          "what a new market sells: the built-in stocks, numbered-stocks, toys or books, or a market file, see docs/build/market-files.md",
        ),
        "as in the data directory; for a new market, stocks, or the items of --dialect",
      ),
      dialect: choice(
        dialectNames,
        "also serve the API of a published system (docs/course/published-systems.md#exact-rules)",
      ),
      port: integer(
        "N",
        [0, portMax],
        "port of the API, the back office and the manual; 0: any free port",
        8_000,
      ),
      host: text("ADDRESS", "address to listen on", "127.0.0.1"),
      "tls-cert": text(
        "FILE",
        "serve HTTPS with this certificate and its chain (PEM), see docs/operate/https-and-proxies.md",
      ),
      "tls-key": text(
        "FILE",
        "the certificate's private key (PEM); Bazaar reloads the key and the certificate when they change",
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
      "guard-sells": toggle(
        "accept orders of type `sell`, which add stock, only with BAZAAR_TOKEN or a key that has the scopes `checkout` and `stock`",
      ),
      "no-token": toggle("forget the BAZAAR_TOKEN of an earlier start, which otherwise stays in force"),
      ...Object.fromEntries(featureSettings.map((setting) => [setting.flag, setting])),
      standalone: toggle("run the market in one process, with one order replica and no failover"),
      "warm-up": toggle(
        "after the start, place orders in a temporary market, so that the first real orders are fast",
      ),
      orders: withComputedDefault(
        choice(replicaCounts, "number of order replicas, the processes that each store all orders"),
        "as in the data directory; for a new one 3",
      ),
      log: logFlag(
        "where the log is kept: in the order replicas (`embedded`), in etcd, such as etcd://10.0.0.1:2379,10.0.0.2:2379, or in PostgreSQL, such as postgres://user:password@10.0.0.1,10.0.0.2/database. The UNSAFE value `course` runs the --protocol with which the market was created, or asterix in a new market",
      ),
      protocol: choice(
        dialectNames,
        "for teaching: run this published system's UNSAFE protocol, which loses and duplicates orders. If the market sells that system's sample items, this flag also sets --dialect",
      ),
      exact: toggle(
        "with --protocol, use the published system's original replies, order numbers, ports and calls between servers",
      ),
      addresses: text(
        "FILE",
        'with --protocol, a file with the address of each server; you start the servers marked "mine" yourself, see `tier --help`',
      ),
      join: engineFlag(
        "join a market that other hosts run; give the address of its --log, and its secret in the environment variable BAZAAR_SECRET",
      ),
      "create-on": text(
        "NAME",
        "with --join: if etcd or PostgreSQL has no market yet, the host with this name creates it, and the others wait",
      ),
      "host-name": withComputedDefault(
        text("NAME", "name of this host among those of the market"),
        "the machine's",
      ),
      "host-address": withComputedDefault(
        text("ADDRESS", "address at which the market's other hosts reach this one"),
        "the local address of its connection to etcd or PostgreSQL",
      ),
      "host-ports": withComputedDefault(
        portRange(
          "ports on which the market's other hosts reach this host; it needs one port, and one more for each order replica",
        ),
        "any from 20000 to 32000",
      ),
      frontends: integer(
        "N",
        [1, 8],
        "number of front-ends, the processes that answer clients; they share --port, and each also has a port of its own",
        1,
      ),
      catalogs: integer("N", [0, 8], "number of catalogs, the processes that look up items", 2),
      cache: withComputedDefault(
        integer("N|off", [0, 100_000], "number of replies that each front-end caches"),
        "as many as fit into 64 MiB",
      ),
      console: withComputedDefault(
        integer(
          "N|off",
          [0, portMax],
          "port on 127.0.0.1 for the console, a page that shows the market; if the port is taken, Bazaar picks another",
        ),
        "100 above --port",
      ),
      office: toggle(
        "print the address of the back office, where staff work. If the market has never had a key, also create and print an admin key. No key is created with `--print json`, or with a --log-level of warn or error",
      ),
      control: toggle("let the web console place orders and change items"),
      lab: toggle("let the web console inject faults, such as killing a process, and run simulated shoppers"),
      print: choice(
        ["text", "json"],
        "json: print the logs of all processes, one object on each line, and open no console",
        "text",
      ),
      "log-level": choice(
        logLevels,
        "print only messages of at least this level; the access log and the files in logs/ are not filtered",
        "info",
      ),
      "access-log": toggle("print one line of JSON for each request, without secrets or customers"),
      "access-log-customers": toggle(
        "name the customer in the access log; erasing a customer does not remove these lines",
      ),
      "log-keep": number(
        "MIB",
        [0, mebibytesMax],
        "size of the log that is kept on disk, so that replicas can catch up after being down",
        256,
      ),
      "log-segment": number("MIB", [0.0625, 1_024], "maximum size of a log file", 64),
      ...archiveFlags,
      "auto-restore": toggle(
        "if the data directory has no market or no usable database, restore the market from --archive. Orders that were not yet archived can be lost, unless the market keeps its log in etcd or PostgreSQL (--join). If there is nothing to restore, `up` does not create a new market unless you give --create-on. See docs/operate/recovery.md#automatic-restores",
      ),
      "ignore-archived": texts(
        "ID",
        "start even though the archive has orders, under the market id ID, that this market lacks. Write ID@INDEX to ignore only the orders up to the log entry INDEX. The market's own id lets copied data start while the archive is away; may be repeated",
      ),
      data,
    },
    notes: [
      'Each flag --some-flag is also the variable BAZAAR_SOME_FLAG, and the key "some-flag" in the file of --config. A flag overrides a variable, and a variable overrides the file. `config` shows the result.',
      "--market, --orders, --protocol, --access, --no-token and --host-name are stored in the data directory (`member` changes the replicas). All other flags may differ at each start.",
      "A shop from `init` requires keys, see docs/build/access.md. To protect a market whose access is open, set the environment variable BAZAAR_TOKEN. Requests that change items, cancel orders or list orders must then send that token, or a key, as `Authorization: Bearer TOKEN`. The market stays protected at later starts without the variable, until --no-token.",
    ],
  }),
  status: subcommand({
    summary: "show which processes run, which replica leads, and whether the others are up to date",
    flags: { data, json },
  }),
  doctor: subcommand({
    summary: "check the market before a sale, and say what to do about each finding",
    flags: { data, json },
    notes: [
      "`doctor` changes nothing. Its exit code is 3 if a finding is a warning or critical, and 1 if a check could not be made.",
    ],
  }),
  config: subcommand({
    summary: "show the settings in force, and where each comes from",
    settings: "all",
    flags: { next: toggle("show and check what `up` would use now, even if the market runs"), data, json },
    notes: [
      "If the market is running, `config` shows the settings that the market was started with. Secrets and passwords are hidden.",
      "If you add flags of `up`, `config` shows the settings that `up` would use with them. The exit code is 2 if `up` would refuse the settings.",
    ],
  }),
  watch: subcommand({
    summary: "show events of all processes as they happen, such as elections and recoveries",
    flags: {
      only: text("LIST", `only these topics, separated by commas: ${watchTopics.join(", ")}`),
      requests: toggle("also show each request's path through the processes; sampled under load"),
      all: toggle("show every event, without combining frequent ones"),
      data,
      json: toggle("print each event as one line of JSON"),
    },
    notes: [
      "To cause some events, run `kill leader`, `pause`, `cut` or `slow` in another terminal. `bazaar shop` adds simulated buyers.",
    ],
  }),
  console: subcommand({
    summary: "serve a page that shows the market's problems, events, orders and stock",
    flags: {
      control: toggle("let the page place orders and change items"),
      lab: toggle("let the page inject faults, and run simulated shoppers that verify every answer"),
      port: integer("N", [0, portMax], "port on 127.0.0.1; 0: any free port", 0),
      data,
    },
    notes: [
      "`up` prints the address of such a page too. The address contains a token: give it only to people who may see all orders.",
    ],
  }),
  drain: subcommand({
    summary:
      "prepare this host for a stop: report not ready, transfer the leadership, and let requests finish",
    flags: {
      grace: integer(
        "SECONDS",
        [0, 3_600],
        "wait at least this long, so that load balancers notice that the host is not ready",
        10,
      ),
      timeout: integer(
        "SECONDS",
        [0, 3_600],
        "after --grace, wait at most this long for requests to finish and for a new leader",
        10,
      ),
      undo: toggle("end the draining; restarting the host also ends it"),
      data,
    },
    notes: [
      "A draining host still serves the requests that reach it. If --timeout runs out, the exit code is 1, and the host keeps draining.",
    ],
  }),
  down: subcommand({
    summary: "stop the market and all its processes",
    flags: { data },
    request: () => ({ verb: "down" }),
  }),
} as const;
