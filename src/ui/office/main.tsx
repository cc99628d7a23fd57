/**
 * The browser entry point of the back office, which front-ends serve at `/office`. Staff sign in with an API key. The
 * tab stores the key and sends it with each request, so the market enforces permissions. The URL fragment selects the
 * screen.
 */
import { type ComponentChildren, type JSX, render, type TargetedEvent } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { keyRefused } from "../model/plain-message.ts";
import { Frame, startAtTop } from "../shared/frame.tsx";
import { useLoaded } from "../shared/market-data.ts";
import { Field } from "./forms.tsx";
import { marketApi } from "./market-requests.ts";
import type { Addresses, Api } from "./office.ts";
import { Await } from "./pieces.tsx";
import { Sell, sellScreenAt, sellScreens } from "./sell.tsx";

/** The API's base path. It is derived from the page's URL, because a reverse proxy may add a path prefix. */
const base = location.pathname.replace(/(\/api)?(\/-)?\/office\/?$/, "/api/-/");
const manual = base.replace("/api/-/", "/docs/back-office.md");
const storageKey = `bazaar key for ${base}`;

/**
 * A new tab gets the API key from the open tabs over this channel. So the key is never in a URL, and is gone once all
 * tabs close.
 */
const tabs = new BroadcastChannel(storageKey);
type TabMessage = "ask" | { readonly secret: string | null };

const addresses: Addresses = {
  href: (place) => `#${place}`,
  go(place) {
    location.hash = place;
  },
};

const Welcome = ({ children }: { readonly children?: ComponentChildren }): JSX.Element => (
  <main class="alone card">
    <h1>Bazaar back office</h1>
    {children}
  </main>
);

function SignIn({
  failure,
  signIn,
}: {
  readonly failure: string;
  signIn(secret: string): void;
}): JSX.Element {
  if (!isSecureContext)
    return (
      <Welcome>
        <p>
          This connection is not encrypted, so others could read your key. Open this page with https://, which
          the market's operator can set up.
        </p>
      </Welcome>
    );
  const onSubmit = (event: TargetedEvent<HTMLFormElement>): void => {
    event.preventDefault();
    signIn(`${new FormData(event.currentTarget).get("key")}`.replace(/[^!-~]/g, ""));
  };
  return (
    <Welcome>
      <form class="stack" onSubmit={onSubmit}>
        <Field label="Your key" name="key" type="password" required hint="It begins with bzk_." />
        {failure && (
          <p class="failure" role="alert">
            {failure}
          </p>
        )}
        <button type="submit" class="primary">
          Sign in
        </button>
      </form>
      <p class="muted">
        The market's operator makes the first key:{" "}
        <code>npx --no-install bazaar key add NAME --scope admin</code>
      </p>
    </Welcome>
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
  // Check whether the manual is reachable before linking to it: a private market does not serve it.
  const help = useLoaded("help", () => fetch(manual, { method: "HEAD", headers: { accept: "text/html" } }));
  const leave = (
    <button
      type="button"
      class="sign-out"
      onClick={() => {
        tabs.postMessage({ secret: null });
        signOut("");
      }}
    >
      Sign out
    </button>
  );
  const caller = loaded.data;
  if (caller === undefined)
    return (
      <Welcome>
        <Await loaded={loaded} />
        {leave}
      </Welcome>
    );
  const current = sellScreenAt(place, caller.scopes).screen;
  const links = sellScreens(caller.scopes).map((each) => ({
    ...each,
    href: addresses.href(each.path),
    isCurrent: each === current,
  }));
  const status = (
    <span class="signed-in">
      {help.data?.ok && (
        <a href={manual} class="extra">
          Help
        </a>
      )}
      <span>{caller.key}</span>
      {leave}
    </span>
  );
  return (
    <Frame market={caller.market} areas={[{ title: "Sell", links }]} status={status}>
      <Sell place={place} caller={caller} addresses={addresses} api={api} />
    </Frame>
  );
}

function BackOffice(): JSX.Element {
  const [{ secret, failure }, setSession] = useState({
    secret: sessionStorage.getItem(storageKey),
    failure: "",
  });
  const signIn = (given: string): void => {
    sessionStorage.setItem(storageKey, given);
    setSession({ secret: given, failure: "" });
  };
  const signOut = (why: string): void => {
    sessionStorage.removeItem(storageKey);
    // The next user to sign in may not have permission for this screen.
    if (why === "") addresses.go("/");
    setSession({ secret: null, failure: why });
  };
  useEffect(() => {
    tabs.onmessage = ({ data }: MessageEvent<TabMessage>): void => {
      const own = sessionStorage.getItem(storageKey);
      if (data === "ask") {
        if (own !== null) tabs.postMessage({ secret: own });
      } else if (data.secret === null) signOut("");
      else if (own === null) signIn(data.secret);
    };
    if (secret === null) tabs.postMessage("ask");
  }, []);
  return secret === null ? (
    <SignIn failure={failure} signIn={signIn} />
  ) : (
    <SignedIn secret={secret} signOut={signOut} />
  );
}

render(<BackOffice />, document.body);
