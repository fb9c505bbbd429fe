import { networkInterfaces } from 'node:os';
import type { ControllerDeps, ControllerSpec, KubeClient } from '@kubelab/client';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { attachDetachController } from './attach-detach/controller.ts';
import { tokenCleaner } from './bootstrap-tokens/cleaner.ts';
import { bootstrapSigner } from './bootstrap-tokens/signer.ts';
import { approvingController } from './certificates/approving.ts';
import { certificateCleaner } from './certificates/cleaner.ts';
import { signingController } from './certificates/signing.ts';
import { clusterDnsController } from './cluster-dns/controller.ts';
import { clusterRoleAggregationController } from './cluster-role-aggregation/controller.ts';
import { cronJobController } from './cron-job/controller.ts';
import { daemonSetController } from './daemon-set/controller.ts';
import { deploymentController } from './deployment/controller.ts';
import { disruptionController } from './disruption/controller.ts';
import { endpointSliceController } from './endpoint-slice/controller.ts';
import { endpointSliceMirroringController } from './endpoint-slice-mirroring/controller.ts';
import { endpointsController } from './endpoints/controller.ts';
import type { ControllerManagerFlags } from './flags.ts';
import { ephemeralVolumeController } from './ephemeral-volume/controller.ts';
import { garbageCollector } from './garbage-collector/controller.ts';
import { gatewayApiInstaller } from './gateway-api/controller.ts';
import { horizontalPodAutoscaler } from './horizontal-pod-autoscaler/controller.ts';
import { jobController } from './job/controller.ts';
import { controllerKey, isLeftOut } from './names.ts';
import { namespaceController } from './namespace/controller.ts';
import { nodeIpamController } from './node-ipam/controller.ts';
import { nodeLifecycleController } from './node-lifecycle/controller.ts';
import { persistentVolumeBinder } from './persistent-volume/controller.ts';
import { podGcController } from './pod-gc/controller.ts';
import { replicaSetController } from './replica-set/controller.ts';
import { replicationController } from './replication-controller/controller.ts';
import { resourceQuotaController } from './resource-quota/controller.ts';
import { deviceTaintEvictionController } from './device-taint-eviction/controller.ts';
import { resourceClaimController } from './resource-claim/controller.ts';
import { rootCaPublisher } from './root-ca-publisher/controller.ts';
import { tokensController } from './service-account-tokens/controller.ts';
import { TokenSigner } from './service-account-tokens/token.ts';
import { serviceAccountController } from './service-account/controller.ts';
import { serviceCidrController } from './service-cidrs/controller.ts';
import { endOfOwnNetwork } from './service-load-balancer/address-range.ts';
import { serviceLoadBalancerController } from './service-load-balancer/controller.ts';
import { statefulSetController } from './stateful-set/controller.ts';
import { storageClassInstaller } from './storage-class/controller.ts';
import { storageVersionMigrator } from './storage-version-migrator/controller.ts';
import { taintEvictionController } from './taint-eviction/controller.ts';
import { ttlAfterFinishedController } from './ttl-after-finished/controller.ts';
import { volumeExpandController } from './volume-expand/controller.ts';
import {
  attributesClassProtectionController,
  claimProtectionController,
  volumeProtectionController,
} from './volume-protection/controller.ts';

/** Settings from the files to which flags refer. */
export interface ControllerManagerOptions {
  readonly flags: ControllerManagerFlags;
  /** Contents of --root-ca-file. */
  readonly rootCa?: string | undefined;
  /** Contents of --service-account-private-key-file. */
  readonly serviceAccountKey?: string | undefined;
  /** Contents of --cluster-signing-cert-file and --cluster-signing-key-file. */
  readonly clusterSigning?: { readonly cert: string; readonly key: string } | undefined;
  /** The client of the process, which fills the shared caches and may list everything. */
  readonly cacheClient?: KubeClient | undefined;
  /** Aborted when the leadership ends. */
  readonly signal: AbortSignal;
}

export interface Registration {
  /** Upstream's name, as used in `--controllers`. */
  readonly name: string;
  /** The `source.component` of its events. */
  readonly component: string;
  /** Returns undefined if the controller is not configured. */
  readonly make: (deps: ControllerDeps, options: ControllerManagerOptions) => ControllerSpec | undefined;
}

