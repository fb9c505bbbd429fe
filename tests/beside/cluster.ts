import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { TestLab } from '../support/lab.ts';
import { UPSTREAM_DIR } from '../support/upstream.ts';

export interface Item {
  readonly metadata: { readonly name: string; readonly uid: string; readonly deletionTimestamp?: string };
  readonly [field: string]: unknown;
}

export interface Answer {
  readonly code: number;
  readonly warnings: number;
  readonly body: Item & { readonly items?: readonly Item[] };
}

export interface Call {
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

const ANSWER_MS = 60_000;

/** A hollow lab, asked by plain HTTPS so that codes, warnings and JSON arrive as they were sent. */
export class Cluster {
  readonly lab: TestLab;
  #server = '';
  #agent: Agent | undefined;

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
    this.#server = /https:\/\/[\d.:]+/.exec(read('kubeconfig'))?.[0] ?? '';
    const identity = { ca: read('pki/ca.crt'), cert: read('pki/admin.crt'), key: read('pki/admin.key') };
    this.#agent = new Agent({ keepAlive: true, ...identity });
  }

  async ask({ method, path, body, headers }: Call): Promise<Answer> {
    const sent = body === undefined ? '' : JSON.stringify(body);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const all = {
        'content-type': 'application/json',
        'content-length': Buffer.byteLength(sent),
        ...headers,
      };
      const options = { method, agent: this.#agent, headers: all, signal: AbortSignal.timeout(ANSWER_MS) };
      request(this.#server + path, options, resolve)
        .on('error', reject)
        .end(sent);
    });
    const received = await text(response);
    return {
      code: response.statusCode ?? 0,
      warnings: response.headersDistinct.warning?.length ?? 0,
      body: (received.startsWith('{') ? JSON.parse(received) : {}) as Answer['body'],
    };
  }

  async remove(): Promise<void> {
    this.#agent?.destroy();
    await this.lab.remove();
  }
}
