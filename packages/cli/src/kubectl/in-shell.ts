/**
 * Makes kubectl work in `kubelab shell`, where the server address in the lab's kubeconfig is not reachable.
 */
import { errorMessage } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { adminKubeconfig } from '@kubelab/lab/folder';
import { balancerOf, describeLab, inside, type MemberPlan } from '@kubelab/lab/plan';
import { run } from '@kubelab/lab/processes';
import { warn } from '../terminal.ts';

/** Writes stdin to a file that only its owner can read, and prints the file's path. */
const STORE = 'file=$(mktemp) && cat >"$file" && echo "$file"';
/** Runs a command with the kubeconfig `$0`, and deletes that file afterwards. */
const USE = `trap 'rm -f "$0"' EXIT; trap exit HUP TERM; trap : INT
command -v kubectl >/dev/null || echo 'kubectl is not installed here. Run "kubelab kubectl" on your machine instead.' >&2
KUBECONFIG=$0 "$@"`;

/**
 * Wraps a command so that it has the administrator's kubeconfig while it runs. Only shells and commands that
 * mention kubectl or Helm are wrapped, so that the key is not copied without need.
 */
export async function withKubeconfig(
  lab: OpenLab,
  member: MemberPlan,
  command: readonly string[],
): Promise<readonly string[]> {
  const { plan, driver } = lab;
  const isWanted = /^(\S*\/)?(ba)?sh( -[il]+)*$|\b(kubectl|helm)\b/.test(command.join(' '));
  // This node has kubeadm's kubeconfig, which exercises edit and repair.
  const hasOwn = describeLab(plan).hasSystemd && plan.members.some(({ host }) => host === member.name);
  if (!isWanted || hasOwn) return command;

  const store = await driver.shellCommand(lab, member, ['sh', '-c', STORE]);
  try {
    const server = `https://${inside(balancerOf(plan), 'rest')}`;
    const text = (await adminKubeconfig(lab)).replace(/https:\/\/[^\s"']+/, server);
    return ['sh', '-c', USE, (await run(store, text)).trim(), ...command];
  } catch (error) {
    warn(`Warning: kubectl has no kubeconfig in this shell: ${errorMessage(error)}`);
    warn('Hint: run kubectl on the machine that created the lab');
    return command;
  }
}
