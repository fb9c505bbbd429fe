import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import type { EtcdClient } from '@kubelab/rpc/client';
import { endProcess, freePort } from '@kubelab/rpc/testing';
import { clientOf, leaderAmong, MAIN, type Program, spawnMember } from './processes.ts';
import { runProgram } from './snapshot-tools.ts';

interface GrownMember {
  readonly name: string;
  readonly client: string;
  peer: string;
  child: ChildProcess | undefined;
}

/**
 * A test cluster whose members are processes on the loopback interface. The members are started one by one,
 * each with its own flags. Queries use etcdctl.
 */
export class GrowingCluster {
  readonly folder: string;
  readonly #program: Program;
  readonly #flags: readonly string[];
  readonly #members = new Map<string, GrownMember>();

  private constructor(folder: string, program: Program, flags: readonly string[]) {
    this.folder = folder;
    this.#program = program;
    this.#flags = flags;
  }

  /** Creates a cluster without starting any members. `flags` are passed to every member. */
  static async create(program: Program, ...flags: string[]): Promise<GrowingCluster> {
    return new GrowingCluster(await mkdtemp(join(tmpdir(), 'etcd-grow-')), program, flags);
  }

  /** Starts an etcd-lite cluster and waits until the named members are serving. */
  static of(names: readonly string[], ...planned: string[]): Promise<GrowingCluster> {
    return GrowingCluster.running([process.execPath, MAIN], names, ...planned);
  }

  /** Starts the members in `names` by running `program`, and waits until they are serving. */
  static async running(
    program: Program,
    names: readonly string[],
    ...planned: string[]
  ): Promise<GrowingCluster> {
    const cluster = await GrowingCluster.create(program);
    await cluster.plan(...names, ...planned);
    for (const name of names) cluster.start(name, names);
    for (const name of names) await cluster.serves(name);
    return cluster;
  }

  /** Assigns names and ports to members. */
  async plan(...names: string[]): Promise<void> {
    for (const name of names) {
      const [client, peer] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
      this.#members.set(name, { name, client: client ?? '', peer: peer ?? '', child: undefined });
    }
  }

  /** Assigns the member a new peer URL, which takes effect at its next start. */
  async move(name: string): Promise<void> {
    this.member(name).peer = `http://127.0.0.1:${await freePort()}`;
  }

  member(name: string): GrownMember {
    const member = this.#members.get(name);
    if (member === undefined) throw new Error(`no member named ${name}`);
    return member;
  }

  /** Returns the `--initial-cluster` flag for the named members. */
  initialCluster(...names: string[]): string {
    const members = [...new Set(names)].sort().map((each) => `${each}=${this.member(each).peer}`);
    return `--initial-cluster=${members.join(',')}`;
  }

  dataDir(name: string): string {
    return join(this.folder, name);
  }

  /** Starts a member. Its `--initial-cluster` lists the member itself and `others`. */
  start(name: string, others: readonly string[] = [], ...flags: string[]): ChildProcess {
    const member = this.member(name);
    const args = [
      `--name=${name}`,
      `--data-dir=${this.dataDir(name)}`,
      `--listen-client-urls=${member.client}`,
      `--advertise-client-urls=${member.client}`,
      `--listen-peer-urls=${member.peer}`,
      `--initial-advertise-peer-urls=${member.peer}`,
      this.initialCluster(...others, name),
      ...this.#flags,
      ...flags,
    ];
    member.child = spawnMember(this.#program, args, join(this.folder, `${name}.log`));
    return member.child;
  }

  async end(name: string, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const { child } = this.member(name);
    if (child !== undefined) await endProcess(child, signal);
  }

  /** Deletes the member's data, as if its disk had been replaced. */
  async wipe(name: string): Promise<void> {
    await this.end(name);
    await rm(this.dataDir(name), { recursive: true });
  }

  /** Resolves when a write to this member succeeds. */
  serves(name: string): Promise<unknown> {
    const put = async (): Promise<boolean> => (await this.etcdctl(name, 'put', 'k', name)).startsWith('OK');
    return eventually(`${name} serves`, put, 30_000, 100);
  }

  /** Returns the name of the member that reports itself as the leader. */
  leader(...names: string[]): Promise<string> {
    return leaderAmong(names.map((name) => ({ name, clientUrl: this.member(name).client })));
  }

  /** Resolves when exactly these members form the cluster, all of them are voters, and each serves. */
  async isWhole(...names: string[]): Promise<void> {
    const isVoting = async (): Promise<boolean> => {
      const list = await this.etcdctl(names[0] ?? '', 'member', 'list');
      const voters = list.match(/started.*false/g) ?? [];
      return voters.length === names.length && list.trim().split('\n').length === names.length;
    };
    await eventually('all members are voters again', isVoting, 30_000, 200);
    for (const name of names) await this.serves(name);
  }

  /** Waits for a process to exit on its own, and returns its exit code. */
  ended(child: ChildProcess): Promise<number | null> {
    if (child.exitCode !== null) return Promise.resolve(child.exitCode);
    return new Promise((resolve) => child.once('exit', resolve));
  }

  /**
   * Resolves when the log of one of these members matches the pattern. The log file may lag a little behind
   * the process.
   */
  says(names: readonly string[], pattern: RegExp): Promise<unknown> {
    const log = (name: string): string => readFileSync(join(this.folder, `${name}.log`), 'utf8');
    return eventually(`${names.join()} to log ${pattern}`, () =>
      names.some((name) => pattern.test(log(name))),
    );
  }

  endpoints(...names: string[]): string {
    return names.map((name) => this.member(name).client.replace('http://', '')).join(',');
  }

  client(...names: string[]): EtcdClient {
    return clientOf(names.map((name) => this.member(name).client));
  }

  /** Runs etcdctl and returns its output, even if the command fails. */
  async etcdctl(at: string, ...args: string[]): Promise<string> {
    const all = [`--endpoints=${this.endpoints(at)}`, '--command-timeout=8s', ...args];
    const { stdout, stderr } = await runProgram(['etcdctl'], all);
    return stdout + stderr;
  }

  /**
   * Returns the hexadecimal id of member `name`, looked up by peer URL in the member list from member `at`.
   */
  async idOf(name: string, at: string): Promise<string> {
    const list = await this.etcdctl(at, 'member', 'list');
    const line = list.split('\n').find((each) => each.includes(this.member(name).peer)) ?? '';
    return line.split(',')[0]?.trim() ?? '';
  }

  /** Replaces ids and addresses by names, so that the text is the same in every run. */
  plain(text: string): string {
    let plain = text.replaceAll(/"ts":"[^"]*",?/g, '');
    for (const { name, client, peer } of this.#members.values()) {
      plain = plain.replaceAll(client, `<client ${name}>`).replaceAll(peer, `<peer ${name}>`);
      plain = plain.replaceAll(this.endpoints(name), `<at ${name}>`);
    }
    return plain
      .replaceAll(/client-[0-9a-f-]{36}/g, 'client')
      .replaceAll(/ *\b[0-9a-f]{9,16}\b/g, ' <id>')
      .trim();
  }

  async stop(): Promise<void> {
    for (const { child } of this.#members.values()) if (child !== undefined) await endProcess(child);
    await rm(this.folder, { recursive: true, force: true });
  }
}
