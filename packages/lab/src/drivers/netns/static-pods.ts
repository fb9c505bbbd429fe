/** Members that run as static pods of a control-plane node: their manifests, and their processes as seen from this machine. */
import { readdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { manifestName, memberManifest } from '../../core/control-plane-pods.ts';
import { memberCommand } from '../../core/member-command.ts';
import type { MemberPlan } from '../../core/plan.ts';
import { run } from '../../run.ts';
import { kubelabCommand } from '../../self.ts';
import type { DriverLab, MemberStatus } from '../driver.ts';
import { manifestToPlace, moveManifestAway, SYSTEM_FOLDERS, writeManifest } from '../static-pods.ts';

const MANIFESTS = 'etc/kubernetes/manifests';

/** Wraps a command so that it runs on a running node. Undefined while the node is down. */
export type OnNode = (words: readonly string[]) => readonly string[];

/** Moves a member's manifest into the folder that its kubelet watches. */
export async function placeManifest(lab: DriverLab, member: MemberPlan, onNode?: OnNode): Promise<void> {
  const text = await manifestToPlace(lab, member, manifestOf(lab, member));
  if (onNode === undefined) return writeManifest(lab, member, text);
  const file = `${manifestName(lab.plan, member)}.json`;
  const write = `mkdir -p /${MANIFESTS} && cd /etc/kubernetes && cat > .new && mv .new manifests/${file} && rm -f ${file}`;
  await run(onNode(['sh', '-c', write]), text);
}

/** Moves the manifest away, so that the node's kubelet stops the pod. */
export async function removeManifest(lab: DriverLab, member: MemberPlan, onNode?: OnNode): Promise<void> {
  if (onNode === undefined) return moveManifestAway(lab, member);
  const file = `/${MANIFESTS}/${manifestName(lab.plan, member)}.json`;
  await run(onNode(['sh', '-c', `[ ! -e ${file} ] || mv ${file} /etc/kubernetes/`]));
}

function manifestOf(lab: DriverLab, member: MemberPlan): object {
  const { folder, plan } = lab;
  const paths = { config: folder.config(member.name), data: folder.data(member.name) };
  const { command, args } = kubelabCommand(memberCommand(plan, member, paths));
  const programs = [command, ...args.filter((word) => /^\/.*\.[jt]s$/.test(word))].map(programFolder);
  const isWithin = (path: string, folders: readonly string[]) =>
    folders.some((folder) => path.startsWith(`${folder}/`));
  const own = programs.filter((path) => !isWithin(path, [...SYSTEM_FOLDERS, ...programs]));
  const folders = [...new Set([...SYSTEM_FOLDERS, ...own, paths.config])];
  return memberManifest(plan, member, { command: [command, ...args], folders, writable: [paths.data] });
}

/** The folder that holds a program with everything it imports: a checkout, or the folder that a package was installed into. */
function programFolder(path: string): string {
  return /^(.+?)\/(?:node_modules|packages|\.cache)\//.exec(path)?.[1] ?? dirname(path);
}

/** The status of members that run as pods, read from this machine's list of processes. */
export async function hostedStatus(lab: DriverLab): Promise<Map<string, MemberStatus>> {
  const hosted = lab.plan.members.filter(({ host }) => host !== undefined);
  const found = new Map<string, MemberStatus>(hosted.map(({ name }) => [name, { state: 'down' }]));
  if (hosted.length === 0) return found;
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
    const words = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
    const member = hosted.find(({ name }) => words.includes(`${lab.folder.config(name)}/`));
    if (member === undefined) continue;
    const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
    const isStopped = stat.slice(stat.lastIndexOf(')') + 2).startsWith('T');
    found.set(member.name, { state: isStopped ? 'paused' : 'running', pid: Number(pid) });
  }
  return found;
}
