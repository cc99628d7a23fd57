/** Groups the subcommands and the flags of `up` by purpose for `--help`, with the everyday ones first. */

/** The names under each heading, separated by spaces. */
type HelpGroups = Readonly<Record<string, string>>;

export const subcommandGroups: HelpGroups = {
  Everyday: "init up status import key backup down",
  Sell: "receive count export sale rehearse access webhook forget-customer",
  "Watch and maintain": "doctor console watch config drain",
  "Back up and repair": "recover restore archive check repair member log",
  "Break a market": "kill start pause resume cut slow heal torture",
  "Learn and test": "demo tier playground lesson shop verify sim evaluate",
};

export const upFlagGroups: HelpGroups = {
  Everyday: "config office data port host",
  Market: "market standalone console",
  Access: "access min-access guard-sells no-token allow-origin trust-proxy tls-cert tls-key",
  Selling: "longest-hold units-per-hold offer-seconds card-refunds allow-private-webhooks",
  Backups: "archive archive-keep auto-restore ignore-archived",
  "Several hosts": "log join create-on host-name host-address host-ports",
  Capacity: "orders frontends catalogs cache warm-up keep-alive log-keep log-segment",
  Output: "print log-level access-log access-log-customers",
  Teaching: "dialect protocol exact addresses control lab",
};

/** Sorts named entries into the groups. Those that no group names come last, under "Other". */
export function groupByPurpose<T>(
  all: Readonly<Record<string, T>>,
  groups: HelpGroups,
): ReadonlyMap<string, readonly (readonly [string, T])[]> {
  const listed = Object.entries(groups).flatMap(([heading, names]) =>
    names.split(" ").map((name) => [name, heading] as const),
  );
  const [headings, order] = [new Map(listed), [...listed.map(([name]) => name), ...Object.keys(all)]];
  const sorted = Object.entries(all).sort(([a], [b]) => order.indexOf(a) - order.indexOf(b));
  return Map.groupBy(sorted, ([name]) => headings.get(name) ?? "Other");
}
