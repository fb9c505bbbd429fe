/** Applies an operator's manifests. The operator's Pod is created, but is never scheduled to a node. */
import {
  CustomResourceDefinition,
  Deployment,
  ignoring,
  isConditionTrue,
  isStatus,
  type KubeObject,
  Pod,
  Secret,
  type Service,
} from '@kubelab/api';
import { discoverResources } from '@kubelab/api/discovery';
import type { KubeClient } from '@kubelab/client';
import { errorMessage, realClock } from '@kubelab/component-base';
import { isOfCertManager } from './cert-manager.ts';
import { type Certificates, setBundle } from './certificates.ts';
import { callbacksOf, isWorkload, type OperatorSpec, selects } from './operator-spec.ts';

export interface Manifests {
  readonly objects: readonly KubeObject[];
  readonly certificates: Certificates;
  readonly operator: OperatorSpec;
}

export interface InstallOptions {
  readonly client: KubeClient;
  /**
   * Whether the lab runs real containers for Deployments other than the operator's. If so, the API server
   * cannot reach this machine's loopback interface.
   */
  readonly runsPods: boolean;
  readonly signal: AbortSignal;
  warn(this: void, line: string): void;
}

/** No scheduler has this name, so the operator's Pod is never scheduled. */
const SCHEDULER = 'kubelab-crashtest';
const WAIT_MS = 60_000;
const POLL_MS = 100;

const nameOf = ({ kind, metadata }: KubeObject) => `${kind} ${metadata.name}`;
const isDefinition = ({ kind }: KubeObject) => kind === 'CustomResourceDefinition';

export class Installation {
  readonly #manifests: Manifests;
  readonly #options: InstallOptions;

  constructor(manifests: Manifests, options: InstallOptions) {
    this.#manifests = manifests;
    this.#options = options;
  }

