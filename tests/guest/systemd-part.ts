import assert from 'node:assert/strict';
import { soon } from './cluster.ts';
import { labOf } from './driver-part.ts';
import type { Guest } from './guest.ts';
import { SYSTEMD_ARCHIVE } from './home-disk.ts';
import { checkDown, checkPods, onlyPod, webAnswers } from './lab-checks.ts';
import { step } from './steps.ts';
import { USER } from './system-disk.ts';

/**
 * A command that prints some of the guest's system settings and its failed units. The systemd in a node
 * container would change these if it treated the guest as its own machine.
 */
const HOST_STATE =
  'sysctl fs.file-max fs.nr_open kernel.pid_max kernel.core_pattern; systemctl --failed --plain --no-legend';

/** Tests nodes that run systemd on cgroup v2, as a non-root user. */
export function systemdPart(guest: Guest): void {
  const usual = labOf(guest, 'docker', USER.name);
  const lab = { ...usual, up: `${usual.up} --init systemd` };
  const kubelab = (words: string) => guest.ok(USER.name, `./kubelab ${words}`);
  let hostBefore = '';

  step('the node image is loaded from the host', async () => {
    await guest.ok(USER.name, `docker load --quiet --input ${SYSTEMD_ARCHIVE}`);
    await guest.ok('root', 'sysctl -w fs.file-max=5000000 fs.nr_open=2000000');
    hostBefore = await guest.ok('root', HOST_STATE);
  });
  checkPods(lab);

  step('systemd runs the nodes and leaves the host alone', async () => {
    assert.equal(await kubelab('ssh node-1 -- ssh node-2 systemctl is-system-running'), 'running\n');
    assert.equal(await guest.ok('root', HOST_STATE), hostBefore);
  });

  step('a pod keeps running with its limits while the units are stopped and reloaded', async () => {
    const before = await onlyPod(lab, 'web');
    await kubelab("ssh node-2 -- 'systemctl disable --now kubelet containerd && systemctl daemon-reexec'");
    assert.match(await kubelab('why node/node-2'), /containerd on node node-2 is stopped and disabled/);
    await kubelab("ssh node-2 -- 'systemctl enable --now containerd kubelet'");
    const limit = await soon('exec works', () => lab.cluster.exec(before, 'cat /sys/fs/cgroup/memory.max'));
    assert.equal(limit, `${64 * 2 ** 20}\n`);
    await webAnswers(lab);
  });

  step('a reset repairs a node that was misconfigured and killed', async () => {
    await kubelab('ssh node-2 -- rm /var/lib/kubelet/config.yaml');
    await kubelab('kill node-2');
    await kubelab('reset --no-undo --wait 15m');
    await lab.cluster.readyNodes(2);
    await kubelab('ssh node-2 -- systemctl is-active kubelet');
  });
  checkDown(lab);
}
