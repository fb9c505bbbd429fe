/**
 * Lists the controllers, under the names that `--controllers` accepts. A controller watches some kinds of
 * objects, compares the desired state with the actual state, and takes a step to close the gap. Controllers
 * never call each other: one writes an object, and the next one sees it.
 *
 * In Kubernetes: `NewControllerDescriptors` in cmd/kube-controller-manager/app/controller_descriptor.go.
 *
 * Invariants
 *   CONVERGE-1  after any edits and lost events, the cluster converges to the desired state
 *   CONVERGE-2  two simultaneous leaders reach the same state as one
 */
import { networkInterfaces } from 'node:os';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { tokenCleaner } from './bootstrap-tokens/cleaner.ts';
import { bootstrapSigner } from './bootstrap-tokens/signer.ts';
import { approvingController } from './certificates/approving.ts';
import { certificateCleaner } from './certificates/cleaner.ts';
import { podRequestCleaner } from './certificates/pod-request-cleaner.ts';
import { signingController } from './certificates/signing.ts';
import { trustBundlePublisher } from './certificates/trust-bundle-publisher.ts';
import { clusterDnsController } from './cluster-dns/controller.ts';
import { clusterRoleAggregationController } from './cluster-role-aggregation/controller.ts';
import { cronJobController } from './cron-job/controller.ts';
import { daemonSetController } from './daemon-set/controller.ts';
import { deploymentController } from './deployment/controller.ts';
import { disruptionController } from './disruption/controller.ts';
import { endpointSliceController } from './endpoint-slice/controller.ts';
import { endpointSliceMirroringController } from './endpoint-slice-mirroring/controller.ts';
import { endpointsController } from './endpoints/controller.ts';
import { ephemeralVolumeController } from './ephemeral-volume/controller.ts';
import { garbageCollector } from './garbage-collector/controller.ts';
import { horizontalPodAutoscaler } from './horizontal-pod-autoscaler/controller.ts';
import { jobController } from './job/controller.ts';
import { controllerKey, isLeftOut } from './names.ts';
import { namespaceController } from './namespace/controller.ts';
import { nodeIpamController } from './node-ipam/controller.ts';
import { nodeLifecycleController } from './node-lifecycle/controller.ts';
import { NODE_LIFECYCLE_PARTS, PARTS } from './optional/parts.ts';
import { persistentVolumeBinder } from './persistent-volume/controller.ts';
import { podGcController } from './pod-gc/controller.ts';
import { podGroupProtectionController } from './pod-group-protection/controller.ts';
import type { Registration } from './registration.ts';
import { replicaSetController } from './replica-set/controller.ts';
import { replicationController } from './replication-controller/controller.ts';
import { resourceQuotaController } from './resource-quota/controller.ts';
import { rootCaPublisher } from './root-ca-publisher/controller.ts';
import { tokensController, TokenSigner } from './service-account-tokens/controller.ts';
import { serviceAccountController } from './service-account/controller.ts';
import { serviceCidrController } from './service-cidrs/controller.ts';
import { endOfOwnNetwork } from './service-load-balancer/address-range.ts';
import { serviceLoadBalancerController } from './service-load-balancer/controller.ts';
import { statefulSetController } from './stateful-set/controller.ts';
import { storageClassInstaller } from './storage-class/controller.ts';
import { taintEvictionController } from './taint-eviction/controller.ts';
import { ttlAfterFinishedController } from './ttl-after-finished/controller.ts';
import { volumeExpandController } from './volume-expand/controller.ts';
import {
  attributesClassProtectionController,
  claimProtectionController,
  volumeProtectionController,
} from './volume-protection/controller.ts';

/**
 * All controllers, in startup order. The node controllers start first, because everything else depends on
 * nodes.
 */
