import type { OpenLab } from '@kubelab/lab';
import { describeLab, findMember } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { explainUnits, type UnitProblem, UNITS_SCRIPT } from '../core/node-units.ts';

/**
 * Queries a node's systemd for problems with its kubelet and container runtime. Returns undefined if the node
 * has no systemd, is not running, or is still booting.
 */
export async function examineUnits(lab: OpenLab, name: string): Promise<UnitProblem | undefined> {
  const node = findMember(lab.plan, name);
  if (!describeLab(lab.plan).hasSystemd || node?.kind !== 'node') return undefined;
  // This only adds a cause to the diagnosis of a broken node, which an error here would hide.
  const text = await tryRun(await lab.driver.shellCommand(lab, node, ['sh', '-c', UNITS_SCRIPT]));
  return text === undefined ? undefined : explainUnits(name, text);
}
