/**
 * The webhooks of install.yaml. Like controller-runtime, the server looks for its certificate in the
 * temporary folder.
 */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { json } from 'node:stream/consumers';

export function serveWebhooks(port: number): void {
  const pem = (name: string) => readFileSync(`${tmpdir()}/k8s-webhook-server/serving-certs/tls.${name}`);
  createServer({ cert: pem('crt'), key: pem('key') }, (incoming, outgoing) => {
    void json(incoming).then((body) => {
      const { request: asked, ...review } = body as {
        request: { uid: string; desiredAPIVersion?: string; objects?: object[] };
      };
      const patch = btoa(JSON.stringify([{ op: 'add', path: '/data', value: { by: 'webhook' } }]));
      const convertedObjects = asked.objects?.map((object) => ({
        ...object,
        apiVersion: asked.desiredAPIVersion,
      }));
      const answer = convertedObjects
        ? { convertedObjects, result: { status: 'Success' } }
        : { allowed: true, patchType: 'JSONPatch', patch };
      outgoing.setHeader('content-type', 'application/json');
      outgoing.end(JSON.stringify({ ...review, response: { uid: asked.uid, ...answer } }));
    });
  }).listen(port, '127.0.0.1');
}
