/** Generates the files of a member that runs as a static pod. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { componentOf, memberImage, memberManifest } from '../core/control-plane-pods.ts';
import {
  type KubeadmCommand,
  kubeadmCommand,
  kubeadmFiles,
  kubeadmProbes,
  kubeadmServer,
  kubeadmVolumes,
} from '../core/kubeadm-layout.ts';
import type { MemberPaths } from '../core/member-command.ts';
import type { MemberPlan } from '../core/plan.ts';
import { writeEmptyImage } from '../images/empty-image.ts';
import type { DriverLab } from './driver.ts';
import type { PodFiles } from './static-pods.ts';

/** Describes how to run kubelab inside a driver's static pods. All paths are paths on the node. */
export interface PodProgram {
  readonly paths: MemberPaths;
  /** The read-only folders with Node.js, kubelab and their libraries. */
  readonly folders: readonly string[];
  readonly node: string;
  readonly variables?: Readonly<Record<string, string>>;
  /**
   * Returns the command that runs `kubelab <words>` with the Node.js executable at the path `node`. That path
   * is also available in the `KUBELAB_NODE` environment variable.
   */
  command(words: readonly string[], node: string): string[];
}

const PATH = '/usr/local/bin:/usr/bin:/bin';
const HOST_IP = { name: 'HOST_IP', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } };

export async function podFiles(lab: DriverLab, member: MemberPlan, program: PodProgram): Promise<PodFiles> {
  const { plan, folder } = lab;
  const { paths, folders } = program;
  const started = kubeadmCommand(plan, member, paths);
  await writeLauncher(lab, member, program, started);
  await writeEmptyImage(folder.images, memberImage(member.kind));
  const own = [...new Set([...folders, paths.config])].map((path, i) => ({ name: `kubelab-${i}`, path }));
  const needsAddress = started.command.some((word) => word.includes('$(HOST_IP)'));
  const manifest = memberManifest(plan, member, {
    command: started.command,
    probes: kubeadmProbes(plan, member),
    env: [...(needsAddress ? [HOST_IP] : []), { name: 'PATH', value: `${paths.config}/bin:${PATH}` }],
    volumes: [...kubeadmVolumes(member, paths.data), ...own],
  });
  const credentials: Record<string, string> = {};
  for (const [file, source] of Object.entries(kubeadmFiles(plan, member))) {
    const text = await readFile(join(folder.path, source), 'utf8');
    credentials[file] = file.endsWith('.conf')
      ? await kubeadmKubeconfig(text, { server: kubeadmServer(plan) })
      : text;
  }
  return { manifest: await yamlText(manifest), credentials };
}

/**
 * Writes a launcher script that is named after the upstream program, such as `kube-apiserver`, but starts
 * kubelab's component. The script runs Node.js through a symlink of the same name, so that `ps` shows that
 * name to administrators and to lab drivers. The link is created in the pod, because a virtual machine may
 * reject absolute links in a folder that it shares with the host.
 */
async function writeLauncher(
  { folder }: DriverLab,
  member: MemberPlan,
  program: PodProgram,
  { component, variables }: KubeadmCommand,
): Promise<void> {
  const [config, name] = [folder.config(member.name), componentOf(member.kind)];
  const node = `${program.paths.config}/${name}`;
  const words = program
    .command([component], node)
    .map((word) => (word === node ? '"$KUBELAB_NODE"' : shellQuote(word)));
  const lines = [
    '#!/bin/sh',
    ...Object.entries({ ...program.variables, ...variables, KUBELAB_PROCESS_NAME: name }).map(
      ([variable, value]) => `export ${variable}=${shellQuote(value)}`,
    ),
    `export KUBELAB_NODE="\${TMPDIR:-/dev/shm}"${shellQuote(node)}`,
    `mkdir -p "\${KUBELAB_NODE%/*}" && ln -sf ${shellQuote(program.node)} "$KUBELAB_NODE"`,
    `exec ${words.join(' ')} "$@"`,
  ];
  await mkdir(join(config, 'bin'), { recursive: true });
  await writeFile(join(config, 'bin', name), `${lines.join('\n')}\n`, { mode: 0o755 });
}

/**
 * Rewrites one of the lab's kubeconfigs with kubeadm's names, and optionally with another server URL or other
 * credentials.
 */
export function kubeadmKubeconfig(text: string, other: { server?: string; user?: object }): Promise<string> {
  const { clusters, users } = JSON.parse(text) as {
    clusters: [{ cluster: { server: string } }];
    users: [{ name: string; user: object }];
  };
  const [cluster, user] = ['kubernetes', users[0].name];
  const { server = clusters[0].cluster.server } = other;
  return yamlText({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: cluster, cluster: { ...clusters[0].cluster, server } }],
    contexts: [{ name: `${user}@${cluster}`, context: { cluster, user } }],
    'current-context': `${user}@${cluster}`,
    users: [{ name: user, user: other.user ?? users[0].user }],
  });
}

/**
 * Formats an object as YAML in kubeadm's style. The YAML library is imported lazily, because most labs have
 * no static pods.
 */
async function yamlText(value: object): Promise<string> {
  const { yaml } = await import('@kubelab/api/yaml');
  const style = { indentSeq: false, lineWidth: 0, sortMapEntries: true, aliasDuplicateObjects: false };
  return yaml().stringify(value, { ...style, version: '1.1' });
}
