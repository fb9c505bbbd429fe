import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { createAuthority, issueCertificate } from '@kubelab/pki';

export interface Review {
  readonly uid: string;
  readonly [field: string]: unknown;
}

/** Webhook handlers, keyed by path. Each takes the `request` of a review and returns its `response`. */
export type Hooks = Readonly<Record<string, (request: Review) => object>>;

/** Serves webhooks on loopback for both clusters. Unknown paths return 500. */
export async function serveHooks(hooks: Hooks) {
  const ca = await createAuthority('hooks', Date.now());
  const subject = { commonName: 'hooks', usages: ['server'], ipAddresses: ['127.0.0.1'] } as const;
  const server = createServer(await issueCertificate(ca, subject, Date.now()), (call, answer) => {
    const hook = hooks[/\w+/.exec(call.url ?? '')?.[0] ?? ''];
    void json(call).then(
      (body) => {
        const { request, ...type } = body as { request: Review };
        answer.writeHead(hook === undefined ? 500 : 200, { 'content-type': 'application/json' });
        answer.end(JSON.stringify({ ...type, response: { uid: request.uid, ...hook?.(request) } }));
      },
      () => answer.destroy(),
    );
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  server.on('secureConnection', (socket) => void socket.unref());
  const { port } = server.address() as AddressInfo;
  const caBundle = Buffer.from(ca.cert).toString('base64');
  return (path: string) => ({ url: `https://127.0.0.1:${port}/${path}`, caBundle });
}
