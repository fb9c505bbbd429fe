import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createSecureContext } from 'node:tls';
import { fromHost, membersOf } from './core/plan.ts';
import type { DriverLab } from './drivers/driver.ts';

const ANSWER_MS = 10_000;

/** Like `readApiText`, but returns a stream, because logs may be long or endless. */
export async function openApiStream(lab: DriverLab, path: string): Promise<IncomingMessage> {
  const { url, identity } = await adminAccess(lab);
  return new Promise((resolve, reject) => {
    const outgoing = request(`${url}${path}`, identity, (response) => {
      if (response.statusCode === 200) resolve(response);
      else
        void text(response).then((body) =>
          reject(new Error(messageOf(body) ?? `${response.statusCode} ${body}`)),
        );
    });
    outgoing.once('error', reject);
    outgoing.end();
  });
}

function messageOf(body: string): string | undefined {
  return /"message":"((?:[^"\\]|\\.)*)"/.exec(body)?.[1];
}

/** The API's address on this machine, and the administrator's certificate. */
export async function adminAccess({ folder, plan }: DriverLab) {
  const [balancer] = membersOf(plan, 'lb');
  if (balancer === undefined) throw new Error('the lab has no load balancer');
  const read = (file: string) => readFile(join(folder.path, 'pki', file));
  const [ca, cert, key] = await Promise.all([read('ca.crt'), read('admin.crt'), read('admin.key')]);
  return { url: `https://${fromHost(plan, balancer, 'rest')}`, identity: { ca, cert, key } };
}

/**
 * The API's answer to a GET request of the lab's administrator, as text. For resources that the typed client does not support, such as
 * logs.
 */
export function readApiText(lab: DriverLab, path: string): Promise<string> {
  return ask(lab, path);
}

/** Sends a merge patch as the lab's administrator. Like `readApiText`, it spares a command the time that the typed client takes to load. */
export async function patchObject(lab: DriverLab, path: string, patch: object): Promise<void> {
  await ask(lab, path, JSON.stringify(patch));
}

/** Reading the keys costs more than a refused connection, and a starting lab is asked many times. */
const accesses = new WeakMap<DriverLab, { readonly server: string; readonly agent: Agent }>();

async function ask(lab: DriverLab, path: string, patch?: string): Promise<string> {
  let access = accesses.get(lab);
  if (access === undefined) {
    const { url, identity } = await adminAccess(lab);
    access = {
      server: url,
      agent: new Agent({ keepAlive: true, secureContext: createSecureContext(identity) }),
    };
    accesses.set(lab, access);
  }
  const { server, agent } = access;
  const url = `${server}${path}`;
  const verb =
    patch === undefined
      ? {}
      : { method: 'PATCH', headers: { 'content-type': 'application/merge-patch+json' } };
  return new Promise((resolve, reject) => {
    const outgoing = request(url, { agent, ...verb, timeout: ANSWER_MS }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => (text += part));
      response
        .once('error', reject)
        .on('end', () =>
          response.statusCode === 200
            ? resolve(text)
            : reject(new Error(`${path}: ${response.statusCode} ${text}`)),
        );
    });
    outgoing.once('timeout', () =>
      outgoing.destroy(new Error(`${path}: no answer within ${ANSWER_MS / 1000} s`)),
    );
    outgoing.once('error', reject);
    outgoing.end(patch);
  });
}
