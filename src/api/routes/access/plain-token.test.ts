import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { hmacWith } from "../../../lib/hmac.ts";
import { readPlainToken } from "./plain-token.ts";
import { verifyToken } from "./verify-token.ts";

const encode = (value: unknown) => Buffer.from(JSON.stringify(value)).toString("base64url");

function sign(header: object, claims: unknown, secret = "secret"): string {
  const signed = `${encode({ alg: "HS256", kid: "1", ...header })}.${encode(claims)}`;
  return `${signed}.${createHmac("sha256", secret).update(signed).digest("base64url")}`;
}

const usual = { sub: "ann", exp: 101 };
const nowMs = 100_000;

test("the synchronous JWT check accepts an ordinary token, and returns the same claims as the jose library", async () => {
  for (const token of [sign({}, usual), sign({ typ: "JWT" }, { ...usual, iat: 99, sub: "Zoë", cart: [1] })]) {
    const claims = await verifyToken(token, "secret", nowMs);
    assert.equal(typeof claims, "object");
    assert.deepEqual(readPlainToken(token, hmacWith("secret"), nowMs), claims);
  }
});

test("a buyer's token is accepted if its not-before time (nbf) is at most a minute in the future", async () => {
  for (const nbf of [100, 100.25, 160])
    assert.deepEqual(await verifyToken(sign({}, { ...usual, nbf }), "secret", nowMs + 500), {
      ...usual,
      nbf,
    });
});

test("the synchronous JWT check accepts no token that the jose library refuses", async () => {
  const [head, , signature] = sign({}, usual).split(".");
  const tokens = [
    sign({}, usual, "other"),
    sign({}, usual).slice(0, -1),
    `${head}.${encode({ ...usual, sub: "bob" })}.${signature}`,
    `${encode({ alg: "none" })}.${encode(usual)}.`,
    ...[{ alg: "none" }, { alg: "HS512" }, { crit: ["x"], x: 1 }].map((header) => sign(header, usual)),
    ...[{ exp: 100 }, { exp: "101" }, { exp: undefined }, { sub: undefined }, { nbf: 161 }, { iat: "x" }].map(
      (claims) => sign({}, { ...usual, ...claims }),
    ),
    sign({}, [usual]),
  ];
  for (const token of tokens) {
    assert.equal(typeof (await verifyToken(token, "secret", nowMs)), "string", token);
    assert.equal(readPlainToken(token, hmacWith("secret"), nowMs), undefined, token);
  }
});
