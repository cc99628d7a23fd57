/**
 * Validates the flags of `up`: that they are consistent with each other and with the market's definition, and that
 * browsers and clients can work with them.
 */

import { dialects } from "../../api/dialects/all.ts";
import { featureSettings } from "../../app/operation.ts";
import { present } from "../../lib/assert.ts";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteForMessage } from "../../lib/command-line/flags.ts";
import { builtinMarkets } from "../../market/definition/builtin-markets.ts";
import { hasStockFields, type MarketDefinition } from "../../market/definition/definition.ts";
import { isOnlyDigits } from "../../market/values/names.ts";
import type { Tokens } from "../../processes/supervisor/data-directory/access-token.ts";
import { CertificateFiles } from "../../processes/supervisor/data-directory/certificate-files.ts";
import type { DialectName } from "../../protocol/dialects.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

/** Throws `CommandFailure` for a flag that `--log course`, the teaching protocol, does not support. */
export function requireCourseSupportsFlags(flags: FlagsOf<"up">): void {
  const refuse = (what: string): never => {
    throw usageFailure(`A published protocol (--protocol) ${what}`);
  };
  if (flags.frontends > 1) refuse("supports only one front-end, because the front-end chooses the leader.");
  if (flags["guard-sells"])
    refuse("does not support authentication, which --guard-sells needs; leave --guard-sells out.");
  for (const { flag, feature, isIgnorable, default: unset } of featureSettings)
    if (!isIgnorable && Reflect.get(flags, flag) !== unset)
      refuse(`does not support ${feature}; leave --${flag} out.`);
  if (flags["warm-up"]) refuse("does not support warming up at startup; leave --warm-up out.");
  if (flags["access-log"]) refuse("does not support access logging; leave --access-log out.");
  if (flags["tls-cert"] !== undefined) refuse("does not support TLS; leave --tls-cert and --tls-key out.");
  if (flags["allow-origin"].length > 0)
    refuse("does not support requests from other origins; leave --allow-origin out.");
}

/**
 * Throws `CommandFailure` if the market has products, bundles or locations, whose stock `--log course` (the teaching
 * protocol) would count wrongly.
 */
export function requireCourseSupportsMarket({ items, locations = [] }: MarketDefinition): void {
  if (locations.length === 0 && !items.some(hasStockFields)) return;
  throw usageFailure(
    "A published protocol does not support products, bundles or locations, and the market file has some.",
    "Remove them from the file, or run the market with `up`, without --protocol.",
  );
}

export function requireJoinFlags(flags: FlagsOf<"up">): void {
  // After a restore, `--log URL` replaces `--join` on one host, whose other flags stay as they were.
  if (flags["create-on"] === undefined || (flags.join ?? flags.log).url !== undefined) return;
  throw usageFailure(
    "--create-on needs --join.",
    "Give every host the same --join URL, or leave --create-on out.",
  );
}

/**
 * Opens the files named by `--tls-cert` and `--tls-key`, if those flags are given. Throws `CommandFailure` if the files
 * cannot be used.
 */
export async function openCertificateFiles(flags: FlagsOf<"up">): Promise<CertificateFiles | undefined> {
  const { "tls-cert": cert, "tls-key": key } = flags;
  if (cert !== undefined && key !== undefined) return await CertificateFiles.open({ cert, key });
  if (cert === undefined && key === undefined) return undefined;
  throw usageFailure(
    "--tls-cert and --tls-key must be given together.",
    "If one file contains the certificate and the key, give it for both flags.",
  );
}

const restrictedAccessTexts: Readonly<Record<string, string>> = {
  shop: "shop: strangers may only read items; everything else requires a key or a buyer's token",
  private: "private: every call but /livez and /readyz requires a key or a buyer's token",
};

/** Describes in one line who may buy and who may make changes. `kind` is the current access mode, if a front-end has reported it. */
export function describeAccess(
  kind: string | undefined,
  { token, tokenFile, earlierTokenHash }: Tokens,
  { sides }: MarketDefinition,
  guardsSells: boolean,
): string {
  if (kind === undefined) return "not known until a front-end runs; see `status`";
  if (kind !== "open") return restrictedAccessTexts[kind] ?? kind;
  const sells = sides.includes("sell");
  const anyone = `open: anyone who reaches the port may buy${sells && !guardsSells ? " and sell" : ""}`;
  if (token === undefined) return `${anyone}, change items, and cancel and list orders`;
  const earlier = earlierTokenHash === undefined ? "" : "the earlier BAZAAR_TOKEN or ";
  const needed = tokenFile === undefined ? "BAZAAR_TOKEN" : `${earlier}the token in ${tokenFile}`;
  return `${anyone}; to ${sells && guardsSells ? "sell, " : ""}change items, or cancel or list orders requires ${needed}`;
}

/**
 * Throws `CommandFailure` if `--no-token` is combined with BAZAAR_TOKEN. Also throws if `--guard-sells` is given, but
 * the market has neither a token nor API keys with which to protect sell orders. `stored` is its kind of access.
 */
