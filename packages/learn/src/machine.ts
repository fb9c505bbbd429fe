/**
 * Installs a lesson's tools and files on a node, and runs its scripts there. The code that runs on the node
 * is in `inside/`.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { convertProcessSignalToExitCode, stripVTControlCharacters } from 'node:util';
import { harmless, must } from '@kubelab/component-base';
import { type OpenLab, requireMember, type TerminalOptions } from '@kubelab/lab';
import { adminKubeconfig } from '@kubelab/lab/folder';
import { ALLOWLIST_MARK } from '@kubelab/lab/netns';
import { describeLab, inside, kubeadmServer, membersOf } from '@kubelab/lab/plan';
import { pack } from 'tar-stream';
import type { AssetFile } from './lesson.ts';

const INSIDE = join(import.meta.dirname, 'inside');
/** A command prefix that clears the environment, so that a lesson does not inherit the user's variables. */
const CLEAN = ['env', '-i', 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'];
/** The path under which the files of the `inside/` folder are available to a lesson. */
export const KIT = '/run/lesson/kit';
const SYSTEMD_SOCKET = '/run/systemd/private';
const OUTPUT_CHARACTERS_MAX = 64 << 10;
/**
 * How long to wait for remaining output after a process exits. The wait is limited, because a script's
 * background process may hold the output open.
 */
const LAST_OUTPUT_MS = 500;

const PROGRAMS: Readonly<Record<string, string>> = {
  'bin/k': 'exec kubectl "$@"',
  // The cleanup between lessons kills processes that have KUBELAB_LESSON set. Unset that variable, because
  // this client may be the one that started the cleanup and must not be killed.
  'bin/kubelab': `exec env -u KUBELAB_LESSON node --no-warnings ${KIT}/client.ts kubelab "$@"`,
  'bin/ssh': `exec node --no-warnings ${KIT}/client.ts ssh "$@"`,
  'bin/sudo':
    'while [ "${1#-}" != "$1" ]; do [ "$1" != -u ] || shift; shift; done\n[ $# = 0 ] || exec env "$@"',
  'spare/vim': 'exec vi "$@"',
};

/**
 * A `block` is a code block from a step's text. It serves as the solution if the step has no solution script.
 */
export type ScriptKind = 'verify' | 'background' | 'foreground' | 'solution' | 'block';

export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export class Machine {
  readonly #lab: OpenLab;
  readonly #node: string;
  /**
   * The lesson's files are stored in the node's data folder, so that they persist when the node is stopped or
   * its image is replaced.
   */
  readonly #folder: string;

  constructor(lab: OpenLab, node: string) {
    // Lessons cannot run on a hollow node, because their commands would then run directly on the user's
    // machine.
    if (!describeLab(lab.plan).hasContainers)
      throw new Error('the nodes of this lab are hollow, so they cannot run scripts');
    this.#lab = lab;
    this.#node = node;
    this.#folder = `${lab.driver.pathsOf(lab, requireMember(lab.plan, node)).data}/lesson`;
  }

  /** Returns the command line that runs a script from `inside/` on the node. */
  kitCommand(script: string, args: readonly string[], options?: TerminalOptions): Promise<readonly string[]> {
    return this.#onNode(['sh', `${this.#folder}/kit/${script}`, ...args], options);
  }

  /** Runs a program as the lesson's restricted root user. */
  async run(
    args: readonly string[],
    input?: string | Buffer,
    onOutput?: (text: string) => void,
  ): Promise<Outcome> {
    return outcomeOf(await this.kitCommand('enter.sh', args), input, onOutput);
  }

  /** Runs a lesson's script on the node. If the script exceeds its time limit, the exit code is 124. */
  runScript(
    kind: ScriptKind,
    text: string,
    limitSeconds: number,
    onOutput?: (text: string) => void,
  ): Promise<Outcome> {
    return this.run(['bash', `${KIT}/run.sh`, kind, String(limitSeconds)], text, onOutput);
  }

  /**
   * Reports whether the node is ready to run scripts. With `netns`, it is ready once all host files except
   * the program folders are hidden.
   */
  isUsable(): Promise<boolean> {
    const { usesHostPrograms, hasSystemd } = describeLab(this.#lab.plan);
    return this.#test('-e', usesHostPrograms ? ALLOWLIST_MARK : hasSystemd ? SYSTEMD_SOCKET : '/');
  }

  /**
   * Installs the tools on the node and cleans up after the previous lesson. `programs` maps command names to
   * programs on the host.
   */
  async renew(programs: Readonly<Record<string, string>>, keptAs = ''): Promise<void> {
    const { plan } = this.#lab;
    if (!(await this.isUsable()))
      throw new Error(
        `${this.#node} is still starting: try again in a moment, or see "kubelab logs ${this.#node} --name ${plan.name}"`,
      );
    const kit = pack();
    for (const name of readdirSync(INSIDE)) kit.entry({ name }, readFileSync(join(INSIDE, name)));
    // The `ssh` wrapper is skipped on nodes with systemd, because they have OpenSSH.
    for (const [name, text] of Object.entries(PROGRAMS))
      if (name !== 'bin/ssh' || !describeLab(plan).hasSystemd)
        kit.entry({ name, mode: 0o755 }, `#!/bin/sh\n${text}\n`);
    for (const [name, path] of Object.entries(programs)) {
      // Link to the program if the node can see it. Otherwise, copy it to the node.
      if (await this.#test('-x', path)) kit.entry({ name: `bound/${name}`, type: 'symlink', linkname: path });
      else kit.entry({ name: `bound/${name}`, mode: 0o755 }, readFileSync(path));
    }
    if (describeLab(plan).usesHostPrograms) kit.entry({ name: 'needs-allowlist' }, '');
    if (describeLab(plan).hasSystemd) kit.entry({ name: 'has-systemd' }, '');
    kit.entry({ name: 'package.json' }, '{"type":"module"}');
    const { text, server } = await lessonAccess(this.#lab);
    kit.entry({ name: 'kubeconfig', mode: 0o600 }, kubeconfigWithin(text, plan.name, server));
    kit.finalize();
    const unpack = 'mkdir -p "$0" && tar -xf - -C "$0" && exec sh "$0/renew.sh" "$1"';
    this.#require(
      await outcomeOf(
        await this.#onNode(['sh', '-c', unpack, `${this.#folder}/kit`, keptAs]),
        await buffer(kit),
      ),
    );
  }

  async place(files: readonly AssetFile[]): Promise<void> {
    if (files.length === 0) return;
    const archive = pack();
    for (const { path, mode, bytes } of files) archive.entry({ name: path.slice(1), mode }, bytes);
    archive.finalize();
    this.#require(await this.run(['tar', '-xf', '-', '-C', '/'], await buffer(archive)));
  }

  /** Configures the cluster to match the named Killercoda environment. */
  async shapeCluster(cluster: string): Promise<void> {
    this.#require(await this.run(['sh', `${KIT}/cluster.sh`, cluster]));
  }

  /** Returns the programs that are not installed on the node. */
  async missing(programs: readonly string[]): Promise<string[]> {
    const script = 'for each; do command -v "$each" >/dev/null || echo "$each"; done';
    const { stdout } = this.#require(await this.run(['sh', '-c', script, 'sh', ...programs]));
    return stdout.split('\n').filter(Boolean);
  }

  async #test(...args: readonly string[]): Promise<boolean> {
    return (await outcomeOf(await this.#onNode(['test', ...args]))).code === 0;
  }

  #onNode(args: readonly string[], options?: TerminalOptions): Promise<readonly string[]> {
    const lab = this.#lab;
    return lab.driver.shellCommand(lab, requireMember(lab.plan, this.#node), [...CLEAN, ...args], options);
  }

  #require(outcome: Outcome): Outcome {
    if (outcome.code !== 0)
      throw new Error(`${this.#node} cannot be prepared for the lesson: ${lastLine(outcome.stderr)}`);
    return outcome;
  }
}

/**
 * Returns the kubeconfig and the server URL that a lesson uses. In a lab with the kubeadm layout, the
 * kubeconfig is `admin.conf`.
 */
async function lessonAccess({ folder, plan }: Pick<OpenLab, 'folder' | 'plan'>) {
  if (plan.layout === 'kubeadm')
    return { text: readFileSync(join(folder.path, 'pki/admin.conf'), 'utf8'), server: kubeadmServer(plan) };
  const balancer = must(membersOf(plan, 'lb')[0], 'a lab has a balancer');
  return { text: await adminKubeconfig({ folder, plan }), server: `https://${inside(balancer, 'rest')}` };
}

/**
 * Rewrites a kubeconfig to use `server` and kubeadm's cluster and context names, which lessons expect. The
 * text is JSON or YAML.
 */
export function kubeconfigWithin(text: string, labName: string, server: string): string {
  const name = new RegExp(
    `(?<=(?:name|cluster|context)"?: "?(?:kubernetes-admin@)?)${labName}(?="?,?$)`,
    'gm',
  );
  return text.replace(/https:\/\/[^\s"']+/, server).replaceAll(name, 'kubernetes');
}

/** Starts a process in a new session, so that nothing in the lab can open the user's terminal. */
export function start([command = '', ...args]: readonly string[]): ChildProcessWithoutNullStreams {
  const child = spawn(command, args, { detached: true });
  // Writing fails if the program has exited. Its exit code explains the failure better than the write error.
  child.stdin.on('error', harmless('the exit code reports a failure'));
  return child;
}

/** Resolves with the exit code when the process has ended and its output has been read. */
export async function ended(child: ChildProcessWithoutNullStreams): Promise<number> {
  const closed = new Promise((resolve) => child.once('close', resolve));
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
  await Promise.race([closed, delay(LAST_OUTPUT_MS)]);
  return code ?? convertProcessSignalToExitCode(signal);
}

/**
 * Removes escape sequences and control characters from a script's output, so that a terminal or the dashboard
 * can show it safely.
 */
export function printable(text: string): string {
  return stripVTControlCharacters(text).replaceAll(/(?![\n\t])\p{Cc}/gu, '');
}

/** Returns the last line that contains a letter or digit, so separator lines are skipped. */
export function lastLine(text: string): string {
  const lines = printable(text).split('\n');
  return (lines.findLast((line) => /[\p{L}\p{N}]/u.test(line)) ?? '').trim().slice(0, 500);
}

async function outcomeOf(
  words: readonly string[],
  input?: string | Buffer,
  onOutput?: (text: string) => void,
): Promise<Outcome> {
  const child = start(words);
  const texts = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (text: string) => {
      texts[name] = (texts[name] + text).slice(-OUTPUT_CHARACTERS_MAX);
      onOutput?.(printable(text));
    });
  }
  child.stdin.end(input);
  return { code: await ended(child), ...texts };
}
