import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { createHmacFunction } from "../../../lib/hmac.ts";
import { tryVerifyOrdinaryToken } from "./plain-token.ts";
import { verifyToken } from "./verify-token.ts";

const encodeTokenPart = (value: unknown) => Buffer.from(JSON.stringify(value)).toString("base64url");

function signToken(header: object, claims: unknown, secret = "secret"): string {
  const signed = `${encodeTokenPart({ alg: "HS256", kid: "1", ...header })}.${encodeTokenPart(claims)}`;
  return `${signed}.${createHmac("sha256", secret).update(signed).digest("base64url")}`;
}

const validClaims = { sub: "ann", exp: 101 };
const nowMs = 100_000;

test("the synchronous JWT check accepts an ordinary token, and returns the same claims as the jose library", async () => {
  for (const token of [
    signToken({}, validClaims),
    signToken({ typ: "JWT" }, { ...validClaims, iat: 99, sub: "Zoë", cart: [1] }),
  ]) {
    const claims = await verifyToken(token, "secret", nowMs);
    assert.equal(typeof claims, "object");
    assert.deepEqual(tryVerifyOrdinaryToken(token, createHmacFunction("secret"), nowMs), claims);
  }
});

test("a buyer's token is accepted if its not-before time (nbf) is at most a minute in the future", async () => {
  for (const nbf of [100, 100.25, 160])
    assert.deepEqual(await verifyToken(signToken({}, { ...validClaims, nbf }), "secret", nowMs + 500), {
      ...validClaims,
      nbf,
    });
});

test("the synchronous JWT check accepts no token that the jose library refuses", async () => {
  const [head, , signature] = signToken({}, validClaims).split(".");
  const tokens = [
    signToken({}, validClaims, "other"),
    signToken({}, validClaims).slice(0, -1),
    `${head}.${encodeTokenPart({ ...validClaims, sub: "bob" })}.${signature}`,
    `${encodeTokenPart({ alg: "none" })}.${encodeTokenPart(validClaims)}.`,
    ...[{ alg: "none" }, { alg: "HS512" }, { crit: ["x"], x: 1 }].map((header) =>
      signToken(header, validClaims),
    ),
    ...[{ exp: 100 }, { exp: "101" }, { exp: undefined }, { sub: undefined }, { nbf: 161 }, { iat: "x" }].map(
      (claims) => signToken({}, { ...validClaims, ...claims }),
    ),
    signToken({}, [validClaims]),
  ];
  for (const token of tokens) {
    assert.equal(typeof (await verifyToken(token, "secret", nowMs)), "string", token);
    assert.equal(tryVerifyOrdinaryToken(token, createHmacFunction("secret"), nowMs), undefined, token);
  }
});