  /**
   * Webhooks are registered last, because they would reject the setup's requests and the operator's own Pod.
   */
  async run(setup: () => Promise<void>): Promise<Pod> {
    const { operator, certificates } = this.#manifests;
    for (const line of certificates.warnings) this.#options.warn(line);
    const objects = this.#manifests.objects.flatMap((object) => this.#adapted(object));
    const names = new Set([
      operator.namespace,
      ...objects.flatMap(({ metadata }) => metadata.namespace ?? []),
    ]);
    const namespaces = [...names].map(
      (name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }) as KubeObject,
    );
    const {
      first = [],
      main = [],
      last = [],
    } = Object.groupBy(objects, (object) =>
      isDefinition(object) || object.kind === 'Namespace'
        ? 'first'
        : callbacksOf(object).length > 0
          ? 'last'
          : 'main',
    );
    const unknown = await this.#apply([...namespaces, ...first]);
    const why = () => 'a CustomResourceDefinition of the manifests was not established';
    await this.#until(why, async () => {
      const { items } = await this.#options.client.list(CustomResourceDefinition);
      return items.every(({ status }) => isConditionTrue(status?.conditions, 'Established')) || undefined;
    });
    const postponed = await this.#apply(main);
    await setup();
    await this.#apply(certificates.secrets, 'keep');
    const withBundles = await this.#injectBundles(objects);
    // Patch only the conversion settings of a CRD, so that other changes from the setup step are kept.
    for (const { metadata, spec } of withBundles.filter(isDefinition) as CustomResourceDefinition[])
      await this.#options.client.patch(
        CustomResourceDefinition,
        metadata,
        { spec: { conversion: spec.conversion } },
        { type: 'merge' },
      );
    unknown.push(...(await this.#apply(postponed)));
    const pod = await this.#readyPod();
    unknown.push(
      ...(await this.#apply(
        last.map((one) => withBundles.find((copy) => nameOf(copy) === nameOf(one)) ?? one),
      )),
    );
    for (const object of unknown.filter((one) => !isOfCertManager(one)))
      this.#options.warn(
        `${nameOf(object)} was skipped, because the cluster does not serve this kind in ${object.apiVersion}.`,
      );
    return pod;
  }

  #adapted(object: KubeObject): KubeObject[] {
    const { objects, operator } = this.#manifests;
    const { runsPods, warn } = this.#options;
    if (isWorkload(object) && nameOf(object) === nameOf(operator.workload)) {
      const workload = structuredClone(object);
      const { spec } = workload;
      Object.assign(spec, { replicas: 1, minReadySeconds: 0, strategy: { type: 'Recreate' } });
      Object.assign(spec.template.spec ?? {}, { schedulerName: SCHEDULER, nodeName: undefined });
      return [workload];
    }
    const isUnserved = callbacksOf(object).some(({ service }) => {
      const found = objects.find(
        ({ kind, metadata }) => kind === 'Service' && metadata.name === service?.name,
      );
      const servers = objects
        .filter(isWorkload)
        .filter(({ spec }) => found && selects(found as Service, spec.template.metadata?.labels));
      return runsPods
        ? servers.includes(operator.workload)
        : servers.length > 0 && !servers.includes(operator.workload);
    });
    if (!isUnserved) return [object];
    const why = runsPods
      ? 'the API server cannot reach the operator with this --driver'
      : "another Deployment serves it and this lab's pods run no programs";
    warn(`disabled the webhook or aggregated API that ${nameOf(object)} registers, because ${why}.`);
    return isDefinition(object)
      ? [{ ...object, spec: { ...(object as Deployment).spec, conversion: undefined } } as KubeObject]
      : [];
  }

  /**
   * Returns copies of the objects that ask cert-manager for a `caBundle`, with that field set. The Secrets
   * are read from the cluster, because the setup step may have created them.
   */
  async #injectBundles(objects: readonly KubeObject[]): Promise<KubeObject[]> {
    const { client, warn } = this.#options;
    const copies: KubeObject[] = [];
    for (const [object, { name, namespace }] of this.#manifests.certificates.caSecrets) {
      if (!objects.includes(object)) continue;
      const secret = await client.get(Secret, { name, namespace }).catch(ignoring('NotFound'));
      const bundle = secret?.data?.['ca.crt'];
      if (!bundle) {
        warn(
          `${nameOf(object)} needs the ca.crt of the Secret ${namespace}/${name} for its caBundle. Create it in --setup.`,
        );
        continue;
      }
      const copy = structuredClone(object);
      setBundle(callbacksOf(copy), bundle);
      copies.push(copy);
    }
    return copies;
  }

  /** Applies the objects, and returns any that were skipped because the cluster does not serve their kind. */
  async #apply(objects: readonly KubeObject[], ifExists: 'merge' | 'keep' = 'merge'): Promise<KubeObject[]> {
    if (objects.length === 0) return [];
    const { client, signal } = this.#options;
    const { allVersions } = await discoverResources((path) => client.raw('get', path));
    const unknown: KubeObject[] = [];
    for (const object of objects) {
      signal.throwIfAborted();
      const type = allVersions.find(
        ({ apiVersion, kind }) => apiVersion === object.apiVersion && kind === object.kind,
      );
      if (type === undefined) {
        unknown.push(object);
        continue;
      }
      const namespace = type.namespaced
        ? (object.metadata.namespace ?? this.#manifests.operator.namespace)
        : undefined;
      const own = { ...object, metadata: { ...object.metadata, namespace } } as KubeObject;
      try {
        await client.create(type, own, { timeoutMs: WAIT_MS }).catch(async (error: unknown) => {
          if (!isStatus(error, 'AlreadyExists')) throw error;
          if (ifExists === 'merge')
            await client.patch(type, own.metadata, own, { type: 'merge', timeoutMs: WAIT_MS });
        });
      } catch (cause) {
        throw new Error(`cannot apply ${nameOf(object)} from the manifests: ${errorMessage(cause)}`, {
          cause,
        });
      }
    }
    return unknown;
  }

  /**
   * Marks the operator's Pod as Ready without giving it an IP. Its Deployment thus becomes available, but the
   * Pod does not become an endpoint of its Services.
   */
  async #readyPod(): Promise<Pod> {
    const { client } = this.#options;
    const { workload, namespace } = this.#manifests.operator;
    let failure = '';
    const why = () => `${nameOf(workload)} created no Pod. ${failure}`;
    const first = await this.#until(why, async () => {
      const { metadata, status } = await client.get(Deployment, { name: workload.metadata.name, namespace });
      const { conditions, observedGeneration, replicas, updatedReplicas } = status ?? {};
      failure = conditions?.find(({ type }) => type === 'ReplicaFailure')?.message ?? '';
      if (observedGeneration !== metadata.generation || replicas !== 1 || updatedReplicas !== 1)
        return undefined;
      return (await client.list(Pod, { namespace })).items.find(
        ({ spec }) => spec.schedulerName === SCHEDULER,
      );
    });
    // Replace the Pod with a copy that has a fixed name. Operators store their Pod's name, so it must be the
    // same in every lab. The `pod-deletion-cost` annotation makes the ReplicaSet keep the copy.
    const { generateName, labels, ownerReferences } = first.metadata;
    const annotations = { ...first.metadata.annotations, 'controller.kubernetes.io/pod-deletion-cost': '1' };
    const metadata = { name: `${generateName}local`, namespace, labels, annotations, ownerReferences };
    await client.create(Pod, { metadata, spec: first.spec });
    await client.delete(Pod, first.metadata).catch(ignoring('NotFound'));
    const conditions = ['Initialized', 'ContainersReady', 'Ready'].map((type) => ({ type, status: 'True' }));
    const status = { phase: 'Running', conditions };
    return client.patch(Pod, metadata, { status }, { type: 'merge', subresource: 'status' });
  }

  async #until<T>(why: () => string, read: () => Promise<T | undefined>): Promise<T> {
    for (const untilMs = realClock.monotonic() + WAIT_MS; realClock.monotonic() < untilMs;) {
      const found = await read();
      if (found !== undefined) return found;
      await realClock.sleep(POLL_MS, this.#options.signal);
    }
    throw new Error(why());
  }
}
