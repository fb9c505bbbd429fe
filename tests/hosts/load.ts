/** Clients for tests that send many requests at once. Unlike kubectl, they never retry. */
import { readFileSync } from 'node:fs';
import { type ClientHttp2Session, connect } from 'node:http2';
import { join } from 'node:path';
import type { WebhookServer } from '../../packages/apiserver/src/testing/webhook-server.ts';
import type { TestLab } from '../support/lab.ts';

export const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';

/** With `isAdmin`, requests have the administrator's client certificate, and need no token. */
export function openSession(lab: TestLab, { isAdmin = false } = {}): ClientHttp2Session {
  const read = (name: string) => readFileSync(join(lab.folder, name), 'utf8');
  return connect(/https:\/\/[\d.:]+/.exec(read('kubeconfig'))?.[0] ?? '', {
    ca: read('pki/ca.crt'),
    ...(isAdmin && { cert: read('pki/admin.crt'), key: read('pki/admin.key') }),
    maxSessionMemory: 100,
  });
}

/** Creates a service account that may edit the namespace `default`, and returns its token. */
export async function editorToken(lab: TestLab, name: string): Promise<string> {
  await lab.kubectlOk(['create', 'serviceaccount', name]);
  await lab.kubectlOk([
    'create',
    'rolebinding',
    name,
    '--clusterrole=edit',
    `--serviceaccount=default:${name}`,
  ]);
  return (await lab.kubectlOk(['create', 'token', name])).trim();
}

/** Registers a validating webhook for the creation of a core resource. */
export async function addWebhook(lab: TestLab, hooks: WebhookServer, resource: string, more: object = {}) {
  const webhook = {
    name: `${resource}.example.com`,
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    clientConfig: hooks.clientConfig('/validate'),
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: [resource] }],
    ...more,
  };
  const configuration = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: resource },
    webhooks: [webhook],
  };
  await lab.kubectlOk(['create', '-f', '-'], { input: JSON.stringify(configuration) });
}

/** Makes the webhook get the Namespace before each answer. It allows the write only if that succeeds. */
export function readBeforeAnswering(hooks: WebhookServer, session: ClientHttp2Session, token: string): void {
  hooks.respond =
    ({ apiVersion, request: { uid } }) =>
    (response) =>
      void ask(session, token, 'GET', '/api/v1/namespaces/default').then((message) => {
        const verdict = { uid, allowed: message === 'ok', status: { message } };
        response.end(JSON.stringify({ apiVersion, kind: 'AdmissionReview', response: verdict }));
      });
}

/** Resolves with the status code, and with the message if the request failed. */
export function ask(session: ClientHttp2Session, token: string, method: string, path: string, body?: object) {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const headers = {
    ':method': method,
    ':path': path,
    ...(token !== '' && { authorization: `Bearer ${token}` }),
    'content-type': type,
  };
  return new Promise<string>((resolve) => {
    let [code, text] = [0, ''];
    const stream = session.request(headers, { endStream: body === undefined });
    stream.on('response', (response) => (code = Number(response[':status'])));
    stream.setEncoding('utf8').on('data', (part: string) => (text += part));
    stream.on('error', (error) => resolve(error.message));
    stream.on('close', () =>
      resolve(
        code < 300 && code > 0
          ? 'ok'
          : code === 429
            ? '429'
            : `${code} ${text.replace(/c-[\d-]+/g, '').slice(0, 200)}`,
      ),
    );
    if (body !== undefined) stream.end(JSON.stringify(body));
  });
}
