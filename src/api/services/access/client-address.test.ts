import assert from "node:assert/strict";
import { test } from "node:test";
import { createAddressResolver } from "./client-address.ts";

test("X-Forwarded-For is read only from trusted proxies, and its rightmost untrusted entry is taken as the client's address", () => {
  const { addressOf } = createAddressResolver(["10.0.0.0/8", "::1"]);
  const cases = [
    ["192.0.2.1", "203.0.113.9", "192.0.2.1"],
    ["10.0.0.1", undefined, "10.0.0.1"],
    ["10.0.0.1", "1.1.1.1, 203.0.113.9", "203.0.113.9"],
    ["::ffff:10.0.0.1", "1.1.1.1, 203.0.113.9:443, 10.2.3.4", "203.0.113.9"],
    ["::1", "1.1.1.1, nonsense", "::/64"],
    ["::1", "[2001:db8:1:2:3:4:5:6]:443", "2001:db8:1:2::/64"],
    ["2001:db8:1:2::9", "1.1.1.1", "2001:db8:1:2::/64"],
    [undefined, "1.1.1.1", "an unknown address"],
  ] as const;
  for (const [remoteAddress, forwarded, client] of [...cases, ...cases]) {
    const rawHeaders = forwarded === undefined ? [] : ["X-Forwarded-For", forwarded];
    assert.equal(addressOf({ rawHeaders }, { remoteAddress }), client, `${remoteAddress} ${forwarded}`);
  }
});
