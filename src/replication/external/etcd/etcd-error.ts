/**
 * Errors of requests to etcd, with etcd's own message and advice for the operator. Refusals are told apart by their
 * text, as in etcd's own client, because many share a gRPC status, and a cancelled watch has no status.
 */

const knownRefusals = {
  "stale-token": {
    words: /invalid auth token|revision of auth store is old|revision in header is old/,
    advice: () => "check that all members have the same --auth-token",
  },
  "no-user": {
    words: /user name is empty/,
    advice: () => "etcd asks for a password, so write etcd://USER:PASSWORD@HOST",
  },
  "wrong-password": {
    words: /authentication failed/,
    advice: () => "check the user and the password in the address, or in BAZAAR_LOG_PASSWORD",
  },
  "no-authentication": { words: /authentication is not enabled/, advice: undefined },
  "not-permitted": {
    words: /permission denied/,
    advice: (etcdctl: string) =>
      `give the user a role with \`${etcdctl} role grant-permission ROLE --prefix readwrite NAME/\`, where NAME is the name in the address, or bazaar`,
  },
  "no-space": {
    words: /database space exceeded/,
    advice: (etcdctl: string) =>
      `its quota is full: run \`${etcdctl} compact REVISION\` with the revision in \`${etcdctl} endpoint status -w json\`, then \`${etcdctl} defrag --cluster\` and \`${etcdctl} alarm disarm\`. If it fills again, raise --quota-backend-bytes`,
  },
  "too-large": {
    words: /request is too large|received message larger than max/,
    advice: () => "start etcd with --max-request-bytes 4194304",
  },
  compacted: { words: /required revision has been compacted/, advice: undefined },
} as const;

/**
 * The kind of an etcd error: one of the known refusals, `silent` if the etcd server did not answer in time, or `other`
 * if it is unreachable or refuses for another reason.
 */
export type EtcdErrorKind = keyof typeof knownRefusals | "silent" | "other";

export class EtcdError extends Error {
  override readonly name = "EtcdError";
  readonly kind: EtcdErrorKind;
  /** etcd's error message; `undefined` if etcd did not answer. */
  readonly etcdMessage: string | undefined;

  constructor(kind: EtcdErrorKind, message: string, words?: string, cause?: unknown) {
    super(message, { cause });
    this.kind = kind;
    this.etcdMessage = words;
  }
}

/** Creates the error for a request that etcd refused with the message `said`. `etcdctl` begins each advised command. */
export function etcdRefusal(said: string, etcdctl: string): EtcdError {
  // Strip gRPC's prefix, and the byte counts in its "message too large" error, so that a repeated error has the same
  // text each time.
  const words = said.replace(/^rpc error: code = \w+ desc = | \(\d+ vs\. \d+\)$/g, "");
  const [kind = "other", known] =
    Object.entries(knownRefusals).find(([, one]) => one.words.test(words)) ?? [];
  const advice = known?.advice === undefined ? "" : `; ${known.advice(etcdctl)}`;
  return new EtcdError(kind as EtcdErrorKind, `etcd refuses: ${words}${advice}`, words);
}

export function isEtcdError(error: unknown, ...kinds: readonly EtcdErrorKind[]): error is EtcdError {
  return error instanceof EtcdError && kinds.includes(error.kind);
}
