/**
 * Replaces the check of a webhook's address, and the code that connects to it. The simulated network has only ports, and
 * its HTTP client (http.ts) needs no socket.
 */

function notSimulated(): never {
  throw new Error("IP addresses are not simulated; give the front-ends the setting allowsPrivateWebhooks");
}

export class AddressNotAllowed extends Error {}

export const allowsAllAddresses = (): boolean => true;
export const publicAddressCheck = (): never => notSimulated();
export const openAllowedConnection = (): never => notSimulated();
