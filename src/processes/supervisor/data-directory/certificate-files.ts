/**
 * Reads and watches the files of `--tls-cert` and `--tls-key`. The supervisor reads them and sends their content to the
 * front-ends. So all front-ends have the same certificate, and a front-end that restarts while the files are broken
 * gets the last good one. The files are polled, because file system notifications miss a replaced symbolic link further
 * up the path, and changes on network file systems.
 */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { usageFailure } from "../../../lib/command-line/command-failure.ts";
import { systemErrorCode } from "../../../lib/failure.ts";
import { dayMs } from "../../../lib/iso-time.ts";
import type { Certificate } from "../../../protocol/process.ts";

export interface CertificatePaths {
  readonly cert: string;
  readonly key: string;
}

type Problem = { readonly problem: string };

const pollEveryMs = 1_000;

async function readCertificateAndKey(paths: CertificatePaths): Promise<Certificate | Problem> {
  const texts = { cert: "", key: "" };
  for (const name of ["cert", "key"] as const) {
    try {
      texts[name] = await readFile(paths[name], "utf8");
    } catch (error) {
      return { problem: `--tls-${name} ${paths[name]} cannot be read: ${systemErrorCode(error) ?? error}.` };
    }
  }
  return texts;
}

/** Checks that a TLS server can use this certificate and key. */
async function validateCertificateAndKey(
  pair: Certificate | Problem,
  paths: CertificatePaths,
): Promise<Certificate | Problem> {
  if ("problem" in pair) return pair;
  // Loaded on demand, because most supervisors have no certificate.
  const { createSecureContext } = await import("node:tls");
  let problem = `--tls-cert ${paths.cert} has no certificate in PEM format.`;
  try {
    const leaf = new X509Certificate(pair.cert);
    problem = `--tls-key ${paths.key} has no private key in PEM format, or the key has a passphrase.`;
    // OpenSSL accepts a key whose type differs from the certificate's, and then fails every handshake.
    if (!leaf.checkPrivateKey(createPrivateKey(pair.key)))
      return { problem: `--tls-key ${paths.key} is not the key of the first certificate in ${paths.cert}.` };
    problem = `--tls-cert ${paths.cert} has an incomplete chain, or a certificate that is too weak.`;
    createSecureContext(pair);
    return pair;
  } catch {
    return { problem };
  }
}

/** If the certificate has expired or is not valid yet, returns a phrase that says so, such as "expired at …". */
function validityProblem({ validFromDate: from, validToDate: to }: X509Certificate): string | undefined {
  if (Date.now() < from.getTime()) return `is not valid before ${from.toISOString()}`;
  return Date.now() > to.getTime() ? `expired at ${to.toISOString()}` : undefined;
}

/**
 * Returns a warning if the certificate in use is about to expire, or is not valid now. A failed renewal often leaves
 * the files unchanged, so only the expiry date reveals it.
 */
function renewalWarning(leaf: X509Certificate): string | undefined {
  const { validFromDate: from, validToDate: to } = leaf;
  const marginMs = Math.min(7 * dayMs, (to.getTime() - from.getTime()) / 10);
  const state =
    validityProblem(leaf) ?? (Date.now() > to.getTime() - marginMs && `expires at ${to.toISOString()}`);
  return state ? `The certificate in use ${state}.` : undefined;
}

export interface CertificateListener {
  /** Called with the initial certificate at once, and then with each new certificate. */
  use(certificate: Certificate): void;
  /**
   * Called once for each new problem: the files are unusable, or a renewal is overdue. The next call of `use` clears
   * the warning.
   */
  warn(message: string): void;
}

export class CertificateFiles {
  readonly #paths: CertificatePaths;
  readonly #initialCertificate: Certificate;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  private constructor(paths: CertificatePaths, first: Certificate) {
    this.#paths = paths;
    this.#initialCertificate = first;
  }

  /** Throws `CommandFailure` if the files cannot be used. */
  static async open({ cert, key }: CertificatePaths): Promise<CertificateFiles> {
    const paths = { cert: resolve(cert), key: resolve(key) };
    const first = await validateCertificateAndKey(await readCertificateAndKey(paths), paths);
    if ("problem" in first)
      throw usageFailure(
        first.problem,
        "docs/operate/https-and-proxies.md says what the files for --tls-cert and --tls-key must contain.",
      );
    return new CertificateFiles(paths, first);
  }

  /**
   * Starts polling the certificate and key files; call it once. New content is used only after two consecutive polls
   * see it, so that a renewal has time to write both files.
   */
  watch({ use, warn }: CertificateListener, everyMs = pollEveryMs): void {
    let seen: Certificate | Problem = this.#initialCertificate;
    let handled: Certificate | Problem = this.#initialCertificate;
    let inUse = new X509Certificate(this.#initialCertificate.cert);
    let found: Certificate | Problem = this.#initialCertificate;
    let used = this.#initialCertificate;
    let warned: string | undefined;
    /**
     * Switches to the certificate that was last read from the files, or returns the reason why it cannot. If the new
     * certificate has expired or is not valid yet, it does not replace a valid one, but is checked again at each poll.
     */
    const adopt = (): string | undefined => {
      if ("problem" in found) return found.problem;
      if (found === used) return undefined;
      const leaf = new X509Certificate(found.cert);
      if (validityProblem(leaf) && !validityProblem(inUse))
        return `--tls-cert ${this.#paths.cert} ${validityProblem(leaf)}.`;
      [used, inUse, warned] = [found, leaf, undefined];
      use(used);
      return undefined;
    };
    const poll = async (): Promise<void> => {
      const before = seen;
      seen = await readCertificateAndKey(this.#paths);
      if (isDeepStrictEqual(seen, before) && !isDeepStrictEqual(seen, handled)) {
        handled = seen;
        found = await validateCertificateAndKey(seen, this.#paths);
      }
      const problem = adopt();
      const warning =
        problem === undefined ? renewalWarning(inUse) : `${problem} The earlier certificate stays in use.`;
      if (warning !== warned) {
        if (warning === undefined) use(used);
        else warn(warning);
      }
      warned = warning;
      if (!this.#isClosed) this.#timer = setTimeout(() => void poll(), everyMs).unref();
    };
    use(this.#initialCertificate);
    void poll();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }
}
