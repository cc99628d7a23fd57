/** The HTML pages of the mock Stripe server: one where a buyer pays, and one that lists the payments. */
import { formatMoney } from "../shop/currency.ts";
import { isComplete, netBalanceMinor, type Session, sessionTotalMinor } from "./stand-in-session.ts";

const escapeHtml = (text: string): string => text.replace(/[&<>"]/g, (one) => `&#${one.charCodeAt(0)};`);

const inputHtml = (name: string, label: string, value = ""): string =>
  `<label>${label} <input name="${name}" value="${value}"></label>`;

const buttonHtml = (name: string, value: string, label: string): string =>
  `<button name="${name}" value="${value}">${label}</button>`;

const pageHtml = (title: string, content: string): string => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}</title>
<link rel="icon" href="data:,">
<style>
  :root { color-scheme: light dark; background: light-dark(#fff, #121212); font: 16px/1.5 system-ui, sans-serif }
  main { max-width: 26rem; margin: 2rem auto; padding: 0 1rem }
  h1 { margin: 0; font-size: 2.5rem; letter-spacing: -0.03em }
  form { display: grid; gap: 0.6rem; margin: 1rem 0 }
  button { padding: 0.9rem; border: 1px solid #888; border-radius: 0.6rem; background: none; font: inherit; cursor: pointer }
  button[value="card"] { border: 0; background: #1d4ed8; color: #fff; font-weight: 600 }
  label { display: grid }
  input { padding: 0.6rem; font: inherit }
  ul { padding: 0; list-style: none }
  li { border-top: 1px solid #888 }
  .note { padding: 0.6rem 0.9rem; border-radius: 0.6rem; background: #fef3c7; color: #5c3a00 }
</style>
<main><p class="note">This page stands in for Stripe. No money moves.</p>${content}</main>
</html>`;

export function checkoutPage(session: Session): string {
  const { shipping, discount, currency } = session;
  const code = session.takesCode
    ? `<form method="post">${inputHtml("code", "Promotion code (TEN or FREE)")}<button>Apply</button></form>`
    : "";
  const address = session.takesAddress
    ? inputHtml("name", "Name", "Erika Muster") +
      inputHtml("line1", "Street", "Heidestr. 17") +
      inputHtml("city", "City", "Berlin")
    : "";
  const choice =
    session.state === "open" && session.expiresAtMs > Date.now()
      ? `${code}<form method="post">${address}${buttonHtml("method", "card", "Pay by card")}${buttonHtml("method", "debit", "Pay by bank debit")}</form>
        <p>A bank debit waits until you decide it in the <a href="/">list of payments</a>.</p>`
      : "<p>This checkout is over.</p>";
  return pageHtml(
    "Pay",
    `<p>${escapeHtml(session.title)}</p><h1>${formatMoney(sessionTotalMinor(session), currency)}</h1>
    <p>Shipping ${formatMoney(shipping, currency)}, discount ${formatMoney(discount, currency)}</p>${choice}
    <p><a href="${escapeHtml(session.cancelUrl)}">Back to the shop</a></p>`,
  );
}

function paymentRow(session: Session): string {
  const count = (which: "sent" | "accepted"): number =>
    session.callbacks.reduce((sum, one) => sum + one[which], 0);
  const bank =
    buttonHtml("action", "succeeded", "The money arrives") +
    buttonHtml("action", "failed", "The debit fails");
  const refunds = session.refunds.map(
    (one) => `<br>Refund of ${formatMoney(one.amount, one.currency)} ${one.status}`,
  );
  return `<li><p><b>${formatMoney(sessionTotalMinor(session), session.currency)} ${session.state}</b>: ${escapeHtml(session.title)}<br>
    ${session.payment}<br>${count("accepted")} of ${count("sent")} callbacks accepted${refunds.join("")}</p>
    <form method="post" action="/payments/${session.id}">
    ${session.state === "processing" ? bank : ""}${buttonHtml("action", "repeat", "Repeat the callbacks")}</form></li>`;
}

export function paymentsPage(sessions: readonly Session[]): string {
  const rows = sessions.filter(isComplete).map(paymentRow);
  return pageHtml(
    "Payments",
    `<h1>Payments</h1><p>Balance: ${formatMoney(netBalanceMinor(sessions), sessions[0]?.currency ?? "eur")}</p>
    <ul>${rows.reverse().join("") || "<li><p>None yet.</p></li>"}</ul>`,
  );
}
