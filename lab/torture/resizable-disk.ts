/**
 * A tmpfs that can be filled and freed instantly, without writing a byte, by changing its size. Mounting it needs
 * root.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmdirSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { unmountAtEnd } from "../harness/mounted-disk.ts";

const bytesPerKibibyte = 1024;
const fillTriesMax = 10;

function mountArguments(path: string, kibibytes: number): string[] {
  return ["-t", "tmpfs", "-o", `size=${kibibytes}k`, "bazaar-disk", path];
}

/** Why this process cannot mount a tmpfs, or false if it can. */
export const whyCannotMount: string | false =
  process.platform === "linux" && process.getuid?.() === 0
    ? false
    : `needs Linux and root, for: mount ${mountArguments("DIR", 8_192).join(" ")}`;

export class ResizableDisk {
  readonly path = mkdtempSync(join(tmpdir(), "bazaar-disk-"));
  readonly unmount: () => Promise<void>;
  readonly #fullSizeKibibytes: number;

  constructor(mebibytes: number) {
    this.#fullSizeKibibytes = mebibytes * 1024;
    try {
      execFileSync("mount", mountArguments(this.path, this.#fullSizeKibibytes));
    } catch (error) {
      rmdirSync(this.path);
      throw error;
    }
    this.unmount = unmountAtEnd(this.path);
  }

  /** Shrink the file system until about this many bytes are free. */
  fill(leave: number): void {
    // A concurrent write can make the used space exceed the new size, which `mount` refuses. In that case, retry with a
    // growing margin.
    for (let tries = 1; ; tries++) {
      const { blocks, bfree, bsize } = statfsSync(this.path);
      const used = (blocks - bfree) * bsize;
      const spare = tries === 1 ? 0 : bsize * 2 ** tries;
      const kibibytes = Math.ceil((used + leave + spare) / bytesPerKibibyte);
      try {
        return this.#resize(Math.min(kibibytes, this.#fullSizeKibibytes));
      } catch (error) {
        if (tries === fillTriesMax) throw error;
      }
    }
  }

  /** Undoes `fill` by restoring the file system's original size. */
  free(): void {
    this.#resize(this.#fullSizeKibibytes);
  }

  #resize(kibibytes: number): void {
    execFileSync("mount", ["-o", `remount,size=${kibibytes}k`, this.path], { stdio: "pipe" });
  }
}
