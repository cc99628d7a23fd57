/** The back office: its page, and what the page asks when somebody signs in. */
import { readFile } from "node:fs/promises";
import { accessSince, scopes } from "../../../features/access/tables.ts";
import { programFolder } from "../../../lib/module-url.ts";
import { marketDecimals } from "../../../market/definition/currency.ts";
import type { MarketDefinition } from "../../../market/definition/definition.ts";
import { everybody } from "../../http/exchange/caller.ts";
import { respond, respondData, respondProblem } from "../../http/exchange/http-exchange.ts";
import { problem } from "../../http/exchange/problem.ts";
import { route } from "../../http/route.ts";
import { array, data, integer, named, reply, string, words } from "../../http/schemas/replies.ts";
import type { Gatekeeper } from "./gatekeeper.ts";

/** Made by scripts/office-page.ts. It has its own policy, except what only a header can say. */
const pageFile = new URL("dist/office.html", programFolder);
const pageHeaders = ["content-security-policy", "frame-ancestors 'none'", "referrer-policy", "no-referrer"];
const notBuilt = problem("not-found", "The back office is not installed. In a checkout, run `npm ci`.");

let page: Promise<Buffer> | undefined;

export const officeRoutes = [
  route("GET /caller", {
    summary: "The key of this request with its scopes, and the market's name and currency.",
    allow: { keys: "any", strangers: "never" },
    since: accessSince,
    reply: data(
      named(
        "Caller",
        reply(
          {
            key: string,
            scopes: array(words(...scopes)),
            market: string,
            currency: string,
            decimals: integer,
          },
          { keyId: integer },
        ),
      ),
    ),
    handle({ exchange, context }, { copy }: Gatekeeper) {
      const { id = 0, name = "" } = exchange.caller.actor?.key ?? {};
      const market = context.config.market as MarketDefinition;
      // The id 0 stands for the operator's own token.
      const key = id === 0 ? { scopes: ["admin"] } : { keyId: id, scopes: copy.key(id)?.scopes ?? [] };
      const facts = {
        market: market.name,
        currency: market.currency ?? "USD",
        decimals: marketDecimals(market),
      };
      respondData(exchange, JSON.stringify({ key: name, ...key, ...facts }));
    },
  }),
  route("GET /office", {
    summary: "The back office, for people. The page has no data of its own: they sign in with a key.",
    allow: everybody,
    since: accessSince,
    reply: { "text/html": string },
    errors: ["not-found"],
    handle({ exchange }) {
      page ??= readFile(pageFile);
      page.then(
        (html) => respond(exchange, 200, html, [...pageHeaders], "text/html; charset=utf-8"),
        () => {
          page = undefined;
          respondProblem(exchange, notBuilt);
        },
      );
    },
  }),
];
