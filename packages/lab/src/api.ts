import type { ClientRequest, IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { createSecureContext } from 'node:tls';
import { harmless, oncePer } from '@kubelab/component-base';
import { lookupOnce } from '@kubelab/component-base/lookup';
import { describeLab } from './core/description.ts';
import { balancerOf, fromHost } from './core/plan.ts';
import type { DriverLab } from './drivers/driver.ts';
import { credentialsOf } from './folder/pki.ts';
import { sendRequest } from './request.ts';

const ANSWER_MS = 10_000;

/**
 * `members` is the user that the supervisor authenticates as when it writes the pods that represent the lab's
 * components.
 */
type User = 'admin' | 'members';

/** A JSON client for the Kubernetes API. It loads faster and needs less memory than the typed client. */
export class ApiClient {
  readonly #pki: string;
  readonly #user: User;
  #agent: Agent | undefined;

  /**
   * `pki` is the folder with `ca.crt` and the user's certificate and key. They are read at the first request.
   */
  constructor(pki: string, user: User) {
    this.#pki = pki;
    this.#user = user;
  }

  /**
   * Returns the response body as text. A DELETE of an object that is already gone returns the JSON text
   * `null`.
   */
  async askText(method: string, url: string, body?: unknown, accept = '*/*'): Promise<string> {
    const headers = {
      accept,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    };
    const agent = this.#connect();
    const response = await sendRequest(url, { method, agent, headers, body, timeout: ANSWER_MS });
    const answer = await text(response);
    const { statusCode = 0 } = response;
    if (statusCode < 300) return answer;
    if (statusCode === 404 && method === 'DELETE') return 'null';
    const { pathname, search } = new URL(url);
    throw new Error(`${method === 'GET' ? '' : `${method} `}${pathname}${search}: ${statusCode} ${answer}`);
  }

  async ask(method: string, url: string, body?: unknown): Promise<unknown> {
    return JSON.parse(await this.askText(method, url, body));
  }

  /**
   * Watches a collection, for callers that list it again after a change. `event` gets each event as JSON
   * text.
   */
  watch(
    url: string,
    on: { readonly event: (json: string) => void; readonly close: () => void },
  ): ClientRequest {
    const watch = request(url, { agent: this.#connect() }, (response) => {
      createInterface({ input: response })
        .on('line', on.event)
        .on('error', () => watch.destroy());
    });
    watch.on('error', harmless('the caller watches again after the close event')).once('close', on.close);
    watch.end();
    return watch;
  }

  close(): void {
    this.#agent?.destroy();
  }

  #connect(): Agent {
    return (this.#agent ??= new Agent({
      keepAlive: true,
      lookup: lookupOnce,
      secureContext: createSecureContext(credentialsOf(this.#pki, this.#user)),
    }));
  }
}

function apiUrl({ plan }: DriverLab): string {
  return `https://${fromHost(plan, balancerOf(plan), 'rest')}`;
}

/** Returns the API server's URL on this machine and the administrator's credentials. */
export async function adminAccess(lab: DriverLab) {
  return { url: apiUrl(lab), identity: credentialsOf(join(lab.folder.path, 'pki'), 'admin') };
}

/**
 * Clients are cached, because the API is polled often while a lab starts, and loading the keys would take
 * most of each attempt.
 */
const adminOf = oncePer((lab: DriverLab) => new ApiClient(join(lab.folder.path, 'pki'), 'admin'));

/**
 * Reads a path as the lab's administrator. For resources that the typed client does not support, such as
 * logs.
 */
export async function readApiText(lab: DriverLab, path: string, accept?: string): Promise<string> {
  return adminOf(lab).askText('GET', `${apiUrl(lab)}${path}`, undefined, accept);
}

export async function createObject(lab: DriverLab, collection: string, object: object): Promise<void> {
  await adminOf(lab).askText('POST', `${apiUrl(lab)}${collection}`, object);
}

export async function patchObject(lab: DriverLab, path: string, patch: object): Promise<void> {
  await adminOf(lab).askText('PATCH', `${apiUrl(lab)}${path}`, patch);
}

/** Like `readApiText`, but returns a stream, because logs may be long or endless. */
export async function openApiStream(lab: DriverLab, path: string): Promise<IncomingMessage> {
  const { url, identity } = await adminAccess(lab);
  const response = await sendRequest(`${url}${path}`, identity);
  if (response.statusCode === 200) return response;
  const body = await text(response);
  throw new Error(/"message":"((?:[^"\\]|\\.)*)"/.exec(body)?.[1] ?? `${response.statusCode} ${body}`);
}

const METRICS_MS = 3000;

/**
 * Returns the names of the leaders among the schedulers and controller managers that run upstream's binaries.
 * It reads each process's metrics, because a Lease identifies its holder only by a host name and a random
 * suffix. A process that does not respond is skipped.
 */
export async function upstreamLeaders(lab: DriverLab): Promise<string[]> {
  const elected = describeLab(lab.plan).members.filter(
    ({ kind, program }) => (kind === 'scheduler' || kind === 'controller-manager') && program !== undefined,
  );
  if (elected.length === 0) return [];
  const { identity } = await adminAccess(lab);
  const metrics = await Promise.all(
    elected.map((member) => {
      const url = `https://${fromHost(lab.plan, member, 'https')}/metrics`;
      return sendRequest(url, { ...identity, signal: AbortSignal.timeout(METRICS_MS) })
        .then(text)
        .catch(harmless('a member that does not respond is not shown as the leader'));
    }),
  );
  return elected
    .filter((_, i) => /^leader_election_master_status\{.*\} 1$/m.test(metrics[i] ?? ''))
    .map(({ name }) => name);
}
