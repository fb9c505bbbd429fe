/** The deprecated versions of built-in kinds, and the warning that requests for them receive. */
import { groupVersion, type ResourceType } from './meta.ts';

type Release = `v1.${number}`;

interface Lifecycle {
  readonly since: Release;
  readonly removedIn?: Release;
  readonly replacement?: string;
}

const ADMISSION: Lifecycle = { since: 'v1.35', removedIn: 'v1.38' };
const NETWORKS: Lifecycle = { since: 'v1.34', removedIn: 'v1.37' };
const DEVICES: Lifecycle = { since: 'v1.35', removedIn: 'v1.38' };
const NEWER_DEVICES: Lifecycle = { since: 'v1.36', removedIn: 'v1.39' };

const LIFECYCLES = new Map<string, Lifecycle>([
  ['v1 Endpoints', { since: 'v1.33', replacement: 'discovery.k8s.io/v1 EndpointSlice' }],
  ['admissionregistration.k8s.io/v1alpha1 MutatingAdmissionPolicy', ADMISSION],
  ['admissionregistration.k8s.io/v1alpha1 MutatingAdmissionPolicyBinding', ADMISSION],
  ['certificates.k8s.io/v1alpha1 ClusterTrustBundle', { since: 'v1.34', removedIn: 'v1.37' }],
  ['coordination.k8s.io/v1alpha2 LeaseCandidate', { since: 'v1.35', removedIn: 'v1.38' }],
  ['coordination.k8s.io/v1beta1 LeaseCandidate', { since: 'v1.36', removedIn: 'v1.39' }],
  ['networking.k8s.io/v1beta1 IPAddress', NETWORKS],
  ['networking.k8s.io/v1beta1 ServiceCIDR', NETWORKS],
  ['resource.k8s.io/v1alpha3 DeviceTaintRule', NEWER_DEVICES],
  ['resource.k8s.io/v1beta1 DeviceClass', DEVICES],
  ['resource.k8s.io/v1beta1 ResourceClaim', DEVICES],
  ['resource.k8s.io/v1beta1 ResourceClaimTemplate', DEVICES],
  ['resource.k8s.io/v1beta1 ResourceSlice', DEVICES],
  ['resource.k8s.io/v1beta2 DeviceClass', NEWER_DEVICES],
  ['resource.k8s.io/v1beta2 ResourceClaim', NEWER_DEVICES],
  ['resource.k8s.io/v1beta2 ResourceClaimTemplate', NEWER_DEVICES],
  ['resource.k8s.io/v1beta2 ResourceSlice', NEWER_DEVICES],
  [
    'storage.k8s.io/v1beta1 VolumeAttributesClass',
    { since: 'v1.34', removedIn: 'v1.37', replacement: 'storage.k8s.io/v1 VolumeAttributesClass' },
  ],
]);

type Version = Pick<ResourceType, 'group' | 'version' | 'kind'>;

export function deprecationOf({ group, version, kind }: Version): string | undefined {
  const name = `${groupVersion(group, version)} ${kind}`;
  const lifecycle = LIFECYCLES.get(name);
  if (lifecycle === undefined) return undefined;
  const { since, removedIn, replacement } = lifecycle;
  const end = removedIn === undefined ? '' : `, unavailable in ${removedIn}+`;
  return `${name} is deprecated in ${since}+${end}${replacement === undefined ? '' : `; use ${replacement}`}`;
}
