/** Reads kind's command line. Pure. */
import type { Flags } from '@kubelab/component-base';
import { readToolCall, type ToolCall, toolHelp } from '../../stand-in/core/command-line.ts';
import { type ALL_FLAGS, type CommandName, KIND } from './commands.ts';

export type KindFlags = Flags<typeof ALL_FLAGS>;

export interface Call extends ToolCall {
  readonly flags: KindFlags;
}

export function isCommand(path: string): path is CommandName {
  return Object.hasOwn(KIND.commands, path);
}

export function readCall(argv: readonly string[]): Call {
  // The cast is safe, because each command's flags are a subset of `ALL_FLAGS` and no flag has a default.
  return readToolCall(KIND, argv) as Call;
}

/**
 * Reports whether `--quiet` is set. It works even if the command line is invalid, because `--quiet` also
 * suppresses the usage error.
 */
export function isQuiet(argv: readonly string[]): boolean {
  try {
    return readCall(argv).flags.quiet === true;
  } catch {
    // The caller parses the command line too, and reports the error.
    return argv.some((word) => /^(-q|--quiet)(=true)?$/.test(word));
  }
}

export function helpOf(path: string): string {
  return toolHelp(KIND, path);
}
