/** Words `etcdctl` commands for the operator. Without `--endpoints`, etcdctl would act on any etcd at 127.0.0.1. */
import { formatAddress } from "../../../lib/net/address.ts";
import { quoteForShell } from "../../../lib/quote-for-shell.ts";

export interface EtcdctlTarget {
  readonly endpoints: readonly { readonly host: string; readonly port: number }[];
  /** The paths of the TLS files, by etcdctl's flag. Absent without TLS. */
  readonly tlsFiles?: Readonly<Record<"cacert" | "cert" | "key", string | undefined>> | undefined;
  readonly hasLogin: boolean;
}

/** Returns `etcdctl` with the flags that reach this cluster as its administrator. */
export function etcdctlCommand({ endpoints, tlsFiles, hasLogin }: EtcdctlTarget): string {
  const scheme = tlsFiles === undefined ? "http" : "https";
  const urls = endpoints.map((endpoint) => `${scheme}://${formatAddress(endpoint)}`);
  const flags = { endpoints: urls.join(","), ...tlsFiles, user: hasLogin ? "root" : undefined };
  const words = Object.entries(flags).flatMap(([name, value]) =>
    value === undefined ? [] : `--${name} ${quoteForShell(value)}`,
  );
  return ["etcdctl", ...words].join(" ");
}
