/**
 * Server-side tables with the columns that kubectl prints, with one printer for each kind (upstream's `pkg/printers/internalversion`).
 * Invariants
 *   TAB-1  a row has as many cells as the table has columns
 */
import { assert } from '@kubelab/component-base';
import { type NamedResource, qualifiedResource } from '../errors.ts';
import type { WithRules } from '../kind-rules.ts';
import { mutatingPolicyPrinter } from '../kinds/admissionregistration/mutating-admission-policy.ts';
import { admissionPolicyBindingPrinter } from '../kinds/admissionregistration/policies.ts';
import { admissionPolicyPrinter } from '../kinds/admissionregistration/validating-admission-policy.ts';
import { webhooksPrinter } from '../kinds/admissionregistration/webhooks.ts';
import { controllerRevisionPrinter } from '../kinds/apps/controller-revision.ts';
import { daemonSetPrinter } from '../kinds/apps/daemon-set.ts';
import { deploymentPrinter } from '../kinds/apps/deployment.ts';
import { replicaSetPrinter } from '../kinds/apps/replica-set/index.ts';
import { statefulSetPrinter } from '../kinds/apps/stateful-set.ts';
import { hpaPrinter } from '../kinds/autoscaling/horizontal-pod-autoscaler/table.ts';
import { cronJobPrinter } from '../kinds/batch/cron-job.ts';
import { jobPrinter } from '../kinds/batch/job/index.ts';
import { csrPrinter } from '../kinds/certificates/certificate-signing-request/index.ts';
import { clusterTrustBundlePrinter } from '../kinds/certificates/cluster-trust-bundle/index.ts';
import { podCertificateRequestPrinter } from '../kinds/certificates/pod-certificate-request/index.ts';
import { leaseCandidatePrinter } from '../kinds/coordination/lease-candidate.ts';
import { leasePrinter } from '../kinds/coordination/lease.ts';
import { componentStatusPrinter } from '../kinds/core/component-status.ts';
import { configMapPrinter } from '../kinds/core/config-map.ts';
import { endpointsPrinter } from '../kinds/core/endpoints.ts';
import { eventPrinter } from '../kinds/core/event/index.ts';
import { namespacePrinter } from '../kinds/core/namespace/index.ts';
import { nodePrinter } from '../kinds/core/node/table.ts';
import { persistentVolumeClaimPrinter } from '../kinds/core/persistent-volume-claim/index.ts';
import { persistentVolumePrinter } from '../kinds/core/persistent-volume/index.ts';
import { podTemplatePrinter } from '../kinds/core/pod-template.ts';
import { podPrinter } from '../kinds/core/pod/table.ts';
import { replicationControllerPrinter } from '../kinds/core/replication-controller/index.ts';
import { resourceQuotaPrinter } from '../kinds/core/resource-quota.ts';
import { secretPrinter } from '../kinds/core/secret/index.ts';
import { servicePrinter } from '../kinds/core/service/table.ts';
import { endpointSlicePrinter } from '../kinds/discovery/endpoint-slice.ts';
import { flowSchemaPrinter } from '../kinds/flowcontrol/flow-schema.ts';
import { priorityLevelPrinter } from '../kinds/flowcontrol/priority-level-configuration.ts';
import { storageVersionPrinter } from '../kinds/internal/storage-version.ts';
import { ingressClassPrinter } from '../kinds/networking/ingress-class.ts';
import { ingressPrinter } from '../kinds/networking/ingress.ts';
import { ipAddressPrinter } from '../kinds/networking/ip-address.ts';
import { networkPolicyPrinter } from '../kinds/networking/network-policy.ts';
import { serviceCidrPrinter } from '../kinds/networking/service-cidr.ts';
import { runtimeClassPrinter } from '../kinds/node/runtime-class.ts';
import { podDisruptionBudgetPrinter } from '../kinds/policy/pod-disruption-budget.ts';
import { roleBindingPrinter } from '../kinds/rbac/role-binding.ts';
import { deviceTaintRulePrinter } from '../kinds/resource/device-taint-rule.ts';
import { resourceClaimPrinter } from '../kinds/resource/resource-claim/index.ts';
import { poolStatusRequestPrinter } from '../kinds/resource/resource-pool-status-request.ts';
import { resourceSlicePrinter } from '../kinds/resource/resource-slice/index.ts';
import { podGroupPrinter } from '../kinds/scheduling/pod-group.ts';
import { priorityClassPrinter } from '../kinds/scheduling/priority-class.ts';
import {
  agePrinter,
  type AnyPrinter,
  columns,
  partialMetadata,
  type Table,
  type TableMeta,
  type TablePrinter,
  type TableRow,
} from '../kinds/shared/table.ts';
import { csiDriverPrinter } from '../kinds/storage/csi-driver.ts';
import { csiNodePrinter } from '../kinds/storage/csi-node.ts';
import { csiStorageCapacityPrinter } from '../kinds/storage/csi-storage-capacity.ts';
import { storageClassPrinter } from '../kinds/storage/storage-class.ts';
import { volumeAttachmentPrinter } from '../kinds/storage/volume-attachment.ts';
import { volumeAttributesClassPrinter } from '../kinds/storage/volume-attributes-class.ts';
import { storageVersionMigrationPrinter } from '../kinds/storagemigration/storage-version-migration.ts';
import type { KubeObject } from '../meta.ts';

