/**
 * Inserts one of the simulator's deliberate bugs (lab/sim/mutants.ts) into real processes. Load this module with
 * `--import`, and name the bug in the URL's query.
 */
import { registerHooks } from "node:module";
import { mutatorFor } from "../../../lab/sim/mutants.ts";

const mutate = mutatorFor(new URL(import.meta.url).search.slice(1));
const sourcesUrl = new URL("../../../src/", import.meta.url).href;
const bundleFinderUrl = new URL("../../../bin/bundles.mjs", import.meta.url).href;

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    // A deliberate bug matches the text of the sources, so the processes must not run from bundles.
    if (url === bundleFinderUrl) return { ...loaded, source: "export const bundleOf = () => undefined;" };
    if (!url.startsWith(sourcesUrl)) return loaded;
    const text = Buffer.from(loaded.source as Uint8Array).toString();
    return { ...loaded, source: mutate(url.slice(sourcesUrl.length), text) };
  },
});
