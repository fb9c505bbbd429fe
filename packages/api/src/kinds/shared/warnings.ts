import type { KubeObject } from '../../meta.ts';
import { dns1123LabelErrors } from '../../names.ts';

export function onCreate<T extends KubeObject>(
  warn: (object: T) => Iterable<string>,
): (object: T, old?: KubeObject) => Iterable<string> {
  return (object, old) => (old === undefined ? warn(object) : []);
}

/**
 * Wraps `warn` so that it only runs on creation or when the spec changes. Otherwise controllers would receive
 * the warnings on every status update.
 */
export function onNewSpec<T extends KubeObject>(
  warn: (object: T, isNew: boolean) => Iterable<string>,
): (object: T, old?: KubeObject) => Iterable<string> {
  return (object, old) =>
    old !== undefined && old.metadata.generation === object.metadata.generation
      ? []
      : warn(object, old === undefined);
}

export function* hostnameWarnings(
  { metadata }: KubeObject,
  use = 'Pod names and hostnames',
): Iterable<string> {
  const reasons = dns1123LabelErrors(metadata.name).join(' ');
  if (reasons === '') return;
  const why = 'which can result in surprising behavior; a DNS label is recommended';
  yield `metadata.name: this is used in ${use}, ${why}: [${reasons}]`;
}
