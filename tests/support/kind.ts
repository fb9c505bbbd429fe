import { mkdtempSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeLabsIfKilled } from './if-killed.ts';
import { execute, must, type Outcome, ROOT, type RunOptions } from './lab.ts';
import { searchLabLogs } from './logged-errors.ts';

export const KIND_HEADER = 'kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n';

/** Simulates a user of the `kind` command, with a separate kubelab home and kubeconfig. */
export class KindCaller {
  readonly home = mkdtempSync(join(tmpdir(), 'kubelab-test-'));
  readonly #env: Readonly<Record<string, string>>;

  constructor(driver: string) {
    removeLabsIfKilled(join(this.home, 'labs'), this.home);
    this.#env = {
      KUBELAB_HOME: join(this.home, 'labs'),
      KUBECONFIG: join(this.home, 'config'),
      KUBELAB_KIND_DRIVER: driver,
      KIND_CLUSTER_NAME: '',
      PATH: `${join(this.home, 'bin')}:${ROOT}:${process.env.PATH}`,
    };
  }

  /** Runs a shell command in the caller's directory. */
  run(line: string, options: RunOptions = {}): Promise<Outcome> {
    const env = { ...this.#env, ...options.env };
    return execute('sh', ['-ec', `cd "$0"; ${line}`, this.home], { timeoutMs: 600_000, ...options, env });
  }

  /** Runs a shell command that must succeed, and returns its stdout. */
  async output(line: string, options?: RunOptions): Promise<string> {
    return must(line, await this.run(line, options));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const lab of await readdir(join(this.home, 'labs')).catch(() => []))
      if (!lab.startsWith('.')) await searchLabLogs(join(this.home, 'labs', lab));
    await this.run('for lab in $(ls labs); do kubelab down --name "$lab"; done');
    await rm(this.home, { recursive: true, force: true });
  }
}
