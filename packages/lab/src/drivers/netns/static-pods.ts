/**
 * Members that run as static pods of a control-plane node: their manifests, and their processes as seen from
 * this machine.
 */
import { readdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';
import type { MemberPlan } from '../../core/plan.ts';
import { ROOT } from '../../main-file.ts';
import { kubelabCommand } from '../../self.ts';
import type { DriverLab, MemberStatus } from '../driver.ts';
import { podFiles } from '../pod-files.ts';
import { type OnNode, placePodFiles, SYSTEM_FOLDERS } from '../static-pods.ts';

/**
 * Generates and writes the files of a member's static pod. `onNode` is undefined while the member's node is
 * down.
 */
export async function placeManifest(lab: DriverLab, member: MemberPlan, onNode?: OnNode): Promise<void> {
  const { folder } = lab;
  const paths = { config: folder.config(member.name), data: folder.data(member.name) };
  const command = process.execPath;
  const programs = [dirname(command), ROOT];
  const isWithin = (path: string, folders: readonly string[]) =>
    folders.some((folder) => path.startsWith(`${folder}/`));
  const own = programs.filter((path) => !isWithin(path, [...SYSTEM_FOLDERS, ...programs]));
  const files = await podFiles(lab, member, {
    paths,
    folders: [...SYSTEM_FOLDERS, ...own],
    node: command,
    command: (words, node) => [node, ...kubelabCommand(words).args],
  });
  await placePodFiles(lab, member, files, { onNode });
}

/** Returns the status of members that run as static pods, based on this machine's process list. */
export async function hostedStatus(lab: DriverLab): Promise<Map<string, MemberStatus>> {
  const hosted = lab.plan.members.filter(({ host }) => host !== undefined);
  const found = new Map<string, MemberStatus>(hosted.map(({ name }) => [name, { state: 'down' }]));
  if (hosted.length === 0) return found;
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
    const words =
      (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(
        expecting('ENOENT', 'ESRCH', 'EACCES', 'EPERM'),
      )) ?? '';
    const member = hosted.find(({ name }) => words.includes(`${lab.folder.config(name)}/`));
    if (member === undefined) continue;
    const stat = (await readFile(`/proc/${pid}/stat`, 'utf8').catch(expecting('ENOENT', 'ESRCH'))) ?? '';
    const isStopped = stat.slice(stat.lastIndexOf(')') + 2).startsWith('T');
    found.set(member.name, { state: isStopped ? 'paused' : 'running', pid: Number(pid) });
  }
  return found;
}
