/** Caches the credentials for S3, and renews them in the background, so that an outage of their source delays no request. */
import { setTimeout as sleep } from "node:timers/promises";
import { ArchiveFailure } from "./objects.ts";

interface AwsKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
  readonly expiration?: Date;
}

export interface CredentialSource {
  /** How error messages refer to this source of credentials. */
  readonly name: string;
  load(): Promise<AwsKeys>;
}

/**
 * The interval at which permanent credentials are reloaded, and at which a failed renewal is retried. Temporary
 * credentials are instead renewed after half their lifetime.
 */
const renewIntervalMs = 60_000;
const loadTimeoutMs = 20_000;

export class Credentials {
  readonly #source: CredentialSource;
  #cachedKeys: AwsKeys | undefined;
  #pendingLoad: Promise<AwsKeys> | undefined;
  #renewAtMs = 0;

  constructor(source: CredentialSource) {
    this.#source = source;
  }

  /** Returns the current credentials. Rejects with `ArchiveFailure` if none can be obtained. */
  async current(): Promise<AwsKeys> {
    const keys = this.#cachedKeys;
    if (keys === undefined || (keys.expiration && keys.expiration.getTime() <= Date.now()))
      return await this.#renew();
    if (Date.now() >= this.#renewAtMs) this.#renew().catch(() => {});
    return keys;
  }

  /** Call this when the server has rejected the credentials, so that they are renewed. */
  invalidate(): void {
    this.#cachedKeys = undefined;
  }

  #renew(): Promise<AwsKeys> {
    this.#pendingLoad ??= this.#load().finally(() => {
      this.#pendingLoad = undefined;
    });
    return this.#pendingLoad;
  }

  async #load(): Promise<AwsKeys> {
    this.#renewAtMs = Date.now() + renewIntervalMs;
    try {
      const keys = await Promise.race([this.#source.load(), sleep(loadTimeoutMs, undefined, { ref: false })]);
      if (keys === undefined)
        throw new Error(`loading the credentials timed out after ${loadTimeoutMs / 1_000} s`);
      if (keys.expiration) this.#renewAtMs = (Date.now() + keys.expiration.getTime()) / 2;
      this.#cachedKeys = keys;
      return keys;
    } catch (error) {
      throw new ArchiveFailure(
        `no credentials for S3 from ${this.#source.name}: ${(error as Error).message}`,
        error,
      );
    }
  }
}
