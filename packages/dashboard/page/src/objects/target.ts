import type { Action } from '../api/use-can.ts';
import { commandLine } from '../shell/command.tsx';
import { type AnyObject, type Kind, kinds, objectPath } from './kinds.ts';

/** The address of one object. */
export interface Target {
  readonly kind: Kind;
  readonly namespace: string | undefined;
  readonly name: string;
}

export interface ActionProps {
  readonly target: Target;
  /** The object as the user sees it. */
  readonly object: AnyObject;
  readonly refresh: () => Promise<unknown>;
}

export function pathOfTarget({ kind, namespace, name }: Target): string {
  return objectPath(kind, namespace, name);
}

export function actionOn({ kind, namespace, name }: Target, verb: string, subresource?: string): Action {
  return { verb, group: kind.group, resource: kind.resource, subresource, namespace, name };
}

/** Returns the kubectl command for the object. `verb` can have two words, as in `rollout undo`. */
export function kubectl(target: Target, verb: string, ...rest: readonly (string | false)[]): string {
  const { kind, namespace, name } = target;
  const object = `${typeWord(kind, 'singularName')}/${name}`;
  return commandLine('kubectl', ...verb.split(' '), object, namespace && '-n', namespace, ...rest);
}

/** Names a kind for kubectl, with its API group if another group has a kind of the same name. */
export function typeWord(kind: Kind, form: 'singularName' | 'resource'): string {
  const isNamed = (each: Kind) => [each.resource, each.singularName, ...each.shortNames].includes(kind[form]);
  const isAmbiguous =
    kind.group !== '' && kinds.value.some((each) => each.group !== kind.group && isNamed(each));
  return isAmbiguous ? `${kind[form]}.${kind.group}` : kind[form];
}

export function titleOf({ kind, name }: Target): string {
  return `${kind.kind} ${name}`;
}
