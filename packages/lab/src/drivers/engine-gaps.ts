/**
 * Finds the kernel features that nodes of the `docker` driver would lack. Docker probes the cgroup controllers itself and reports the
 * result.
 */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { BRIDGE_GAP, controllerGap, type Gap } from '../core/gaps.ts';
import type { Engine, Obstacle } from './docker/core/engine.ts';

export function engineGaps(engine: Engine): Gap[] {
  if (engine.state !== 'running') return [];
  return [
    // podman's Docker API does not report the controllers reliably.
    ...(engine.info.CpuCfsQuota === false && engine.isPodman !== true ? [controllerGap('cpu')] : []),
    ...(engine.info.MemoryLimit === false && engine.isPodman !== true ? [controllerGap('memory')] : []),
    ...(engine.isHere && !existsSync('/proc/sys/net/bridge/bridge-nf-call-iptables') ? [BRIDGE_GAP] : []),
  ];
}

/**
 * Detects an engine that runs in a threaded cgroup. Such an engine can only start containers without resource settings, but nodes and pods
 * need them.
 */
export async function threadedObstacle(engine: Engine): Promise<Obstacle | undefined> {
  if (engine.state !== 'running' || !engine.isHere || engine.info.CgroupVersion !== '2') return undefined;
  // The host's real root cgroup has no `cgroup.type` file, so treat a missing file as `domain`.
  const type = (await readFile('/sys/fs/cgroup/cgroup.type', 'utf8').catch(() => 'domain')).trim();
  if (type === 'domain') return undefined;
  return {
    why: `Docker cannot run nodes, because the cgroup at /sys/fs/cgroup has the type "${type}"`,
    mend: 'run kubelab as root',
  };
}
