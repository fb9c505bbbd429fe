import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach } from 'node:test';

interface EndingLab {
  readonly name: string;
  readonly folder: string;
  kubelab(words: readonly string[], options: { readonly timeoutMs: number }): Promise<unknown>;
}

const KUBELAB = resolve(import.meta.dirname, '../../kubelab');
const TIMEOUT_MS = 180_000;

/** Whether a test in this process has failed so far. The exit code is not known until the end. */
let hasFailed = false;
// Only register the hook in test files. Scripts use labs too, and registering a hook would start the test
// runner in them.
if (process.argv[1]?.endsWith('.test.ts') === true)
  afterEach((t) => {
    hasFailed ||= 'error' in t && Boolean(t.error);
  });

/**
 * Creates a folder for the logs of a lab that is about to be removed. It is kept, and its path printed, only
 * if a test fails.
 */
export function folderForLogs(lab: string): string {
  const folder = mkdtempSync(join(tmpdir(), `kubelab-logs-${lab}-`));
  process.once('exit', (code) => {
    if (code === 0 && !process.exitCode) rmSync(folder, { recursive: true, force: true });
    else
      writeSync(
        2,
        `lab "${lab}" is kept in ${folder}: ${readdirSync(folder).join(', ') || 'nothing could be read'}\n`,
      );
  });
  return folder;
}

/**
 * Saves a lab's logs and a recording in a folder that is only kept if a test fails.
 *
 * Recording every lab would slow down every run. However, the recording cannot simply be skipped, because a
 * test can still fail after it has removed its lab. For a lab of local processes, this function therefore
 * hard-links the lab's files, and the recording is made at exit if a test has failed. A container lab must be
 * recorded immediately, while its containers exist.
 */
export async function keepForFailure(lab: EndingLab): Promise<void> {
  if (!existsSync(lab.folder)) return;
  const kept = folderForLogs(lab.name);
  const [recording, home] = [join(kept, 'run.html'), join(kept, 'home')];
  const link = (names: readonly string[], target: string) => {
    mkdirSync(target, { recursive: true });
    spawnSync('cp', ['-al', ...names, target], { cwd: lab.folder });
  };
  const namesIn = (part: string) =>
    existsSync(join(lab.folder, part)) ? readdirSync(join(lab.folder, part)) : [];
  if (namesIn('logs').length > 0) link(['logs'], kept);
  const stores = namesIn('data').filter((name) => name.startsWith('etcd-'));
  if (stores.length === 0 || hasFailed) {
    await lab.kubelab(['record', recording], { timeoutMs: TIMEOUT_MS });
    return;
  }
  link(['lab.json', 'logs', 'images', 'pki'], join(home, lab.name));
  link(
    stores.map((name) => join('data', name)),
    join(home, lab.name, 'data'),
  );
  process.prependOnceListener('exit', (code) => {
    const env = { ...process.env, KUBELAB_HOME: home };
    if (code !== 0)
      spawnSync(KUBELAB, ['record', recording, '--name', lab.name], { env, timeout: TIMEOUT_MS });
    rmSync(home, { recursive: true, force: true });
  });
}