/** All controllers in the order in which they are started. The ones for nodes come first, because everything else depends on nodes. */
export const controllers: readonly Registration[] = [
  {
    name: 'node-ipam-controller',
    component: 'cidrAllocator',
    make: (deps, { flags }) =>
      flags['allocate-node-cidrs']
        ? nodeIpamController(deps, {
            clusterCidr: flags['cluster-cidr'],
            nodeMaskSize: flags['node-cidr-mask-size-ipv4'] ?? flags['node-cidr-mask-size'],
            nodeMaskSizeIpv6: flags['node-cidr-mask-size-ipv6'],
            serviceCidr: flags['service-cluster-ip-range'],
          })
        : undefined,
  },
  {
    name: 'node-lifecycle-controller',
    component: 'node-controller',
    make: (deps, { flags, cacheClient }) =>
      nodeLifecycleController(deps, {
        cacheClient,
        monitorPeriodMs: flags['node-monitor-period'],
        monitorGracePeriodMs: flags['node-monitor-grace-period'],
        startupGracePeriodMs: flags['node-startup-grace-period'],
        unhealthyZoneThreshold: flags['unhealthy-zone-threshold'],
        nodeEvictionRate: flags['node-eviction-rate'],
        secondaryNodeEvictionRate: flags['secondary-node-eviction-rate'],
        largeClusterSizeThreshold: flags['large-cluster-size-threshold'],
      }),
  },
  {
    name: 'taint-eviction-controller',
    component: 'taint-eviction-controller',
    make: taintEvictionController,
  },
  {
    name: 'serviceaccount-controller',
    component: 'serviceaccount-controller',
    make: serviceAccountController,
  },
  {
    name: 'serviceaccount-token-controller',
    component: 'serviceaccount-token-controller',
    make: (deps, { serviceAccountKey, rootCa }) =>
      serviceAccountKey === undefined
        ? undefined
        : tokensController(deps, { signer: new TokenSigner(serviceAccountKey), rootCa }),
  },
  {
    name: 'clusterrole-aggregation-controller',
    component: 'clusterrole-aggregation-controller',
    make: clusterRoleAggregationController,
  },
  {
    name: 'root-ca-certificate-publisher-controller',
    component: 'root-ca-cert-publisher',
    make: (deps, { rootCa }) => (rootCa === undefined ? undefined : rootCaPublisher(deps, { rootCa })),
  },
  { name: 'deployment-controller', component: 'deployment-controller', make: deploymentController },
  { name: 'replicaset-controller', component: 'replicaset-controller', make: replicaSetController },
  {
    name: 'replicationcontroller-controller',
    component: 'replication-controller',
    make: replicationController,
  },
  { name: 'statefulset-controller', component: 'statefulset-controller', make: statefulSetController },
  { name: 'daemonset-controller', component: 'daemonset-controller', make: daemonSetController },
  { name: 'job-controller', component: 'job-controller', make: jobController },
  { name: 'cronjob-controller', component: 'cronjob-controller', make: cronJobController },
  {
    name: 'ttl-after-finished-controller',
    component: 'ttl-after-finished-controller',
    make: ttlAfterFinishedController,
  },
  { name: 'storage-class-installer', component: 'storage-class-installer', make: storageClassInstaller },
  {
    name: 'storage-version-migrator-controller',
    component: 'storage-version-migrator-controller',
    make: (deps, { flags }) =>
      new FeatureGates(flags['feature-gates']).enabled('StorageVersionMigrator')
        ? storageVersionMigrator(deps)
        : undefined,
  },
  {
    name: 'gateway-api-installer',
    component: 'gateway-api-installer',
    make: (deps, { flags }) => (flags['gateway-api'] ? gatewayApiInstaller(deps) : undefined),
  },
  {
    name: 'persistentvolume-binder-controller',
    component: 'persistentvolume-controller',
    make: (deps, { flags }) => persistentVolumeBinder(deps, { binds: flags['bind-volumes'] }),
  },
  { name: 'attachdetach-controller', component: 'attachdetach-controller', make: attachDetachController },
  { name: 'persistentvolume-expander-controller', component: 'volume_expand', make: volumeExpandController },
  { name: 'resourceclaim-controller', component: 'resource_claim', make: resourceClaimController },
  {
    name: 'device-taint-eviction-controller',
    component: 'device-taint-eviction',
    make: (deps, { flags }) => {
      const gates = new FeatureGates(flags['feature-gates']);
      if (!gates.enabled('DRADeviceTaints')) return undefined;
      return deviceTaintEvictionController(deps, { withRules: gates.enabled('DRADeviceTaintRules') });
    },
  },
  { name: 'ephemeral-volume-controller', component: 'ephemeral_volume', make: ephemeralVolumeController },
  {
    name: 'horizontal-pod-autoscaler-controller',
    component: 'horizontal-pod-autoscaler',
    make: (deps, { flags }) =>
      horizontalPodAutoscaler(deps, {
        syncPeriodMs: flags['horizontal-pod-autoscaler-sync-period'],
        tolerance: flags['horizontal-pod-autoscaler-tolerance'],
        downscaleStabilizationMs: flags['horizontal-pod-autoscaler-downscale-stabilization'],
        start: {
          cpuInitializationMs: flags['horizontal-pod-autoscaler-cpu-initialization-period'],
          initialReadinessDelayMs: flags['horizontal-pod-autoscaler-initial-readiness-delay'],
        },
      }),
  },
  { name: 'disruption-controller', component: 'controllermanager', make: disruptionController },
  { name: 'endpointslice-controller', component: 'endpointslice-controller', make: endpointSliceController },
  {
    name: 'endpointslice-mirroring-controller',
    component: 'endpoint-slice-mirroring-controller',
    make: endpointSliceMirroringController,
  },
  { name: 'endpoints-controller', component: 'endpoint-controller', make: endpointsController },
  {
    name: 'cluster-dns-controller',
    component: 'cluster-dns-controller',
    make: (deps, { flags }) =>
      flags['cluster-dns-ip'] === ''
        ? undefined
        : clusterDnsController(deps, {
            clusterIp: flags['cluster-dns-ip'],
            clusterDomain: flags['cluster-domain'],
          }),
  },
  { name: 'service-cidr-controller', component: 'service-cidr-controller', make: serviceCidrController },
  {
    name: 'service-lb-controller',
    component: 'service-controller',
    make(deps, { flags }) {
      const ranges = flags['load-balancer-range'].split(',').flatMap((part) => {
        if (part !== 'auto') return part === '' ? [] : [part];
        return endOfOwnNetwork(networkInterfaces(), flags['cluster-cidr'].split(',')) ?? [];
      });
      const range = ranges.join(',');
      return range === '' ? undefined : serviceLoadBalancerController(deps, { range });
    },
  },
  {
    name: 'resourcequota-controller',
    component: 'resourcequota-controller',
    make: (deps, { signal }) => resourceQuotaController(deps, signal),
  },
  {
    name: 'persistentvolumeclaim-protection-controller',
    component: 'pvc-protection-controller',
    make: claimProtectionController,
  },
  {
    name: 'persistentvolume-protection-controller',
    component: 'pv-protection-controller',
    make: volumeProtectionController,
  },
  {
    name: 'volumeattributesclass-protection-controller',
    component: 'volumeattributesclass-protection-controller',
    make: attributesClassProtectionController,
  },
  {
    name: 'certificatesigningrequest-approving-controller',
    component: 'certificate-controller',
    make: (deps, { flags }) =>
      approvingController(deps, { approvesServing: flags['approve-kubelet-serving-certificates'] }),
  },
  {
    name: 'certificatesigningrequest-signing-controller',
    component: 'certificate-controller',
    make: (deps, { flags, clusterSigning }) =>
      clusterSigning === undefined
        ? undefined
        : signingController(deps, {
            authority: clusterSigning,
            durationMs: flags['cluster-signing-duration'],
          }),
  },
  {
    name: 'certificatesigningrequest-cleaner-controller',
    component: 'certificate-controller',
    make: certificateCleaner,
  },
  { name: 'bootstrap-signer-controller', component: 'bootstrap-signer', make: bootstrapSigner },
  { name: 'token-cleaner-controller', component: 'token-cleaner', make: tokenCleaner },
  { name: 'namespace-controller', component: 'namespace-controller', make: namespaceController },
  { name: 'garbage-collector-controller', component: 'garbage-collector', make: garbageCollector },
  {
    name: 'pod-garbage-collector-controller',
    component: 'pod-garbage-collector',
    make: (deps, { flags }) =>
      podGcController(deps, {
        terminatedThreshold: flags['terminated-pod-gc-threshold'],
        quarantineMs: flags['orphaned-pod-quarantine'],
      }),
  },
];

/** The controller with this name, or with another spelling of it. */
export function controllerNamed(name: string): Registration | undefined {
  return controllers.find((each) => controllerKey(each.name) === controllerKey(name));
}

/** The controllers that `--controllers` selects, the names in it that are unknown, and those of upstream's that kubelab leaves out. */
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
