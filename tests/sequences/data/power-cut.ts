/**
 * Cuts the power of a lab: its processes stop at once, and its disk keeps only what had reached the device.
 * The volumes of the `docker` driver are on the engine's disk, which loses nothing.
 */
import { globSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { attempt } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import Docker from 'dockerode';
import { execute } from '../../support/lab.ts';
import { readIfPresent } from '../members.ts';
import type { Session } from '../session.ts';
import { PATIENCE_MS } from '../user-actions.ts';
import { type Disk, run } from './disk.ts';
import type { DataSequence, PowerCut } from './sequence.ts';

export async function cutPower(
  session: Session,
  driver: DataSequence['driver'],
  disk: Disk,
  { hasCommitted }: PowerCut,
): Promise<void> {
  session.transcript.push(`# the power fails${hasCommitted ? ', after a commit of the journal' : ''}`);
  session.disconnect();
  const containers = driver === 'docker' ? await runningContainers(session) : [];

  // The copy comes before the kill, because the kernel syncs the disk when a node's overlay is unmounted.
  const roots = containers.map(({ State }) => State.Pid);
  const pids = stopProcesses(session, roots);
  try {
    if (hasCommitted) await disk.commit();
    await disk.copy();
  } finally {
    for (const pid of pids) thaw(pid);
    if (containers.length > 0) await execute('docker', ['kill', ...containers.map(({ Id }) => Id)]);
    for (const pid of pids) attempt(() => process.kill(pid, 'SIGKILL'));
    await eventually('the processes have exited', () => !pids.some(isAlive), PATIENCE_MS);
  }

  if (driver === 'netns') await removeKernelObjects(session.lab.name);
  await disk.switchToCopy();

  // An engine restarts these containers at boot. If one cannot start, `kubelab start` has to deal with it.
  const restarted = containers.filter(
    ({ HostConfig }) => HostConfig.RestartPolicy?.Name === 'unless-stopped',
  );
  if (restarted.length > 0) await execute('docker', ['start', ...restarted.map(({ Id }) => Id)]);
}

async function runningContainers({ lab }: Session): Promise<Docker.ContainerInspectInfo[]> {
  const docker = new Docker();
  const listed = await docker.listContainers({ filters: { label: [`kubelab.lab=${lab.name}`] } });
  // A helper container may have been removed since.
  const details = listed.map(({ Id }) => docker.getContainer(Id).inspect());
  return (await Promise.allSettled(details)).flatMap((each) =>
    each.status === 'fulfilled' && each.value.State.Pid > 0 ? each.value : [],
  );
}

/** Returns the state and the parent of a process. */
export function statusOf(pid: number): readonly string[] {
  return readIfPresent(`/proc/${pid}/stat`)?.replace(/.*\) /s, '').split(' ', 2) ?? [];
}

const isAlive = (pid: number) => (statusOf(pid)[0] ?? 'Z') !== 'Z';

/** Stops the processes that have the lab's home folder, these others, and all their descendants. */
function stopProcesses({ lab }: Session, others: readonly number[]): number[] {
  const stopped = new Set<number>();
  const isOwn = (pid: number) =>
    others.includes(pid) ||
    stopped.has(Number(statusOf(pid)[1])) ||
    readIfPresent(`/proc/${pid}/environ`)?.includes(`KUBELAB_HOME=${lab.home}\0`);

  for (let count = -1; count < stopped.size;) {
    count = stopped.size;
    for (const pid of readdirSync('/proc').map(Number).filter(Boolean)) {
      if (stopped.has(pid) || !isOwn(pid)) continue;
      attempt(() => process.kill(pid, 'SIGSTOP'));
      stopped.add(pid);
    }
  }
  return [...stopped];
}

/** With cgroup v1, a process that a save has frozen cannot be killed. */
function thaw(pid: number): void {
  let cgroup = /:freezer:(.*)/.exec(readIfPresent(`/proc/${pid}/cgroup`) ?? '')?.[1] ?? '/';
  for (; cgroup !== '/'; cgroup = dirname(cgroup)) {
    const prefix = `/sys/fs/cgroup/freezer${cgroup}/freezer`;
    if (readIfPresent(`${prefix}.self_freezing`)?.trim() === '1') writeFileSync(`${prefix}.state`, 'THAWED');
  }
}

async function removeKernelObjects(lab: string): Promise<void> {
  const prefix = `kubelab-${lab}`;
  // The kernel frees a namespace's interfaces in the background, so delete the one that leads to the host.
  await execute('ip', ['-n', prefix, 'link', 'delete', 'host']);
  for (const path of globSync([`/run/netns/${prefix}`, `/run/netns/${prefix}-*`]))
    await run('ip', 'netns', 'delete', path.replace(/.*\//, ''));

  // The table does not exist until the lab's network is ready.
  await execute('nft', ['delete', 'table', 'ip', prefix.replaceAll('-', '_')]);

  const cgroups = () => globSync([`/sys/fs/cgroup/${prefix}`, `/sys/fs/cgroup/*/${prefix}`]);
  const remove = async () => {
    for (const path of cgroups()) await execute('find', [path, '-depth', '-type', 'd', '-delete']);
    return cgroups().length === 0;
  };
  await eventually('the cgroups are removed', remove, PATIENCE_MS);
}
