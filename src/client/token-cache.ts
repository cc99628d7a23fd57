/** Caches the token that the client's `token` function has returned, until it expires or the service refuses it. */

/**
 * A token is renewed this long before it expires, because the service treats an expired token like wrong credentials.
 */
const renewAheadMs = 10_000;

export class TokenCache {
  readonly #fetchToken: () => string | Promise<string>;
  #token: string | undefined;
  /** When the token must be renewed, in Unix milliseconds. */
  #renewAtMs = Infinity;
  #renewal: Promise<string> | undefined;

  constructor(obtain: () => string | Promise<string>) {
    this.#fetchToken = obtain;
  }

  /** The cached token, or `undefined` if a new token is needed. */
  get current(): string | undefined {
    return Date.now() < this.#renewAtMs ? this.#token : undefined;
  }

  /** Gets a new token from the client's `token` function. Concurrent calls share one renewal. */
  renew(): Promise<string> {
    this.#renewal ??= this.#fetchValidToken().then((token) => {
      const renewAtMs = tokenExpiryMs(token) - renewAheadMs;
      this.#token = token;
      // If a new token seems to have expired, this device's clock may be wrong. The token is then used until the
      // service refuses it.
      this.#renewAtMs = renewAtMs > Date.now() ? renewAtMs : Infinity;
      this.#renewal = undefined;
      return token;
    });
    return this.#renewal;
  }

  /**
   * Gives up a renewal that has failed or taken too long, so that the next `renew` calls the `token` function again.
   */
  abandon(renewal: Promise<string>): void {
    if (this.#renewal === renewal) this.#renewal = undefined;
  }

  /** Forget a token that was refused, unless it has been replaced since. */
  discard(token: string): void {
    if (this.#token === token) this.#token = undefined;
  }

  async #fetchValidToken(): Promise<string> {
    const token: unknown = await this.#fetchToken();
    if (typeof token === "string" && /^[!-~]+$/.test(token.trim())) return token.trim();
    throw new TypeError(
      "the client's `token` function must return a token: a non-empty string without spaces",
    );
  }
}

/** The `exp` of a JWT in Unix milliseconds; `NaN` for any other token. */
function tokenExpiryMs(token: string): number {
  const [, payload = ""] = token.split(".");
  try {
    const { exp } = JSON.parse(atob(payload.replaceAll("-", "+").replaceAll("_", "/"))) as { exp?: unknown };
    return Number(exp) * 1_000;
  } catch {
    return Number.NaN;
  }
}
