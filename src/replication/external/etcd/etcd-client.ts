/**
 * Sends authenticated requests to an etcd cluster. etcd's HTTP gateway cannot authenticate by the name in a client
 * certificate, so this client logs in with a password. It logs in again whenever etcd no longer accepts the token: when
 * the token has expired, the etcd server has restarted, or somebody has changed a user or a role.
 */
import type { Login } from "../port/engine-url.ts";
import { isEtcdError } from "./etcd-error.ts";
import { type EtcdAnswer, EtcdGateway, type GatewayOptions, type Watcher } from "./etcd-gateway.ts";

export interface EtcdOptions extends GatewayOptions {
  /** Called for each login. */
  readonly user?: () => Promise<Login>;
}

/** A refused password is not sent again within this time: each check costs etcd about 0.1 s of processor time. */
const loginRetryMs = 1_000;
/**
 * The maximum number of attempts for a request whose auth token is outdated. One retry is not enough: an operator's
 * script may change users and roles in quick succession, and each change invalidates the token.
 */
const attemptsMax = 3;

export class EtcdClient {
  readonly #gateway: EtcdGateway;
  readonly #user: EtcdOptions["user"];
  /** Resolves to the auth token, or to `undefined` if etcd needs none. */
  #tokenPromise: Promise<string | undefined> | undefined;
  #loginAgainAt = Number.POSITIVE_INFINITY;

  constructor(options: EtcdOptions) {
    this.#gateway = new EtcdGateway(options);
    this.#user = options.user;
  }

  /**
   * Sends a request. Throws `EtcdError` on failure, although a write may still have taken effect. If `watcher` is
   * given, the request is a watch, and the promise settles when that watch ends.
   */
  async call(path: string, body: unknown, watcher?: Watcher): Promise<EtcdAnswer> {
    for (let left = this.#user === undefined ? 1 : attemptsMax; ; left--) {
      const login = this.#currentToken();
      try {
        return await this.#gateway.post(path, body, await login, watcher);
      } catch (error) {
        const isOutdated = isEtcdError(error, "stale-token", "no-user");
        // Discard the auth token after a timeout too. A token contains an index of etcd's own log, and a cluster
        // restored from a backup waits for that index instead of refusing the token.
        if (this.#tokenPromise === login && (isOutdated || isEtcdError(error, "silent")))
          this.#tokenPromise = undefined;
        if (!isOutdated || left === 1) throw error;
      }
    }
  }

  /** Whether this client has a password, but etcd lets anybody read `key`, which is in base64. */
  async isPasswordUnused(key: string): Promise<boolean> {
    if (this.#user === undefined) return false;
    try {
      await this.#gateway.post("/v3/kv/range", { key, count_only: true, serializable: true }, undefined);
      return true;
    } catch (error) {
      if (isEtcdError(error, "no-user")) return false;
      throw error;
    }
  }

  close(): void {
    this.#gateway.close();
  }

  #currentToken(): Promise<string | undefined> {
    if (this.#tokenPromise === undefined || performance.now() >= this.#loginAgainAt) {
      this.#loginAgainAt = Number.POSITIVE_INFINITY;
      this.#tokenPromise = this.#logIn();
    }
    return this.#tokenPromise;
  }

  async #logIn(): Promise<string | undefined> {
    if (this.#user === undefined) return undefined;
    try {
      const { token } = await this.#gateway.post("/v3/auth/authenticate", await this.#user(), undefined);
      return String(token);
    } catch (error) {
      // Continue without a token if etcd has authentication turned off. So an operator can configure the password on
      // all hosts first, and enable authentication afterwards. `doctor` warns until then.
      if (isEtcdError(error, "no-authentication")) return undefined;
      this.#loginAgainAt = performance.now() + (isEtcdError(error, "wrong-password") ? loginRetryMs : 0);
      throw error;
    }
  }
}
