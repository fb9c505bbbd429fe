import { createHash } from 'node:crypto';
import { Event, isStatus, type KubeObject, type ResourceType } from '@kubelab/api';
import type { Notice } from '@kubelab/api/ingress';
import type { DeepReadonly } from '@kubelab/client';
import { errorMessage, rfc3339 } from '@kubelab/component-base';
import type { IngressDeps } from './deps.ts';

type IngressEventsDeps = Pick<IngressDeps, 'client' | 'clock' | 'log'>;

export function missingClassNotice(name: string, ownClass: string): Notice {
  const message = `There is no IngressClass "${name}". Install its controller, or set "ingressClassName: ${ownClass}"`;
  return { reason: 'MissingClass', message };
}

/** Only this many events are remembered, so that those of deleted objects do not accumulate. */
const TOLD_MAX = 10_000;

/**
 * Reports problems of Ingresses and Gateways as events. Every node runs an instance of the controller. All
 * instances use the same event name, so the event is stored only once.
 */
export class IngressEvents {
  readonly #deps: IngressEventsDeps;
  readonly #told = new Set<string>();

  constructor(deps: IngressEventsDeps) {
    this.#deps = deps;
  }

  tell(
    type: ResourceType,
    object: DeepReadonly<KubeObject>,
    notices: readonly Notice[],
    severity = 'Warning',
  ): void {
    for (const notice of notices) {
      const { name, uid } = object.metadata;
      const hash = createHash('sha256').update(`${uid} ${notice.message}`).digest('hex').slice(0, 16);
      const eventName = `${name.slice(0, 200).replace(/[.-]+$/, '')}.${hash}`;
      if (this.#told.has(eventName)) continue;
      if (this.#told.size >= TOLD_MAX) this.#told.clear();
      this.#told.add(eventName);
      this.#create(type, object, eventName, { ...notice, severity }).catch((error: unknown) => {
        if (isStatus(error, 'AlreadyExists')) return;
        this.#told.delete(eventName);
        this.#deps.log.warn('failed to write event', { kind: type.kind, name, err: errorMessage(error) });
      });
    }
  }

  async #create(
    { apiVersion, kind }: ResourceType,
    { metadata }: DeepReadonly<KubeObject>,
    eventName: string,
    { reason, message, severity }: Notice & { readonly severity: string },
  ): Promise<void> {
    const { name, namespace, uid, resourceVersion } = metadata;
    const now = rfc3339(this.#deps.clock.now());
    await this.#deps.client.create(Event, {
      metadata: { name: eventName, namespace: namespace ?? 'default' },
      involvedObject: { apiVersion, kind, name, namespace, uid, resourceVersion },
      reason,
      message,
      type: severity,
      count: 1,
      firstTimestamp: now,
      lastTimestamp: now,
      source: { component: 'kubelab-ingress' },
    });
  }
}
