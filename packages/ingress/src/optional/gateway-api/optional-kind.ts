import { CustomResourceDefinition, type KubeObject, type ResourceType, resourceType } from '@kubelab/api';
import type { DeepReadonly, InformerFactory } from '@kubelab/client';
import { watch, type Watched } from '../../watch.ts';
import { GROUP } from './core/types.ts';

/** Of several versions the first of these is read. Fields that are used here are the same in all. */
const VERSIONS = ['v1', 'v1beta1', 'v1alpha3', 'v1alpha2'];

export interface OptionalKindOptions {
  readonly plural: string;
  readonly kind: string;
  readonly createInformers: () => InformerFactory;
  readonly onChange: () => void;
}

/** A kind of the Gateway API that a cluster may have or not, in one of several versions: it is watched while it is served. */
export class OptionalKind<T extends KubeObject> {
  readonly #options: OptionalKindOptions;
  readonly #definition: { readonly fieldSelector: string };
  #definitions: InformerFactory | undefined;
  #watched: (Watched & { readonly type: ResourceType<T> }) | undefined;

  constructor(options: OptionalKindOptions) {
    this.#options = options;
    this.#definition = { fieldSelector: `metadata.name=${options.plural}.${GROUP}` };
  }

  start(signal: AbortSignal): void {
    const definitions = this.#options.createInformers();
    this.#definitions = definitions;
    const seen = () => this.#follow();
    definitions
      .filtered(CustomResourceDefinition, this.#definition)
      .addHandler({ onAdd: seen, onUpdate: seen, onDelete: seen });
    definitions.start(signal);
    // A definition that is missing causes no event.
    definitions.waitForSync(signal).then(this.#options.onChange, () => undefined);
    signal.addEventListener('abort', () => this.#stop(), { once: true });
  }

  /** Undefined while the cluster has no such kind. */
  get type(): ResourceType<T> | undefined {
    return this.#watched?.type;
  }

  list(): readonly DeepReadonly<T>[] {
    return this.#watched === undefined ? [] : this.#watched.informers.of(this.#watched.type).list();
  }

  /** Whether what is missing is really not there. */
  get isComplete(): boolean {
    if (this.#definitions?.filtered(CustomResourceDefinition, this.#definition).hasSynced() !== true)
      return false;
    return this.#watched === undefined || this.#watched.informers.of(this.#watched.type).hasSynced();
  }

  #follow(): void {
    const [definition] = this.#definitions?.filtered(CustomResourceDefinition, this.#definition).list() ?? [];
    const isServed = definition?.status?.conditions?.some(
      ({ type, status }) => type === 'Established' && status === 'True',
    );
    const served = (definition?.spec.versions ?? []).filter((each) => each.served).map(({ name }) => name);
    const version = isServed === true ? VERSIONS.find((name) => served.includes(name)) : undefined;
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
