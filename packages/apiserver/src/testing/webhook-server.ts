import { createServer, type Server } from 'node:https';
import type { ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { KubeObject } from '@kubelab/api';
import { createAuthority, issueCertificate } from '@kubelab/pki';

export interface Review {
  readonly apiVersion: string;
  readonly request: {
    readonly uid: string;
    readonly operation: string;
    readonly name?: string;
    readonly namespace?: string;
    readonly object: KubeObject;
    readonly oldObject: KubeObject | null;
    readonly options: { readonly kind: string } | null;
  };
}

/**
 * Computes the webhook's response. An object becomes the AdmissionReview's `response` field, and a string
 * becomes the whole body. A function is called to write the HTTP response itself.
 */
export type Respond = (
  review: Review,
  path: string,
) => object | string | ((response: ServerResponse) => void);

/** An admission webhook: an HTTPS server on a port of the loopback interface. */
export class WebhookServer {
  readonly caBundle: string;
  readonly seen: (Review & { readonly path: string })[] = [];
  respond: Respond = () => ({ allowed: true });
  readonly #server: Server;

  private constructor(server: Server, ca: string) {
    this.#server = server;
    this.caBundle = Buffer.from(ca).toString('base64');
    server.on('request', (request, response) => {
      const chunks: Buffer[] = [];
      request.on('data', (chunk: Buffer) => chunks.push(chunk));
      request.on('end', () => {
        const review = JSON.parse(Buffer.concat(chunks).toString()) as Review;
        const path = new URL(request.url ?? '/', 'https://x').pathname;
        this.seen.push({ ...review, path });
        const said = this.respond(review, path);
        if (typeof said === 'function') said(response);
        else if (typeof said === 'string') response.end(said);
        else {
          const { apiVersion, request: asked } = review;
          const answer = { apiVersion, kind: 'AdmissionReview', response: { uid: asked.uid, ...said } };
          response.end(JSON.stringify(answer));
        }
      });
    });
  }

  static async start(dnsNames: readonly string[] = []): Promise<WebhookServer> {
    const ca = await createAuthority('hooks', Date.now());
    const subject = {
      commonName: 'guard',
      usages: ['server' as const],
      dnsNames,
      ipAddresses: ['127.0.0.1'],
    };
    const server = createServer(await issueCertificate(ca, subject, Date.now()));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return new WebhookServer(server, ca.cert);
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  clientConfig(path: string): { readonly url: string; readonly caBundle: string } {
    return { url: `https://127.0.0.1:${this.port}${path}`, caBundle: this.caBundle };
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }
}

/** Builds a mutating webhook's response that contains these JSON Patch operations. */
export function patch(...operations: object[]): object {
  const encoded = Buffer.from(JSON.stringify(operations)).toString('base64');
  return { allowed: true, patchType: 'JSONPatch', patch: encoded };
}
