/**
 * Parses the arguments that identify an object, in the forms that kubectl accepts. Used by `why` and `trace`.
 */
import { ignoring } from '@kubelab/api';
import { discoverResources } from '@kubelab/api/discovery';
import type { KubeClient } from '@kubelab/client';
import { errorMessage, type FlagSpecs, nearest, UsageError } from '@kubelab/component-base';
import { type Explanation, kindNamed, type Read, type ReadText, type Subject } from '@kubelab/inspect/why';
import type { DriverLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';
import { toggle } from '../command.ts';
import { nameFlag } from '../core/text.ts';
import { commandInCompose, forCompose } from '../terminal.ts';
import { contextNamespace } from '../kubeconfig/current-context.ts';

export const OBJECT_FLAGS = {
  namespace: {
    type: 'string',
    description: "the object's namespace (-n); by default that of the lab's kubectl context",
  },
  json: toggle('the same as --output json'),
} as const satisfies FlagSpecs;

export interface ObjectWords {
  /** The kind as the user typed it, such as `deploy`. */
  readonly kind: string;
  readonly name: string;
}

/** Parses `KIND/NAME` or `KIND NAME`. */
export function parseObject(words: readonly string[]): ObjectWords {
  const [, kind, name] = /^([^/]+)\/([^/]+)$/.exec(words.join('/')) ?? [];
  if (kind === undefined || name === undefined || /^\.\.?$/.test(name))
    throw new UsageError(
      `"${words.join(' ')}" does not identify a single object`,
      'write <kind>/<name> or <kind> <name>, such as deployment/web',
    );
  return { kind, name };
}

/** Returns the entry of `outputs` that is selected by `--output` or `--json`. */
export function chooseOutput<T>(
  flags: { output: string; json: boolean },
  outputs: Readonly<Record<string, T>>,
): T {
  const keyed = new Map(Object.entries(outputs));
  const chosen = keyed.get(flags.json && keyed.has(flags.output) ? 'json' : flags.output);
  if (chosen !== undefined) return chosen;
  throw new UsageError(
    `invalid argument "${flags.output}" for --output`,
    `use one of ${[...keyed.keys()].join(', ')}`,
  );
}

/**
 * Returns the namespace from the flag, the kubeconfig context, or `default`, in that order. As in kubectl, an
 * empty `--namespace=` is ignored.
 */
export async function chooseNamespace(lab: DriverLab, flag: string | undefined): Promise<string> {
  return flag || (await contextNamespace(lab)) || 'default';
}

export class UnknownKindError extends Error {}

/** Resolves the kind that the user typed, using API discovery. */
export async function findSubject(
  read: Read,
  { kind: word, name }: ObjectWords,
  namespace: string,
): Promise<Subject> {
  const { allVersions, failures } = await discoverResources(read);
  const kind = kindNamed(allVersions, word);
  if (kind !== undefined) return { ...kind, namespace: kind.isNamespaced ? namespace : undefined, name };
  const near = nearest(
    word.toLowerCase(),
    allVersions.flatMap(({ singularName, resource }) => [singularName, resource]),
  );
  const silent = failures.map(({ groupVersion }) => groupVersion).join(', ');
  const lines = [
    `the server doesn't have a resource type "${word}"${near === undefined ? '' : `; did you mean "${near}"?`}`,
    silent && `It may belong to an API group that is not responding: ${silent}`,
  ];
  throw new UnknownKindError(lines.filter(Boolean).join('\n'));
}

/**
 * Returns a function that reads an API path, and returns undefined if the object does not exist. With `lab`,
 * it can also ask for another form of a list, which the client cannot.
 */
export function readerOf(client: KubeClient, lab?: DriverLab): Read {
  return async <T>(path: string, accept?: string) =>
    lab === undefined || accept === undefined
      ? client.raw<T>('get', path).catch(ignoring('NotFound', 'Expired', 'Gone'))
      : (JSON.parse(await readApiText(lab, path, accept)) as T);
}

/** Returns a function that reads a log. The status 400 means that the container has no such run. */
export function textReaderOf(lab: DriverLab): ReadText {
  return (path) =>
    readApiText(lab, path).catch((error: unknown) => {
      if (!/^\S+: 40[04] /.test(errorMessage(error))) throw error;
      return undefined;
    });
}

/** Adds `--name` to the kubelab commands in an answer's advice, so that they act on this lab. */
export function forLab<T extends { next: string | undefined } & Pick<Explanation, 'changes'>>(
  answer: T,
  { plan }: DriverLab,
): T {
  const named = (command: string) => command.replace(/^(kubelab .+?)( -- .+)?$/, `$1${nameFlag(plan)}$2`);
  return {
    ...answer,
    next: answer.next && forCompose(answer.next.replace(/(?<=`)kubelab [^`]+(?=`)/g, named)),
    changes:
      answer.changes?.map((each) => ({ ...each, command: commandInCompose(named(each.command)) })) ?? [],
  };
}
