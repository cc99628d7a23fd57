/**
 * The browser entry point of the back office, which front-ends serve at `/office`. Staff sign in with an API key. The
 * tab stores the key and sends it with each request, so the market enforces permissions. The URL fragment selects the
 * screen.
 */
import { type ComponentChildren, type JSX, render, type TargetedEvent } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { apiKeyRefusedMessage } from "../model/error-message.ts";
import { useAsyncData } from "../shared/market-data.ts";
import { PageLayout, resetScrollAndFocus } from "../shared/page-layout.tsx";
import { Field } from "./forms.tsx";
import { createMarketApi } from "./market-requests.ts";
import type { Api, OfficeNavigation } from "./office.ts";
import { WhenLoaded } from "./pieces.tsx";
import { allowedOfficeScreens, officeScreenAt, SellArea } from "./sell.tsx";
import { watchKey } from "./watch-key.ts";

/** The API's base path. It is derived from the page's URL, because a reverse proxy may add a path prefix. */
const apiBasePath = location.pathname.replace(/(\/api)?(\/-)?\/office\/?$/, "/api/-/");
const manualUrl = apiBasePath.replace("/api/-/", "/docs/office/back-office.md");
const sessionStorageKey = `bazaar key for ${apiBasePath}`;

/**
 * A new tab gets the API key from the open tabs over this channel. So the key is never in a URL, and is gone once all
 * tabs close.
 */
const tabChannel = new BroadcastChannel(sessionStorageKey);
type TabMessage = "ask" | { readonly secret: string | null };

const fragmentNavigation: OfficeNavigation = {
  href: (place) => `#${place}`,
  go(place) {
    location.hash = place;
  },
};

const SignInCard = ({ children }: { readonly children?: ComponentChildren }): JSX.Element => (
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
      <SignInCard>
        <p>
          This connection is not encrypted, so others could read your key. Open this page with https://, which
          the market's operator can set up.
        </p>
      </SignInCard>
    );
  const onSubmit = (event: TargetedEvent<HTMLFormElement>): void => {
    event.preventDefault();
    signIn(`${new FormData(event.currentTarget).get("key")}`.replace(/[^!-~]/g, ""));
  };
  return (
    <SignInCard>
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
        A new shop prints its first key when it first starts. The operator can add a key with{" "}
        <code>npx --no-install bazaar key add NAME --scope admin</code>
      </p>
    </SignInCard>
  );
}

function SignedInApp({
  secret,
  signOut,
}: {
  readonly secret: string;
  signOut(why: string): void;
}): JSX.Element {
  const [place, setPlace] = useState(location.hash.slice(1) || "/");
  const [waiting, setWaiting] = useState<readonly string[]>([]);
  useEffect(() => {
    const moved = (): void => {
      setPlace(location.hash.slice(1) || "/");
      resetScrollAndFocus();
    };
    addEventListener("hashchange", moved);
    return () => removeEventListener("hashchange", moved);
  }, []);
  const api = useMemo(
    () => createMarketApi(apiBasePath, secret, (status) => status === 401 && signOut(apiKeyRefusedMessage)),
    [],
  );
  useEffect(() => watchKey(api.request), []);
  const loaded = useAsyncData(secret, async () => (await api.request<Api["Caller"]>("GET", "caller")).data);
  // Check whether the manual is reachable before linking to it: a private market does not serve it.
  const help = useAsyncData("help", () =>
    fetch(manualUrl, { method: "HEAD", headers: { accept: "text/html" } }),
  );
  const leave = (
    <button
      type="button"
      class="sign-out"
      onClick={() => {
        tabChannel.postMessage({ secret: null });
        signOut("");
      }}
    >
      Sign out
    </button>
  );
  const caller = loaded.data;
  if (caller === undefined)
    return (
      <SignInCard>
        <WhenLoaded loaded={loaded} />
        {leave}
      </SignInCard>
    );
  const current = officeScreenAt(place, caller.scopes).screen;
  const links = allowedOfficeScreens(caller.scopes).map((each) => ({
    ...each,
    href: fragmentNavigation.href(each.path),
    isCurrent: each === current,
    hasWork: waiting.includes(each.path),
  }));
  const status = (
    <span class="signed-in">
      {help.data?.ok && (
        <a href={manualUrl} class="extra">
          Help
        </a>
      )}
      <span>{caller.key}</span>
      {leave}
    </span>
  );
  return (
    <PageLayout market={caller.market} areas={[{ title: "Sell", links }]} status={status}>
      <SellArea
        place={place}
        caller={caller}
        addresses={fragmentNavigation}
        api={api}
        onWaiting={setWaiting}
      />
    </PageLayout>
  );
}

function BackOffice(): JSX.Element {
  const [{ secret, failure }, setSession] = useState({
    secret: sessionStorage.getItem(sessionStorageKey),
    failure: "",
  });
  const signIn = (given: string): void => {
    sessionStorage.setItem(sessionStorageKey, given);
    setSession({ secret: given, failure: "" });
  };
  const signOut = (why: string): void => {
    sessionStorage.removeItem(sessionStorageKey);
    // After a voluntary sign-out, go to the start screen, because the next user may not be allowed to see the current
    // one.
    if (why === "") fragmentNavigation.go("/");
    setSession({ secret: null, failure: why });
  };
  useEffect(() => {
    tabChannel.onmessage = ({ data }: MessageEvent<TabMessage>): void => {
      const own = sessionStorage.getItem(sessionStorageKey);
      if (data === "ask") {
        if (own !== null) tabChannel.postMessage({ secret: own });
      } else if (data.secret === null) signOut("");
      else if (own === null) signIn(data.secret);
    };
    if (secret === null) tabChannel.postMessage("ask");
  }, []);
  return secret === null ? (
    <SignIn failure={failure} signIn={signIn} />
  ) : (
    <SignedInApp secret={secret} signOut={signOut} />
  );
}

render(<BackOffice />, document.body);
