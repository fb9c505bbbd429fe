/**
 * The files of members that run as static pods. They are stored in a folder that the node mounts as
 * `/etc/kubernetes`.
 */
import { createHash } from 'node:crypto';
import { appendFile, lstat, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { renameDurably } from '@kubelab/component-base/durable-files';
import { hasCode, ifMissing } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { ADDON_PROGRAMS, addonImage } from '../core/addon-pods.ts';
import { manifestFile, manifestName } from '../core/control-plane-pods.ts';
import { describeLab } from '../core/description.ts';
import type { LabPlan, MemberPlan } from '../core/plan.ts';
import { writeEmptyImage } from '../images/empty-image.ts';
import { run } from '../run.ts';
import { standardUmask } from '../umask.ts';
import type { DriverLab, StartOptions } from './driver.ts';

const MANIFESTS = 'manifests';
/** Folders that hold programs and their libraries, on any machine and in the members' image. */
export const SYSTEM_FOLDERS = ['/usr', '/lib', '/lib64', '/bin', '/etc/ssl'];

/**
 * Adds the images of the add-ons to the lab's image store. Nodes fetch them from the image server, because
 * there may be no registry.
 */
export async function prepareHosts({ plan, folder }: DriverLab): Promise<void> {
  for (const name of plan.addonPods ?? [])
    await writeEmptyImage(folder.images, addonImage(name), ADDON_PROGRAMS[name].path);
}

/** Returns the host folder that the node sees as `/etc/kubernetes`. */
export function nodeConfigFolder(lab: DriverLab, node: string): string {
  return join(lab.folder.data(node), 'etc/kubernetes');
}

/**
 * Wraps a command so that it runs inside a node. This is needed if a running node does not see file changes
 * made from the host.
 */
export type OnNode = (words: readonly string[]) => readonly string[];

/** The generated files of a static pod. */
export interface PodFiles {
  readonly manifest: string;
  /** Certificates and kubeconfigs, by their paths below `/etc/kubernetes`. */
  readonly credentials?: Readonly<Record<string, string>>;
}

/**
 * Starts a member by writing its static pod manifest to the folder that the kubelet watches. Writes missing
 * and outdated files, but keeps files that the user has edited. A file counts as edited if it matches no
 * version that kubelab has generated. The digests of all versions are recorded, because a reset may restore
 * an older one.
 */
export async function placePodFiles(
  lab: DriverLab,
  member: MemberPlan,
  { manifest, credentials = {} }: PodFiles,
  { onNode, keepsFilesMissing = false }: StartOptions & { readonly onNode?: OnNode | undefined } = {},
): Promise<void> {
  using _umask = standardUmask();
  const node = new NodeConfig(lab, member, onNode);
  const place = async (file: string, text: string, mode: number) => {
    const record = node.recordOf(file);
    const known = await generatedDigests(record);
    const found = await node.read(file);
    const isEdited = found !== undefined && found !== text && !known.includes(digestOf(found));
    if (!isEdited && found !== text) await node.write(file, text, mode);
    if (known.includes(digestOf(text))) return;
    if (isEdited)
      process.stderr.write(
        `${member.name} has a modified ${file.startsWith(MANIFESTS) ? 'manifest' : 'file'}, which was kept: delete ` +
          `/etc/kubernetes/${file} on ${member.host} and start it again to apply the lab's settings\n`,
      );
    await mkdir(dirname(record), { recursive: true });
    await appendFile(record, `${digestOf(text)}\n`);
  };
  for (const [file, text] of Object.entries(credentials))
    if (!keepsFilesMissing || !(await node.isRemoved(file)))
      await place(file, text, file.endsWith('.crt') ? 0o644 : 0o600);
  const name = manifestFile(lab.plan, member);
  if ((await node.read(`${MANIFESTS}/${name}`)) === undefined) await node.move(name, `${MANIFESTS}/${name}`);
  // Make the manifest world-readable, so that the host's user can still read it after root has edited it on
  // the node. Editors preserve the mode.
  await place(`${MANIFESTS}/${name}`, manifest, 0o644);
  await rm(lab.folder.stopMark(member.name), { force: true });
}

async function generatedDigests(record: string): Promise<string[]> {
  return ((await readFile(record, 'utf8').catch(ifMissing)) ?? '').split('\n');
}

/** Returns the path on its node of the member's static pod manifest, if the user has edited it. */
export async function editedManifest(lab: DriverLab, member: MemberPlan): Promise<string | undefined> {
  if (member.host === undefined) return undefined;

  const node = new NodeConfig(lab, member, undefined);
  const file = `${MANIFESTS}/${manifestFile(lab.plan, member)}`;
  const found = await node.read(file);
  const known = await generatedDigests(node.recordOf(file));
  return found === undefined || known.includes(digestOf(found)) ? undefined : `/etc/kubernetes/${file}`;
}

export function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/**
 * Moves the manifest out of the folder that the kubelet watches, as an administrator would, so that the
 * kubelet stops the pod.
 */
export async function moveManifestAway(lab: DriverLab, member: MemberPlan, onNode?: OnNode): Promise<void> {
  const name = manifestFile(lab.plan, member);
  const node = new NodeConfig(lab, member, onNode);
  const mark = lab.folder.stopMark(member.name);
  await mkdir(dirname(mark), { recursive: true });
  await writeFile(mark, '');
  await node.move(`${MANIFESTS}/${name}`, name);
}

/** Undoes `moveManifestAway` on a running node. Unlike `placePodFiles`, it cannot recreate missing files. */
export async function moveManifestBack(lab: DriverLab, member: MemberPlan, onNode: OnNode): Promise<void> {
  const script = `cd /etc/kubernetes && { [ -e "${MANIFESTS}/$0" ] || mv "$0" ${MANIFESTS}/; }`;
  await run(onNode(['sh', '-c', script, manifestFile(lab.plan, member)])).catch((cause: unknown) => {
    throw new Error(
      `cannot restore the manifest of ${member.name}: run "kubelab start ${member.name} --name ${lab.plan.name}"`,
      { cause },
    );
  });
  await rm(lab.folder.stopMark(member.name), { force: true });
}

/**
 * Returns the members whose static pod manifests were moved or deleted on the node by the user, rather than
 * by `moveManifestAway`.
 */
export async function withoutManifests(lab: DriverLab): Promise<MemberPlan[]> {
  const found: MemberPlan[] = [];
  for (const member of lab.plan.members.filter(({ host }) => host !== undefined)) {
    const node = new NodeConfig(lab, member, undefined);
    const file = `${MANIFESTS}/${manifestFile(lab.plan, member)}`;
    if (!pathExists(lab.folder.stopMark(member.name)) && (await node.isRemoved(file))) found.push(member);
  }
  return found;
}

/**
 * The `/etc/kubernetes` folder of a member's node. The node's root user can create symlinks in it, which the
 * host must not follow.
 */
export class NodeConfig {
  /**
   * A folder for checksums and temporary files. It is outside `/etc/kubernetes`, but on the same file system.
   */
  readonly #privateFolder: string;
  readonly #folder: string;
  readonly #onNode: OnNode | undefined;

  constructor(lab: DriverLab, { host = '' }: MemberPlan, onNode: OnNode | undefined) {
    this.#privateFolder = join(lab.folder.data(host), 'generated');
    this.#folder = nodeConfigFolder(lab, host);
    this.#onNode = onNode;
  }

  /** Returns the path of the record that lists the digest of every generated version of `file`. */
  recordOf(file: string): string {
    return join(this.#privateFolder, `${file}.sha256`);
  }

  /** Reports whether the file was generated earlier but is now missing. */
  async isRemoved(file: string): Promise<boolean> {
    return pathExists(this.recordOf(file)) && (await this.read(file)) === undefined;
  }

  /**
   * Reads a file, or returns undefined if it is missing. Returns an empty string if only root may read it
   * or it is not a regular file, so that it counts as edited.
   */
  async read(file: string): Promise<string | undefined> {
    try {
      const path = await this.#pathOf(file);
      const stats = await lstat(path);
      if (stats.isFile()) return await readFile(path, 'utf8');
      // overlayfs marks a deleted file with a character device (a whiteout).
      return stats.isCharacterDevice() ? undefined : '';
    } catch (error) {
      if (hasCode(error, 'ENOENT')) return undefined;
      if (hasCode(error, 'EACCES', 'ENOTDIR', 'ELOOP')) return '';
      throw error;
    }
  }

  async write(file: string, text: string, mode: number): Promise<void> {
    if (this.#onNode !== undefined) {
      const script = `mkdir -p "$3" && rm -f .new && (umask 077 && cat >.new) && chmod "$2" .new &&
        sync .new && mv .new "$1" && sync "$3"`;
      return this.#run(this.#onNode, script, [file, mode.toString(8), dirname(file)], text);
    }
    await mkdir(this.#privateFolder, { recursive: true });
    const draft = join(this.#privateFolder, `${basename(file)}.new`);
    // A file that a power failure leaves empty would count as edited, and never be replaced.
    await writeFile(draft, text, { mode, flush: true });
    await this.#moveTo(draft, file);
  }

  /** Creates an empty file or folder, unless something is already there. */
  async addMountPoint(file: string, isFolder: boolean): Promise<void> {
    if ((await this.read(file)) !== undefined) return;
    if (isFolder) await mkdir(await this.#pathOf(file), { recursive: true });
    else await this.write(file, '', 0o644);
  }

  /** Moves a file. Does nothing if it has already been moved. */
  async move(from: string, to: string): Promise<void> {
    const script = '[ ! -e "$1" ] || { mkdir -p "$3" && mv "$1" "$2" && sync "$3"; }';
    if (this.#onNode !== undefined) return this.#run(this.#onNode, script, [from, to, dirname(to)]);
    if ((await this.read(from)) !== undefined) await this.#moveTo(await this.#pathOf(from), to);
  }

  async #moveTo(source: string, file: string): Promise<void> {
    const path = await this.#pathOf(file);
    await mkdir(dirname(path), { recursive: true });
    await renameDurably(source, path);
  }

  async #pathOf(file: string): Promise<string> {
    for (let folder = dirname(file); folder !== '.'; folder = dirname(folder))
      if ((await lstat(join(this.#folder, folder)).catch(ifMissing))?.isSymbolicLink() === true)
        throw Object.assign(
          new Error(`/etc/kubernetes/${folder} on the node is a symbolic link: replace it with a folder`),
          { code: 'ELOOP' },
        );
    return join(this.#folder, file);
  }

  async #run(onNode: OnNode, script: string, args: readonly string[], input?: string): Promise<void> {
    const inFolder = `mkdir -p /etc/kubernetes && cd /etc/kubernetes && { ${script}; }`;
    await run(onNode(['sh', '-c', inFolder, 'sh', ...args]), input);
  }
}

export function refuseToCutPod(member: string, node: string): never {
  throw new Error(`${member} is a pod on ${node}, so only the whole node can be cut off`);
}

/**
 * Returns the command that prints the log of a member's newest container. The command reads the files in
 * `podLogs` if the node has a CRI runtime, and otherwise runs `docker` against the node's engine.
 */
export function staticPodLog(
  plan: LabPlan,
  member: MemberPlan,
  follow: boolean,
  node: { readonly podLogs: string; readonly docker: readonly string[] },
): string[] {
  const pod = `${manifestName(plan, member)}-${member.host}`;
  if (describeLab(plan).hasCri) {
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
