import { execFile } from 'node:child_process';
import { createWriteStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { request } from 'node:https';
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { errorMessage } from '@kubelab/component-base';
import { fromHost, inside, type LabPlan, membersOf } from '@kubelab/lab/core/plan';
import type { DriverLab } from '@kubelab/lab/drivers/driver';
import { kubelabCommand } from '@kubelab/lab/self';

const SILENCE_MS = 30_000;
/** Clients may have seen later revisions than the snapshot contains. A jump larger than this makes them list again. */
const REVISIONS_BEYOND = 1_000_000_000;

/** Saves the store's snapshot from the first member that answers, as `etcdctl snapshot save` does. */
export async function saveSnapshot(lab: DriverLab, path: string): Promise<void> {
  const problems: string[] = [];
  for (const member of membersOf(lab.plan, 'etcd')) {
    try {
      const answer = await askForSnapshot(lab, `https://${fromHost(lab.plan, member, 'client')}`);
      await pipeline(Readable.from(blobsOf(answer)), createWriteStream(path, { mode: 0o600 }));
      return;
    } catch (error) {
      problems.push(`${member.name}: ${errorMessage(error)}`);
    }
  }
  throw new Error(
    `no member of the store gives a snapshot: does lab "${lab.plan.name}" run? (${problems.join('; ')})`,
  );
}

/** Requests the snapshot from the JSON gateway, which streams one part a line. */
async function askForSnapshot({ folder }: DriverLab, server: string): Promise<IncomingMessage> {
  const read = (file: string) => readFile(join(folder.path, 'pki/etcd', file));
  const [ca, cert, key] = await Promise.all([read('ca.crt'), read('admin.crt'), read('admin.key')]);
  return new Promise((resolve, reject) => {
    const options = { method: 'POST', ca, cert, key, timeout: SILENCE_MS };
    const outgoing = request(`${server}/v3/maintenance/snapshot`, options, (answer) =>
      answer.statusCode === 200 ? resolve(answer) : reject(new Error(`status ${answer.statusCode}`)),
    );
    outgoing.once('timeout', () => outgoing.destroy(new Error('no answer')));
    outgoing.once('error', reject);
    outgoing.end('{}');
  });
}

async function* blobsOf(answer: IncomingMessage): AsyncGenerator<Buffer> {
  let remaining: string | undefined;
  for await (const line of createInterface({ input: answer })) {
    if (line === '') continue;
    const { result, error } = JSON.parse(line) as {
      readonly result?: { readonly blob?: string; readonly remaining_bytes?: string };
      readonly error?: { readonly message?: string };
    };
    if (result === undefined) throw new Error(error?.message ?? 'the snapshot broke off');
    remaining = result.remaining_bytes ?? '0';
    yield Buffer.from(result.blob ?? '', 'base64');
  }
  if (remaining !== '0') throw new Error('the snapshot broke off');
}

/** Creates the data of every member of the store from one snapshot. */
export async function restoreStore(
  { plan }: DriverLab,
  snapshot: string,
  dataOf: (member: string) => string,
): Promise<void> {
  for (const { name } of membersOf(plan, 'etcd')) {
    const { command, args } = kubelabCommand(['etcd-lite', 'restore', snapshot, ...clusterFlags(plan, name)]);
    await promisify(execFile)(command, [...args, `--data-dir=${dataOf(name)}`]);
  }
}

function clusterFlags(plan: LabPlan, name: string): string[] {
  const members = membersOf(plan, 'etcd');
  const urlOf = (member: (typeof members)[number]) => `https://${inside(member, 'peer')}`;
  return [
    `--name=${name}`,
    `--initial-cluster=${members.map((member) => `${member.name}=${urlOf(member)}`).join(',')}`,
    `--initial-cluster-token=${plan.name}`,
    `--initial-advertise-peer-urls=${members
      .filter((member) => member.name === name)
      .map(urlOf)
      .join(',')}`,
    `--bump-revision=${REVISIONS_BEYOND}`,
    '--mark-compacted',
  ];
}