export function requireTokenFlags(
  flags: Pick<FlagsOf<"up">, "no-token" | "guard-sells"> & {
    readonly [Name in "access" | "min-access"]?: string | undefined;
  },
  hasToken: boolean,
  stored?: string,
): void {
  if (flags["no-token"] && process.env.BAZAAR_TOKEN)
    throw usageFailure(
      "--no-token contradicts BAZAAR_TOKEN, which is set.",
      "Unset the variable, or leave --no-token out.",
    );
  if (!flags["guard-sells"] || hasToken) return;
  const kinds = flags.access === undefined ? [flags["min-access"], stored] : [flags.access];
  if (kinds.some((kind = "open") => kind !== "open")) return;
  throw usageFailure(
    "--guard-sells needs a token, and this market has none.",
    "Set BAZAAR_TOKEN to a secret of your choice, add `--access shop`, or leave --guard-sells out.",
  );
}

/** Returns a warning if the market has an API token, but orders of type `sell` do not require it. */
export function unprotectedSellsWarning(
  { sides }: MarketDefinition,
  guardsSells: boolean,
  hasToken: boolean,
): string | undefined {
  if (!hasToken || guardsSells || !sides.includes("sell")) return undefined;
  return "Orders of type sell increase the stock, and anyone can place them without the token. To require the token, start with --guard-sells.";
}

/**
 * Throws `CommandFailure` unless each `--allow-origin` value is `*` or an origin in the exact form that browsers send.
 */
export function requireValidOrigins(given: readonly string[]): void {
  for (const origin of given) {
    const normalised = normaliseOrigin(origin);
    if (normalised === origin) continue;
    throw usageFailure(
      `--allow-origin must be an origin, such as https://shop.example or http://localhost:5173, or '*' for all, not ${quoteForMessage(origin)}.`,
      ...(normalised === undefined ? [] : [`Did you mean --allow-origin ${normalised}?`]),
    );
  }
}

/** Returns a URL's origin as in an `Origin` header, or `undefined` if it has none. For custom schemes `URL.origin` is "null". */
function normaliseOrigin(text: string): string | undefined {
  if (text === "*") return text;
  const withScheme = text.includes("://") ? text : `https://${text}`;
  // Browsers send `null` for every sandboxed page, so allowing it would allow any site.
  if (text === "null" || !URL.canParse(withScheme)) return undefined;
  const { origin, protocol, host } = new URL(withScheme);
  // `URL` accepts hosts with a star or a comma, but no registered domain has them.
  if (!/^[a-z0-9._:[\]-]+$/.test(host)) return undefined;
  return origin === "null" ? `${protocol}//${host}` : origin;
}

/** Returns the built-in market that belongs to a dialect (the API of one of the published course systems). */
export function marketOfDialect(dialect: DialectName): MarketDefinition {
  const { market } = dialects[dialect];
  return present(builtinMarkets.get(market), market);
}

/**
 * Throws `CommandFailure` if the market cannot serve the clients of this dialect (a published system's API). It must
 * use the same resource name for items, and accept the same order types (buy, sell).
 */
export function requireMarketFitsDialect(
  dialect: DialectName,
  market: MarketDefinition,
  chosenBy: "--dialect" | "tier" = "--dialect",
): void {
  const expected = marketOfDialect(dialect);
  const takesSides = expected.sides.every((side) => market.sides.includes(side));
  if (market.resource === expected.resource && takesSides) return;
  const described = ({ resource, sides }: MarketDefinition): string =>
    `${resource} and takes orders to ${sides.join(" and ")}`;
  throw usageFailure(
    `\`${chosenBy} ${dialect}\` needs a market that has ${described(expected)}; "${market.name}" has ${described(market)}.`,
    `${chosenBy === "tier" ? "Use" : "Leave --dialect out, or use"} it with \`--market ${dialects[dialect].market}\` and a --data DIR of its own.`,
  );
}

/** Throws `CommandFailure` for a name of digits, because the published systems' tiers send names and ids in one field. */
export function requireNamesFitTiers({ items }: Pick<MarketDefinition, "items">): void {
  const item = items.find(({ name }) => isOnlyDigits(name));
  if (item !== undefined)
    throw usageFailure(
      `The published systems would read the name "${item.name}" as an item's id.`,
      "Add a letter or another character to that name in the market file.",
    );
}

/**
 * Returns a warning if the market was created without any of the items that the original clients of this `--dialect`
 * ask for.
 */
export function missingItemsWarning(dialect: DialectName, market: MarketDefinition): string | undefined {
  const known = new Set(marketOfDialect(dialect).items.map((item) => item.name));
  if (market.items.some((item) => known.has(item.name))) return undefined;
  const [first, second] = known;
  return (
    `The published clients of ${dialect} ask for items such as ${first} and ${second}, which "${market.name}" was not created with. ` +
    `To use those clients, start with another --data DIR: that creates the market ${dialects[dialect].market}.`
  );
}
