import {
  CustomResourceDefinition,
  isConditionTrue,
  type KubeObject,
  type ResourceType,
  resourceType,
} from '@kubelab/api';
import { type DeepReadonly, type Informer, type InformerFactory, watch, type Watched } from '@kubelab/client';
import { harmless } from '@kubelab/component-base/errors';
import { GROUP } from './core/types.ts';

/**
 * The API versions in order of preference. The fields that this controller uses are the same in every
 * version.
 */
const VERSIONS = ['v1', 'v1beta1', 'v1alpha3', 'v1alpha2'];

export interface OptionalKindOptions {
  readonly plural: string;
  readonly kind: string;
  readonly createInformers: () => InformerFactory;
  readonly onChange: () => void;
}

/**
 * An optional Gateway API kind, which is watched in its preferred version for as long as the cluster serves
 * it.
 */
export class OptionalKind<T extends KubeObject> {
  readonly #options: OptionalKindOptions;
  #definition: Informer<CustomResourceDefinition> | undefined;
  #watched: (Watched & { readonly type: ResourceType<T> }) | undefined;

  constructor(options: OptionalKindOptions) {
    this.#options = options;
  }

  start(signal: AbortSignal): void {
    const definitions = this.#options.createInformers();
    this.#definition = followDefinition(definitions, this.#options.plural, (served) => this.#follow(served));
    definitions.start(signal);
    // Call `onChange` after the initial sync too, because the informer emits no event if the CRD does not
    // exist.
    definitions
      .waitForSync(signal)
      .then(this.#options.onChange, harmless('only an abort interrupts the wait'));
    signal.addEventListener('abort', () => this.#stop(), { once: true });
  }

  /** The resource type being watched, or undefined while the cluster does not serve this kind. */
  get type(): ResourceType<T> | undefined {
    return this.#watched?.type;
  }

  list(): readonly DeepReadonly<T>[] {
    return this.#watched === undefined ? [] : this.#watched.informers.of(this.#watched.type).list();
  }

  /** Whether the caches have synced. If so, an object that is not in a cache really does not exist. */
  get isComplete(): boolean {
    if (this.#definition?.hasSynced() !== true) return false;
    return this.#watched?.hasSynced() ?? true;
  }

  #follow(served: readonly string[] = []): void {
    const version = VERSIONS.find((name) => served.includes(name));
    if (version === this.#watched?.type.version) return;
    this.#stop();
    if (version !== undefined) this.#watch(version);
    this.#options.onChange();
  }

  #watch(version: string): void {
    const { plural, kind, createInformers, onChange } = this.#options;
    const type = resourceType<T>(GROUP, version, plural, kind, true);
    this.#watched = { type, ...watch(createInformers(), [type], onChange) };
  }

  #stop(): void {
    this.#watched?.stop.abort();
    this.#watched = undefined;
  }
}

/**
 * Calls `onChange` with the served versions of a Gateway API kind, or with undefined if its definition is not
 * established.
 */
export function followDefinition(
  informers: InformerFactory,
  plural: string,
  onChange: (served: readonly string[] | undefined) => void,
): Informer<CustomResourceDefinition> {
  const informer = informers.filtered(CustomResourceDefinition, {
    fieldSelector: `metadata.name=${plural}.${GROUP}`,
  });
  const seen = () => {
    const [definition] = informer.list();
    const served = definition?.spec.versions.filter((each) => each.served).map(({ name }) => name);
    onChange(isConditionTrue(definition?.status?.conditions, 'Established') ? served : undefined);
  };
  informer.addHandler({ onAdd: seen, onUpdate: seen, onDelete: seen });
  return informer;
}
