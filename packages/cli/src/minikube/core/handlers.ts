/** The types of the functions that implement minikube's commands. */
import type { Reporter } from '../../reporter.ts';
import type { CommandName, FlagsOf } from './commands.ts';

export interface Input {
  readonly profile: string;
  readonly words: readonly string[];
  /** Prints progress and warnings, as text or for `--output json`. */
  readonly report: Reporter;
}

/** A handler may return an exit code. The default is 0. */
export type Handlers<Names extends CommandName> = {
  readonly [Name in Names]: (
    input: Input & { readonly flags: FlagsOf<Name> },
  ) => Promise<number | void> | void;
};
