/** Lists what is left of a lab on this machine. */
import { existsSync, globSync, readdirSync } from 'node:fs';
import { otherClaims } from '@kubelab/lab/folder';
import Docker from 'dockerode';
import { execute } from '../support/lab.ts';
import type { Problem } from './checks.ts';
import { readIfPresent } from './members.ts';
import type { Driver } from './sequence.ts';
import { readKubeconfig, type Session } from './session.ts';

export async function leftoversOf({ lab, userKubeconfig }: Session, driver: Driver): Promise<Problem[]> {
  const isOwn = (text: string) => new RegExp(`${lab.name.replaceAll('-', '[-_]')}(?![a-z0-9])`).test(text);

  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const processes = pids.filter((pid) => readIfPresent(`/proc/${pid}/environ`)?.includes(`=${lab.home}\0`));
  const { clusters, contexts, users } = readKubeconfig(userKubeconfig);
  const entries = [clusters, contexts, users ?? []].flat().filter(({ name }) => name !== 'work');

  const left = [
    ...readdirSync(lab.home)
      .filter(isOwn)
      .map((name) => `the folder ${name}`),
    ...processes.map((pid) => `the process ${readIfPresent(`/proc/${pid}/cmdline`)?.replaceAll('\0', ' ')}`),
    ...entries.map(({ name }) => `${name} in the user's kubeconfig`),
    ...(await otherClaims(''))
      .filter(({ folder }) => folder === lab.folder)
      .map(() => 'the claim of its ports'),
    ...(driver === 'hollow' ? [] : (await kernelObjects()).filter(isOwn)),
    ...(driver === 'docker' ? (await engineObjects()).filter(isOwn) : []),
  ];
  return left.map((detail) => ({ check: 'leftovers', detail, mayHeal: detail.startsWith('the process') }));
}

async function kernelObjects(): Promise<string[]> {
  return [
    ...(existsSync('/run/netns') ? readdirSync('/run/netns') : []).map(
      (name) => `the network namespace ${name}`,
    ),
    ...globSync(['/sys/fs/cgroup/kubelab-*', '/sys/fs/cgroup/*/kubelab-*']),
    ...(readIfPresent('/proc/self/mounts') ?? '').split('\n'),
    ...(await execute('nft', ['list', 'ruleset'])).stdout.split('\n'),
    ...(await execute('ip', ['-oneline', 'link'])).stdout.split('\n'),
  ];
}

async function engineObjects(): Promise<string[]> {
  const docker = new Docker();
  const describe = (kind: string, name: unknown, labels?: Record<string, string>) =>
    `the ${kind} ${String(name)} of ${labels?.['kubelab.lab']}`;
  return [
    ...(await docker.listContainers({ all: true })).map((each) =>
      describe('container', each.Names, each.Labels),
    ),
    ...(await docker.listVolumes()).Volumes.map((each) => describe('volume', each.Name, each.Labels)),
    ...(await docker.listNetworks()).map((each) => describe('network', each.Name, each.Labels)),
  ];
}
