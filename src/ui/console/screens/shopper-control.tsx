/** The panel that starts and stops the simulated shoppers, which buy, sell and verify every answer at a modest rate. */
import type { JSX } from "preact";
import { formatInteger } from "../../shared/format.ts";
import { ActionButton, type ScreenProps, Section, ShellCommands } from "../../shared/parts.tsx";

const shopperRoundsPerSecond = 20;

export function ShopperControl({ state, actions }: ScreenProps): JSX.Element {
  const { shoppers, rights, command, notice, isPublished } = state;
  const isRunning = shoppers?.running === true;
  if (!rights.lab)
    return (
      <Section title="Shoppers">
        <p>{isPublished ? "Let clients order and look up:" : "Let clients shop, and verify every answer:"}</p>
        <ShellCommands lines={[command.replace("SUBCOMMAND", "shop --rate 20 --seconds 60")]} />
      </Section>
    );
  return (
    <Section title="Shoppers">
      <p>
        {isPublished
          ? `${isRunning ? `${formatInteger(shoppers.placed)} orders placed. ` : ""}They order and look up, about 20 times a second.`
          : isRunning
            ? `${formatInteger(shoppers.placed)} orders placed, ${formatInteger(shoppers.judged)} judged, ${formatInteger(shoppers.errors)} unexpected errors.${shoppers.judged === 0 ? " The first verdicts take about ten seconds." : ""}`
            : "They buy, sell and look up, about 20 times a second, and check every answer."}
      </p>
      <div class="remedy">
        <ActionButton
          label={isRunning ? "Send them home" : "Let them shop"}
          kind={isRunning ? "plain" : "primary"}
          run={async () => {
            if (!isRunning) actions.confirmSimulation();
            await actions.ask("lab/shoppers", { rate: isRunning ? 0 : shopperRoundsPerSecond });
          }}
        />
      </div>
      {notice !== undefined && <p class="failure">{notice}</p>}
    </Section>
  );
}
