/** Describes why a connection to etcd or PostgreSQL failed. The same cause always gives the same text. */

const untrustedCertificateAdvice =
  "name the authority that signed the server's certificate with ca=FILE in the address";

/** Advice for the operator, keyed by Node's error code. */
const adviceByErrorCode: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: untrustedCertificateAdvice,
  SELF_SIGNED_CERT_IN_CHAIN: untrustedCertificateAdvice,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrustedCertificateAdvice,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrustedCertificateAdvice,
  ERR_TLS_CERT_ALTNAME_INVALID: "in the address, identify the host by a name that its certificate lists",
  EPROTO: "check that the server uses TLS on this port",
};

export function connectionProblem(error: unknown): string {
  // If the host has several addresses, Node's error has a code but no message.
  const { message = "", code = "" } = error as { readonly message?: string; readonly code?: string };
  // Extract the reason from an OpenSSL error, which also contains a thread id and a source location.
  const words = /:SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] ?? (message.trim() || code);
  // Strip Node's advice about its own command-line flags.
  const reason = words.replace(/; if the root CA .*/, "");
  return code in adviceByErrorCode ? `${reason}; ${adviceByErrorCode[code]}` : reason;
}
