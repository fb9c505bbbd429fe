import { UsageError } from '@kubelab/component-base';

const DELETING = {
  kubectl: /^(delete|drain|replace|--prune(=.*)?)$/,
  helm: /^(uninstall|un|delete|del|rollback)$/,
};

/** Reports whether a call may delete objects. The verb can be anywhere, because flags may come first. */
export function mayDelete(client: keyof typeof DELETING, args: readonly string[]): boolean {
  return args.some((word) => DELETING[client].test(word));
}

/**
 * Splits the arguments of `kubelab kubectl` or `kubelab helm` into those for kubelab and those for the tool.
 * kubelab's flags must come first, because the tool also uses `--name` and `--`. Everything from the first
 * argument that is not a kubelab flag is passed to the tool.
 */
export function splitArguments(argv: readonly string[]): { own: string[]; theirs: string[] } {
  let count = 0;
  for (;;) {
    const word = argv[count] ?? '';
    if (word === '--name' && (argv[count + 1] ?? '--') === '--')
      throw new UsageError('--name requires a lab name');
    if (word === '--name') count += 2;
    else if (/^(--name=.*|--yes(=.*)?|-y|--help|-h)$/.test(word)) count += 1;
    else return { own: argv.slice(0, count), theirs: argv.slice(word === '--' ? count + 1 : count) };
  }
}
