/**
 * Starts the back office, which front-ends serve at `/office`. Staff sign in with a key, which this tab keeps and sends with
 * each request, so the market decides what they may do. The place is in the address's fragment.
 */
import { h, type JSX, render, type TargetedEvent } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { keyRefused } from "../model/plain-message.ts";
import { Field } from "../office/forms.ts";
import type { Addresses, Api } from "../office/office.ts";
import { shown } from "../office/pieces.ts";
import { Sell, sellScreenAt, sellScreens } from "../office/sell.ts";
import { Frame, startAtTop } from "../shared/frame.ts";
import { useLoaded } from "../shared/market-data.ts";
import { marketApi } from "./market-requests.ts";

/** A proxy may put the market under a path of its own. */
const base = location.pathname.replace(/(\/api)?(\/-)?\/office\/?$/, "/api/-/");
const manual = base.replace("/api/-/", "/docs/back-office.md");
const storedAs = `bazaar key for ${base}`;

const addresses: Addresses = {
  href: (place) => `#${place}`,
  go(place) {
    location.hash = place;
  },
};

const alone = (...parts: readonly (JSX.Element | string | false)[]): JSX.Element =>
  h("main", { class: "alone card" }, h("h1", null, "Bazaar back office"), ...parts);

function SignIn({
  failure,
  signIn,
}: {
  readonly failure: string;
  signIn(secret: string): void;
}): JSX.Element {
  if (!isSecureContext)
    return alone(
      h(
        "p",
        null,
        "This connection is not encrypted, so others could read your key. Open this page with https://, which the market's operator can set up.",
      ),
    );
  const onSubmit = (event: TargetedEvent<HTMLFormElement>): void => {
    event.preventDefault();
    signIn(`${new FormData(event.currentTarget).get("key")}`.replace(/[^!-~]/g, ""));
  };
  return alone(
    h(
      "form",
      { class: "stack", onSubmit },
      h(Field, {
        label: "Your key",
        name: "key",
        type: "password",
        required: true,
        hint: "It begins with bzk_.",
      }),
      failure && h("p", { class: "failure", role: "alert" }, failure),
      h("button", { type: "submit", class: "primary" }, "Sign in"),
    ),
    h(
      "p",
      { class: "muted" },
      "The market's operator makes the first key: ",
      h("code", null, "npx bazaar key add NAME --scope admin"),
    ),
  );
}

function SignedIn({ secret, signOut }: { readonly secret: string; signOut(why: string): void }): JSX.Element {
  const [place, setPlace] = useState(location.hash.slice(1) || "/");
  useEffect(() => {
    const moved = (): void => {
      setPlace(location.hash.slice(1) || "/");
      startAtTop();
    };
    addEventListener("hashchange", moved);
    return () => removeEventListener("hashchange", moved);
  }, []);
  const api = useMemo(() => marketApi(base, secret, (status) => status === 401 && signOut(keyRefused)), []);
  const loaded = useLoaded(secret, async () => (await api.request<Api["Caller"]>("GET", "caller")).data);
  // A private market serves no manual.
  const help = useLoaded("help", () => fetch(manual, { method: "HEAD", headers: { accept: "text/html" } }));
  const leave = h("button", { type: "button", class: "sign-out", onClick: () => signOut("") }, "Sign out");
  const caller = loaded.data;
  if (caller === undefined)
    return alone(
      shown(loaded, () => null),
      leave,
    );
  const current = sellScreenAt(place, caller.scopes).screen;
  const links = sellScreens(caller.scopes).map((each) => ({
    ...each,
    href: addresses.href(each.path),
    isCurrent: each === current,
  }));
  const status = h(
    "span",
    { class: "signed-in" },
    help.data?.ok && h("a", { href: manual, class: "extra" }, "Help"),
    h("span", null, caller.key),
    leave,
  );
  return h(
    Frame,
    { market: caller.market, areas: [{ title: "Sell", links }], status },
    h(Sell, { place, caller, addresses, api }),
  );
}

function BackOffice(): JSX.Element {
  const [{ secret, failure }, setSession] = useState({
    secret: sessionStorage.getItem(storedAs),
    failure: "",
  });
  const signIn = (given: string): void => {
    sessionStorage.setItem(storedAs, given);
    setSession({ secret: given, failure: "" });
  };
  const signOut = (why: string): void => {
    sessionStorage.removeItem(storedAs);
    // The next person may not have the right to this screen.
    if (why === "") addresses.go("/");
    setSession({ secret: null, failure: why });
  };
  return secret === null ? h(SignIn, { failure, signIn }) : h(SignedIn, { secret, signOut });
}

render(h(BackOffice, null), document.body);
