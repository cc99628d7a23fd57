/** `X-Request-Id`: the name that a client or its proxy gives to a request. The reply and the access log repeat it. */

export const requestIdHeader = "x-request-id";

/** UUIDs, base64 and the usual trace ids fit. None of these characters needs an escape in a header, in JSON or in a log. */
export const requestIdPattern = /^[A-Za-z0-9_.:;=+/@|-]{1,128}$/;

/** Any other value is ignored: an order must not fail because of a header that only serves to find it later. */
export function usableRequestId(sent: string | undefined): string | undefined {
  return sent !== undefined && requestIdPattern.test(sent) ? sent : undefined;
}
