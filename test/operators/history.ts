/** Generates a random sequence of operator actions from a seed. */

import { CommandFailure } from "../../src/lib/command-line/command-failure.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { integerBetween, type Random, seededRandom } from "../../src/lib/random.ts";
import type { Choice } from "../../src/recovery/plan/choices.ts";
import { orderActions } from "./ledger.ts";
import { type DataDirectory, type OperatorWorld, type Step, withoutRestore } from "./world.ts";

const restartsPerHistory = byDepth(6, 6, 12);
const usualSteps: readonly Step[] = [
  "sold",
  "sold-and-held",
  "sold-and-shipped",
  "shipped",
  "refunded",
  "idle",
  "archive",
];
const allSteps: readonly Step[] = [
  ...usualSteps,
  ...orderActions,
  "full-copy",
  "back-up",
  "compact",
  "crash",
  "lose-writes",
];

const pick = <T>(random: Random, from: readonly T[]): T | undefined =>
  from[Math.floor(random() * from.length)];

/**
 * `recover` lists choices of one kind by the random ids of their histories. They are sorted by age here, so that a seed
 * always picks the same one. Unless the world `sellsAfterChoices`, every other history is taken for a test copy.
 */
function pickChoice(world: OperatorWorld, random: Random, all: readonly Choice[]): Choice | undefined {
  const choices = all.filter(({ served }) => world.sellsAfterChoices || served === undefined);
  const age = (location = ""): number => world.folders.findIndex(({ path }) => location.startsWith(path));
  const kind = ({ action, served }: Choice): number =>
    choices.findIndex((each) => each.action === action && !each.served === !served);
  const byAge = (a: Choice, b: Choice): number =>
    kind(a) - kind(b) ||
    age(a.source) - age(b.source) ||
    age(a.served) - age(b.served) ||
    a.keeps.orders - b.keeps.orders ||
    a.keeps.others - b.keeps.others;
  return pick(random, choices.toSorted(byAge));
}

function randomSteps(random: Random): readonly Step[] {
  const steps = Array.from({ length: integerBetween(random, 0, 4) }, () => pick(random, allSteps) ?? "idle");
  return random() < 0.85 ? [...steps, "archive"] : steps;
}

/**
 * Runs a random sequence of operator actions, such as copying data directories and restarting from them. Throws if a
 * market starts on data with which it could sell a unit twice, if it refuses to start on up-to-date data, or if a choice
 * of `recover` fails or loses an order that it did not count.
 */
export async function runHistory(world: OperatorWorld, seed: number): Promise<void> {
  const random = seededRandom(seed);
  let current = world.addEmptyDirectory();
  await world.run(current, ["sold", "sold-and-held", "archive"]);
  for (let turn = 0; turn < restartsPerHistory; turn++) {
    if (random() < 0.35) world.copy(current);
    await disturbArchive(world, random);
    if (random() < 0.3) {
      await runBeside(world, random, current);
      current = (await startOrHandleRefusal(world, random, current)) ?? current;
    }
    current =
      (await startOrHandleRefusal(world, random, (await pickDirectoryToStart(world, random)) ?? current)) ??
      current;
  }
}

/**
 * Runs another market beside the original, with the same archive: a copy of its directory, a trial restore, or a second
 * market of the same name. Either of the two may sell first.
 */
async function runBeside(world: OperatorWorld, random: Random, original: DataDirectory): Promise<void> {
  const [draw, backup] = [random(), pick(random, world.backups)];
  let other: DataDirectory;
  if (draw < 0.2) other = world.addEmptyDirectory();
  else other = draw < 0.5 && backup ? await world.restore(backup) : world.copy(original);
  const [running, starting] = random() < 0.7 ? [original, other] : [other, original];
  const selling = (): readonly Step[] => ["sold", ...randomSteps(random)];
  await world.run(running, selling(), [], async () => {
    const steps = selling();
    const refusal = await world.run(starting, steps);
    if (refusal !== undefined) await world.recover(starting, withoutRestore, steps);
  });
}

async function disturbArchive(world: OperatorWorld, random: Random): Promise<void> {
  for (const folder of world.folders) {
    const draw = random();
    if (draw < (folder.isHidden ? 0.6 : 0.08)) world.setUnreadable(folder, !folder.isHidden);
    else if (draw > 0.92 && !folder.isHidden) await world.prune(folder);
  }
}

/**
 * Picks the data directory to start next: an old one, an empty one, or a newly restored one. Returns `undefined` to
 * restart the current one.
 */
async function pickDirectoryToStart(
  world: OperatorWorld,
  random: Random,
): Promise<DataDirectory | undefined> {
  const folder = pick(
    random,
    world.folders.filter(({ isHidden }) => !isHidden),
  );
  const backup = pick(random, world.backups);
  const draw = random();
  if (draw < 0.3) return pick(random, world.directories);
  if (draw < 0.38) return world.addEmptyDirectory();
  if (draw < 0.48) return backup && (await world.restore(backup));
  if (draw < 0.56) return folder && (await world.restore(folder));
  if (draw >= 0.7 || folder === undefined) return undefined;
  return await world.restore(folder, pick(random, folder.moments)).catch((error: unknown) => {
    // If the chosen time falls into a gap in the archive, the restore fails, and the simulated operator discards the
    // half-restored directory.
    if (
      !(
        error instanceof CommandFailure && /cannot be restored beyond|does not reach back/.test(error.message)
      )
    )
      throw error;
    world.discardLastDirectory();
    return undefined;
  });
}

/**
 * Simulates `bazaar up` on a data directory, and runs random steps on the market. If `up` refuses to start, the
 * simulated operator gives up, or makes a choice with `recover`. Returns the directory that was started,
 * if any.
 */
async function startOrHandleRefusal(
  world: OperatorWorld,
  random: Random,
  directory: DataDirectory,
): Promise<DataDirectory | undefined> {
  const steps = randomSteps(random);
  const refusal = await world.run(directory, steps);
  if (refusal === undefined) return directory;
  return random() < 0.8
    ? await world.recover(directory, (choices) => pickChoice(world, random, choices), steps)
    : undefined;
}
