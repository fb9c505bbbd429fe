/** The manifests of members that run as static pods. They are stored in a folder that the node mounts as `/etc/kubernetes`. */
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { controlPlaneNodes, manifestName, MEMBER_IMAGE } from '../core/control-plane-pods.ts';
import type { LabPlan, MemberPlan } from '../core/plan.ts';
import { writeEmptyImage } from '../images/empty-image.ts';
import type { DriverLab } from './driver.ts';

const MANIFESTS = 'manifests';
/** Folders that hold programs and their libraries, on any machine and in the members' image. */
export const SYSTEM_FOLDERS = ['/usr', '/lib', '/lib64', '/bin', '/etc/ssl'];

/** Control-plane nodes get the image of these pods from the lab's image server, as there may be no registry. */
export async function prepareHosts({ plan, folder }: DriverLab): Promise<void> {
  if (controlPlaneNodes(plan).size > 0) await writeEmptyImage(folder.images, MEMBER_IMAGE);
}

/** The folder on this machine that is `/etc/kubernetes` on the node. */
export function nodeConfigFolder(lab: DriverLab, node: string): string {
  return join(lab.folder.data(node), 'etc/kubernetes');
}

/**
 * Returns the manifest to start a member with: the generated one, unless the user has edited the one on the node. The last generated
 * manifest is kept to detect such edits.
 */
export async function manifestToPlace(lab: DriverLab, member: MemberPlan, manifest: object): Promise<string> {
  const read = (path: string) => readFile(path, 'utf8').catch(() => undefined);
  const folder = nodeConfigFolder(lab, member.host ?? '');
  const name = `${manifestName(lab.plan, member)}.json`;
  const record = join(lab.folder.config(member.name), 'manifest.json');
  const own = `${JSON.stringify(manifest, undefined, 2)}\n`;
  const [last, found = own] = [
    await read(record),
    (await read(join(folder, MANIFESTS, name))) ?? (await read(join(folder, name))),
  ];
  const isEdited = found !== own && found !== last;
  if (isEdited && own !== last)
    process.stderr.write(
      `${member.name} has a modified manifest, which was kept: delete /etc/kubernetes/${MANIFESTS}/${name} on ${member.host} ` +
        "and start it again to apply the lab's settings\n",
    );
  await mkdir(dirname(record), { recursive: true });
  await writeFile(record, own);
  return isEdited ? found : own;
}

/** Writes a member's manifest to the folder that its kubelet watches. */
export async function writeManifest(lab: DriverLab, member: MemberPlan, text: string): Promise<void> {
  const folder = nodeConfigFolder(lab, member.host ?? '');
  const name = `${manifestName(lab.plan, member)}.json`;
  await mkdir(join(folder, MANIFESTS), { recursive: true });
  await writeFile(join(folder, `.${name}`), text);
  await rename(join(folder, `.${name}`), join(folder, MANIFESTS, name));
  await rm(join(folder, name), { force: true });
}

/** Moves the manifest out of that folder, as an administrator would, so that the kubelet stops the pod. */
export async function moveManifestAway(lab: DriverLab, member: MemberPlan): Promise<void> {
  const folder = nodeConfigFolder(lab, member.host ?? '');
  const name = `${manifestName(lab.plan, member)}.json`;
  // The manifest may already have been moved.
  if (existsSync(join(folder, MANIFESTS, name)))
    await rename(join(folder, MANIFESTS, name), join(folder, name));
}

export function refuseToCutPod(member: string, node: string): never {
  throw new Error(`${member} is a pod on ${node}, so only the whole node can be cut off`);
}

/**
 * The command that prints the log of a member's newest container. It reads the files in `podLogs` if the node runs containerd, and
 * otherwise asks the node's engine with the command `docker`.
 */
export function staticPodLog(
  plan: LabPlan,
  member: MemberPlan,
  follow: boolean,
  node: { readonly podLogs: string; readonly docker: readonly string[] },
): string[] {
  const pod = `${manifestName(plan, member)}-${member.host}`;
  if (plan.runtime === 'containerd') {
    const file = `$(ls -t "$0"/kube-system_${pod}_*/*/*.log | head -n 1)`;
    // In the CRI log format, each line starts with a time, a stream and a tag.
    return [
      'sh',
      '-c',
      `tail -n ${follow ? '100 -F' : '+1'} ${file} | sed -u 's/^[^ ]* std[a-z]* [FP] //'`,
      node.podLogs,
    ];
  }
  // The pod's sandbox container only holds its namespaces and writes no log.
  const newest = `$("$@" ps --all --format '{{.Names}}' --filter name=_${pod}_kube-system_ | grep -v ^k8s_POD | head -n 1)`;
  return [
    'sh',
    '-c',
    `"$@" logs ${follow ? '--follow --tail 100 ' : ''}${newest} 2>&1`,
    'sh',
    ...node.docker,
  ];
}
