/**
 * All resources that this server serves: the built-in ones, and custom resources that are added at run time.
 */
import { type ApiError, errors, groupVersion } from '@kubelab/api';
import { addDefinition, type Definition, removeDefinition, type ServedResource } from '@kubelab/api/server';

export interface ServedKind {
  readonly resources: readonly ServedResource[];
  /**
   * The kind's schema definitions, keyed by name. Code that registers them in the schema table must also
   * unregister them.
   */
  readonly definitions: ReadonlyMap<string, () => Definition>;
}

export class Served {
  readonly #builtIn: readonly ServedResource[];
  readonly #catchUp: () => Promise<unknown>;
  readonly #custom = new Map<string, ServedKind>();
  readonly #byPlural = new Map<string, ServedResource>();
  /** The cached list of all resources. It is cleared on each change and rebuilt on demand. */
  #all: readonly ServedResource[] | undefined;
  #version = 0;

  /** `catchUp` resolves once the cache has caught up with etcd as of the time of the call. */
  constructor(builtIn: readonly ServedResource[], catchUp: () => Promise<unknown>) {
    this.#builtIn = builtIn;
    this.#catchUp = catchUp;
    // If two resources have the same path, the first one is served.
    for (const resource of builtIn.toReversed()) this.#byPlural.set(pathOf(resource), resource);
  }

  /**
   * Increases whenever the served resources change, so that callers can tell when a cached document is
   * outdated.
   */
  get version(): number {
    return this.#version;
  }

  get all(): readonly ServedResource[] {
    this.#all ??= [...this.#builtIn, ...[...this.#custom.values()].flatMap(({ resources }) => resources)];
    return this.#all;
  }

  /** Finds a resource by its group, version and plural name. */
  find(group: string, version: string, plural: string): ServedResource | undefined {
    return this.#byPlural.get(`${groupVersion(group, version)}/${plural}`);
  }

  /**
   * Like `find`, but syncs the cache and retries on a miss, because the CRD may have just been established
   * through another API server.
   */
  async findFresh(group: string, version: string, plural: string): Promise<ServedResource | undefined> {
    const known = this.find(group, version, plural);
    if (known !== undefined || !group.includes('.')) return known;
    await this.#catchUp();
    return this.find(group, version, plural);
  }

  /** Sets the resources that a CRD serves, or removes them if `kind` is undefined. */
  set(definition: string, kind: ServedKind | undefined): void {
    const old = this.#custom.get(definition);
    if (old === undefined && kind === undefined) return;
    for (const name of old?.definitions.keys() ?? []) removeDefinition(name);
    for (const resource of old?.resources ?? [])
      if (this.#byPlural.get(pathOf(resource)) === resource) this.#byPlural.delete(pathOf(resource));
    // A custom resource is never served in the group and version of a built-in one.
    const resources = (kind?.resources ?? []).filter(
      ({ apiVersion }) => !this.#builtIn.some((one) => one.apiVersion === apiVersion),
    );
    if (kind === undefined) this.#custom.delete(definition);
    else this.#custom.set(definition, { ...kind, resources });
    for (const [name, make] of kind?.definitions ?? []) addDefinition(name, make);
    for (const resource of resources)
      if (!this.#byPlural.has(pathOf(resource))) this.#byPlural.set(pathOf(resource), resource);
    this.#all = undefined;
    this.#version += 1;
  }
}

/** Returns the error for an unknown version or resource of a group. */
export function notServed(group: string, served: readonly ServedResource[]): ApiError {
  const isBuiltIn = served.some((one) => one.group === group && one.rules.isCustom !== true);
  return isBuiltIn ? errors.noSuchPath() : errors.noSuchPage();
}

function pathOf({ apiVersion, resource }: ServedResource): string {
  return `${apiVersion}/${resource}`;
}
