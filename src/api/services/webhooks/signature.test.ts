import assert from "node:assert/strict";
import { test } from "node:test";
import { position } from "../../../lib/units.ts";
import { IdempotencyKeys } from "../../http/writes/idempotency-keys.ts";
import { signDelivery, signingSecretPositions, webhookSecret } from "./signature.ts";

test("signatures match those of the Standard Webhooks reference library", () => {
  // The test vector of Standard Webhooks, from "sign function works" in libraries/javascript/src/webhook.test.ts.
  const secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
  const signature = signDelivery(
    secret,
    "msg_p5jXN8AQM9LWM0D4loKWxJek",
    1_614_265_330,
    '{"test": 2432232314}',
  );
  assert.equal(signature, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
});

test("after a webhook's secret is rotated, the previous secret also signs deliveries until the overlap ends", () => {
  const added = { id: position(3), url: "https://shop.example/", at: 0, delivered: position(3) };
  const rotated = { ...added, rotation: { current: position(9), previous: position(3), overlapEndsAt: 500 } };
  assert.deepEqual(
    [
      signingSecretPositions(added, 0),
      signingSecretPositions(rotated, 499),
      signingSecretPositions(rotated, 500),
    ],
    [[3], [9, 3], [9]],
  );
});

test("each webhook gets a different 32-byte secret, in the format of Standard Webhooks", () => {
  const keys = new IdempotencyKeys("ab".repeat(32));
  const [first, second] = [webhookSecret(keys, position(3)), webhookSecret(keys, position(4))];
  assert.notEqual(first, second);
  assert.match(first, /^whsec_[A-Za-z0-9+/]+=*$/);
  assert.equal(Buffer.from(first.slice(6), "base64").length, 32);
});
