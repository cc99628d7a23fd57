/**
 * What our tiers add where a system has no route of its own for a request. These serve Bazaar's API, the common start by
 * `up`, and Flask's catch-up, whose original reads the other replicas' files.
 */
import { Each, error, type FileLayout, get, post, type Routes } from "./codec/wire.ts";

const item = {
  name: "{name}",
  topic: "{topic?}",
  priceMinor: "{priceMinor}",
  quantity: "{quantity}",
  volume: "{volume}",
};
const order = { number: "{number}", name: "{name}", type: "{spelledSide}", quantity: "{quantity}" };
const items = [["items", 200, new Each("items", item)]] as const;
const fileTime = get("file-time", "/bazaar/file-time", [["time", 200, { ms: "{ms}" }]]);

export const addedRoutes: Routes = {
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

export const defaultCatalogFile: FileLayout = { name: () => "stock.json", record: item };
