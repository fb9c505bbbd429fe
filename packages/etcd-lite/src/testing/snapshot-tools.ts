import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { eventually } from '@kubelab/component-base/testing';
import type { EtcdClient } from '@kubelab/rpc/client';
import { MAIN, ProcessCluster, type Program } from './processes.ts';

const run = promisify(execFile);

export const PROGRAMS = {
  etcd: { serve: ['etcd'], restore: ['etcdctl', 'snapshot', 'restore'] },
  'etcd-lite': { serve: [process.execPath, MAIN], restore: [process.execPath, MAIN, 'restore'] },
} as const satisfies Record<string, { serve: Program; restore: Program }>;
export type ProgramName = keyof typeof PROGRAMS;

export interface Ran {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the program until it exits. Never rejects. */
export async function runProgram([command, ...before]: Program, args: readonly string[]): Promise<Ran> {
  const env = { ...process.env, ETCDCTL_API: '3' };
  try {
    const { stdout, stderr } = await run(command, [...before, ...args], { env, timeout: 30_000 });
    return { code: 0, stdout, stderr };
  } catch (error) {
    const { code, stdout = '', stderr = '' } = error as { code?: number; stdout?: string; stderr?: string };
    return { code: typeof code === 'number' ? code : -1, stdout, stderr };
  }
}

/** Runs the program and returns its standard output. Rejects with its error output if it fails. */
export async function output(program: Program, args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runProgram(program, args);
  if (code !== 0) throw new Error(`${program.join(' ')} ${args.join(' ')}: exit ${code}: ${stderr}${stdout}`);
  return stdout;
}

export function etcdctl(endpoint: string, ...args: string[]): Promise<string> {
  return output(['etcdctl'], [`--endpoints=${endpoint.replace(/^http:\/\//, '')}`, ...args]);
}

interface RestoredOptions {
  readonly size?: number;
  /** Flags for the restore tool. */
  readonly flags?: readonly string[];
  /** Resolves when the cluster is ready; default: `answering`. */
  readonly probe?: (cluster: ProcessCluster) => Promise<void>;
}

/**
 * Starts a cluster from a snapshot. Each member's data directory is created by the restore tool that belongs
 * to `program`.
 */
export async function startRestored(
  program: ProgramName,
  snapshot: string,
  { size = 1, flags = [], probe = answering }: RestoredOptions = {},
): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.startWith(size, {
    program: PROGRAMS[program].serve,
    prepare: async (given) => {
      // The restore tool takes the same flags, except for the client URLs.
      const words = given.filter((flag) => !flag.includes('-client-urls') && !flag.includes('listen-peer'));
      await output(PROGRAMS[program].restore, [snapshot, ...words, ...flags]);
    },
  });
  await probe(cluster);
  return cluster;
}

/** Waits until each of the members can serve a linearizable read, which requires a quorum. */
export async function answering(cluster: ProcessCluster, endpoints = cluster.endpoints): Promise<void> {
  for (const endpoint of endpoints) {
    const client = cluster.client([endpoint]);
    try {
      await eventually(
        `${endpoint} answers`,
        () => client.range({ key: Buffer.from('x') }, { timeoutMs: 1000 }),
        20_000,
      );
    } finally {
      client.close();
    }
  }
}

export const LEASE = 0x1234_5678;
export const EVERYTHING = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };

/**
 * Populates the store with multi-version keys, a deletion and a lease with attached keys, and compacts part
 * of the history.
 */
export async function fill(client: EtcdClient): Promise<void> {
  await client.leaseGrant({ ID: LEASE, TTL: 3600 });
  for (let i = 0; i < 60; i++) {
    const put = {
      key: Buffer.from(`k${i % 40}`),
      value: Buffer.from(`v${i}`),
      lease: i % 10 === 0 ? LEASE : 0,
    };
    await client.put(put);
  }
  await client.put({ key: Buffer.from('large'), value: Buffer.alloc(1_000_000, 7) });
  await client.deleteRange({ key: Buffer.from('k5') });
  const { header } = await client.deleteRange({ key: Buffer.from('k30'), rangeEnd: Buffer.from('k35') });
  await client.compact({ revision: header.revision - 20, physical: true });
}

/** Reads the store's contents, so that a test can check that a snapshot and restore preserves them. */
export async function contents(client: EtcdClient, endpoint: string): Promise<object> {
  const { header, kvs, count } = await client.range(EVERYTHING);
  const { hash, compactRevision } = await client.hashKv(endpoint);
  const lease = await client.leaseTimeToLive({ ID: LEASE, keys: true });
  return {
    revision: header.revision,
    count,
    kvs: kvs.map((kv) => ({ ...kv, key: Buffer.from(kv.key).toString(), value: Buffer.from(kv.value) })),
    hash,
    compactRevision,
    lease: [
      lease.grantedTTL,
      lease.keys
        .map((key) => Buffer.from(key).toString())
        .sort()
        .join(),
    ],
  };
}
