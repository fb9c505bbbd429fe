import type { OpenLab } from '../open.ts';
import { labPkiPlan } from './pki-plan.ts';

/** Creates missing certificates and kubeconfigs. The package is loaded here, because its import is slow. */
export async function ensurePki({ folder, plan }: OpenLab, membersNowMs = Date.now()): Promise<void> {
  // A node that joined gets its certificates from the cluster, and the Compose lab from its service `init`.
  if (plan.joined !== undefined || plan.compose !== undefined) return;
  const { ensureLabPki } = await import('@kubelab/pki');
  // Certificates have to be valid by both clocks.
  await ensureLabPki(folder.path, labPkiPlan(plan), Math.min(membersNowMs, Date.now()));
}
