import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { must } from '@kubelab/component-base';
import { TestLab } from '../support/lab.ts';
import { UPSTREAM_DIR } from '../support/upstream.ts';
import { type Answer, type Call, Connection } from './connection.ts';

/** A hollow lab, and a connection to its API server. */
export class Cluster {
  readonly lab: TestLab;
  #connection: Connection | undefined;

  constructor(name: string) {
    this.lab = new TestLab(name);
    this.lab.kubectlPath = join(UPSTREAM_DIR, 'kubectl');
  }

  async start(flags: readonly string[]): Promise<void> {
    const small = ['--driver=hollow', '--etcd=1', '--apiservers=1', '--timings=kubernetes'];
    await this.lab.ok(['up', ...small, '--node-cpu=64', '--node-memory=64Gi', ...flags], {
      timeoutMs: 400_000,
    });
    const read = (file: string) => readFileSync(join(this.lab.folder, file), 'utf8');
    const server = /https:\/\/[\d.:]+/.exec(read('kubeconfig'))?.[0] ?? '';
    const identity = { ca: read('pki/ca.crt'), cert: read('pki/admin.crt'), key: read('pki/admin.key') };
    this.#connection = new Connection(server, identity);
  }

  ask(call: Call): Promise<Answer> {
    return must(this.#connection).ask(call);
  }

  async remove(): Promise<void> {
    this.#connection?.close();
    await this.lab.remove();
  }
}
