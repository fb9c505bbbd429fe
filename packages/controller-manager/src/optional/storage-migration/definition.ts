/**
 * Reports a migration of custom resources in their CustomResourceDefinition, and afterwards removes the old
 * versions from its `status.storedVersions`. Only then does the API server allow removing them from the spec.
 * Invariants
 *   SVM-2  `storedVersions` only shrinks after a migration that succeeded while the definition was unchanged
 */
import { CustomResourceDefinition, getCondition, type GroupResource, setCondition } from '@kubelab/api';
import type { ControllerDeps } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import { ifThere, patchSeen } from '../../shared/writes.ts';

const MIGRATING = 'StorageMigrating';

/** Records the generation of the definition for which the migration runs. */
export async function startMigrating(
  deps: ControllerDeps,
  resource: GroupResource,
  migration: string,
): Promise<void> {
  const definition = await definitionOf(deps, resource);
  if (definition === undefined) return;

  const message = `Migration ${migration} is running`;
  await report(deps, definition, { status: 'True', reason: 'MigrationRunning', message });
}

export async function stopMigrating(
  deps: ControllerDeps,
  resource: GroupResource,
  hasSucceeded: boolean,
): Promise<void> {
  const definition = await definitionOf(deps, resource);
  const migrating = getCondition(definition?.status?.conditions, MIGRATING);
  if (definition === undefined || migrating?.status !== 'True') return;

  if (!hasSucceeded) {
    const message = 'The migration has failed';
    return await report(deps, definition, { status: 'False', reason: 'MigrationFailed', message });
  }

  // SVM-2: if the storage version changed in between, some objects may have been written in the previous one.
  const isUnchanged = migrating.observedGeneration === definition.metadata.generation;
  const message = isUnchanged
    ? 'The migration has succeeded and the stored versions have been updated'
    : 'The migration has succeeded but the stored versions have not been updated due to a generation mismatch';
  const storedVersions = definition.spec.versions.filter(({ storage }) => storage).map(({ name }) => name);
  const condition = { status: 'False', reason: 'MigrationSucceeded', message };
  await report(deps, definition, condition, isUnchanged ? { storedVersions } : {});
}

async function definitionOf(
  { client }: ControllerDeps,
  { group, resource }: GroupResource,
): Promise<CustomResourceDefinition | undefined> {
  // The group of a custom resource always contains a dot.
  if (!group.includes('.')) return undefined;
  return await ifThere(() => client.get(CustomResourceDefinition, { name: `${resource}.${group}` }));
}

async function report(
  { client, clock }: ControllerDeps,
  definition: CustomResourceDefinition,
  condition: { readonly status: string; readonly reason: string; readonly message: string },
  more: { readonly storedVersions?: string[] } = {},
): Promise<void> {
  const migrating = { type: MIGRATING, ...condition, observedGeneration: definition.metadata.generation };
  const conditions = setCondition(definition.status?.conditions, migrating, rfc3339(clock.now()));
  await patchSeen(client, CustomResourceDefinition, definition, { status: { conditions, ...more } });
}
