import {
  ConfigMap,
  FlowSchema,
  type KubeObject,
  Namespace,
  PriorityClass,
  PriorityLevelConfiguration,
  type ResourceType,
  semanticEqual,
  ServiceCIDR,
} from '@kubelab/api';
import { rfc3339 } from '@kubelab/component-base';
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

/** Returns the objects that every cluster needs: namespaces, priority classes, priority levels and so on. */
export function wantedBasics(context: Context<ApiServerFlags>): Wanted[] {
  return [
    ...SYSTEM_NAMESPACES.map(wantedNamespace),
    ...defaultPriorityLevels().map((level) => wanted(PriorityLevelConfiguration, level)),
    ...defaultFlowSchemas().map((schema) => wanted(FlowSchema, schema)),
    ...PRIORITY_CLASSES.map(({ name, ...rest }) =>
      wanted(PriorityClass, { ...named(PriorityClass, name), ...rest, globalDefault: false }),
    ),
    wantedServiceCidr(context),
    wantedTokenTracking(context),
  ];
}

export function wantedNamespace(name: string): Wanted {
  return wanted(Namespace, named(Namespace, name));
}

/**
 * Returns the default ServiceCIDR. An existing one keeps its ranges, but it gets a second one when the
 * cluster becomes dual-stack.
 */
export function wantedServiceCidr({ flags, clock }: Context<ApiServerFlags>): Wanted {
  const ready = {
    type: 'Ready',
    status: 'True',
    reason: '',
    message: 'Kubernetes default Service CIDR is ready',
    lastTransitionTime: rfc3339(clock.now()),
  };
  const cidrs = splitList(flags['service-cluster-ip-range']);
  const object: ServiceCIDR = {
    ...named(ServiceCIDR, DEFAULT_SERVICE_CIDR),
    spec: { cidrs },
    status: { conditions: [ready] },
  };
  return wanted(ServiceCIDR, object, (stored) =>
    cidrs.length === 2 && semanticEqual(stored.spec?.cidrs, cidrs.slice(0, 1))
      ? { ...stored, spec: { cidrs } }
      : undefined,
  );
}

/** Returns the ConfigMap that records when the tracking of legacy service account tokens began. */
function wantedTokenTracking({ clock }: Context<unknown>): Wanted {
  const object = named(ConfigMap, 'kube-apiserver-legacy-service-account-token-tracking');
  const data = { since: rfc3339(clock.now()).slice(0, 10) };
  return wanted(ConfigMap, { ...object, metadata: { ...object.metadata, namespace: 'kube-system' }, data });
}

function named({ apiVersion, kind }: ResourceType, name: string): KubeObject {
  // The server sets the rest of the metadata.
  return { kind, apiVersion, metadata: { name } as KubeObject['metadata'] };
}
