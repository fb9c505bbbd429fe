/** Routes the operator's Services to its local process, and checks whether that process serves them. */
import { connect } from 'node:tls';
import {
  type Container,
  EndpointSlice,
  type KubeObject,
  type Pod,
  type Service,
  SERVICE_NAME_LABEL,
} from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { harmless } from '@kubelab/component-base/errors';
import { type Isolation, LOOPBACK } from './isolation.ts';
import { callbacksOf, hasBundle, selects } from './operator-spec.ts';

const MADE_FOR = 'kubelab.dev/service';
const PROBE_MS = 1000;

export class Routes {
  readonly #pod: Pod;
  readonly #container: Container;
  readonly #isolation: Isolation;

  constructor(pod: Pod, container: Container, isolation: Isolation) {
    this.#pod = pod;
    this.#container = container;
    this.#isolation = isolation;
  }

  /**
   * Adds an EndpointSlice to each Service that selects the operator's Pod, including Services that the
   * operator created itself.
   */
  async update(client: KubeClient, objects: readonly KubeObject[]): Promise<void> {
    for (const { metadata, spec } of this.#services(objects)) {
      const { name: service, namespace, uid } = metadata;
      const name = `${service}-crashtest`;
      const ports = [];
      for (const one of spec.ports ?? []) {
        const target = this.#portNumber(one.targetPort ?? one.port);
        if (target !== undefined)
          ports.push({ name: one.name ?? '', port: await this.#isolation.hostPort(target) });
      }
      const revision = `${uid} ${JSON.stringify(spec.ports)}`;
      if (objects.some((one) => one.metadata.annotations?.[MADE_FOR] === revision)) continue;
      const slice = {
        apiVersion: EndpointSlice.apiVersion,
        kind: EndpointSlice.kind,
        metadata: {
          name,
          labels: {
            [SERVICE_NAME_LABEL]: service,
            'endpointslice.kubernetes.io/managed-by': 'kubelab-crashtest',
          },
          annotations: { [MADE_FOR]: revision },
          ownerReferences: [{ apiVersion: 'v1', kind: 'Service', name: service, uid }],
        },
        // Use the FQDN address type, because IPv4 EndpointSlices must not contain loopback addresses. The API
        // server can route to FQDN endpoints, although kube-proxy ignores them.
        addressType: 'FQDN',
        endpoints: [{ addresses: [LOOPBACK], conditions: { ready: true } }],
        ports,
      };
      await client.patch(EndpointSlice, { name, namespace }, slice, {
        type: 'apply',
        force: true,
        fieldManager: 'kubelab-crashtest',
      });
    }
  }

  /**
   * Returns checks that verify that the operator serves its webhooks. Each key is the message to show if that
   * check fails. APIServices are not checked, because an unavailable APIService does not block other
   * requests.
   */
  checks(objects: readonly KubeObject[]): Map<string, () => Promise<boolean>> {
    const checks = new Map<string, () => Promise<boolean>>();
    const services = this.#services(objects);
    for (const object of objects.filter(({ kind }) => kind !== 'APIService'))
      for (const callback of callbacksOf(object)) {
        const { name, namespace, port = 443 } = callback.service ?? {};
        const service = services.find(
          ({ metadata }) => metadata.name === name && metadata.namespace === namespace,
        );
        const target = this.#portNumber(service?.spec.ports?.find((one) => one.port === port)?.targetPort);
        if (target === undefined) continue;
        checks.set(`it does not serve its webhooks on port ${target}`, () =>
          this.#isolation.hostPort(target).then(servesTls),
        );
        if (!hasBundle(callback))
          checks.set(`${object.kind} ${object.metadata.name} has no caBundle`, async () => false);
      }
    return checks;
  }

  #services(objects: readonly KubeObject[]): Service[] {
    const { namespace, labels } = this.#pod.metadata;
    return objects.filter(
      (one): one is Service =>
        one.apiVersion === 'v1' &&
        one.kind === 'Service' &&
        one.metadata.namespace === namespace &&
        selects(one as Service, labels),
    );
  }

  #portNumber(port: number | string | undefined): number | undefined {
    return typeof port === 'string'
      ? this.#container.ports?.find(({ name }) => name === port)?.containerPort
      : port;
  }
}

function servesTls(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: LOOPBACK, port, rejectUnauthorized: false }, () =>
      resolve(socket.end() === socket),
    );
    socket
      .setTimeout(PROBE_MS, () => socket.destroy())
      .on('error', harmless('closing fails the probe'))
      .on('close', () => resolve(false));
  });
}
