import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { splitAddress } from "./address.ts";

const examples: readonly (readonly [string, Record<string, string>, string, readonly string[]])[] = [
  [
    "Shopify's API",
    {
      address1: "1 Main St",
      address2: "Apt 4",
      city: "Boston",
      country: "United States",
      country_code: "US",
      name: "Ana Lee",
      phone: "555",
      province_code: "MA",
      zip: "02134",
    },
    "Ana Lee\n1 Main St\nApt 4\nBoston MA 02134\nUnited States",
    ["country_code", "phone"],
  ],
  [
    "Shopify's export",
    {
      "Billing City": "Bonn",
      Name: "#1001",
      "Shipping Address1": "Ring 2",
      "Shipping City": "Wien",
      "Shipping Name": "Bo Alt",
      "Shipping Zip": "1010",
    },
    "Bo Alt\nRing 2\n1010 Wien",
    ["Billing City", "Name"],
  ],
  [
    "WooCommerce",
    {
      address_1: "Mühlweg 1",
      city: "Köln",
      company: "Verlag",
      country: "DE",
      first_name: "Jo",
      last_name: "Groß",
      postcode: "50667",
    },
    "Jo Groß\nVerlag\nMühlweg 1\n50667 Köln\nDE",
    [],
  ],
  [
    "Stripe",
    {
      "shipping.address.city": "Leeds",
      "shipping.address.country": "GB",
      "shipping.address.line1": "1 High St",
      "shipping.address.postal_code": "LS1 4AP",
      "shipping.name": "Ann",
    },
    "Ann\n1 High St\nLeeds LS1 4AP\nGB",
    [],
  ],
  ["the example shop", { address: "Ann, 1 High St, Leeds", cart: "7" }, "Ann, 1 High St, Leeds", ["cart"]],
  ["an order without a street", { name: "Engraving", state: "draft" }, "", ["name", "state"]],
];

for (const [source, metadata, expected, otherKeys] of examples)
  test(`the metadata of ${source} is split into a postal address and the other keys`, () => {
    const { address, rest } = splitAddress(metadata);
    assert.deepEqual([address, rest.map(([key]) => key)], [expected, otherKeys]);
  });

test("every value of the metadata is shown exactly once, in the address or beside it", async () => {
  const keys = [...new Set(examples.flatMap(([, metadata]) => Object.keys(metadata)))];
  await fc.assert(
    fc.property(fc.shuffledSubarray(keys), (chosen) => {
      const values = chosen.map((_, i) => `v${i}`);
      const { address, rest } = splitAddress(Object.fromEntries(chosen.map((key, i) => [key, `v${i}`])));
      const shown = [...(address.match(/\S+/g) ?? []), ...rest.map(([, text]) => text)];
      assert.deepEqual(shown.sort(), values.sort());
    }),
  );
});
