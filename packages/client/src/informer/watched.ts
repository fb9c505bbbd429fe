import type { ResourceType } from '@kubelab/api';
import { harmless } from '@kubelab/component-base/errors';
import type { InformerFactory } from '../types.ts';

/** A set of informers that run only while they are needed. */
export interface Watched {
  readonly informers: InformerFactory;
  readonly stop: AbortController;
  /** Reports whether the caches of all types have synced. */
  hasSynced(): boolean;
}

/** Starts informers for these types, and calls `onChange` after each change until `stop` is aborted. */
export function watch(
  informers: InformerFactory,
  types: readonly ResourceType[],
  onChange: () => void,
): Watched {
  const stop = new AbortController();
  for (const type of types)
    informers.of(type).addHandler({ onAdd: onChange, onUpdate: onChange, onDelete: onChange });
  informers.start(stop.signal);
  // An empty list causes no event, so also notify when the caches have synced.
  informers.waitForSync(stop.signal).then(onChange, harmless('only an abort interrupts the wait'));
  return { informers, stop, hasSynced: () => types.every((type) => informers.of(type).hasSynced()) };
}
