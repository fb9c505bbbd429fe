import { execFile } from 'node:child_process';
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { errorMessage } from '@kubelab/component-base';
import type { DriverLab } from '@kubelab/lab';
import { gatewayAccess } from '@kubelab/lab/folder';
import { inside, type LabPlan, membersOf } from '@kubelab/lab/plan';
import { StoreGateway } from '@kubelab/lab/saves';
import { kubelabCommand } from '@kubelab/lab/self';

const SILENCE_MS = 30_000;
/** Clients may have seen later revisions than the snapshot contains. A jump larger than this makes them list again. */
const REVISIONS_BEYOND = 1_000_000_000;

/** Saves an etcd snapshot from the first member that responds, as `etcdctl snapshot save` does. */
export async function saveSnapshot(lab: DriverLab, path: string): Promise<void> {
  const problems: string[] = [];
  using store = new StoreGateway(await gatewayAccess(lab));
  for (const url of store.urls) {
    try {
      await pipeline(Readable.from(blobsOf(store, url)), createWriteStream(path, { mode: 0o600 }));
      return;
    } catch (error) {
      problems.push(`${url}: ${errorMessage(error)}`);
    }
  }
  throw new Error(
    `cannot get a snapshot from etcd: is lab "${lab.plan.name}" running? (${problems.join('; ')})`,
  );
}

async function* blobsOf(store: StoreGateway, url: string): AsyncGenerator<Buffer> {
  type Part = { readonly blob?: string; readonly remaining_bytes?: string };
  let remaining: string | undefined;
  for await (const result of store.stream<Part>(url, 'maintenance/snapshot', {}, SILENCE_MS)) {
    remaining = result.remaining_bytes ?? '0';
    yield Buffer.from(result.blob ?? '', 'base64');
  }
  if (remaining !== '0') throw new Error('the snapshot is incomplete');
}

/** Restores the data folder of every etcd member from one snapshot. */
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
