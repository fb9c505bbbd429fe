/** The lab of one run, with the user's home folder, the command line and a connection to the API. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { must } from '@kubelab/component-base';
import { freePort } from '@kubelab/component-base/testing';
import { parse } from 'yaml';
import { type Answer, type Call, Connection } from '../beside/connection.ts';
import { extractCommit } from '../installation/check-out.ts';
import { execute, ownName, ROOT, TestLab } from '../support/lab.ts';
import type { Interruption } from './sequence.ts';

/** The first command of a checkout may have to build the nodes' image. */
const COMMAND_MS = 900_000;
const REQUEST_MS = 15_000;
const USER_KUBECONFIG = {
  apiVersion: 'v1',
  kind: 'Config',
  clusters: [{ name: 'work', cluster: { server: 'https://127.0.0.1:1' } }],
  contexts: [{ name: 'work', context: { cluster: 'work' } }],
};

export interface Result {
  /** Undefined if a signal ended the command. */
  readonly code: number | undefined;
  readonly output: string;
}

export interface Kubeconfig {
  clusters: { name: string; cluster: Record<string, string> }[];
  users: { name: string; user: Record<string, string> }[];
  contexts: { name: string; context: Record<string, string> }[];
  'current-context': string;
}

export const readKubeconfig = (path: string) => parse(readFileSync(path, 'utf8')) as Kubeconfig;

// This is global, so that concurrent runs get different names.
let labCount = 0;

export class Session {
  readonly lab = new TestLab('', ownName('sequences') + (labCount++).toString(36));
  readonly userHome = join(this.lab.home, '.user');
  readonly userKubeconfig = join(this.userHome, '.kube/config');
  /** What the user has typed and done so far. */
  readonly transcript: string[] = [];
  readonly ports = new Map<string, number>();
  /** The UID that each pod had when it was created. */
  readonly uids = new Map<string, string>();
  /** The checkout whose `kubelab` runs the commands. */
  checkout: string;
  /** The process of the latest command. */
  commandPid: number | undefined;
  #connection: Connection | undefined;

  constructor(checkout: string) {
    this.checkout = checkout;
    for (const folder of ['.kube', 'tmp']) mkdirSync(join(this.userHome, folder), { recursive: true });
    writeFileSync(this.userKubeconfig, JSON.stringify(USER_KUBECONFIG));
  }

  /** Runs a command in its own process group, as a shell does. */
  async kubelab(words: readonly string[], interruption?: Interruption): Promise<Result> {
    const env = {
      ...process.env,
      KUBELAB_HOME: this.lab.home,
      HOME: this.userHome,
      KUBECONFIG: this.userKubeconfig,
      ...(interruption && {
        // A killed command cannot remove its temporary files.
        TMPDIR: join(this.userHome, 'tmp'),
        NODE_OPTIONS: `--require ${JSON.stringify(join(import.meta.dirname, 'interrupt.cjs'))}`,
        KUBELAB_TEST_INTERRUPTION: JSON.stringify(interruption),
      }),
    };
    const options = {
      env,
      cwd: this.userHome,
      detached: true,
      timeout: COMMAND_MS,
      killSignal: 'SIGKILL',
    } as const;
    const child = spawn(join(this.checkout, 'kubelab'), words, {
      ...options,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.commandPid = child.pid;

    const [stdout, stderr] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ]);
    return { code: child.exitCode ?? undefined, output: stdout + stderr };
  }

  async portOf(name: string): Promise<number> {
    if (!this.ports.has(name)) this.ports.set(name, await freePort());
    return must(this.ports.get(name));
  }

  /** Sends a request as the administrator. The credentials are read once, before the user can edit them. */
  async request(call: Call): Promise<{ readonly code: number; readonly body: Answer['body'] }> {
    this.#connection ??= connect(this.lab.kubeconfig);
    const response = await this.#connection.send(call, AbortSignal.timeout(REQUEST_MS));
    const received = await text(response);
    return { code: response.statusCode ?? 0, body: JSON.parse(received.startsWith('{') ? received : '{}') };
  }

  /** Like `request`, but throws on failure and returns the body. */
  async ask<T>(call: Call): Promise<T> {
    const { code, body } = await this.request(call);
    if (code >= 300) throw new Error(`${call.method} ${call.path}: ${code} ${JSON.stringify(body)}`);
    return body as T;
  }

  async list<T>(path: string): Promise<T[]> {
    return (await this.ask<{ items: T[] }>({ method: 'GET', path })).items;
  }

  disconnect(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  async remove(unmount?: () => Promise<void>): Promise<void> {
    this.disconnect();
    for (const name of [this.guestName, this.lab.name])
      if (existsSync(join(this.lab.home, name))) await this.kubelab(['down', `--name=${name}`]);
    await unmount?.();
    await rm(this.lab.home, { recursive: true, force: true });
  }

  /** The name of the joined node's own folder. */
  get guestName(): string {
    return `${this.lab.name}-g`;
  }
}

function connect(kubeconfig: string): Connection {
  const { clusters, users } = readKubeconfig(kubeconfig);
  const fields = { ...clusters[0]?.cluster, ...users[0]?.user };
  const pem = (name: string) => Buffer.from(must(fields[`${name}-data`]), 'base64').toString();
  return new Connection(must(fields.server), {
    ca: pem('certificate-authority'),
    cert: pem('client-certificate'),
    key: pem('client-key'),
  });
}

const releases = new Map<string, Promise<string>>();

/** Returns the folder with a release's code. It is extracted and installed once, and kept for later runs. */
export function checkoutOf(commit: string): Promise<string> {
  const install = async () => {
    const folder = join(ROOT, '.cache/releases', commit);
    if (!existsSync(folder)) {
      await mkdir(join(folder, '..'), { recursive: true });
      const unfinished = await mkdtemp(`${folder}-`);
      await extractCommit(commit, unfinished);
      await rename(unfinished, folder);
    }

    const { code, stderr } = await execute(join(folder, 'kubelab'), ['help'], { timeoutMs: COMMAND_MS });
    if (code !== 0) throw new Error(`cannot install ${commit}: ${stderr}`);
    return folder;
  };
  if (!releases.has(commit)) releases.set(commit, install());
  return must(releases.get(commit));
}
