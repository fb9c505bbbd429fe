/** Fills a lab of Kubernetes 1.36 with settings and objects that have been removed, and checks them today. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import type { TestLab } from '../support/lab.ts';

/** The last release with Kubernetes 1.36. */
export const WITH_1_36 = 'f24c7b40';

const VERSIONS = [
  'scheduling.k8s.io/v1alpha2',
  'resource.k8s.io/v1beta1',
  'resource.k8s.io/v1beta2',
  'storage.k8s.io/v1beta1',
  'storagemigration.k8s.io/v1beta1',
];

export const REMOVED_SETTINGS = [
  '--feature-gates=AllAlpha=true,GangScheduling=true,SidecarContainers=true,PodLevelResources=false',
  `--runtime-config=${VERSIONS.map((version) => `${version}=true`).join()}`,
  '--apiserver-arg=disable-admission-plugins=JobValidation',
  '--kubelet-arg=feature-gates=NodeSwap=true',
];

export async function createRemovedVersions(lab: TestLab): Promise<void> {
  const manifest = fileURLToPath(new URL('kubernetes-1.36.yaml', import.meta.url));
  await lab.kubectlOk(['apply', '--server-side', '-f', manifest]);
}

export async function assertConverted(lab: TestLab): Promise<void> {
  const kinds =
    'workloads,podgroups,deviceclasses,resourceclaims,resourceslices,devicetaintrules,vac,storageversionmigrations';
  const labeled = await lab.kubectlOk(['label', kinds, 'old', 'checked=yes', '--overwrite', '-o=name']);
  assert.equal(labeled.trim().split('\n').length, kinds.split(',').length);

  // The manager that applied the old version still owns the fields, so its new manifest causes no conflict.
  const spec = {
    workloadRef: { workloadName: 'old', templateName: 'workers' },
    schedulingPolicy: { gang: { minCount: 3 } },
    disruptionMode: { all: {} },
  };
  const group = {
    apiVersion: 'scheduling.k8s.io/v1beta1',
    kind: 'PodGroup',
    metadata: { name: 'old' },
    spec,
  };
  await lab.kubectlOk(['apply', '--server-side', '-f-'], { input: JSON.stringify(group) });

  await lab.kubectlOk(['wait', '--for=delete', 'apiservice/v1alpha2.scheduling.k8s.io', '--timeout=100s']);
}
