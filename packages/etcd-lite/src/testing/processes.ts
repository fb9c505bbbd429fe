import { type ChildProcess, spawn } from 'node:child_process';
import { createWriteStream, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { EtcdClient } from '@kubelab/rpc/client';
import { endProcess, freePort } from '@kubelab/rpc/testing';

/**
 * The long tests start etcd-lite hundreds of times, so their runner points this at the bundle, which starts
 * faster.
 */
export const MAIN =
  process.env['KUBELAB_TEST_ETCD_LITE'] ?? fileURLToPath(new URL('../main.ts', import.meta.url));

const TERMINATION_MESSAGES_LENGTH = 6000;

/**
 * The command that runs an etcd-compatible program, followed by any arguments that must precede the etcd
 * flags.
 */
export type Program = readonly [command: string, ...before: string[]];

export interface MemberProcess {
  readonly name: string;
  readonly clientUrl: string;
  readonly log: string;
  child: ChildProcess | undefined;
}

export interface ProcessClusterOptions {
  /** Flags for every member. */
  readonly flags?: readonly string[];
  /** `https` requires certificate flags in `flags`. */
  readonly scheme?: 'http' | 'https';
  /** Default: etcd-lite. */
  readonly program?: Program;
  /**
   * Puts a proxy or similar in front of a member's listen URL, and returns the URL at which others reach it.
   */
  readonly front?: (url: string, name: string, side: 'client' | 'peer') => Promise<string>;
  /**
   * Returns a member's data directory. Defaults to a directory inside the cluster's folder, which is deleted
   * on cleanup.
   */
  readonly dataDir?: (name: string) => string | undefined;
  /** Called for each member with its flags, before any is started. */
  readonly prepare?: (flags: readonly string[], name: string) => Promise<void>;
}

/** A test cluster of real processes on loopback, running etcd-lite or another etcd-compatible program. */
export class ProcessCluster {
  readonly folder: string;
  readonly members: readonly MemberProcess[];
  readonly #program: Program;
  readonly #args: readonly (readonly string[])[];

  private constructor(
    folder: string,
    members: MemberProcess[],
    args: string[][],
    program: Program = [process.execPath, MAIN],
  ) {
    this.folder = folder;
    this.members = members;
    this.#args = args;
    this.#program = program;
  }

  /**
   * Starts a cluster of `size` members. `flags` are passed to every member, and `scheme` selects http or
   * https URLs.
   */
  static start(
    size: number,
    flags: readonly string[] = [],
    scheme: 'http' | 'https' = 'http',
  ): Promise<ProcessCluster> {
    return ProcessCluster.startWith(size, { flags, scheme });
  }

  static async startWith(size: number, options: ProcessClusterOptions): Promise<ProcessCluster> {
    const { scheme = 'http', flags = [], front = (url) => Promise.resolve(url) } = options;
    const folder = await mkdtemp(join(tmpdir(), 'etcd-lite-'));
    const ends = [];
    for (let i = 1; i <= size; i++) {
      const name = `etcd-${i}`;
      const [client, peer] = [
        `${scheme}://127.0.0.1:${await freePort()}`,
        `${scheme}://127.0.0.1:${await freePort()}`,
      ];
      const clientUrl = await front(client, name, 'client');
      ends.push({ name, client, peer, clientUrl, peerUrl: await front(peer, name, 'peer') });
    }
    const initialCluster = ends.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
    const args = ends.map(({ name, client, peer, clientUrl, peerUrl }) => [
      `--name=${name}`,
      `--data-dir=${options.dataDir?.(name) ?? join(folder, name)}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${initialCluster}`,
      ...flags,
    ]);
    const members = ends.map(({ name, clientUrl }): MemberProcess => {
      return { name, clientUrl, log: join(folder, `${name}.log`), child: undefined };
    });
    const cluster = new ProcessCluster(folder, members, args, options.program);
    for (const [at, { name }] of members.entries()) await options.prepare?.(args[at] ?? [], name);
    for (const { name } of members) cluster.startMember(name);
    return cluster;
  }

  get endpoints(): string[] {
    return this.members.map(({ clientUrl }) => clientUrl);
  }

  client(endpoints = this.endpoints): EtcdClient {
    return clientOf(endpoints);
  }

  startMember(name: string): void {
    const at = this.members.findIndex((each) => each.name === name);
    const member = this.members[at];
    if (member === undefined) throw new Error(`no member ${name}`);
    member.child = spawnMember(this.#program, this.#args[at] ?? [], member.log);
  }

  async end(name: string, signal: NodeJS.Signals): Promise<void> {
    const member = this.members.find((each) => each.name === name);
    if (member?.child !== undefined) await endProcess(member.child, signal);
  }

  /** Returns the end of a member's log. */
  terminationMessages(name: string): string {
    const { log = '' } = this.members.find((each) => each.name === name) ?? {};
    return readFileSync(log, 'utf8').slice(-TERMINATION_MESSAGES_LENGTH);
  }

  /** Sends a signal to a running member, without waiting for the effect. */
  signal(name: string, signal: NodeJS.Signals): void {
    this.members.find((each) => each.name === name)?.child?.kill(signal);
  }

  /** Returns the name of the member that reports itself as the leader. */
  leader(): Promise<string> {
    return leaderAmong(this.members);
  }

  /**
   * Resolves when every member follows a leader. Until then, the cluster may not survive the loss of a
   * member, because it may be running with a bare majority. A member that starts late only counts once the
   * leader has admitted it.
   */
  async whole(): Promise<void> {
    for (const { name, clientUrl } of this.members) {
      const client = this.client([clientUrl]);
      try {
        const follows = async (): Promise<boolean> =>
          (await client.status(undefined, { timeoutMs: 1000 })).leader !== 0;
        await eventually(`${name} follows a leader`, follows, 20_000);
      } finally {
        client.close();
      }
    }
  }

  async stop(): Promise<void> {
    for (const { child } of this.members) if (child !== undefined) await endProcess(child);
    await rm(this.folder, { recursive: true, force: true });
  }
}

export function clientOf(endpoints: readonly string[]): EtcdClient {
  return new EtcdClient({ endpoints, log: silentLogger, clock: realClock });
}

/** Starts a member and appends its standard error to the file `log`. */
export function spawnMember(
  [command, ...before]: Program,
  args: readonly string[],
  log: string,
): ChildProcess {
  const child = spawn(command, [...before, ...args], { stdio: ['ignore', 'ignore', 'pipe'] });
  child.stderr.pipe(createWriteStream(log, { flags: 'a' }));
  return child;
}

/**
 * Waits until one of the members reports that it is the leader, and returns its name. Members that are down
 * are skipped.
 */
export function leaderAmong(members: readonly Pick<MemberProcess, 'name' | 'clientUrl'>[]): Promise<string> {
  const find = async (): Promise<string | undefined> => {
    for (const { name, clientUrl } of members) {
      const client = clientOf([clientUrl]);
      const status = await client.status(undefined, { timeoutMs: 1000 }).catch(() => undefined);
      client.close();
      if (status !== undefined && status.leader === status.header.memberId) return name;
    }
    return undefined;
  };
  return eventually('a leader', find, 20_000);
}
