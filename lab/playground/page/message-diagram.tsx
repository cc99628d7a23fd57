/**
 * The playground's diagram: two rows of processes, their links, and the messages that travel on them. The links are
 * drawn in horizontal *bands* above, between and below the rows. The bands stretch with the layout, so all coordinates
 * are percentages of a band. Screen readers get a list of messages instead.
 */
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { StretchedSvg } from "../../../src/ui/console/screens/diagram.tsx";
import { columnCentrePercent } from "../../../src/ui/model/diagram-layout.ts";
import type { MessageView, ProcessName, SystemView } from "../protocol.ts";
import { isInFlight, reducedMotion } from "./player.ts";
import { BuyersNode, ProcessNode } from "./process-node.tsx";
import type { SystemProps } from "./system-props.ts";

type NodeName = ProcessName | "buyers";

/** At real-time speed, a link stays highlighted for this long after it has carried a message. */
const linkHighlightMs = 300;

/** The x or y coordinates of a cubic Bézier curve's four control points. */
type BezierCoordinates = readonly [number, number, number, number];

interface Link {
  readonly a: NodeName;
  readonly b: NodeName;
  /** The band in which the link is drawn: 0 is above the first row, 1 between the rows, and 2 below the second. */
  readonly band: number;
  readonly x: BezierCoordinates;
  readonly y: BezierCoordinates;
}

/** A single catalog stands beside the front-end. Two catalogs stand between the order servers that use them. */
function rowsOf({ cluster }: SystemView): readonly (readonly NodeName[])[] {
  const named = (role: string): ProcessName[] =>
    cluster.processes.filter((row) => row.role === role).map(({ name }) => name as ProcessName);
  const [catalogs, orders] = [named("catalog"), named("order")];
  const front = ["buyers" as const, ...named("frontend")];
  return catalogs.length > 1
    ? [front, orders.toSpliced(1, 0, ...catalogs)]
    : [[...front, ...catalogs], orders];
}

function linksOf(rows: readonly (readonly NodeName[])[]): readonly Link[] {
  const places = rows.flatMap((names, row) =>
    names.map((name, column) => ({ name, row, column, x: columnCentrePercent(column, names.length) })),
  );
  return places.flatMap((a, i) =>
    places.slice(i + 1, a.name === "buyers" ? 2 : undefined).map((b): Link => {
      const band = a.row + b.row;
      const depth = Math.min(105, 48 * (b.column - a.column));
      const y: BezierCoordinates =
        band === 0 ? [100, 20, 20, 100] : band === 1 ? [0, 20, 80, 100] : [0, depth, depth, 0];
      const bend = band === 1 ? (b.x - a.x) / 5 : 0;
      return { a: a.name, b: b.name, band, x: [a.x, a.x + bend, b.x - bend, b.x], y };
    }),
  );
}

const joins = (link: Link, a: string | undefined, b: string | undefined): boolean =>
  (link.a === a && link.b === b) || (link.a === b && link.b === a);

const bezierAt = ([a, b, c, d]: BezierCoordinates, t: number): number =>
  (1 - t) ** 3 * a + 3 * (1 - t) ** 2 * t * b + 3 * (1 - t) * t ** 2 * c + t ** 3 * d;

const pointAt = ({ x, y }: Link, t: number) => ({ left: `${bezierAt(x, t)}%`, top: `${bezierAt(y, t)}%` });

function MessageLabel(props: {
  readonly message: MessageView;
  readonly link: Link;
  readonly nowMs: number;
}): JSX.Element {
  const { message, link, nowMs } = props;
  const { sentMs, arrivesMs, topic, label, isLost } = message;
  const isHeld = arrivesMs === undefined;
  const progress = isHeld ? 0 : reducedMotion.matches ? 0.5 : (nowMs - sentMs) / (arrivesMs - sentMs);
  // A label stays away from the ends, where links meet. A lost message stops halfway.
  const share = 0.2 + progress * (isLost ? 0.3 : 0.6);
  const isForward = message.from === link.a;
  const point = pointAt(link, isForward ? share : 1 - share);
  const arrow = (link.band === 1 ? "↑↓" : "←→")[Number(isForward)];
  return (
    <span
      class={`message ${isLost ? "lost" : isHeld ? "held" : topic}`}
      style={{ ...point, translate: `-${point.left} -50%` }}
      aria-hidden="true"
    >
      {isLost ? "✗" : arrow} {label}
    </span>
  );
}

/** How far a label may move sideways, in pixels. */
const sideSteps = [0, -12, 12, -24, 24, -36, 36, -48, 48, -64, 64, -80, 80];

const isApart = (a: DOMRect, b: DOMRect): boolean =>
  a.right <= b.left || b.right <= a.left || a.bottom - 1 < b.top || b.bottom - 1 < a.top;

/**
 * Moves each label until it is inside its band, and covers no other label and, if possible, no cut link's ✗. Without
 * room, it is hidden.
 */
