/** These tests only classify addresses: nothing connects to them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { hostIsRefusedAddress, isPublicAddress, publicAddressCheck } from "./address-guard.ts";

const nonPublicAddresses = {
  "this machine": ["127.0.0.1", "127.8.8.8", "0.0.0.0", "::1", "::"],
  "private networks": ["10.1.2.3", "172.16.0.1", "172.31.255.255", "192.168.1.1", "fd00::1", "fec0::1"],
  "the link, with the metadata services of clouds": ["169.254.169.254", "fe80::1", "fe80::1%eth0"],
  "shared and special networks": ["100.64.0.1", "192.0.0.8", "198.18.0.1", "192.88.99.1", "100::1"],
  "a cloud's own services": ["168.63.129.16", "64:ff9b::168.63.129.16"],
  documentation: ["192.0.2.1", "198.51.100.1", "203.0.113.1", "2001:db8::1", "3fff::1"],
  "many receivers": ["224.0.0.1", "255.255.255.255", "ff02::1"],
  "IPv4 inside IPv6": [
    "::ffff:127.0.0.1",
    "::ffff:8.8.8.8",
    "::127.0.0.1",
    "64:ff9b::127.0.0.1",
    "64:ff9b::a9fe:a9fe",
    "64:ff9b::10.0.0.1",
    "64:ff9b:1::8.8.8.8",
    "2002:7f00:1::",
    "2001:0:1::1",
  ],
  "no address": ["", "localhost", "1.2.3"],
};

test("only globally reachable IP addresses count as public addresses for webhooks", () => {
  for (const [what, addresses] of Object.entries(nonPublicAddresses))
    for (const address of addresses) assert.equal(isPublicAddress(address), false, `${what}: ${address}`);
  for (const address of ["8.8.8.8", "172.32.0.1", "100.128.0.1", "2606:4700::1111", "2001:4860::8888"])
    assert.equal(isPublicAddress(address), true, address);
  assert.equal(isPublicAddress("64:ff9b::8.8.8.8"), true, "a public address behind NAT64");
});

test("a webhook may not connect to this machine's own public addresses, in any notation", () => {
  const allows = publicAddressCheck(() => ["9.9.9.9", "2620:fe::fe", "fe80::1%eth0"]);
  for (const own of ["9.9.9.9", "64:ff9b::9.9.9.9", "2620:fe::fe", "2620:fe:0:0::fe"])
    assert.equal(allows(own), false, own);
  assert.deepEqual([allows("9.9.9.10"), allows("2620:fe::ff")], [true, true]);
});

test("a webhook may not connect to addresses in this machine's own IPv6 networks", () => {
  const allows = publicAddressCheck(() => ["9.9.9.9/24", "2620:fe:0:12f::7/60", "2a00::1/3", "2a01::1/128"]);
  for (const neighbour of ["2620:fe:0:12f::8", "2620:fe:0:120::1", "2a00::1", "2a01::1"])
    assert.equal(allows(neighbour), false, neighbour);
  for (const other of ["9.9.9.10", "2620:fe:0:130::1", "2620:fe:0:11f::1", "2a00::2", "2a01::2"])
    assert.equal(allows(other), true, other);
});

test("a webhook may not connect to any address if this machine's own addresses cannot be listed", () => {
  const allows = publicAddressCheck(() => {
    throw new Error("uv_interface_addresses returned Unknown system error 97");
  });
  assert.equal(allows("8.8.8.8"), false);
});

test("a webhook URL is refused if its host is a non-public IP address, even in hexadecimal, octal or IPv6 notation", () => {
  const names = (url: string): boolean => hostIsRefusedAddress(new URL(url), isPublicAddress);
  for (const host of ["127.0.0.1", "0x7f.1", "2130706433", "0177.0.0.1", "[::1]", "[::ffff:a9fe:a9fe]"])
    assert.equal(names(`http://${host}:8000/x`), true, host);
  assert.deepEqual([names("https://shop.example/"), names("https://8.8.8.8/")], [false, false]);
});
