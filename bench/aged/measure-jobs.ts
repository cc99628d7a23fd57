/** Measures jobs on a copy of an aged market. Each job gets new processes, so that it inherits nothing from the others. */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { Market } from "../../lab/harness/market.ts";
import { lastPathFile } from "../../src/cli/startup/copied-data.ts";
import { Shop } from "../delay-shop.ts";
import { formatInteger, formatSignificant } from "../numbers.ts";
import { type Cost, measureCost } from "./cost.ts";
import { ageMarket } from "./history.ts";
import { type Job, marketOptions } from "./jobs.ts";

export interface JobCost extends Cost {
  readonly job: string;
  readonly checkouts: number;
}

/** The aged market is kept in a folder of `parent`, and is not changed by the jobs. */
export async function* measureJobs(
  jobs: readonly Job[],
  checkouts: number,
  parent: string,
): AsyncGenerator<JobCost> {
  const directory = join(parent, `${checkouts}`);
  const history = await ageMarket(directory, checkouts);
  const market = await Market.start({
    ...marketOptions,
    // The kept market never starts again, so its copy need not know where it is.
    prepare: (data) =>
      cpSync(join(directory, "data"), data, {
        recursive: true,
        filter: (path) => !path.endsWith(lastPathFile),
      }),
  });
  try {
    const context = { ...history, market, shop: new Shop(market, 1, "") };
    for (const { name, prepare, run } of jobs) {
      await market.stop();
      await prepare?.(context);
      const cost = await measureCost(() => run(context));
      console.error(
        `${name} at ${formatInteger(checkouts)}: ${formatSignificant(cost.seconds)} s, ${formatInteger(cost.peakMiB)} MiB`,
      );
      yield { job: name, checkouts, ...cost };
    }
  } finally {
    await market.close();
  }
}
