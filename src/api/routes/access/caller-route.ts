/** Tells a client what its API key permits. The back office calls this route when somebody signs in. */

import { scopes } from "../../../features/access/tables.ts";
import { cardRefunders, payoutSettings } from "../../../features/orders/operation.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { marketDecimals } from "../../../market/definition/currency.ts";
import type { MarketDefinition } from "../../../market/definition/definition.ts";
import { respondData } from "../../http/request/http-context.ts";
import { route } from "../../http/route.ts";
import { describe } from "../../http/schemas/reader.ts";
import { array, data, integer, namedSchema, reply, string, stringEnum } from "../../http/schemas/replies.ts";
import type { AccessMaintenance } from "../../services/access/access-maintenance.ts";

export const callerRoute = route("GET /caller", {
  summary: "Get the name and scopes of the key that sent this request, and the market's name and currency.",
  allow: { keys: "any", strangers: "never" },
  reply: data(
    namedSchema(
      "Caller",
      reply(
        {
          key: string,
          scopes: array(stringEnum(...scopes)),
          market: string,
          currency: string,
          decimals: integer,
        },
        {
          keyId: integer,
          cardRefunds: describe(
            "Who makes card refunds, if the setting `card-refunds` states it.",
            stringEnum(...cardRefunders),
          ),
          rules: describe("The version of the market's rules.", integer),
          sides: describe(
            "The types of order that the market takes. With `buy`, the customer buys units. With `sell`, the customer sells units to the market, as in stock trading.",
            array(stringEnum("buy", "sell")),
          ),
        },
      ),
    ),
  ),
  handle({ http, context }, { accessCopy: copy }: AccessMaintenance) {
    const { id = 0, name = "" } = http.caller.actor?.key ?? {};
    const market = context.config.market as MarketDefinition;
    // The id 0 stands for the operator's own token.
    const key = id === 0 ? { scopes: ["admin"] } : { keyId: id, scopes: copy.key(id)?.scopes ?? [] };
    const facts = {
      market: market.name,
      currency: market.currency ?? "USD",
      decimals: marketDecimals(market),
      sides: market.sides,
      cardRefunds: readSettingValues(payoutSettings, context.config).cardRefunds,
      rules: context.replicas.rules?.version,
    };
    respondData(http, JSON.stringify({ key: name, ...key, ...facts }));
  },
});
