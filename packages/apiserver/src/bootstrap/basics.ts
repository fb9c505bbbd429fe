import { type KubeObject, type ServiceCIDR, semanticEqual } from '@kubelab/api';
import { findResource } from '@kubelab/api/server';
import { must, rfc3339 } from '@kubelab/component-base';
import { splitList } from '@kubelab/component-base/ip';
import type { Context } from '../context.ts';
import type { ApiServerFlags } from '../flags.ts';
import { defaultFlowSchemas, defaultPriorityLevels } from '../flow-control/defaults.ts';
import { wanted, type Wanted } from './ensure.ts';

export const SYSTEM_NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease'] as const;

const PRIORITY_CLASSES = [
  {
    name: 'system-node-critical',
    value: 2_000_001_000,
    description: 'For critical pods that must stay on their node.',
  },
  {
    name: 'system-cluster-critical',
    value: 2_000_000_000,
    description: 'For critical pods that the cluster needs, but that can move to another node.',
  },
] as const;

/** The name of the ServiceCIDR object for `--service-cluster-ip-range`. */
const DEFAULT_SERVICE_CIDR = 'kubernetes';

/** Returns the objects that every cluster needs: namespaces, priority classes, priority levels and the ServiceCIDR. */
export function wantedBasics(context: Context<ApiServerFlags>): Wanted[] {
  const flowControl = 'flowcontrol.apiserver.k8s.io';
  const levels = must(findResource(flowControl, 'v1', 'prioritylevelconfigurations'));
  const schemas = must(findResource(flowControl, 'v1', 'flowschemas'));
  const classes = must(findResource('scheduling.k8s.io', 'v1', 'priorityclasses'));
  return [
    ...SYSTEM_NAMESPACES.map(wantedNamespace),
    ...defaultPriorityLevels().map((level) => wanted(levels, level)),
    ...defaultFlowSchemas().map((schema) => wanted(schemas, schema)),
    ...PRIORITY_CLASSES.map(({ name, ...rest }) => {
      const object = named('scheduling.k8s.io/v1', 'PriorityClass', name);
      return wanted(classes, { ...object, ...rest, globalDefault: false });
    }),
    wantedServiceCidr(context),
  ];
}

export function wantedNamespace(name: string): Wanted {
  return wanted(must(findResource('', 'v1', 'namespaces')), named('v1', 'Namespace', name));
}

function wantedServiceCidr({ flags, clock }: Context<ApiServerFlags>): Wanted {
  const ready = {
    type: 'Ready',
    status: 'True',
    reason: '',
    message: 'Kubernetes default Service CIDR is ready',
    lastTransitionTime: rfc3339(clock.now()),
  };
  const object: ServiceCIDR = {
    ...named('networking.k8s.io/v1', 'ServiceCIDR', DEFAULT_SERVICE_CIDR),
    spec: { cidrs: splitList(flags['service-cluster-ip-range']) },
    status: { conditions: [ready] },
  };
  return wanted(must(findResource('networking.k8s.io', 'v1', 'servicecidrs')), object);
}

export interface Authorities {
  readonly clientCa: string;
  readonly frontProxyCa: string | undefined;
}

/** Returns the ConfigMap that lists the CAs that aggregated API servers should trust. */
export function wantedAuthentication({ clientCa, frontProxyCa }: Authorities): Wanted[] {
  const data: Record<string, string> = {
    'client-ca-file': clientCa,
    ...(frontProxyCa === undefined
      ? {}
      : {
          'requestheader-client-ca-file': frontProxyCa,
          'requestheader-allowed-names': '["front-proxy-client"]',
          'requestheader-username-headers': '["X-Remote-User"]',
          'requestheader-uid-headers': '["X-Remote-Uid"]',
          'requestheader-group-headers': '["X-Remote-Group"]',
          'requestheader-extra-headers-prefix': '["X-Remote-Extra-"]',
        }),
  };
  const object = named('v1', 'ConfigMap', 'extension-apiserver-authentication');
  const desired = { ...object, metadata: { ...object.metadata, namespace: 'kube-system' }, data };
  const isSame = (stored: object): boolean => semanticEqual((stored as { data?: unknown }).data, data);
  return [
    wanted(must(findResource('', 'v1', 'configmaps')), desired, (stored) =>
      isSame(stored) ? undefined : { ...stored, data },
    ),
  ];
}

function named(apiVersion: string, kind: string, name: string): KubeObject {
  // The server sets the rest of the metadata.
  return { kind, apiVersion, metadata: { name } as KubeObject['metadata'] };
}
