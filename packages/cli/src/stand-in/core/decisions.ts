/** What happens to the flags of a real tool that no handler reads. Pure. */
import { type FlagSpec, type FlagSpecs, type FlagValue, UsageError } from '@kubelab/component-base';

export interface Decision {
  /**
   * `accepted` flags ask for what a lab does anyway. `ignored` ones cause a warning, and `rejected` ones an
   * error.
   */
  readonly verdict: 'accepted' | 'ignored' | 'rejected';
  /** The reason, or for a rejected flag the advice. */
  readonly why: string;
  readonly flags: readonly OtherFlag[];
}

interface OtherFlag extends FlagSpec {
  readonly name: string;
  /** The values that describe what a lab does anyway. They are accepted silently whatever the verdict is. */
  readonly usual: readonly string[];
}

/**
 * `flags` is separated by white space. `force` is a switch that is usually off, and `preload=true` one that
 * is usually on. `g/gpus=` has a shorthand and takes a value, and `type=a|b` also lists the usual values.
 */
const decision =
  (verdict: Decision['verdict']) =>
  (flags: string, why: string): Decision => ({
    verdict,
    why,
    flags: flags.split(/\s+/).map((word) => {
      const [, short, name = '', values = 'false'] = /^(?:(\w)\/)?([^=]+)(?:=(.*))?$/.exec(word) ?? [];
      const type = /^(true|false)$/.test(values) ? 'boolean' : 'string';
      return { name, type, description: why, usual: values.split('|'), ...(short && { short }) };
    }),
  });

export const accepted = decision('accepted');
export const ignored = decision('ignored');
export const rejected = decision('rejected');

export function specsOf(decisions: readonly Decision[]): FlagSpecs {
  const specs = decisions.flatMap(({ verdict, why, flags }) =>
    flags.map((flag) => {
      // This runs before the value is parsed, so that even an invalid one gets the advice.
      const check = ([text = '']: readonly string[]) => {
        if (verdict !== 'rejected' || flag.usual.includes(text)) return undefined;
        throw new UsageError(`--${flag.name}${text === 'true' ? '' : `=${text}`} is not supported`, why);
      };
      return [flag.name, { ...flag, isHidden: true, check }] as const;
    }),
  );
  return Object.fromEntries(specs);
}

/** Returns a warning for each given flag that is ignored. */
export function noticesOf(
  decisions: readonly Decision[],
  given: Readonly<Record<string, FlagValue | undefined>>,
): string[] {
  return decisions
    .filter(({ verdict }) => verdict === 'ignored')
    .flatMap(({ flags }) => flags)
    .filter(({ name, usual }) => given[name] !== undefined && !usual.includes(String(given[name])))
    .map(({ name, description }) => `--${name} is ignored: ${description}`);
}
