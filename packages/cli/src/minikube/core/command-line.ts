/** Reads minikube's command line, and names an alternative for what is not supported. Pure. */
import { errorMessage, UsageError } from '@kubelab/component-base';
import { decisionsOf, findCommand, readToolCall } from '../../stand-in/core/command-line.ts';
import { noticesOf } from '../../stand-in/core/decisions.ts';
import { type CommandName, MINIKUBE } from './commands.ts';

export function isCommand(path: string): path is CommandName {
  return Object.hasOwn(MINIKUBE.commands, path);
}

/** Throws a usage error with a hint, unless the command line is valid or asks for help. */
export function readCall(argv: readonly string[]) {
  const { path } = findCommand(MINIKUBE, argv);
  try {
    const call = readToolCall(MINIKUBE, argv);
    if (call.flags['help'] !== true) requireWords(call.path, call.words);
    return { ...call, notices: noticesOf(decisionsOf(MINIKUBE, path), call.flags) };
  } catch (error) {
    if (path === 'kubectl' && !argv.includes('--'))
      throw new UsageError(
        errorMessage(error),
        'put "--" before the arguments of kubectl, as in "minikube kubectl -- get pods -A"',
      );

    const instead = `see "${`minikube ${path}`.trim()} --help" for what kubelab supports`;
    const own = error instanceof UsageError ? error.hint : undefined;
    throw new UsageError(
      errorMessage(error),
      own?.endsWith('?') ? `${own} If not, ${instead}` : (own ?? instead),
    );
  }
}

function requireWords(path: string, words: readonly string[]): void {
  if (!isCommand(path)) {
    if (words.length > 0) throw new Error(`unknown command "${words[0]}" for "minikube ${path}"`);
    return;
  }

  const usage = MINIKUBE.commands[path]?.words ?? '';
  const names = usage.split(' ').filter(Boolean);
  const least = names.filter((name) => !name.startsWith('[')).length;
  if (words.length < least || (words.length > names.length && !usage.includes('...')))
    throw new UsageError('wrong number of arguments', `minikube ${path} ${usage}`);
}