export const controllers: readonly Registration[] = [
  {
    name: 'node-ipam-controller',
    component: 'cidrAllocator',
    account: 'node-controller',
    make: (deps, { flags }) => (flags['allocate-node-cidrs'] ? nodeIpamController(deps, flags) : undefined),
  },
  {
    name: 'node-lifecycle-controller',
    component: 'node-controller',
    account: 'node-controller',
    make: (deps, options) =>
      nodeLifecycleController(deps, options.flags, { ...options, ...NODE_LIFECYCLE_PARTS }),
  },
  { name: 'taint-eviction-controller', account: 'node-controller', make: taintEvictionController },
  {
    name: 'serviceaccount-controller',
    account: 'service-account-controller',
    make: serviceAccountController,
  },
  {
    name: 'serviceaccount-token-controller',
    make: (deps, { flags, serviceAccountKey, rootCa }) =>
      serviceAccountKey === undefined
        ? undefined
        : tokensController(deps, {
            signer: new TokenSigner(serviceAccountKey, new FeatureGates(flags['feature-gates'])),
            rootCa,
          }),
  },
  { name: 'clusterrole-aggregation-controller', make: clusterRoleAggregationController },
  {
    name: 'root-ca-certificate-publisher-controller',
    component: 'root-ca-cert-publisher',
    account: 'root-ca-cert-publisher',
    make: (deps, { rootCa }) => (rootCa === undefined ? undefined : rootCaPublisher(deps, { rootCa })),
  },
  { name: 'deployment-controller', make: deploymentController },
  { name: 'replicaset-controller', make: replicaSetController },
  {
    name: 'replicationcontroller-controller',
    component: 'replication-controller',
    account: 'replication-controller',
    make: replicationController,
  },
  {
    name: 'statefulset-controller',
    make: (deps, { flags }) => statefulSetController(deps, new FeatureGates(flags['feature-gates'])),
  },
  { name: 'daemonset-controller', account: 'daemon-set-controller', make: daemonSetController },
  { name: 'job-controller', make: jobController },
  { name: 'cronjob-controller', make: cronJobController },
  { name: 'ttl-after-finished-controller', make: ttlAfterFinishedController },
  {
    name: 'storage-class-installer',
    ownRole: 'system:controller:storage-class-installer',
    make: (deps, { flags }) =>
      flags['kind-addons']
        ? undefined
        : storageClassInstaller(deps, flags['default-storage-class'], flags['default-storage-provisioner']),
  },
  {
    name: 'persistentvolume-binder-controller',
    component: 'persistentvolume-controller',
    account: 'persistent-volume-binder',
    make: (deps, { flags }) => persistentVolumeBinder(deps, flags),
  },
  {
    name: 'persistentvolume-expander-controller',
    component: 'volume_expand',
    account: 'expand-controller',
    make: volumeExpandController,
  },
  { name: 'ephemeral-volume-controller', component: 'ephemeral_volume', make: ephemeralVolumeController },
  {
    name: 'horizontal-pod-autoscaler-controller',
    component: 'horizontal-pod-autoscaler',
    account: 'horizontal-pod-autoscaler',
    make: (deps, { flags }) => horizontalPodAutoscaler(deps, flags, new FeatureGates(flags['feature-gates'])),
  },
  { name: 'disruption-controller', component: 'controllermanager', make: disruptionController },
  { name: 'endpointslice-controller', make: endpointSliceController },
  {
    name: 'endpointslice-mirroring-controller',
    component: 'endpoint-slice-mirroring-controller',
    account: 'endpointslicemirroring-controller',
    make: endpointSliceMirroringController,
  },
  {
    name: 'endpoints-controller',
    component: 'endpoint-controller',
    account: 'endpoint-controller',
    make: endpointsController,
  },
  {
    name: 'cluster-dns-controller',
    ownRole: 'system:controller:cluster-dns-controller',
    make: (deps, { flags }) =>
      flags['cluster-dns-ip'] === '' ? undefined : clusterDnsController(deps, flags),
  },
  { name: 'service-cidr-controller', account: 'service-cidrs-controller', make: serviceCidrController },
  {
    name: 'service-lb-controller',
    component: 'service-controller',
    account: 'service-controller',
    make(deps, { flags }) {
      const ranges = flags['load-balancer-range'].split(',').flatMap((part) => {
        if (part !== 'auto') return part === '' ? [] : [part];
        return endOfOwnNetwork(networkInterfaces(), flags['cluster-cidr'].split(',')) ?? [];
      });
      const range = ranges.join(',');
      const hostname = flags['load-balancer-hostname'];
      return range === '' ? undefined : serviceLoadBalancerController(deps, { range, hostname });
    },
  },
  { name: 'resourcequota-controller', make: (deps, { signal }) => resourceQuotaController(deps, signal) },
  {
    name: 'persistentvolumeclaim-protection-controller',
    component: 'pvc-protection-controller',
    account: 'pvc-protection-controller',
    make: (deps, { flags }) => claimProtectionController(deps, new FeatureGates(flags['feature-gates'])),
  },
  {
    name: 'persistentvolume-protection-controller',
    component: 'pv-protection-controller',
    account: 'pv-protection-controller',
    make: volumeProtectionController,
  },
  { name: 'volumeattributesclass-protection-controller', make: attributesClassProtectionController },
  {
    name: 'podgroup-protection-controller',
    make: (deps, { flags }) =>
      new FeatureGates(flags['feature-gates']).enabled('GenericWorkload')
        ? podGroupProtectionController(deps)
        : undefined,
  },
  {
    name: 'certificatesigningrequest-approving-controller',
    component: 'certificate-controller',
    account: 'certificate-controller',
    ownRole: 'kubelab:serving-certificates',
    make: (deps, { flags }) => approvingController(deps, flags),
  },
  {
    name: 'certificatesigningrequest-signing-controller',
    component: 'certificate-controller',
    account: 'certificate-controller',
    make: (deps, { flags, clusterSigning }) =>
      clusterSigning && signingController(deps, flags, clusterSigning),
  },
  {
    name: 'certificatesigningrequest-cleaner-controller',
    component: 'certificate-controller',
    account: 'certificate-controller',
    make: certificateCleaner,
  },
  {
    name: 'podcertificaterequest-cleaner-controller',
    account: 'podcertificaterequestcleaner',
    make: podRequestCleaner,
  },
  {
    name: 'kube-apiserver-serving-clustertrustbundle-publisher-controller',
    account: 'kube-apiserver-serving-clustertrustbundle-publisher',
    make: (deps, { flags, rootCa }) =>
      rootCa !== undefined && new FeatureGates(flags['feature-gates']).enabled('ClusterTrustBundle')
        ? trustBundlePublisher(deps, { rootCa })
        : undefined,
  },
  {
    name: 'bootstrap-signer-controller',
    component: 'bootstrap-signer',
    account: 'bootstrap-signer',
    make: bootstrapSigner,
  },
  {
    name: 'token-cleaner-controller',
    component: 'token-cleaner',
    account: 'token-cleaner',
    make: tokenCleaner,
  },
  { name: 'namespace-controller', make: namespaceController },
  {
    name: 'garbage-collector-controller',
    component: 'garbage-collector',
    account: 'generic-garbage-collector',
    // Delay the garbage collector's first API discovery, because discovery triggers many list and watch
    // requests that are not needed during startup.
    make: (deps, { signal }) => garbageCollector(deps, { signal, firstDiscoveryMs: 1000 }),
  },
  {
    name: 'pod-garbage-collector-controller',
    component: 'pod-garbage-collector',
    account: 'pod-garbage-collector',
    make: (deps, { flags }) => podGcController(deps, flags),
  },
  ...PARTS.flat(),
];

/** Finds a controller by its name or an alternative spelling of it. */
export function controllerNamed(name: string): Registration | undefined {
  return controllers.find((each) => controllerKey(each.name) === controllerKey(name));
}

/**
 * Resolves `--controllers` into the selected controllers, unknown names, and upstream controllers that
 * kubelab lacks.
 */
export function selectControllers(wanted: readonly string[]): {
  readonly selected: readonly Registration[];
  readonly unknown: readonly string[];
  readonly leftOut: readonly string[];
} {
  const on = wanted.filter((word) => word !== '*' && !word.startsWith('-'));
  const off = wanted.filter((word) => word.startsWith('-'));
  const isIn = (words: readonly string[], each: Registration) =>
    words.some((word) => controllerNamed(word) === each);
  return {
    selected: controllers.filter((each) => !isIn(off, each) && (isIn(on, each) || wanted.includes('*'))),
    unknown: [...on, ...off].filter((word) => controllerNamed(word) === undefined && !isLeftOut(word)),
    leftOut: on.filter(isLeftOut),
  };
}
