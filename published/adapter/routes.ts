/** How the routes between our tiers differ from those of the documents, with and without `--exact`. */
import type { DialectName } from "../../src/protocol/dialects.ts";
import { wholeItem as item, wires } from "../wires/all.ts";
import { byRole, Each, error, get, post, type Routes, type Wire } from "../wires/codec/wire.ts";
import { storedOrderRoutes } from "../wires/flask.ts";
import { deleted, invalidate } from "../wires/toystore.ts";
import { asterixRoutes } from "./asterix-routes.ts";

const order = { number: "{number}", name: "{name}", type: "{spelledSide}", quantity: "{quantity}" };
const items = [["items", 200, new Each("items", item)]] as const;
const fileTime = get("file-time", "/bazaar/file-time", [["time", 200, { ms: "{ms}" }]]);

/**
 * For the requests that a system has no route for. These serve Bazaar's API, the common start by `up`, and Flask's
 * catch-up, whose original reads the other replicas' files.
 */
const addedRoutes: Routes = {
  frontend: [],
  catalog: [
    fileTime,
    get("search", "/bazaar/items?topic={topic}", items),
    get("list", "/bazaar/items", items),
    post("update", "/bazaar/update", { name: "{name}", delta: "{delta}", price: "{price?}" }, [
      ["item", 200, item],
      ["insufficient-stock", ...error(409, "The stock would leave its limits.")],
      ["item-not-found", ...error(422, "There is no such item.")],
    ]),
  ],
  order: [
    fileTime,
    // An unknown order is no 404, which would also be the answer of a server that lacks the route.
    get("query", "/bazaar/orders/{number}", [
      ["order", 200, order],
      ["none", 200, null],
    ]),
    get("missed", "/bazaar/orders?after={after}", [["orders", 200, new Each("orders", order)]]),
  ],
};

/** The routes that take the place of the documents' own without `--exact`, because released programs rely on them. */
const adaptedRoutes: Readonly<Record<DialectName, Partial<Routes>>> = {
  asterix: asterixRoutes,
  toystore: {
    frontend: [{ ...invalidate, replies: invalidate.replies.toSpliced(1, 0, ["none", 200, deleted]) }],
  },
  flask: { order: storedOrderRoutes("{quantity}") },
  pygmy: {},
};

/** Returns the wire that our tiers serve. Of several routes for one request, `isExact` prefers the document's. */
export function servedWire(protocol: DialectName, isExact: boolean): Wire {
  const [wire, adapted] = [wires[protocol], adaptedRoutes[protocol]];
  const sources = isExact ? [wire, adapted, addedRoutes] : [adapted, wire, addedRoutes];
  const routes = byRole((role) =>
    sources
      .flatMap((source) => source[role] ?? [])
      .filter((route, i, all) => all.findIndex(({ kind }) => kind === route.kind) === i),
  );
  return { ...wire, ...routes, ...(!isExact && { firstNumber: 0, hasCompactJson: true }) };
}
