import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { removeLabsIfKilled } from './if-killed.ts';
import { keepForFailure } from './kept-logs.ts';
import { noteRestart, searchLabLogs } from './logged-errors.ts';
import { assertNoFalseAlarms } from './why.ts';

export const ROOT = resolve(import.meta.dirname, '../..');

/** Settings of the Go runtime that save a sixth of the CPU time of a short kubectl command. */
const CHEAP_KUBECTL = { GOGC: '800', GOMAXPROCS: '1' };

export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly input?: string;
  readonly timeoutMs?: number;
}

/** Runs a program and waits for it to exit. */
export function execute(
  command: string,
  args: readonly string[],
  { env, input, timeoutMs = 120_000 }: RunOptions = {},
): Promise<Outcome> {
  return new Promise((done, reject) => {
    const child = spawn(command, args, { env: { ...process.env, ...env }, stdio: ['pipe', 'pipe', 'pipe'] });
    const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs);
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    child.once('error', reject);
    child.once('close', (code) => {
      clearTimeout(timer);
      done({ code: code ?? -1, stdout, stderr });
    });
    child.stdin.on('error', () => undefined);
    child.stdin.end(input);
  });
}

/**
 * Returns a lab name that is unique to this process. Namespaces, cgroups and containers are named after their
 * lab, and other tests may run concurrently.
 */
export function ownName(name: string): string {
  return `${name}-${process.pid.toString(36).padStart(5, '0')}`;
}

/** A lab for one test file, with its own kubelab home folder, name and ports. */
export class TestLab {
  readonly name: string;
  readonly home: string;
  kubectlPath = 'kubectl';
  /**
   * Set this if the tests leave a fault that the status of pods and Services does not show, such as a wrong
   * Ingress.
   */
  leavesFaults = false;
  /** The checkout whose `kubelab` runs the commands. */
  checkout = ROOT;

  constructor(purpose: string, name = ownName(purpose)) {
    this.name = name;
    this.home = mkdtempSync(join(tmpdir(), 'kubelab-test-'));
    removeLabsIfKilled(this.home);
  }

  get folder(): string {
    return join(this.home, this.name);
  }
  get kubeconfig(): string {
    return join(this.folder, 'kubeconfig');
  }

  /** Runs `kubelab <words> --name <this lab>`. */
  async kubelab(words: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    if (words[0] === 'down') await Promise.all([keepForFailure(this), searchLabLogs(this.folder)]);
    if (words[0] === 'up') noteRestart(this.folder);
    const separator = words.indexOf('--');
    const own =
      separator < 0
        ? [...words, '--name', this.name]
        : [...words.slice(0, separator), '--name', this.name, ...words.slice(separator)];
    return execute(join(this.checkout, 'kubelab'), own, {
      ...options,
      env: { KUBELAB_HOME: this.home, KUBECACHEDIR: join(this.home, 'kube-cache'), ...options.env },
    });
  }

  /** Runs `kubelab <words>` without adding this lab's `--name` flag. */
  bare(words: readonly string[]): Promise<Outcome> {
    return execute(join(this.checkout, 'kubelab'), words, { env: { KUBELAB_HOME: this.home } });
  }

  /** Like `kubelab`, but throws on failure. Returns the standard output. */
  async ok(words: readonly string[], options: RunOptions = {}): Promise<string> {
    return must(`kubelab ${words.join(' ')}`, await this.kubelab(words, options));
  }

  kubectl(words: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return execute(this.kubectlPath, ['--kubeconfig', this.kubeconfig, ...words], {
      ...options,
      env: { KUBECACHEDIR: join(this.home, 'kube-cache'), HOME: this.home, ...CHEAP_KUBECTL, ...options.env },
    });
  }

  async kubectlOk(words: readonly string[], options: RunOptions = {}): Promise<string> {
    return must(`kubectl ${words.join(' ')}`, await this.kubectl(words, options));
  }

  async json<T>(words: readonly string[]): Promise<T> {
    return JSON.parse(await this.kubectlOk([...words, '-o', 'json'])) as T;
  }

  async status(): Promise<LabStatusJson> {
    return JSON.parse(await this.ok(['status', '--json'])) as LabStatusJson;
  }

  /**
   * Removes the lab. Fails afterwards if `kubelab why` had raised an alarm about a healthy application in it.
   * If `down` fails, so does this method, and the lab's folder is kept.
   */
  async remove(): Promise<void> {
    if (!existsSync(this.home)) return;

    try {
      if (!this.leavesFaults) await assertNoFalseAlarms(this);
    } finally {
      await this.ok(['down']);
      rmSync(this.home, { recursive: true, force: true });
    }
  }
}

export interface LabStatusJson {
  readonly name: string;
  readonly driver: string;
  readonly members: readonly {
    readonly name: string;
    readonly kind: string;
    readonly state: string;
    readonly role?: string;
    readonly pid?: number;
    readonly container?: string;
    readonly isCut?: true;
  }[];
}

export function must(what: string, { code, stdout, stderr }: Outcome): string {
  if (code !== 0) throw new Error(`${what}: exit ${code}\n${stdout}\n${stderr}`);
  return stdout;
}

const SDK_FOLDERS = ['/usr/lib/google-cloud-sdk/bin', '/google-cloud-sdk/bin', '/opt/google-cloud-sdk/bin'];

/**
 * Returns the paths of the installed kubectl binaries for these minor versions, keyed by version. Set
 * `KUBECTL` to add another binary.
 */
export function installedKubectls(versions: readonly string[]): Map<string, string> {
  const found = new Map<string, string>();
  for (const version of versions) {
    const path = SDK_FOLDERS.map((folder) => join(folder, `kubectl.${version}`)).find(existsSync);
    if (path !== undefined) found.set(version, path);
  }
  const given =
    process.env.KUBECTL ??
    (process.env.PATH ?? '')
      .split(':')
      .map((folder) => join(folder, 'kubectl'))
      .find(existsSync);
  if (found.size === 0 && given !== undefined) found.set('installed', given);
  return found;
}

/**
 * The timeout for a node to become NotReady. It is generous, because the node monitor grace period is
 * extended while the machine is busy. How long it really takes is measured by the benchmark.
 */
export const NOT_READY_MS_MAX = 60_000;
