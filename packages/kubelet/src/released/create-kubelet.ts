import { harmless } from '@kubelab/component-base/errors';
import type { KubeletOptions as CurrentOptions } from '../context.ts';
import { createKubelet as createCurrent, type Kubelet as CurrentKubelet } from '../kubelet.ts';
import { fromReleased, type ReleasedOptions } from './options.ts';

export type KubeletOptions = CurrentOptions | ReleasedOptions;
export type Kubelet = Omit<CurrentKubelet, 'partsLoaded'>;

/**
 * Creates a kubelet from the options of any release. The result is both a kubelet and a promise, because
 * releases have returned either. Awaiting it reports invalid flags of the optional parts before `run` does.
 */
export function createKubelet(options: KubeletOptions): Kubelet & Promise<Kubelet> {
  const { partsLoaded, ...kubelet } = createCurrent('flags' in options ? options : fromReleased(options));
  const loaded = partsLoaded.then(() => kubelet);
  loaded.catch(harmless('run() reports the error'));
  return Object.assign(loaded, kubelet);
}