export { ageOf, humanDuration } from '../kinds/shared/age.ts';
export type { ColumnDefinition, Table, TableMeta, TablePrinter, TableRow } from '../kinds/shared/table.ts';
export { columns as tableColumns } from '../kinds/shared/table.ts';
export { scalePrinter } from '../kinds/shared/workloads.ts';

const PRINTERS: Readonly<Record<string, AnyPrinter>> = {
  componentstatuses: componentStatusPrinter,
  configmaps: configMapPrinter,
  endpoints: endpointsPrinter,
  events: eventPrinter,
  namespaces: namespacePrinter,
  nodes: nodePrinter,
  persistentvolumeclaims: persistentVolumeClaimPrinter,
  persistentvolumes: persistentVolumePrinter,
  pods: podPrinter,
  podtemplates: podTemplatePrinter,
  replicationcontrollers: replicationControllerPrinter,
  resourcequotas: resourceQuotaPrinter,
  secrets: secretPrinter,
  serviceaccounts: agePrinter,
  services: servicePrinter,
  'mutatingadmissionpolicies.admissionregistration.k8s.io': mutatingPolicyPrinter,
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io': admissionPolicyBindingPrinter,
  'mutatingwebhookconfigurations.admissionregistration.k8s.io': webhooksPrinter,
  'validatingadmissionpolicies.admissionregistration.k8s.io': admissionPolicyPrinter,
  'validatingadmissionpolicybindings.admissionregistration.k8s.io': admissionPolicyBindingPrinter,
  'validatingwebhookconfigurations.admissionregistration.k8s.io': webhooksPrinter,
  'controllerrevisions.apps': controllerRevisionPrinter,
  'daemonsets.apps': daemonSetPrinter,
  'deployments.apps': deploymentPrinter,
  'replicasets.apps': replicaSetPrinter,
  'statefulsets.apps': statefulSetPrinter,
  'horizontalpodautoscalers.autoscaling': hpaPrinter,
  'cronjobs.batch': cronJobPrinter,
  'jobs.batch': jobPrinter,
  'certificatesigningrequests.certificates.k8s.io': csrPrinter,
  'clustertrustbundles.certificates.k8s.io': clusterTrustBundlePrinter,
  'podcertificaterequests.certificates.k8s.io': podCertificateRequestPrinter,
  'leasecandidates.coordination.k8s.io': leaseCandidatePrinter,
  'leases.coordination.k8s.io': leasePrinter,
  'endpointslices.discovery.k8s.io': endpointSlicePrinter,
  'flowschemas.flowcontrol.apiserver.k8s.io': flowSchemaPrinter,
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': priorityLevelPrinter,
  'ingresses.networking.k8s.io': ingressPrinter,
  'ingressclasses.networking.k8s.io': ingressClassPrinter,
  'ipaddresses.networking.k8s.io': ipAddressPrinter,
  'networkpolicies.networking.k8s.io': networkPolicyPrinter,
  'servicecidrs.networking.k8s.io': serviceCidrPrinter,
  'runtimeclasses.node.k8s.io': runtimeClassPrinter,
  'poddisruptionbudgets.policy': podDisruptionBudgetPrinter,
  'storageversions.internal.apiserver.k8s.io': storageVersionPrinter,
  'storageversionmigrations.storagemigration.k8s.io': storageVersionMigrationPrinter,
  'clusterrolebindings.rbac.authorization.k8s.io': roleBindingPrinter,
  'rolebindings.rbac.authorization.k8s.io': roleBindingPrinter,
  'deviceclasses.resource.k8s.io': agePrinter,
  'devicetaintrules.resource.k8s.io': deviceTaintRulePrinter,
  'resourceclaims.resource.k8s.io': resourceClaimPrinter,
  'resourceclaimtemplates.resource.k8s.io': agePrinter,
  'resourcepoolstatusrequests.resource.k8s.io': poolStatusRequestPrinter,
  'resourceslices.resource.k8s.io': resourceSlicePrinter,
  'podgroups.scheduling.k8s.io': podGroupPrinter,
  'workloads.scheduling.k8s.io': agePrinter,
  'priorityclasses.scheduling.k8s.io': priorityClassPrinter,
  'csidrivers.storage.k8s.io': csiDriverPrinter,
  'csinodes.storage.k8s.io': csiNodePrinter,
  'csistoragecapacities.storage.k8s.io': csiStorageCapacityPrinter,
  'storageclasses.storage.k8s.io': storageClassPrinter,
  'volumeattachments.storage.k8s.io': volumeAttachmentPrinter,
  'volumeattributesclasses.storage.k8s.io': volumeAttributesClassPrinter,
};

