import { createHash } from 'node:crypto';
import { newControllerRef, objectKey } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import {
  type AddressPort,
  type AddressRequest,
  INGRESS_ADDRESS,
  TARGET_PORTS,
} from '../../../core/address-service.ts';
import type { JudgedListener } from './listeners.ts';
import { Gateway, GROUP } from './types.ts';

const NAME_LENGTH_MAX = 63;

/**
 * Returns the Service of each Gateway that needs an address, by the Gateway's `namespace/name`. `listeners`
 * must be ordered by the age of their Gateways. Target ports are derived from names, so that every node
 * chooses the same ones, also after a restart.
 */
export function addressRequests(listeners: readonly JudgedListener[]): Map<string, AddressRequest> {
  const taken = new Set([
    ...INGRESS_ADDRESS.ports.map(({ targetPort }) => targetPort),
    ...listeners.map(({ listener }) => listener.port).filter((port) => port >= TARGET_PORTS.first),
  ]);
  const count = TARGET_PORTS.last - TARGET_PORTS.first + 1;
  const requests = new Map<string, AddressRequest & { readonly ports: AddressPort[] }>();
  for (const { gateway, listener, needsPort } of listeners) {
    if (!needsPort || taken.size >= count) continue;
    const key = objectKey(gateway);
    const request = requests.getOrInsertComputed(key, () => ({
      metadata: serviceMetadata(gateway),
      ports: [],
    }));
    const [protocol, port] = [listener.protocol === 'UDP' ? 'UDP' : 'TCP', listener.port] as const;
    if (request.ports.some((each) => each.protocol === protocol && each.port === port)) continue;
    let offset = digestOf(`${key} ${protocol} ${port}`).readUInt32BE() % count;
    while (taken.has(TARGET_PORTS.first + offset)) offset = (offset + 1) % count;
    taken.add(TARGET_PORTS.first + offset);
    request.ports.push({ protocol, port, targetPort: TARGET_PORTS.first + offset });
  }
  return requests;
}

function serviceMetadata(gateway: DeepReadonly<Gateway>): AddressRequest['metadata'] {
  const { name, namespace = '' } = gateway.metadata;
  const usual = `${name}-kubelab`;
  // The rules for the names of Services are stricter than those for Gateways.
  const isValid = usual.length <= NAME_LENGTH_MAX && /^[a-z][-a-z\d]*$/.test(usual);
  const short = name.replaceAll('.', '-').replace(/^\d/, 'gw-$&').slice(0, 46);
  return {
    namespace,
    name: isValid ? usual : `${short}-kubelab-${digestOf(name).toString('hex', 0, 4)}`,
    labels: name.length <= NAME_LENGTH_MAX ? { [`${GROUP}/gateway-name`]: name } : {},
    ownerReferences: [{ ...newControllerRef(gateway, Gateway), blockOwnerDeletion: false }],
  };
}

function digestOf(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
