/**
 * When loaded with `--import`, this module injects a bug: an order with the reference `poison` throws after it has
 * taken its units.
 */
import { registerHooks } from "node:module";
import { replaceCode } from "./replace-code.test-support.ts";

/**
 * The place in the order code where the bug is inserted. The pattern matches both the sources and the built bundles.
 */
const injectionPoint = /if \(side === "buy"\) countTowardsLimits\(/;
const injectedCode = 'if (arguments[1].reference === "poison") throw new TypeError("a planted bug"); $&';

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    if (!/\/orders\/place-order\.|\/bundles\//.test(url)) return loaded;
    return {
      ...loaded,
      source: replaceCode(loaded.source as Uint8Array, injectionPoint, injectedCode),
    };
  },
});
