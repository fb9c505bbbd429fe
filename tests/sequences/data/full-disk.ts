/** Fills a lab's disk, runs a command on it, and frees the disk again in the way that kubelab suggests. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { execute } from '../../support/lab.ts';
import { succeed, type } from '../commands.ts';
import { Failure } from '../failure.ts';
import { membersOf } from '../members.ts';
import type { Result, Session } from '../session.ts';
import { apply, CORE, PATIENCE_MS } from '../user-actions.ts';
import { FILLER } from './checks.ts';
import type { Disk } from './disk.ts';
import type { Model } from './model.ts';
import { specOf } from './pods.ts';
import { awaitPod } from './user-actions.ts';

/** A disk with less room counts as full. The lab deletes small files of its own all the time. */
const ROOM_BYTES = 100 * 2 ** 20;

const fillScript = (folder: string) => `cd ${folder}; for size in 268435456 16777216 1048576 65536 4096; do
  while fallocate -l $size $((count += 1)); do :; done; done 2>/dev/null`;

export async function onFullDisk(
  session: Session,
  setup: Model['setup'],
  { disk, isByPod }: { readonly disk: Disk; readonly isByPod: boolean },
  command: () => Promise<Result>,
): Promise<Result> {
  const hasRoom = async () => (await disk.freeBytes()) > ROOM_BYTES;
  const hostFolder = join(session.userHome, 'downloads');
  const before = await membersOf(session, setup);

  session.transcript.push(`# ${isByPod ? 'a pod' : 'another program'} fills the disk`);
  if (isByPod) await fillByPod(session, setup);
  else await execute('sh', ['-c', `mkdir ${hostFolder} && ${fillScript(hostFolder)}`]);
  await eventually('the disk is full', async () => (await disk.freeBytes()) < 2 ** 20, PATIENCE_MS);
  if (isByPod) await useUpLog(session);

  const advice = await adviceOf(session, isByPod ? new RegExp(FILLER) : /disk/);
  const after = await membersOf(session, setup);
  // The supervisor still lists a removed node, as down.
  for (const [name, { state, crashes }] of before)
    if (after.get(name)?.state !== state || after.get(name)?.crashes !== crashes)
      throw new Failure('crash', `${name} has crashed on the full disk`);

  const result = await command();

  if (!isByPod) {
    await rm(hostFolder, { recursive: true });
    session.transcript.push('# the user deletes the files of that program');
  } else if (!(await hasRoom())) await follow(session, advice);
  await eventually('the disk has room again', hasRoom, PATIENCE_MS);

  const write = () => apply(session, CORE, 'ConfigMap', 'after', { metadata: {} });
  await eventually('the API accepts writes again', write, PATIENCE_MS);
  return result;
}

async function fillByPod(session: Session, setup: Model['setup']): Promise<void> {
  // A reset may have brought back an earlier filler, which then has an empty volume.
  const spec = { ...specOf(setup, [{ path: '/scratch', source: { emptyDir: {} } }]), nodeName: 'node-1' };
  await apply(session, CORE, 'Pod', FILLER, { spec });
  await awaitPod(session, FILLER);
  // The runtime may be unable to report the result.
  await session.lab.kubectl(['exec', FILLER, '--', 'sh', '-c', fillScript('/scratch')]);
}

/** etcd allocates its log in advance, so it notices the full disk only after some megabytes. */
async function useUpLog(session: Session): Promise<void> {
  for (let count = 0; count < 20; count++) {
    const body = { metadata: { name: `large-${count}` }, data: { text: 'x'.repeat(500_000) } };
    const { code } = await session.request({ method: 'POST', path: `${CORE}/configmaps`, body });
    if (code >= 500) return;
  }
}

/** Returns what `why` prints. Both it and `status` must name the cause. */
async function adviceOf(session: Session, cause: RegExp): Promise<string> {
  const outputs = [(await type(session, ['status'])).output, (await type(session, ['why', '-A'])).output];
  const silent = outputs.find((output) => !cause.test(output));
  if (silent !== undefined)
    throw new Failure('full disk', `this does not mention ${cause.source}:\n${silent}`);
  return outputs.join('\n');
}

async function follow(session: Session, advice: string): Promise<void> {
  const command = new RegExp(`["\`]kubelab ([^"\`\\n]*${FILLER}[^"\`\\n]*)["\`]`).exec(advice)?.[1];
  if (command === undefined) throw new Failure('full disk', `this suggests no command:\n${advice}`);
  await succeed(session, command.replace('--name ', '--name=').split(' '));
}
