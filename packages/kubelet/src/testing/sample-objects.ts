import type { NodeObject, PodObject } from '../core/types.ts';

export function samplePod(spec: Partial<PodObject['spec']> = {}): PodObject {
  return {
    metadata: {
      name: 'web-0',
      namespace: 'shop',
      uid: 'u',
      resourceVersion: '1',
      creationTimestamp: '',
      labels: { app: 'web', tier: 'a "b"' },
    },
    spec: { containers: [{ name: 'web', image: 'i' }], ...spec },
  };
}

export function sampleNode(
  name: string,
  ip: string,
  podCIDR: string | undefined,
  labels: Record<string, string> = {},
): NodeObject {
  return {
    metadata: { name, uid: name, resourceVersion: '1', creationTimestamp: '', labels },
    spec: podCIDR === undefined ? {} : { podCIDR },
    status: { addresses: [{ type: 'InternalIP', address: ip }] },
  };
}

export const sampleFields = {
  pod: samplePod(),
  podIps: ['10.0.0.2', 'fd00::2'],
  hostIps: ['192.0.2.1'],
  allocatable: { cpuMillis: 4000, memoryBytes: 4 * 2 ** 30 },
};
