/** kubectl accepts flags before its command, so people type `kubelab -n shop why …` too. Pure. */
import { UsageError } from '@kubelab/component-base';

const VALUE_FOLLOWS = /^(-[no]|--(name|namespace|output))$/;
const VALUE_ATTACHED = /^(-[no].|--(name|namespace|output)=)/;

/** Moves the flags for the lab, the namespace and the output behind the command. Other flags are only known to their command. */
export function commandFirst(argv: readonly string[]): readonly string[] {
  let at = 0;
  for (let word = argv[0]; word?.startsWith('-') === true; word = argv[at]) {
    if (VALUE_FOLLOWS.test(word)) at += 2;
    else if (VALUE_ATTACHED.test(word)) at += 1;
    else if (word === '--version') break;
    else throw new UsageError(`flags must come after the command`, `kubelab <command> ${word}`);
  }
  const command = argv[at];
  if (command === undefined) throw new UsageError('a command is missing', 'see "kubelab help"');
  return [command, ...argv.slice(0, at), ...argv.slice(at + 1)];
}
