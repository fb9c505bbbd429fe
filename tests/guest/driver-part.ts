import { Cluster } from './cluster.ts';
import type { Guest, Login } from './guest.ts';
import {
  checkDown,
  checkExpansion,
  checkFirewallAndPlug,
  checkKill,
  checkPods,
  type GuestLab,
} from './lab-checks.ts';
import { step } from './steps.ts';

/**
 * The smallest lab in which a pod can move to another node. It uses upstream's longer timeouts, which even a
 * slow emulated machine can meet.
 */
const SIZE = '--nodes 2 --node-memory 2Gi --etcd 1 --apiservers 1 --timings kubernetes --wait 15m';

/** Returns a `GuestLab` for a lab that is created with `kubelab up`. */
export function labOf(guest: Guest, driver: 'netns' | 'docker', login: Login): GuestLab {
  return {
    guest,
    cluster: new Cluster(guest),
    login,
    nodes: 2,
    nodeMemoryMi: 2048,
    up: `./kubelab up --driver ${driver} ${SIZE}`,
    printKubeconfig: 'cat ~/.kubelab/lab/kubeconfig',
    start: './kubelab start',
    down: './kubelab down',
  };
}

export function driverPart(guest: Guest, driver: 'netns' | 'docker', login: Login): void {
  const lab = labOf(guest, driver, login);
  if (driver === 'docker') step('the node image is loaded from the host', () => guest.loadImage());
  checkPods(lab);
  checkExpansion(lab);
  checkFirewallAndPlug(lab);
  checkKill(lab);
  checkDown(lab);
}
