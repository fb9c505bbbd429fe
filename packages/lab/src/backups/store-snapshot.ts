import { execFile } from 'node:child_process';
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { errorMessage, hasCode, naming } from '@kubelab/component-base';
import { inside, type LabPlan, type MemberPlan, membersOf } from '../core/plan.ts';
import type { DriverLab } from '../drivers/driver.ts';
import { gatewayAccess } from '../folder/store-access.ts';
import { StoreGateway } from '../saves/store-gateway.ts';
import { kubelabCommand } from '../self.ts';

const SILENCE_MS = 30_000;
/**
 * A restore increases the etcd revision by this much. Clients may have seen revisions newer than the
 * snapshot, and the increase forces them to list again.
 */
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
      // These are errors of the local disk, so another member would not help.
      if (hasCode(error, 'ENOSPC', 'EDQUOT', 'EIO', 'EROFS', 'EMFILE')) naming(path)(error);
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
  for (const etcd of membersOf(plan, 'etcd')) {
    const { command, args } = kubelabCommand(['etcd-lite', 'restore', snapshot, ...clusterFlags(plan, etcd)]);
    await promisify(execFile)(command, [...args, `--data-dir=${dataOf(etcd.name)}`]);
  }
}

function clusterFlags(plan: LabPlan, member: MemberPlan): string[] {
  const urlOf = (each: MemberPlan) => `https://${inside(each, 'peer')}`;
  const cluster = membersOf(plan, 'etcd').map((each) => `${each.name}=${urlOf(each)}`);
  return [
    `--name=${member.name}`,
    `--initial-cluster=${cluster.join(',')}`,
    `--initial-cluster-token=${plan.name}`,
    `--initial-advertise-peer-urls=${urlOf(member)}`,
    `--bump-revision=${REVISIONS_BEYOND}`,
    '--mark-compacted',
  ];
}
