/**
 * Finds the kernel features that would be missing on nodes of the `docker` driver. For cgroup controllers, it
 * relies on what Docker reports.
 */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { ifMissing } from '@kubelab/component-base/errors';
import { BRIDGE_GAP, controllerGap, type Gap } from '../core/gaps.ts';
import type { Engine, Obstacle } from './docker/core/engine.ts';

export function engineGaps(engine: Engine): Gap[] {
  if (engine.state !== 'running') return [];
  return [
    // Skip these checks for podman, because its Docker API does not reliably report which cgroup controllers
    // are available.
    ...(engine.info.CpuCfsQuota === false && engine.isPodman !== true ? [controllerGap('cpu')] : []),
    ...(engine.info.MemoryLimit === false && engine.isPodman !== true ? [controllerGap('memory')] : []),
    ...(engine.isHere && !existsSync('/proc/sys/net/bridge/bridge-nf-call-iptables') ? [BRIDGE_GAP] : []),
  ];
}

/**
 * Detects a container engine that runs in a threaded cgroup. Such an engine cannot start containers with
 * resource settings, which nodes and pods require.
 */
export async function threadedObstacle(engine: Engine): Promise<Obstacle | undefined> {
  if (engine.state !== 'running' || !engine.isHere || engine.info.CgroupVersion !== '2') return undefined;
  // The host's real root cgroup has no `cgroup.type` file, so treat a missing file as `domain`.
  const type = ((await readFile('/sys/fs/cgroup/cgroup.type', 'utf8').catch(ifMissing)) ?? 'domain').trim();
  if (type === 'domain') return undefined;
  return {
    why: `Docker cannot run nodes, because the cgroup at /sys/fs/cgroup has the type "${type}"`,
    mend: 'run kubelab as root',
  };
}
