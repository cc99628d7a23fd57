/** Stores a position in the market's change feed. */
import { existsSync } from "node:fs";
import { readFile, rename, writeFile } from "node:fs/promises";

export const positionFile = (path: string) => ({
  read: async (): Promise<string | undefined> =>
    existsSync(path) ? await readFile(path, "utf8") : undefined,
  /** Replaces the file in one step, so that a crash leaves the old position or the new one. */
  async write(position: string): Promise<void> {
    await writeFile(`${path}.new`, position, { flush: true });
    await rename(`${path}.new`, path);
  },
});