function separateLabels(band: Element): void {
  const room = band.getBoundingClientRect();
  const taken: DOMRect[] = [];
  const crosses = [...band.querySelectorAll(".scissors.cut")].map((each) => each.getBoundingClientRect());
  for (const label of band.querySelectorAll<HTMLElement>(".message")) {
    label.style.margin = "0";
    label.toggleAttribute("data-crowded", false);
    const { x, y, width, height } = label.getBoundingClientRect();
    const laneCount = Math.floor(room.height / height);
    const lanes = Array.from({ length: laneCount }, (_, i) => room.top + (i * room.height) / laneCount);
    // A low band has room for several labels only if all keep to its lanes.
    const tops = lanes.length > 3 ? [y, ...lanes] : lanes;
    const nearestTops = tops.toSorted((a, b) => Math.abs(a - y) - Math.abs(b - y));
    const places = sideSteps
      .filter((step) => step === 0 || (x + step >= room.left && x + step + width <= room.right))
      .flatMap((step) => nearestTops.map((top) => new DOMRect(x + step, top, width, height)))
      .filter((place) => taken.every((other) => isApart(place, other)));
    const free = places.find((place) => crosses.every((cross) => isApart(place, cross))) ?? places[0];
    label.toggleAttribute("data-crowded", free === undefined);
    if (free === undefined) continue;
    label.style.margin = `${free.top - y}px 0 0 ${free.left - x}px`;
    taken.push(free);
  }
}

function Band(props: SystemProps & { readonly links: readonly Link[]; readonly band: number }): JSX.Element {
  const { player, system, about, links, band } = props;
  const { nowMs, cluster } = system;
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => void (element.current && separateLabels(element.current)));
  const isRealTime = player.rate === 1;
  const messages = system.messages.filter(
    (message) =>
      (player.state.showsRoutine || message.topic !== "routine") &&
      isInFlight(message, isRealTime ? nowMs - linkHighlightMs : nowMs),
  );
  const drawn = links.map((link) => {
    const { a, b, x, y } = link;
    // Equal messages share a label, unless each belongs to a buyer's order.
    const onLink = messages.filter(({ from, to }) => joins(link, from, to));
    const keyOf = ({ id, topic, from, label }: MessageView) => (topic === "order" ? id : from + label);
    const carried = [...new Map(onLink.map((each) => [keyOf(each), each])).values()];
    const held = system.messages.findLast(
      ({ from, to, topic, arrivesMs, isLost }) =>
        joins(link, from, to) && topic !== "routine" && arrivesMs === undefined && !isLost,
    );
    const isBroken = system.brokenLinks.some((each) => joins(link, each.a, each.b));
    const isIdle = cluster.processes.some(({ name, up }) => !up && (name === a || name === b));
    const state = isBroken ? "cut" : isIdle ? "idle" : carried.length > 0 ? "busy" : "works";
    const subject = joins(link, about?.link?.a, about?.link?.b) ? " subject" : "";
    const path = `M${x[0]},${y[0]} C${x[1]},${y[1]} ${x[2]},${y[2]} ${x[3]},${y[3]}`;
    const toggle =
      a === "buyers" || b === "buyers"
        ? undefined
        : () => void player.act({ kind: isBroken ? "mend" : "cut", a, b });
    return {
      link,
      key: `${a} ${b}`,
      carried: held && isBroken ? [held] : carried,
      isBroken,
      style: state + subject,
      path,
      toggle,
    };
  });
  return (
    <div class={`band band-${band}`} ref={element}>
      <StretchedSvg>
        {drawn.map(({ key, style, path, toggle }) => (
          <g key={key}>
            <path class={`link ${style}`} d={path} data-link={key} />
            {/* biome-ignore lint/a11y/noStaticElementInteractions: The keyboard uses the link's button. */}
            {toggle && <path class="link-target" d={path} onClick={toggle} />}
          </g>
        ))}
      </StretchedSvg>
      {drawn.map(({ link, key, isBroken, toggle }) => {
        const label = `${isBroken ? "Heal" : "Cut"} the link between ${link.a} and ${link.b}`;
        return (
          toggle && (
            <button
              key={key}
              type="button"
              class={`scissors${isBroken ? " cut" : ""}`}
              style={pointAt(link, band === 1 ? 0.7 : 0.5)}
              aria-label={label}
              title={label}
              onClick={toggle}
            />
          )
        );
      })}
      {!isRealTime &&
        drawn.flatMap(({ link, carried }) =>
          carried.map((each) => <MessageLabel key={each.id} message={each} link={link} nowMs={nowMs} />),
        )}
    </div>
  );
}

export function MessageDiagram(props: SystemProps): JSX.Element {
  const rows = rowsOf(props.system);
  const links = linksOf(rows);
  const band = (number: number): JSX.Element => (
    <Band {...props} band={number} links={links.filter((link) => link.band === number)} />
  );
  const node = (name: NodeName): JSX.Element => {
    const row = props.system.cluster.processes.find((each) => each.name === name);
    return row ? <ProcessNode key={name} row={row} {...props} /> : <BuyersNode key={name} {...props} />;
  };
  return (
    <>
      {band(0)}
      <div class="nodes front">{rows[0]?.map(node)}</div>
      {band(1)}
      <div class="nodes back">{rows[1]?.map(node)}</div>
      {band(2)}
    </>
  );
}
