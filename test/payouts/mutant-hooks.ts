/** Inserts one of the `payoutMutants` into the sources as they are loaded. Load it with `--import`, with the bug's name as the URL's query. */
import { registerHooks } from "node:module";
import { payoutMutants } from "../../lab/features/orders/mutants.ts";
import { applyMutant } from "../../lab/sim/mutant.ts";
import { present } from "../../src/lib/assert.ts";

const name = new URL(import.meta.url).search.slice(1);
const mutant = { name, ...present(payoutMutants[name], `the mutant ${name}`) };
const sourceUrl = new URL(`../../src/${mutant.file}`, import.meta.url).href;

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    if (url !== sourceUrl) return loaded;
    return {
      ...loaded,
      source: applyMutant(mutant, mutant.file, Buffer.from(loaded.source as Uint8Array).toString()),
    };
  },
});
