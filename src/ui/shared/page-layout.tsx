/** The layout around every screen: a header and the navigation. On a phone, the navigation is behind a button. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";

export interface NavigationGroup {
  readonly title: string;
  readonly links: readonly {
    readonly href: string;
    readonly title: string;
    readonly isCurrent: boolean;
    /** Whether work waits on the screen. The link then has a dot. */
    readonly hasWork?: boolean;
  }[];
}

export function PageLayout(props: {
  readonly market: string;
  readonly areas: readonly NavigationGroup[];
  /** Content shown in the header after the market's name, such as its health or the sign-out button. */
  readonly status: ComponentChildren;
  readonly children?: ComponentChildren;
}): JSX.Element {
  const { market, areas, status, children } = props;
  const [isOpen, setOpen] = useState(false);
  const current = areas.flatMap(({ links }) => links).find(({ isCurrent }) => isCurrent);
  const title = [current?.title, market, "Bazaar"].filter(Boolean).join(" · ");
  useEffect(() => {
    document.title = title;
  }, [title]);
  return (
    <div class="app framed">
      {/* biome-ignore lint/a11y/useValidAnchor: screen readers expect a link here. */}
      <a class="skip" href="#main" onClick={skipToContent}>
        Skip to the content
      </a>
      <header>
        <button type="button" class="menu" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          Menu
        </button>
        <span class="brand">Bazaar</span>
        <span class="market">{market}</span>
        {status}
      </header>
      {/* biome-ignore lint/a11y/useKeyWithClickEvents: the clicks come from links, also by keyboard. */}
      <nav aria-label="Screens" class={isOpen ? "open" : ""} onClick={() => setOpen(false)}>
        {areas.map((area) => (
          <div key={area.title} role="group" aria-label={area.title}>
            {areas.length > 1 && <span aria-hidden="true">{area.title}</span>}
            {area.links.map((link) => (
              <a
                key={link.title}
                href={link.href}
                title={link.hasWork ? "Work waits here" : undefined}
                class={link.hasWork ? "has-work" : ""}
                aria-current={link.isCurrent ? "page" : undefined}
              >
                {link.title}
              </a>
            ))}
          </div>
        ))}
      </nav>
      <main id="main" tabIndex={-1}>
        {children}
      </main>
    </div>
  );
}

/**
 * Moves the focus without following the `#main` link, because the URL fragment holds the token or the current screen.
 */
function skipToContent(event: MouseEvent): void {
  event.preventDefault();
  document.getElementById("main")?.focus();
}

/**
 * Scrolls to the top and focuses the main content, as a page load would. Call it after navigating to another screen.
 */
export function resetScrollAndFocus(): void {
  scrollTo(0, 0);
  document.getElementById("main")?.focus({ preventScroll: true });
}
