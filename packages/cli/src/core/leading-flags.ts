/**
 * Handles flags that come before the command, as in `kubelab -n shop why …`. People type them there because
 * kubectl allows it. Pure.
 */
import { UsageError } from '@kubelab/component-base';

const VALUE_FOLLOWS = /^(-[no]|--(name|namespace|output))$/;
const VALUE_ATTACHED = /^(-[no].|--(name|namespace|output)=)/;

/**
 * Returns the index of the command in `argv`. Only the flags for the lab, the namespace and the output may
 * come before it, because all other flags are specific to a command.
 */
export function commandIndex(argv: readonly string[]): number {
  let at = 0;
  for (let word = argv[0]; word?.startsWith('-') === true; word = argv[at]) {
    if (VALUE_FOLLOWS.test(word)) at += 2;
    else if (VALUE_ATTACHED.test(word)) at += 1;
    else if (word === '--version') break;
    else throw new UsageError(`flags must come after the command`, `kubelab <command> ${word}`);
  }
  return at;
}

/** Reorders the arguments so that the command comes first, followed by any flags that preceded it. */
export function commandFirst(argv: readonly string[]): readonly string[] {
  const at = commandIndex(argv);
  const command = argv[at];
  if (command === undefined) throw new UsageError('a command is missing', 'see "kubelab help"');
  return [command, ...argv.slice(0, at), ...argv.slice(at + 1)];
}
