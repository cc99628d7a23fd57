import { choice, integer, number, text, texts, toggle } from "../../lib/command-line/flags.ts";
import { data, json } from "../../lib/command-line/subcommand.ts";
import { dialectNames } from "../../protocol/dialects.ts";
import { faultNames } from "../../protocol/fault-names.ts";
import { integerMax, realShopFlag, replicaCounts, subcommand } from "./subcommand-spec.ts";
import { tier } from "./tier-subcommand.ts";

export const labSubcommands = {
  tier,
  demo: subcommand({
    summary:
      "play the scenarios of the published systems, with a trace of each request; exit code 3 if one fails",
    flags: {
      dialect: choice(dialectNames, "play only this system (default: all four)"),
      protocol: choice(
        [...dialectNames, "all"],
        "play this system, or all four, with the unsafe published protocol",
      ),
      log: choice(["embedded", "course"], "`course` plays all four published protocols (default: embedded)"),
    },
    notes: [
      "`demo` starts temporary markets of its own, and plays scenarios on each published system in turn. A scenario that was already shown for another system gets only one line of output, unless it fails.",
    ],
  }),
  playground: subcommand({
    summary: "write a page that runs a simulated market in a browser, and print its address",
    flags: { out: text("FILE", "file for the page", "bazaar-playground.html") },
    notes: [
      "If the output file exists, it is overwritten only if it is an earlier playground page. See docs/course/playground.md.",
    ],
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
      p: number("P", [0, 1], "probability of an order in the modes session and mixed (default 0.8)"),
      iterations: integer("N", [1, 1e9], "number of rounds of each client (default 100)"),
      seconds: number("S", [0.1, 1e6], "run for this long instead of --iterations"),
      rate: number("R", [0.01, 1e6], "rounds (repetitions of --mode) per second of all clients together"),
      seed: integer("N", [0, integerMax], "seed of the random choices; the same seed repeats them", 1),
      sides: choice(["buy", "sell", "mix"], "types of order (default mix)"),
      quantity: text("A..B", "range of units in an order (default 1..10; pygmy: 1)"),
      items: text("uniform|zipf|NAME,…", "how items are chosen, or their names", "uniform"),
      mode: choice(
        ["session", "mixed", "search", "lookup", "order", "query"],
        "what a client does in each round. The default looks up an item and may order it; the note below explains each mode",
        "session",
      ),
      order: integer("N", [0, integerMax], "with --mode query, query this order number and place no orders"),
      verbose: toggle("print each request with its reply and time, and each order's verification"),
      "restock-every": number("S", [0.01, 1e6], "with pygmy, add 2 copies of a random book every S seconds"),
      "restock-url": text(
        "URL",
        "send the requests of --restock-every to this catalog (default: the front-end)",
      ),
      dialect: text(
        `${dialectNames.join("|")}|FILE`,
        "use the API of a published system, or of your own server (docs/course/your-own-server.md#check-your-own-server)",
      ),
      record: text("FILE", "record all requests and replies for `verify`"),
      alone: toggle(
        "with --record: declare that nobody else places orders, so that `verify` can check whether the stock adds up",
      ),
      ...realShopFlag,
      data,
      json,
    },
    notes: [
      "The mode `session` looks up an item, and may order it if it is in stock. `mixed` orders with the probability --p, and otherwise looks up an item or searches. `search`, `lookup` and `order` each send only that kind of request. `query` places a few orders, then looks them up.",
      "If the market in --data runs a published system's protocol (`up --protocol`), `shop` uses that system's API by default. If you ask for something that this API lacks, such as `--mode search` with asterix, `shop` uses Bazaar's API instead. See docs/course/published-systems.md#exact-rules.",
      "With --record, `shop` orders no bundles, because `verify` cannot check them.",
      "If nobody else places orders while you use --record, add --alone, so that `verify` also checks that the stock adds up. Some markets refill their stock automatically, so the recording must say when they refill it, and to what quantity. Without --url, `shop` reads this rule from the market's data directory. `--dialect toystore` has the rule built in. For a server of your own, put the rule in the field `restock` of your --dialect file.",
      "If the market's access is `shop` or `private`, this command needs --real-shop, unless --data names a staging copy, and authenticates with BAZAAR_TOKEN. If that variable is not set, it reads a token from the market's data directory. With --url, the data directory's token is never sent, because the URL may belong to another market. So when you give --url, set BAZAAR_TOKEN, for example to an API key with the scope `checkout`.",
    ],
  }),
  rehearse: subcommand({
    summary: "simulate a sale on a market's copy; exit code 3 if a unit or a payment is not accounted for",
    flags: {
      market: text("NAME|FILE", "play on a new market, as for `up`, instead of a copy of --data"),
      sale: text("NAME", "sell the items of this sale (default: the market's only sale)"),
      item: texts(
        "NAME",
        "sell this item; may be repeated (default: without a sale, the first item in stock)",
      ),
      product: texts("NAME", "sell the variants of this product; may be repeated"),
      units: integer("N", [1, 1_000_000], "stock of each item in the copy (default: as in the market)"),
      buyers: integer("N", [1, 500_000], "number of buyers", 2_000),
      greedy: number(
        "P",
        [0, 1],
        "share of buyers who poll the queue early and often, and try to cheat",
        0.01,
      ),
      leave: number("P", [0, 1], "share of buyers who leave the queue, or let their turn pass", 0.333),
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
        "share of orders that are cancelled at the end, so that their units go to the waiting list",
        0.02,
      ),
      "admission-seconds": integer(
        "S",
        [10, 900],
        "how long a buyer's turn lasts (default: as in the sale; otherwise 10 to 120, depending on the number of buyers)",
      ),
      "units-per-buyer": integer(
        "N",
        [1, 1_000_000],
        "how many units a buyer can take in one turn (default: as in the sale)",
      ),
      wants: integer(
        "N",
        [1, 10],
        "each buyer wants from 1 to N units (default: the limit of the sale or its items; otherwise 1)",
      ),
      "hold-seconds": integer("S", [1, 900], "how long a hold or a waiting-list offer lasts", 10),
      "buyer-tokens": toggle("let buyers hold units with their own tokens, instead of the shop's key"),
      "no-kill": toggle("do not kill the leader when half of the units are held"),
      orders: choice(replicaCounts, "number of order replicas", "3"),
      frontends: integer("N", [1, 8], "number of front-ends", 2),
      catalogs: integer("N", [0, 8], "number of catalogs", 2),
      seed: integer("N", [0, integerMax], "seed for the buyers' behaviour", 1),
      data,
      json,
    },
    notes: [
      "The market in --data may be running or stopped, and is only read. The copy is temporary, and delivers no webhooks. See docs/build/rehearse-a-sale.md.",
    ],
  }),
  sim: subcommand({
    summary: "run the whole system in repeatable random simulations; exit code 3 if a guarantee was violated",
    flags: {
      seed: integer("S", [0, integerMax], "run only this seed, and print every event"),
      seeds: integer("N", [1, 10_000_000], "number of seeds to run", 100),
      from: integer("S", [0, integerMax], "first seed (default: random; with --protocol: 1)"),
      minutes: number("M", [0, 100_000], "run for this many minutes of real time instead of --seeds"),
      seconds: number(
        "S",
        [1, 100_000],
        "simulated seconds with faults for each seed (default 120; with --protocol: 20)",
      ),
      "no-faults": toggle("run without faults; with --protocol, also run only one client"),
      protocol: choice(
        dialectNames,
        "simulate this published system's protocol, until each of its known violations has occurred",
      ),
      "fault-model": choice(
        ["concurrency", "assumed", "crashes", "partitions"],
        "with --protocol, count the violations under one kind of fault: only concurrent clients (`concurrency`), the crashes that the system's authors expected (`assumed`), any `crashes`, or pauses and `partitions`",
      ),
      log: choice(
        ["embedded", "engine", "course"],
        "`engine` simulates a log in a store such as etcd; `course` replaces Bazaar's log with the replication of the published system that --protocol names, by default asterix (default: embedded)",
      ),
      json,
    },
    notes: [
      "Each published protocol is known to violate some guarantees, for example by losing an order, and --protocol tries to reproduce those violations. Exit code 0 then means that all of them occurred, and 3 that at least one did not. If you add --fault-model, `sim` counts the violations instead, and they do not affect the exit code.",
      "The protocol of asterix is known to lose orders, to duplicate them, and to take stock without an order. The protocols of toystore and flask lose orders and serve stale reads. The protocol of pygmy oversells items, serves stale reads, and lets its catalogs diverge.",
    ],
  }),
  verify: subcommand({
    summary:
      "check that recorded requests acted as if run one at a time (linearizability); exit code 3 if not",
    operands: ["FILE"],
    flags: {
      linearizable: toggle(
        "search for a sequence of the requests that explains all replies; by default, large recordings skip this search",
      ),
      smallest: toggle("show only the gravest fault, reduced to as few operations as possible, and draw it"),
      json,
    },
  }),
  torture: subcommand({
    summary: "start a separate market and inject faults under load; exit code 3 on any anomaly",
    flags: {
      seconds: number("S", [1, 1e6], "how long faults are injected", 60),
      faults: text("all|LIST", "names of faults, or prefixes such as kill, separated by commas", "all"),
      seed: integer("N", [0, integerMax], "seed for the sequence of faults (default: random, and printed)"),
      clients: integer("N", [1, 1_000], "concurrent clients", 24),
      rate: number("R", [1, 1e5], "orders per second", 300),
      orders: choice(replicaCounts, "number of order replicas", "3"),
      frontends: integer("N", [1, 8], "number of front-ends", 2),
      catalogs: integer("N", [0, 8], "number of catalogs", 2),
      record: text("FILE", "record all requests and replies for `verify`"),
      json,
    },
    notes: [
      `You can give these names to --faults: ${faultNames.join(", ")}.`,
      "`kill-unseen` kills the leader while a front-end is paused. `stutter` pauses processes briefly, again and again. `hand-over` transfers the leadership, and kills or pauses the old or the new leader.",
      "The same seed gives the same sequence of faults. Their exact timing and targets vary, because the processes are real.",
      "Some faults need root or tools: strace, libfaketime, mount. Faults that are not possible on your machine are listed and skipped.",
    ],
  }),
  evaluate: subcommand({
    summary: "repeat the published systems' experiments, and write a page with plots",
    flags: {
      url: texts(
        "URL",
        "place real orders in this market, and measure only latency; give two URLs to compare a market with its cache on and one with it off",
      ),
      protocol: choice(dialectNames, "run this system's experiments on its own protocol and on Bazaar"),
      out: text("DIR", "directory in which to write index.html; other files are kept", "report"),
      quick: toggle("measure roughly, in under a minute instead of up to ten minutes"),
      ...realShopFlag,
      json,
    },
    notes: [
      "Without --url, `evaluate` starts markets of its own. Its clients look up items, and order each one with a probability that rises from 0 to 0.8 in steps. `evaluate` measures the latency at each step. It times each tier, and the delay that cache invalidation adds to a purchase. It also kills processes to see what clients notice, and compares cache sizes. The report, index.html, shows the results, and the figures that the authors of the published systems measured.",
      "With --url, `evaluate` authenticates with BAZAAR_TOKEN, and first says how many orders it will place. See docs/course/experiments.md#the-cloud-experiment.",
      "The exit code is 3 if a client got an error or a wrong answer. It is also 3 if the replicas' databases differ from each other, or do not match the orders that were confirmed to the clients. With --protocol, the experiments run both on Bazaar and on the published protocol, but only Bazaar's faults cause exit code 3.",
    ],
  }),
} as const;
