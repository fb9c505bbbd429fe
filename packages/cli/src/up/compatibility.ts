/** Rejects settings that do not work together, in terms of the flags that the user has typed. Pure. */
import { UsageError } from '@kubelab/component-base';
import {
  type Choice,
  type Choices,
  hasChoices,
  IMPLIED_DEFAULTS,
  type LabConfig,
  SETTINGS,
  unmetRequirements,
} from '@kubelab/lab/plan';
import { WrongDriverError } from '../core/up-errors.ts';
import { likeConfig } from './core/like.ts';
import type { UpFlags } from './flags.ts';

/** `flags` and `config` are what the user has given. They show where a conflicting value has come from. */
export function requireCompatible(choices: Choices, flags: UpFlags = {}, config?: LabConfig): void {
  const [unmet] = unmetRequirements(choices);
  if (unmet === undefined) return;

  const [restricted, ...allowed] = unmet.needs;
  const involved = [...(Object.keys(unmet.when) as Choice[]), restricted].map((choice) => ({
    flag: flagText(choice, choices[choice]),
    origin: originOf(choice, choices, flags, config),
  }));
  const notes = involved.flatMap(({ flag, origin }) =>
    origin && origin !== flag ? `"${origin}" sets "${flag}"` : [],
  );
  const message = unmet.message(choices) + (notes.length === 0 ? '' : ` (${notes.join(', and ')})`);

  // The usual hint may name a flag that the user did not type, or lead to a conflict with the same preset.
  const typed = [...new Set(involved.map(({ flag, origin = flag }) => `"${origin}"`))];
  const canSwitch =
    (restricted === 'driver' || restricted === 'runtime') &&
    allowed.some((value) =>
      unmetRequirements({ ...choices, [restricted]: value }).every(({ needs }) => needs[0] !== restricted),
    );
  if (notes.length > 0 && typed.length > 1 && !canSwitch)
    throw new UsageError(message, `remove ${typed.join(' or ')}`);

  if (unmet.needs[0] !== 'driver') throw new UsageError(message, unmet.hint);
  const [, ...drivers] = unmet.needs;
  throw new WrongDriverError(message, unmet.hint, drivers);
}

export function flagText(choice: Choice, value: Choices[Choice]): string {
  return `--${SETTINGS[choice].flag}${value === true ? '' : ` ${value}`}`;
}

/** Returns the typed flag that has led to a setting's value, if any. */
function originOf(choice: Choice, choices: Choices, flags: UpFlags, config?: LabConfig): string | undefined {
  const value = choices[choice];
  if ([flags[SETTINGS[choice].flag] ?? []].flat().length > 0) return flagText(choice, value);
  if (flags.like !== undefined && likeConfig(flags.like)[choice] === value) return `--like ${flags.like}`;
  if (config?.[choice] !== undefined) return flags.config && `--config ${flags.config}`;

  const [when = {}] =
    IMPLIED_DEFAULTS.findLast(
      (entry) => hasChoices(choices, entry[0]) && hasChoices(entry[1], { [choice]: value }),
    ) ?? [];
  const [cause] = Object.keys(when) as Choice[];
  return cause && originOf(cause, choices, flags, config);
}
