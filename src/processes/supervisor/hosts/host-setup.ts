/** Prepares this host, from the flags of `bazaar up`, for a market whose log is in etcd or PostgreSQL. */

import { setTimeout as sleep } from "node:timers/promises";
import { CommandFailure, usageFailure } from "../../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import { lostSecretAdvice } from "../../../protocol/recovery-advice.ts";
import type { InterHostAddress } from "../children/layout.ts";
import type { ClusterFile, HostIdentity } from "../data-directory/cluster-file.ts";
import type { OpenedCluster } from "../data-directory/data-directory.ts";
import { deriveInterHostKey } from "./host-group.ts";
import { allocateHostIdentity, defaultHostName } from "./host-identity.ts";
import { detectOwnAddress } from "./own-address.ts";
import {
  beginLog,
  hasMarket,
  isBootstrapped,
  isRestored,
  readMarketToJoin,
  readSharedTokenHash,
  recordLogOwner,
  requireUnusedLog,
  storeSharedTokenHash,
} from "./shared-market.ts";

interface MarketCreator {
  readonly name: string;
  /** Called once, when this host begins to wait for the creating host. */
  readonly onWait: () => void;
  /** Polled while waiting for the creating host. Returning true aborts the wait. */
  readonly isStopping: () => boolean;
}

const pollIntervalMs = 1_000;

export interface HostFlags {
  /** The URL of the external engine (etcd or PostgreSQL). */
  readonly url: string;
  /** Whether the host joins a market that other hosts run. */
  readonly joins: boolean;
  /** Names the host that creates the market if etcd or PostgreSQL has none yet. Every other host waits for it. */
  readonly creator?: MarketCreator | undefined;
  /** The host's name. The default is the machine's hostname. */
  readonly name: string | undefined;
  /**
   * The address at which other hosts reach this one. The default is the local address of a connection to etcd or
   * PostgreSQL.
   */
  readonly address: string | undefined;
  /** The secret of the market that is joined or created. It comes from the environment. */
  readonly secret: string | undefined;
}

export interface FirstStart {
  readonly host: HostIdentity;
  /** The cluster file of the market to join. Absent if this host creates the market. */
  readonly shared?: ClusterFile;
  /** Set if this host began to create the market `shared`, and lost its data before the log had all initial items. */
  readonly resumesCreation?: boolean;
  readonly secret?: string;
  /** The hash of the access token that the market's other hosts require. */
  readonly tokenHash?: string | undefined;
}

export class HostSetup {
  readonly #flags: HostFlags;

  constructor(flags: HostFlags) {
    this.#flags = flags;
  }

  get url(): string {
    return this.#flags.url;
  }

  /**
   * Decides whether this host creates the market or joins it. Call it only if the data directory has no market yet. Its
   * only side effect is to add this host to the list of hosts in etcd or PostgreSQL.
   */
  async prepareFirstStart(): Promise<FirstStart> {
    const { url, joins, secret } = this.#flags;
    const secretLocationHint =
      "It is in the file `secret` in the data directory of each host that runs the market.";
    if (secret !== undefined && !/^[0-9a-f]{64}$/.test(secret))
      throw usageFailure("BAZAAR_SECRET must be 64 hexadecimal digits.", secretLocationHint);
    if (joins && secret === undefined)
      throw usageFailure(
        "--join needs the market's secret in BAZAAR_SECRET.",
        secretLocationHint,
        lostSecretAdvice,
      );
    if (!joins || secret === undefined || (await this.#shouldCreateMarket())) {
      await requireUnusedLog(url);
      return { host: await this.#allocateIdentity(), ...(secret !== undefined && { secret }) };
    }
    const shared = await readMarketToJoin(url, secret);
    return {
      host: await this.#allocateIdentity(),
      shared,
      resumesCreation: this.#flags.creator?.name === this.#hostName && !(await isBootstrapped(url)),
      secret,
      tokenHash: await readSharedTokenHash(url),
    };
  }

  async resolveInterHostAddress({ number }: HostIdentity, secret: string): Promise<InterHostAddress> {
    const { url, address } = this.#flags;
    return {
      address: address ?? (await detectOwnAddress(url)),
      key: deriveInterHostKey(secret),
      hostNumber: number,
    };
  }

  beginLog(cluster: string): Promise<void> {
    return beginLog(this.#flags.url, cluster);
  }

  recordLogOwner({ file, secret }: OpenedCluster): Promise<void> {
    return recordLogOwner(this.#flags.url, file, secret);
  }

  /**
   * Stores the hash of the market's access token in etcd or PostgreSQL, so that hosts that join later require the same
   * token.
   */
  async shareToken(tokenHash: string | undefined): Promise<void> {
    const { url } = this.#flags;
    try {
      if (tokenHash !== (await readSharedTokenHash(url))) await storeSharedTokenHash(url, tokenHash);
    } catch (error) {
      // This host must start even if etcd or PostgreSQL is out of space and refuses the write. `bazaar status` shows
      // the refusal, and the next start tries again.
      if (!(error instanceof CommandFailure)) throw error;
    }
  }

  /**
   * Returns true if this host is the designated creator and the market does not exist yet. If another host is the
   * creator, waits until that host has created the market, and returns false.
   */
  async #shouldCreateMarket(): Promise<boolean> {
    const { url, creator } = this.#flags;
    if (creator === undefined) return false;
    if (creator.name === this.#hostName) {
      if (await hasMarket(url)) return false;
      if (!(await isRestored(url))) return true;
      throw usageFailure(
        "A market was restored to this etcd or PostgreSQL, and has not been started yet. Bazaar does not replace it with an empty market.",
        `First start the host on which you ran ${quoteCommand("restore")}. If that host has lost its data, restore again.`,
      );
    }
    for (let waits = 0; !(await isBootstrapped(url)); waits++) {
      if (waits === 0) creator.onWait();
      if (creator.isStopping())
        throw usageFailure(
          `This host was stopped while it waited for the host ${creator.name} to create the market.`,
        );
      await sleep(pollIntervalMs);
    }
    return false;
  }

  get #hostName(): string {
    return this.#flags.name ?? defaultHostName();
  }

  #allocateIdentity(): Promise<HostIdentity> {
    return allocateHostIdentity(this.#flags.url, this.#hostName);
  }
}
