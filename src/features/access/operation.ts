/** The subcommands, settings and events for access control. */

import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { choice, integer, quoteForMessage, texts } from "../../lib/command-line/flags.ts";
import type { Settings } from "../../lib/command-line/setting.ts";
import { data, json, type Subcommand } from "../../lib/command-line/subcommand.ts";
import { bad } from "../../lib/event.ts";
import { accessKinds } from "../../market/definition/definition.ts";
import { accessLimitMax, scopes } from "./tables.ts";

const limitFlag = (placeholder: string, help: string) =>
  integer(`${placeholder}|off`, [1, accessLimitMax], help);

export const accessSubcommands = {
  access: {
    summary: "show or change what strangers and buyers may do, see docs/build/access.md",
    operands: [`[${accessKinds.join("|")}]`],
    flags: {
      data,
      json,
      "requests-per-buyer": limitFlag("N", "requests per second that a front-end accepts from one buyer"),
      "requests-per-address": limitFlag(
        "N",
        "requests per second that a front-end accepts from strangers at one address",
      ),
      "units-per-buyer": limitFlag("N", "units that a buyer can hold at once"),
      "seconds-per-item": limitFlag("SECONDS", "how long a buyer can keep an item through repeated holds"),
      "sales-figures": choice(["shown", "hidden"], "whether strangers and buyers see how much was sold"),
    },
    notes: [
      "`open`: strangers may order. `shop`: they may only read items. `private`: they may do nothing.",
      "The limits do not apply to an open market.",
    ],
  },
  key: {
    summary: "give programs their own keys, see docs/build/access.md",
    operands: ["add|list|revoke|resume", "[NAME|ID]"],
    flags: { data, json, scope: texts(scopes.join("|"), "for `add`: what the key may do") },
    notes: [
      "`add NAME --scope checkout` prints the key's secret. It is not shown again.",
      "`resume ID` reactivates a key that a restore has suspended.",
    ],
  },
} satisfies Record<string, Subcommand>;

const proxiesFlag = texts("ADDRESS[/BITS]", "a proxy whose X-Forwarded-For says where a request comes from");

function isAddressRange(text: string): boolean {
  const [, address = "", bits = "0"] = /^([\da-f.:]+)(?:\/(\d+))?$/i.exec(text) ?? [];
  if (address.includes(":")) return Number(bits) <= 128 && URL.canParse(`http://[${address}]`);
  const parts = address.split(".");
  return (
    Number(bits) <= 32 &&
    parts.length === 4 &&
    parts.every((part) => /^(0|[1-9]\d*)$/.test(part) && Number(part) < 256)
  );
}

export const accessSettings = {
  access: {
    flag: "access",
    ...choice(
      accessKinds,
      "what callers without a key may do: order (open), only see items (shop), or neither (private); the market stores this setting (default: as stored; for a new market, shop if it comes from a market file, and open for a sample or a dialect)",
    ),
  },
  minAccess: {
    flag: "min-access",
    ...choice(
      accessKinds,
      "like --access, but never loosens access: with `shop`, a private market stays private; a new market begins with this kind. --access overrides this flag",
    ),
  },
  trustedProxies: {
    flag: "trust-proxy",
    ...proxiesFlag,
    parse(name: string, given: string) {
      if (isAddressRange(given)) return proxiesFlag.parse(name, given);
      throw usageFailure(
        `--${name} must be an IP address, or a range such as 10.0.0.0/8, not ${quoteForMessage(given)}.`,
      );
    },
  },
} satisfies Settings;

export const accessEvents = {
  "wrong-credentials": bad<{ count: number; address: string }>(
    "access",
    ({ count, address }) => `refused ${count} wrong credentials, the last from ${address}`,
    "warn",
  ),
};
