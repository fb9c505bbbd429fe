import { type MetricFamily, type Metrics, storedFamilies, Tally } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletOptions as CurrentOptions } from '../context.ts';
import { createKubelet as createCurrent, type Kubelet as CurrentKubelet } from '../kubelet.ts';
import { fromReleasedSource, type ReleasedSource } from './image-sources.ts';
import { fromReleased, type ReleasedOptions } from './options.ts';

type WithAnySources<T> = Omit<T, 'imageSources'> & { readonly imageSources: readonly ReleasedSource[] };

export type KubeletOptions = WithAnySources<CurrentOptions> | WithAnySources<ReleasedOptions>;
export type Kubelet = Omit<CurrentKubelet, 'partsLoaded'> & ReturnType<typeof talliesOf>;

/**
 * Creates a kubelet from the options of any release. The result is both a kubelet and a promise, because
 * releases have returned either. Awaiting it reports invalid flags of the optional parts before `run` does.
 */
export function createKubelet(given: KubeletOptions): Kubelet & Promise<Kubelet> {
  const options = { ...given, imageSources: given.imageSources.map(fromReleasedSource) };
  const { partsLoaded, ...current } = createCurrent('flags' in options ? options : fromReleased(options));
  const kubelet = { ...current, ...talliesOf(current.metrics) };
  const loaded = partsLoaded.then(() => kubelet);
  loaded.catch(harmless('run() reports the error'));
  return Object.assign(loaded, kubelet);
}

/** A counter of the registry, in the form that earlier releases returned. */
class StoredTally extends Tally {
  readonly #metrics: Metrics;

  constructor(metrics: Metrics, name: string) {
    super(name, '');
    this.#metrics = metrics;
  }

  override get family(): MetricFamily {
    const own = super.family;
    return storedFamilies(this.#metrics).find(({ name }) => name === own.name) ?? own;
  }
}

function talliesOf(metrics: Metrics) {
  const of = (name: string, registry = metrics): Tally => new StoredTally(registry, name);
  return {
    probes: of('prober_probe_total', metrics.page('probes')),
    terminations: of('kubelet_terminated_containers_total'),
    userNamespaceCounters: ['total', 'errors_total'].map((end) =>
      of(`kubelet_started_user_namespaced_pods_${end}`),
    ),
  };
}
