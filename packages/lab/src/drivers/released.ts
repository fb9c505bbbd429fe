/** Exports of earlier releases that kubelab itself no longer uses. */
import { appendFile, mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ifMissing } from '@kubelab/component-base/errors';
import { manifestFile } from '../core/control-plane-pods.ts';
import type { MemberPlan } from '../core/plan.ts';
import type { DriverLab } from './driver.ts';
import { digestOf, NodeConfig, staticPodLog } from './static-pods.ts';

/** Returns the text of `manifest`, or that of the node's manifest if the user has edited it. */
export async function manifestToPlace(lab: DriverLab, member: MemberPlan, manifest: object): Promise<string> {
  const read = async (path: string) => (await readFile(path, 'utf8').catch(ifMissing)) ?? '';
  const node = new NodeConfig(lab, member, undefined);
  const name = manifestFile(lab.plan, member);
  const own = `${JSON.stringify(manifest, undefined, 2)}\n`;
  const found = (await node.read(`manifests/${name}`)) ?? (await node.read(name)) ?? own;
  if (found === '') throw new Error(`${name} on ${member.host} is empty or cannot be read`);
  const record = node.recordOf(`manifests/${name}`);
  const earlier = await read(join(lab.folder.config(member.name), 'manifest.json'));
  const known = [...(await read(record)).split('\n'), digestOf(earlier)];
  const isEdited = found !== own && !known.includes(digestOf(found));
  if (!known.includes(digestOf(own))) {
    if (isEdited) process.stderr.write(`${member.name} has a modified manifest, which was kept\n`);
    await mkdir(dirname(record), { recursive: true });
    await appendFile(record, `${digestOf(own)}\n`);
  }
  return isEdited ? found : own;
}

export async function writeManifest(lab: DriverLab, member: MemberPlan, text: string): Promise<void> {
  const name = manifestFile(lab.plan, member);
  const node = new NodeConfig(lab, member, undefined);
  // Overwrite the copy that `moveManifestAway` may have left, so that only one manifest remains.
  await node.write(name, text, 0o644);
  await node.move(name, `manifests/${name}`);
  await rm(node.stopMark, { force: true });
}

/** Returns a shell command that prints the newest CRI log among those that match the pattern `files`. */
export function newestLog(files: string, follow: boolean): string {
  const newest = `$(ls -t ${files} | head -n 1)`;
  return `tail -n ${follow ? '100 -F' : '+1'} ${newest} | sed -u 's/^[^ ]* std[a-z]* [FP] //'`;
}

/** Returns the command that prints a static pod's log in a `netns` lab. */
export function hostedLog(
  lab: DriverLab,
  member: MemberPlan,
  engine: readonly string[],
  follow: boolean,
): string[] {
  const podLogs = join(lab.folder.data(member.host ?? ''), 'log/pods');
  return staticPodLog(lab.plan, member, follow, { podLogs, docker: engine });
}
