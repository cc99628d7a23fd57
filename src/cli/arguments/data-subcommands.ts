import { choice, integer, text, texts, toggle } from "../../lib/command-line/flags.ts";
import { data, json } from "../../lib/command-line/subcommand.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { archiveWriteIntervalSecondsMax } from "../../protocol/recovery-advice.ts";
import { engineFlag, engineOrEmbeddedFlag } from "./log-flag.ts";
import { archiveFlags, integerMax, replicaCounts, subcommand } from "./subcommand-spec.ts";

export const dataSubcommands = {
  log: subcommand({
    summary: "show the log of an order replica (or `leader`), each command with its outcome",
    operands: ["show", "NAME"],
    flags: {
      from: integer("N", [1, integerMax], "first entry to show", 1),
      last: integer("N", [1, 1e9], "show the last N committed entries, instead of --from"),
      limit: integer("N", [1, 1e9], "maximum number of entries", requestLimits.pageMax),
      uncommitted: toggle(
        "include entries that are not known to be committed: a leader may still replace them",
      ),
      data,
      json,
    },
    notes: ["You can show a replica's log even while that replica is down."],
  }),
  export: subcommand({
    summary:
      "print all items, a count sheet, orders, payments, taxes, the cash book or stock movements, or the orders that the replica NAME stores",
    operands: ["items|count-sheet|orders|payments|taxes|cash-book|movements|NAME"],
    flags: {
      from: text("TIME", "only what happened from this day or time on, such as 2027-03-01"),
      to: text("TIME", "only what happened up to the end of this day, or before this time"),
      format: choice(["csv", "jsonl"], "format of items, orders, the cash book and movements (default csv)"),
      decimal: choice(
        ["comma", "point"],
        "comma: for spreadsheets that expect decimal commas, with semicolons between the cells (default point)",
      ),
      "time-zone": text(
        "ZONE",
        "write times, and read --from and --to, in this zone, such as Europe/Berlin (default: write UTC, and read local time)",
      ),
      through: integer(
        "POSITION",
        [0, integerMax],
        "when exporting the replica NAME: print the orders as they were at this position, so that you can compare replicas (default: the newest)",
      ),
      bom: toggle(
        "start with a byte order mark, so that spreadsheets recognise UTF-8 (otherwise some show Käse as KÃ¤se)",
      ),
      raw: toggle(
        "print texts exactly as clients wrote them; not allowed with `items` or `count-sheet` (default: put a ' before texts that a spreadsheet would read as a formula)",
      ),
      data,
    },
    notes: [
      "NAME is an order replica's name, such as `order-2`, or the word `leader`. `bazaar export order-2` works even while that replica is down. Exporting `items`, `count-sheet`, `orders`, `payments`, `taxes`, `cash-book` or `movements` needs a majority of the order replicas to be running.",
    ],
  }),
  backup: subcommand({
    summary: "copy a running market into one file, without stopping orders",
    operands: ["FILE"],
    flags: {
      force: toggle("replace FILE if it exists"),
      from: text(
        "NAME",
        "if the market has lost its log or most replicas: copy this order replica, even if it is down. The copy may lack the newest orders",
      ),
      data,
    },
    notes: [
      "The file has every order that was acknowledged before the backup began. Keep it confidential: it contains customers' data.",
      "FILE may be - for standard output.",
    ],
  }),
  recover: subcommand({
    summary:
      "show what is left of a market on disk, in its log and in its archive, and choose how to recover it",
    settings: "all",
    flags: {
      choose: text(
        "ID",
        "carry out one of the choices that `recover` lists; without this flag, no orders or stock change",
      ),
      until: text(
        "TIME",
        "offer to restore the archive to this moment, such as 2027-03-01T09:00 in local time, and show what that drops",
      ),
      undo: texts(
        "WHAT",
        "changes that the restore should not keep, named as for `restore --undo`; may be repeated",
      ),
      "quiet-for": integer(
        "SECONDS",
        [0, 3_600],
        "before restoring, wait until the old market has archived nothing for this long, and refuse if it writes meanwhile. With less than the default, a running market may seem stopped",
        archiveWriteIntervalSecondsMax,
      ),
      data,
      json,
    },
    notes: [
      "`recover` also takes the flags of `up`, so give it the market's usual settings. With etcd or PostgreSQL, it also works with an empty data directory.",
      "`recover` lists the ways to recover the market, and counts the orders that each would keep. To count them, it needs disk space for one more database in the data directory.",
      "When you restore an earlier time with --until, Bazaar normally keeps the later shipments, refunds and cancellations of the restored orders. Use --undo to leave such changes out. For example, `--undo cancellations` reopens the orders that were cancelled after that time.",
      "If you ran a test copy of the market with the same --archive, the archive also contains what you did in that copy. A restore could then apply the copy's shipments, refunds, erasures and key revocations to your real shop. To prevent that, add `--undo ID` with the id that `recover` prints for the copy.",
    ],
  }),
  restore: subcommand({
    settings: ["log", "join", "orders", "host-name"],
    summary: "check a backup or an archive, and create a new market from it in an empty data directory",
    operands: ["FILE|ARCHIVE"],
    flags: {
      check: toggle(
        "only check the backup or archive, and show what it contains; exit code 3 if it is damaged",
      ),
      until: text(
        "TIME",
        "restore an archive to this moment, such as 2027-03-01T09:00 in local time, instead of its newest state",
      ),
      archive: text(
        "DIR|URL",
        "the archive from which a restored FILE repeats later erasures, revocations, write-offs, shipments and refunds, and lists later orders (default: the setting of `up`, or that of the bazaar.json beside --data)",
      ),
      undo: texts(
        "WHAT",
        "an order that was shipped, refunded or cancelled after the restored moment normally stays so. To undo such changes, give their kind (cancellations, returns, refunds, payments, movements, fulfillments or write-offs), the order's number, or the id of the archived market that made them; may be repeated",
      ),
      staging: toggle(
        "make a test copy that cannot harm the original: it has no webhooks, ignores --log, and cannot start with --archive",
      ),
      "keep-log": toggle(
        "rebuild the databases of the stopped market in --data, keeping every order in its log",
      ),
      orders: choice(
        replicaCounts,
        "number of order replicas (default: as many as the market was created with)",
      ),
      log: engineOrEmbeddedFlag(
        "address of the etcd or PostgreSQL that will keep the log, as for `up --log` (default: none)",
      ),
      replaces: engineFlag(
        "the --log address of the stopped market that the new one replaces; the old market can then never sell again",
      ),
      "host-name": text("NAME", "name of this host, as for `up`"),
      data,
    },
    notes: [
      "Start the new market with `up --data DIR`. If you gave --log to `restore`, give the same to `up`.",
      "To rebuild a stopped market's databases without a backup, use --keep-log, and give a replica's log as FILE, such as data/order-1/log. This works if Bazaar has not yet deleted old entries from that log.",
    ],
  }),
  archive: subcommand({
    summary: "archive a full copy of the market, acknowledge the archive's warnings, or remove a timeline",
    operands: ["copy|acknowledge|remove", "[TIMELINE]"],
    flags: {
      "dry-run": toggle("for `remove`: only show what would be removed"),
      "quiet-for": integer(
        "SECONDS",
        [0, integerMax],
        "for `remove`: refuse if a market wrote to the timeline (the archived history that you are removing) in the last SECONDS. With less than the default, you risk removing a timeline that is in use",
        4 * archiveWriteIntervalSecondsMax,
      ),
      data,
    },
    notes: [
      "This command works on the archive that you set with `up --archive` on this host. `copy` needs a running market, and waits until the copy is verified.",
      "If a market and its copy write to the same archive folder, each one's history is called a timeline. `remove` permanently deletes a timeline that you no longer use. The command needs a running market, and the archive's credentials if the archive is in S3. If `remove` is interrupted, run it again.",
    ],
  }),
  // This subcommand maintains the archive. Do not rename it: after an upgrade, replicas that still run the
  // previous release may call it by this name.
  "archive-upkeep": subcommand({
    summary: "maintain the archive: take a full copy if one is due, and delete expired files",
    flags: {
      ...archiveFlags,
      through: integer("INDEX", [0, integerMax], "log entry that the archive must include", 0),
      surveyor: text("ID", "identifies the replica since its start or its last gap", ""),
      data,
    },
    internal: true,
  }),
  "rebuild-replica": subcommand({
    summary: "build a database from the archive, beside that of a running replica",
    flags: { replica: text("NAME", "the order replica"), archive: archiveFlags.archive, data },
    internal: true,
  }),
} as const;
