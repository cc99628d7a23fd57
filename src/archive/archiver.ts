/** The archive's part in an order replica: it drives the shipper and the upkeep, and reports on both. */
import { mkdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ArchiveConfig, ArchiveStatus, ArchiveWarning } from "../wire/archive.ts";
import { notesIn, standingWarnings } from "./local-notes.ts";
import { isUrl, openArchive } from "./location.ts";
import { within } from "./objects.ts";
import { Shipper, type ShipperHost } from "./shipper.ts";
import { UpkeepProcess } from "./upkeep-process.ts";

const pollMs = 200;
const readNotesEveryMs = 1_000;
/** How long a replica that stops waits for the archive. */
const closeMs = 3_000;

export interface ArchiverHost extends Pick<ShipperHost, "log" | "keptBytes" | "applied"> {
  readonly cluster: string;
  warn(message: string): void;
}

/**
 * Creates the archive's directory only when this host first uses it. If it is missing later, its volume probably is, and
 * a new one would be on the wrong disk. Never rejects: the shipper reports why the directory cannot be written.
 */
async function createOnce({ location, data }: ArchiveConfig): Promise<void> {
  const note = join(data, "archive");
  if (isUrl(location) || (await readFile(note, "utf8").catch(() => "")) === location) return;
  try {
    await mkdir(location, 0o700).catch(() => stat(location));
    await writeFile(note, location);
  } catch {
    // The next start tries again.
  }
}

export class Archiver {
  readonly shipper: Shipper;
  readonly #config: ArchiveConfig;
  readonly #host: ArchiverHost;
  readonly #upkeep: UpkeepProcess;
  readonly #timer: NodeJS.Timeout;
  #isPrepared = false;
  #wasFailing = false;
  #warnings: ReadonlyMap<string, ArchiveWarning> = new Map();
  #notesDueMs = 0;

  constructor(config: ArchiveConfig, host: ArchiverHost) {
    this.#config = config;
    this.#host = host;
    this.#upkeep = new UpkeepProcess(config);
    this.shipper = new Shipper({
      ...host,
      objects: within(openArchive(config.location, process.env), `${host.cluster}/`),
      now: () => performance.now(),
      onGap: (warning) => {
        if (warning !== undefined) host.warn(warning);
        this.#upkeep.hurry();
      },
    });
    this.#timer = setInterval(() => this.#isPrepared && this.#poll(), pollMs);
    void createOnce(config).then(() => {
      this.#isPrepared = true;
    });
  }

  get status(): ArchiveStatus {
    const problem = this.#problem;
    const { survey } = this.#upkeep;
    return {
      location: this.#config.location,
      lagMs: Math.round(this.shipper.lagMs),
      ...survey,
      warnings: [...this.#warnings.values()],
      ...(problem !== undefined && { problem }),
    };
  }

  /** Ships what is left. To be called before the log is closed. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#upkeep.close();
    await Promise.race([this.shipper.flush(), sleep(closeMs, undefined, { ref: false })]);
    if (this.shipper.lagMs > 0 && this.#host.log.leadership.leading)
      this.#host.warn(
        `The archive ${this.#config.location} lacks the newest commands. It gets them when the market runs again.`,
      );
  }

  get #problem(): string | undefined {
    return this.shipper.problem ?? this.#upkeep.problem;
  }

  async #readNotes(): Promise<void> {
    this.#notesDueMs = Number.POSITIVE_INFINITY;
    const known = this.#warnings;
    this.#warnings = await standingWarnings(notesIn(this.#config.data)).catch(() => known);
    for (const [key, { title, meaning, advice }] of this.#warnings)
      if (!known.has(key)) this.#host.warn(`The archive ${title}. ${meaning} ${advice}`);
    this.#notesDueMs = performance.now() + readNotesEveryMs;
  }

  #poll(): void {
    if (performance.now() >= this.#notesDueMs) void this.#readNotes();
    void this.shipper.poll();
    // A full copy of another history would spoil the archive.
    if (this.shipper.isVerified) this.#upkeep.poll(this.#host.log.leadership.leading, this.shipper.cursor);
    const problem = this.#problem;
    if (problem !== undefined && !this.#wasFailing)
      this.#host.warn(`The archive ${this.#config.location} is not written: ${problem}`);
    this.#wasFailing = problem !== undefined;
  }
}
