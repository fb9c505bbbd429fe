import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve as resolvePath } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Lab, LabOptions, LabStatus } from './types.ts';

export type { Lab, LabMember, LabOptions, LabStatus } from './types.ts';

/**
 * Labs for tests and scripts. This module has to load in the importing process, on Node 18 or newer, while the operations on a lab need
 * Node 24. It therefore runs the `kubelab` command, which finds the right Node.
 */
const COMMAND = fileURLToPath(new URL('../../../../kubelab', import.meta.url));

const UNNAMED_SAVE = 'unnamed';

/** Running labs, which are removed when the process ends. */
const running = new Map<
  string,
  { readonly env: Readonly<Record<string, string>>; readonly record: string | undefined }
>();
const RECORD_MS = 300_000;
/** The process needs only one listener for all its labs. */
let watchesExit = false;

/** Starts a lab, and resolves when its nodes are Ready and DNS responds. */
export async function createLab(options: LabOptions = {}): Promise<Lab> {
  const name = options.name ?? `test-${randomBytes(4).toString('hex')}`;
  const home = options.home ?? (await mkdtemp(join(tmpdir(), 'kubelab-')));
  const env = { KUBELAB_HOME: home };
  const kubelab = (...words: readonly string[]) =>
    run([...words.slice(0, 1), '--name', name, ...words.slice(1)], env);
  const entry = { env, record: options.record && resolvePath(options.record) };
  let isEnding = false;
  const down = async (): Promise<void> => {
    if (isEnding) return;
    isEnding = true;
    // A failed recording must not prevent the cleanup or hide why a test failed.
    if (entry.record !== undefined)
      await kubelab('record', entry.record).catch((error: Error) => process.emitWarning(error.message));
    running.delete(name);
    await kubelab('down');
    if (options.home === undefined) await rm(home, { recursive: true, force: true });
  };
  endWithProcess();
  running.set(name, entry);
  try {
    await run(['up', '--name', name, ...flagsOf(options)], env, options.onOutput);
    if (options.images !== undefined && options.images.length > 0) await kubelab('load', ...options.images);
    let usualSave: string[] = [];
    const variables = parseExports(await kubelab('env'));
    return {
      name,
      kubeconfig: variables.KUBECONFIG ?? '',
      env: variables,
      kubelab,
      load: async (...images) => void (await kubelab('load', ...images)),
      kill: async (member) => void (await kubelab('kill', member)),
      stop: async (member) => void (await kubelab('stop', member)),
      start: async (member) => void (await kubelab('start', member)),
      pause: async (member) => void (await kubelab('pause', member)),
      resume: async (member) => void (await kubelab('resume', member)),
      async save(save = UNNAMED_SAVE) {
        await kubelab('save', '--yes', '--', save);
        if (save === UNNAMED_SAVE) usualSave = [save];
      },
      async reset(save, { restartPods = false } = {}) {
        await kubelab(
          'reset',
          '--no-undo',
          `--restart-pods=${restartPods}`,
          '--',
          ...(save === undefined ? usualSave : [save]),
        );
      },
      status: async () => JSON.parse(await kubelab('status', '--json')) as LabStatus,
      down,
      [Symbol.asyncDispose]: down,
    };
  } catch (error) {
    // The reason for the failed start matters more than errors during the cleanup.
    await down().catch(() => undefined);
    throw error;
  }
}

function flagsOf(options: LabOptions): string[] {
  const { driver, light, nodes, etcd, apiservers, timings, config, flags = [] } = options;
  const hasFile = config !== undefined;
  // Settings of a configuration file must not be overridden by defaults.
  const values = {
    config,
    driver,
    light,
    timings,
    nodes: nodes ?? (hasFile ? undefined : 1),
    etcd: etcd ?? (hasFile ? undefined : 1),
    apiservers: apiservers ?? (hasFile ? undefined : 1),
  };
  const given = Object.entries(values).filter(([, value]) => value !== undefined);
  return [...given.map(([name, value]) => `--${name}=${value}`), ...flags];
}

/** Runs the command and returns its stdout. */
function run(
  words: readonly string[],
  env: Readonly<Record<string, string>>,
  onOutput?: (line: string) => void,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(COMMAND, words, {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    if (onOutput !== undefined) createInterface({ input: child.stdout }).on('line', onOutput);
    child.once('error', reject);
    child.once('close', (code) => {
      if (code === 0) resolve(stdout);
      else reject(new Error(`kubelab ${words[0]}: ${stderr.trim() || stdout.trim() || `exit ${code}`}`));
    });
  });
}

/** Parses `export NAME='value'` lines, as printed by `kubelab env`. */
export function parseExports(text: string): Record<string, string> {
  const lines = text.matchAll(/^export (\w+)=(?:'((?:[^']|'\\'')*)'|(\S*))$/gm);
  return Object.fromEntries(
    Array.from(lines, ([, name = '', quoted, bare]) => [
      name,
      quoted?.replaceAll(`'\\''`, "'") ?? bare ?? '',
    ]),
  );
}

/** Removes labs that are still running when a test run is interrupted or ends without `down`. */
function endWithProcess(): void {
  if (watchesExit) return;
  watchesExit = true;
  process.on('exit', () => {
    for (const [name, { env, record }] of running) {
      // This blocks, because CI collects the file as soon as the process exits.
      if (record !== undefined)
        spawnSync(COMMAND, ['record', record, '--name', name], {
          env: { ...process.env, ...env },
          stdio: ['ignore', 2, 2],
          timeout: RECORD_MS,
        });
      const child = spawn(COMMAND, ['down', '--name', name], {
        env: { ...process.env, ...env },
        detached: true,
        stdio: 'ignore',
      });
      child.unref();
    }
  });
}
