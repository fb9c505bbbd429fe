import { IngressClass, isStatus, objectKey, Pod } from '@kubelab/api';
import { ADDON_YIELDED, isBuiltInClass, webPortsOf } from '@kubelab/api/addons';
import { IS_DEFAULT_CLASS, type Notice } from '@kubelab/api/ingress';
import { type DeepReadonly, type Watched, watch } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import { CONTROLLER } from './core/compile.ts';
import type { IngressDeps } from './deps.ts';
import type { IngressEvents } from './ingress-events.ts';

/** Marks a class that becomes the default again when the other controllers are removed. */
const WAS_DEFAULT = 'kubelab.dev/was-default-class';
const BY_PORT = 'web-port';

type Class = DeepReadonly<IngressClass>;
type Deps = Pick<IngressDeps, 'client' | 'createInformers' | 'flags' | 'log' | 'signal'>;

/**
 * Yields to installed ingress controllers, which are recognized by their IngressClasses. They get the
 * Ingresses without a class, and the ports 80 and 443 if their pods use these as host ports.
 */
export class OtherControllers {
  readonly #deps: Deps;
  readonly #events: IngressEvents;
  readonly #listeners: (() => void)[] = [];
  #classNames = '';
  /** Pods are only watched while there is another controller. */
  #pods: Watched | undefined;
  /** For each port, the key of a pod that uses it. */
  #users = new Map<number, string>();

  constructor(deps: Deps, events: IngressEvents) {
    this.#deps = deps;
    this.#events = events;
    deps.signal.addEventListener('abort', () => this.#pods?.stop.abort());
  }

  /** The listener is called when a pod has taken or freed a port. */
  addListener(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Whether a pod on any node uses the port. The host's port is forwarded to all nodes that listen on it. */
  usesPort(port: number): boolean {
    return this.#users.has(port);
  }

  /** The notices for each Ingress that this controller serves. */
  get notices(): Notice[] {
    return [...this.#users].map(([port, pod]) => ({
      reason: ADDON_YIELDED,
      message: `Pod ${pod} uses host port ${port}, so on that port this Ingress responds only at its own address`,
    }));
  }

  /** An addition to the response for a request that matches no route. */
  get hint(): string {
    if (this.#classNames === '') return '';
    return `\nThis is kubelab's ingress controller. For the class ${this.#classNames}, run "kubelab open ingress/NAME".`;
  }

  /** Call this whenever the classes have changed. */
  follow(classes: readonly Class[]): void {
    const { createInformers, flags, signal } = this.#deps;
    const others = classes.filter((each) => !isBuiltInClass(each));
    this.#classNames = others
      .map(({ metadata }) => metadata.name)
      .toSorted()
      .join(' or ');

    const own = classes.find(({ metadata }) => metadata.name === flags['ingress-class']);
    if (own?.spec.controller === CONTROLLER) this.#updateDefault(own);

    const needsPods = others.length > 0;
    const watchesPods = this.#pods !== undefined;
    if (signal.aborted || needsPods === watchesPods) return;
    this.#pods?.stop.abort();
    this.#pods = undefined;
    if (!needsPods) return this.#podsChanged();

    const informers = createInformers();
    informers.of(Pod).addIndex(BY_PORT, (pod) => webPortsOf(pod).map(String));
    this.#pods = watch(informers, [Pod], () => this.#podsChanged());
  }

  #podsChanged(): void {
    const users = new Map<number, string>();
    for (const port of [80, 443]) {
      const [first] =
        this.#pods?.informers.of(Pod).byIndex(BY_PORT, String(port)).map(objectKey).toSorted() ?? [];
      if (first !== undefined) users.set(port, first);
    }
    if ([...users].join() === [...this.#users].join()) return;

    this.#users = users;
    for (const listener of this.#listeners) listener();
  }

  /** A class that the user has made the default again stays the default, because it still has the mark. */
  #updateDefault(own: Class): void {
    const { name, resourceVersion, annotations: had = {} } = own.metadata;
    const yields = this.#classNames !== '';
    const hasYielded = WAS_DEFAULT in had;
    const mustYield = yields && !hasYielded && had[IS_DEFAULT_CLASS] === 'true';
    const mustRestore = !yields && hasYielded;
    if (!mustYield && !mustRestore) return;

    const message = `IngressClass ${this.#classNames} is installed, so ${name} is no longer the default class`;
    const annotations = { [IS_DEFAULT_CLASS]: String(!yields), [WAS_DEFAULT]: yields ? 'true' : null };
    this.#deps.client
      .patch(IngressClass, { name }, { metadata: { resourceVersion, annotations } }, { type: 'merge' })
      .then(
        () => yields && this.#events.tell(IngressClass, own, [{ reason: ADDON_YIELDED, message }], 'Normal'),
      )
      .catch((error: unknown) => {
        // The controller on another node was faster.
        if (isStatus(error, 'Conflict', 'NotFound')) return;
        this.#deps.log.warn('failed to update the default IngressClass', { err: errorMessage(error) });
      });
  }
}
