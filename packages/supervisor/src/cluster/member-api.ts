import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { ClientRequest } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';

const ANSWER_MS = 10_000;

/**
 * Requests of a lab's supervisor to the API, as the identity that writes the members' pods. It sends JSON without the typed client, because
 * the supervisor must stay small.
 */
export class MemberApi {
  /** The folder with `ca.crt`, `members.crt` and `members.key`. */
  readonly #pki: string;
  #agent: Agent | undefined;

  constructor(pki: string) {
    this.#pki = pki;
  }

  /** Returns undefined if an object to delete is already gone. */
  async ask(method: string, url: string, body?: unknown): Promise<unknown> {
    const agent = (this.#agent ??= await openAgent(this.#pki));
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    return new Promise((resolve, reject) => {
      const headers = { 'content-type': type, accept: 'application/json' };
      const outgoing = request(url, { method, agent, headers, timeout: ANSWER_MS }, (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (part: string) => (text += part));
        response.once('error', reject).once('end', () => {
          const { statusCode = 0 } = response;
          if (statusCode < 300) resolve(JSON.parse(text));
          else if (statusCode === 404 && method === 'DELETE') resolve(undefined);
          else reject(new Error(`${method} ${new URL(url).pathname}: ${statusCode} ${text.slice(0, 500)}`));
        });
      });
      outgoing.once('timeout', () => outgoing.destroy(new Error('the API is not responding')));
      outgoing.once('error', reject);
      outgoing.end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  /** Follows a list. Its events are only counted: the list is then read again as a whole. */
  watch(url: string, on: { readonly event: () => void; readonly close: () => void }): ClientRequest {
    const watch = request(url, { agent: this.#agent }, (response) => {
      response.on('data', on.event).on('error', () => watch.destroy());
    });
    watch.on('error', () => undefined).once('close', on.close);
    watch.end();
    return watch;
  }

  close(): void {
    this.#agent?.destroy();
  }
}

async function openAgent(pki: string): Promise<Agent> {
  const path = (file: string) => join(pki, file);
  if (!existsSync(path('members.crt')))
    throw new Error('the lab has no certificate for it: run "kubelab up" to create one');
  const [ca, cert, key] = await Promise.all(
    ['ca.crt', 'members.crt', 'members.key'].map((file) => readFile(path(file), 'utf8')),
  );
  return new Agent({ keepAlive: true, ca, cert, key });
}
