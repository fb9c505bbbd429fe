import { CustomResourceDefinition, getCondition, type KubeObject } from '@kubelab/api';
import type { OpenLab } from '@kubelab/lab';
import { adminClient } from '../cluster/clients.ts';
import { FailingMembers } from '../cluster/failing.ts';
import { until } from '../cluster/wait-ready.ts';
import { readManifests } from '../crashtest/manifests/read.ts';

const ESTABLISHED_MS = 30_000;

/**
 * Installs the CRDs from these paths and objects, and waits until they are served. Other objects are ignored.
 */
export async function installCrds(lab: OpenLab, sources: readonly (string | object)[]): Promise<void> {
  const definitions: KubeObject[] = [];
  for (const source of sources) {
    const isPath = typeof source === 'string';
    const objects = isPath ? await readManifests([source], '', 'the CRDs in') : [source as KubeObject];
    const found = objects.filter(({ kind }) => kind === CustomResourceDefinition.kind);
    if (found.length === 0)
      throw new Error(`${isPath ? source : 'an object in "crds"'} has no CustomResourceDefinition`);
    definitions.push(...found);
  }

  using client = await adminClient(lab);
  for (const each of definitions)
    await client.patch(CustomResourceDefinition, each.metadata, each, {
      type: 'apply',
      fieldManager: 'kubelab',
    });

  const failing = new FailingMembers(lab, await lab.driver.status(lab));
  for (const { metadata } of definitions)
    await until(metadata.name, { lab, failing, waitMs: ESTABLISHED_MS, tell: () => undefined }, async () => {
      const { status } = await client.get(CustomResourceDefinition, metadata);
      if (getCondition(status?.conditions, 'Established')?.status === 'True') return undefined;
      return getCondition(status?.conditions, 'NamesAccepted')?.message ?? 'it is not established';
    });
}
