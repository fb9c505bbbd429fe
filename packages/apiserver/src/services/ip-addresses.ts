/** The IPAddress objects of Services, which show which address belongs to which Service, as in upstream. */
import { IPAddress, type Service } from '@kubelab/api';
import { prepareForCreate } from '@kubelab/api/server';
import { type Clock, type Random, rfc3339 } from '@kubelab/component-base';
import { ipFamilyOf } from '@kubelab/component-base/ip';
import { served } from '../objects/lookup.ts';

const KEYS = `${served(IPAddress).storagePrefix}/`;

export function ipAddressKey(address: string): string {
  return KEYS + address;
}

/** Extracts the IP address from an IPAddress object's etcd key. Returns undefined for other keys. */
export function addressOfKey(key: string): string | undefined {
  return key.startsWith(KEYS) ? key.slice(KEYS.length) : undefined;
}

const MANAGED_BY = 'ipaddress.kubernetes.io/managed-by';
const ALLOCATOR = 'ipallocator.k8s.io';

/**
 * Reports whether an IPAddress with these labels was created by the Service allocator rather than by a user.
 */
export function isAllocated(labels: Readonly<Record<string, string>> | undefined): boolean {
  return labels?.[MANAGED_BY] === ALLOCATOR;
}

interface Deps {
  readonly clock: Clock;
  readonly random: Random;
}

export function ipAddressObject(service: Service, address: string, { clock, random }: Deps): IPAddress {
  const resource = served(IPAddress);
  const { namespace = '', name } = service.metadata;
  const object: IPAddress = {
    apiVersion: resource.apiVersion,
    kind: resource.kind,
    metadata: {
      name: address,
      resourceVersion: '',
      uid: random.uuid(),
      creationTimestamp: rfc3339(clock.now()),
      labels: {
        'ipaddress.kubernetes.io/ip-family': ipFamilyOf(address),
        [MANAGED_BY]: ALLOCATOR,
      },
    },
    spec: { parentRef: { group: '', resource: 'services', namespace, name } },
  };
  prepareForCreate(resource, object);
  return object;
}
