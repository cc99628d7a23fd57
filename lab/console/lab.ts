/**
 * The features that `bazaar console --lab` adds to the web console: fault injection, lessons, and simulated shoppers
 * whose observations are checked against each of Bazaar's promises.
 */
import type { Frame } from "../../src/ui/model/frames.ts";
import { lessons } from "../lessons/lessons.ts";
import { injectFault } from "./faults.ts";
import { lessonProgress, runLesson } from "./lesson-progress.ts";
import { createShoppers, type ShopperOptions } from "./shoppers.ts";

/**
 * The most shopping iterations per second that a user can request in the console. The console is not meant for
 * benchmarks.
 */
const maxShopperRate = 200;

export interface ConsoleLab {
  /** Handles a request from the console's web page: inject a fault, set the shoppers' rate, or list or run lessons. */
  request(path: string, body: unknown): Promise<unknown>;
  /** The console calls this with every status update of the market. */
  observe(frame: Frame): void;
}

/** Creates the console's lab features for the running market whose data directory is `directory`. */
export function openLab(directory: string, options: ShopperOptions): ConsoleLab {
  const shoppers = createShoppers(options);
  let isAttacking = false;
  const runOneLesson = async (number: unknown): Promise<unknown> => {
    const lesson = lessons[Number(number) - 1];
    if (typeof number !== "number" || lesson === undefined)
      throw new Error(`There is no such lesson. Choose one from 1 to ${lessons.length}.`);
    if (isAttacking) throw new Error("Another lesson is under way. Wait for it to finish, then try again.");
    isAttacking = true;
    try {
      return await runLesson({ directory, ...options }, lesson);
    } finally {
      isAttacking = false;
    }
  };
  return {
    observe: (frame) => shoppers.observe(frame),
    request: async (path, body) => {
      if (path === "fault") return { message: await injectFault(directory, body) };
      if (path === "shoppers") {
        const { rate } = (body ?? {}) as { readonly rate?: unknown };
        if (typeof rate !== "number" || !(rate >= 0 && rate <= maxShopperRate))
          throw new Error(`The rate must be a number from 0 to ${maxShopperRate}.`);
        shoppers.setRate(rate);
        return {};
      }
      if (path === "lessons") return await lessonProgress({ directory, ...options });
      if (path === "lesson")
        return await runOneLesson((body as { readonly number?: unknown } | undefined)?.number);
      throw new Error("The console's lab has no endpoint at this path. Check the URL of the request.");
    },
  };
}
