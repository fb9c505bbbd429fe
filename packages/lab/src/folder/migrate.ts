import { requestOf } from '../core/planning.ts';
import { MIGRATIONS } from '../migrations/index.ts';
import type { ClaimPorts } from '../migrations/migration.ts';
import { claimPlan } from './allocate.ts';
import type { LabFolder, LabState } from './folder.ts';
import { takeBriefLock } from './locks.ts';

/**
 * Reads the lab's state, after applying and storing the changes of the plan that it has not had. Returns
 * undefined if the folder has no state, as with Compose. The steps count as done only after `migrateFiles`.
 */
export async function readMigrated(folder: LabFolder): Promise<LabState | undefined> {
  const found = await folder.read();
  if (found === undefined || found.migrations === MIGRATIONS.length) return found;

  await using _lock = await takeBriefLock(folder.path, 'migrating');
  const state = (await folder.read()) ?? found;
  let { plan } = state;
  const claim: ClaimPorts = (change) => claimPlan(folder, plan, requestOf(plan, plan.name), change);
  for (const { onStart } of MIGRATIONS.slice(state.migrations)) plan = (await onStart?.(plan, claim)) ?? plan;

  // Another command may have changed the plan in the meantime.
  return plan === state.plan ? state : await folder.update((latest) => ({ ...latest, plan }));
}
