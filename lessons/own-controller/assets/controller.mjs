import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';

const GREETINGS = '/apis/lessons.kubelab.dev/v1/namespaces/default/greetings';
const CONFIGMAPS = '/api/v1/namespaces/default/configmaps';

// Sends a request to the API server. Every Pod can reach it at `kubernetes.default.svc`, and authenticates
// with the mounted service account token.
async function api(method, path, body) {
  const token = readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8');
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/apply-patch+yaml' };
  const request = { method, headers, body };
  const answer = await fetch(`https://kubernetes.default.svc${path}`, request);
  if (!answer.ok && answer.status !== 404) throw new Error(await answer.text());
  return answer;
}

// Creates or updates the ConfigMap for the Greeting with this name. One PATCH request handles both cases.
async function reconcile(name) {
  const greeting = await (await api('GET', `${GREETINGS}/${name}`)).json();
  if (greeting.kind !== 'Greeting') return; // There is no Greeting with this name.
  const metadata = { name };
  const wanted = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { text: 'Hello, nobody!' } };
  await api('PATCH', `${CONFIGMAPS}/${name}?fieldManager=greeter&force=true`, JSON.stringify(wanted));
}

// Watches `path` and reconciles on every event. The API server sends a line for each existing object, and
// then a line for each change.
async function watch(path) {
  const { body } = await api('GET', `${path}?watch=true&timeoutSeconds=280`);
  for await (const line of createInterface(Readable.fromWeb(body))) {
    const { type, object } = JSON.parse(line);
    console.log(type, object.kind, object.metadata.name);
    await reconcile(object.metadata.name);
  }
}

// A watch that times out is restarted. On an error the program exits, and the kubelet restarts it.
const watched = [GREETINGS];
while (true) await Promise.all(watched.map(watch));