/** Used for roles, limit ranges and all other kinds without columns of their own. */
const fallback: TablePrinter<KubeObject> = {
  columns: columns('Name', 'Created At:date'),
  cells: ({ metadata }) => [metadata.name, metadata.creationTimestamp],
};

export interface TableOptions {
  readonly listMeta?: TableMeta | undefined;
  /** The additional content of each row. */
  readonly includeObject?: 'Metadata' | 'Object' | 'None' | undefined;
  readonly nowMs: number;
}

export function tableOf(
  rt: NamedResource & WithRules,
  objects: readonly KubeObject[],
  options: TableOptions,
): Table {
  const printer = rt.rules?.printer ?? printerOf(rt);
  return {
    kind: 'Table',
    apiVersion: 'meta.k8s.io/v1',
    metadata: options.listMeta ?? {},
    columnDefinitions: printer.columns,
    rows: sorted(printer, objects).map((object) => rowOf(printer, object, options)),
  };
}

function sorted(printer: TablePrinter<KubeObject>, objects: readonly KubeObject[]): readonly KubeObject[] {
  if (printer.order === undefined) return objects;
  return objects.toSorted((a, b) => printer.order?.(a, b) ?? 0);
}

function printerOf(rt: NamedResource): TablePrinter<KubeObject> {
  const printer = PRINTERS[qualifiedResource(rt)];
  // The key has selected the printer for exactly this kind.
  return printer === undefined ? fallback : printer;
}

function rowOf(printer: TablePrinter<KubeObject>, object: KubeObject, options: TableOptions): TableRow {
  const cells = printer.cells(object, options.nowMs);
  assert(cells.length === printer.columns.length, 'TAB-1', object.metadata.name);
  const row: TableRow = { cells, object: rowObject(object, options) };
  const conditions = printer.conditions?.(object) ?? [];
  if (conditions.length > 0) row.conditions = conditions;
  return row;
}

function rowObject(object: KubeObject, options: TableOptions): unknown {
  switch (options.includeObject ?? 'Metadata') {
    case 'None':
      return null;
    case 'Object':
      return object;
    case 'Metadata':
      return partialMetadata(object.metadata);
  }
}
