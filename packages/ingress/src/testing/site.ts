/** A real ingress server with real backends on the loopback interface, configured by Ingress objects. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request as httpRequest, type RequestListener } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { createServer as createTlsServer, request as httpsRequest } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import type { ConfigMap, EndpointSlice, Ingress, IngressClass, Secret, Service } from '@kubelab/api';
import { PREFIX } from '@kubelab/api/ingress';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { createAuthority, issueCertificate, type KeyPair } from '@kubelab/pki';
import { Certificates } from '../certificates.ts';
import { compileRoutes, CONTROLLER } from '../core/compile.ts';
import type { RouteTable } from '../core/routes.ts';
import { IngressServer } from '../server.ts';

/**
 * Each rule has the form `HOST/PATH SERVICE[:PORT] [PATHTYPE]`, or is only a host. Of the Services, `pair`
 * has two pods, `secure` speaks TLS, `grpc` speaks only HTTP/2, `login` is an authentication server, one pod
 * of `flaky` drops each request, and `none` has no pods.
 */
export function ingress(
  rules: string | readonly string[],
  annotations: Record<string, string> = {},
  spec = {},
) {
  const toRule = (text: string) => {
    const [place = '', service, pathType = 'Prefix'] = text.split(' ');
    const [, host, path] = /^([^/]*)(.*)$/.exec(place) ?? [];
    const http = service && { paths: [{ path, pathType, backend: backend(service) }] };
    return { host: host || undefined, http };
  };
  const named = Object.entries(annotations).map(([name, text]) => [PREFIX + name, text]);
  return {
    metadata: { namespace: 'n', annotations: Object.fromEntries(named) },
    spec: { ingressClassName: 'nginx', rules: [rules].flat().map(toRule), ...spec },
  } as Ingress;
}

export function backend(service: string) {
  const [name, port = 80] = service.split(':');
  return { service: { name, port: { number: Number(port) } } };
}

/** Names the Ingresses so that the first one is the oldest. */
export function inOrder(ingresses: readonly Ingress[]): Ingress[] {
  return ingresses.map((each, index) => ({ ...each, metadata: { ...each.metadata, name: `i${index}` } }));
}

const secretOf = (data: Record<string, string>) => {
  const encoded = Object.entries(data).map(([name, text]) => [name, btoa(text)]);
  return { metadata: {}, data: Object.fromEntries(encoded) } as Secret;
};

/** Reports what it has received in headers that begin with `got-`. */
const echo =
  (pod: string): RequestListener =>
  (request, response) => {
    const got = Object.entries({ ...request.headers, url: request.url, pod });
    response.writeHead(200, Object.fromEntries(got.map(([name, text]) => [`got-${name}`, text])));
    request.resume().once('end', () => response.end(pod.replace(/-\d$/, '')));
  };

/** Responds with the status in the cookie `as`, which may also be a user's name. */
const login: RequestListener = ({ headers, url }, response) => {
  const [, user = '401'] = /as=(\w+)/.exec(headers.cookie ?? '') ?? [];
  const asked = `${url} ${String(headers['x-original-method'])} ${String(headers['x-original-url'])}${String(headers['x-forwarded-proto'] ?? '')}`;
  const own = { 'x-user': user, 'x-asked': asked, 'set-cookie': 'fresh=1', 'www-authenticate': 'Bearer' };
  response.writeHead(Number(user) || 202, own).end();
};

export async function startSite(passwords: string) {
  const authority = await createAuthority('test', Date.now());
  const issue = (name: string) =>
    issueCertificate(authority, { commonName: name, dnsNames: [name], usages: ['server'] }, Date.now());
  const tlsSecret = ({ cert, key }: KeyPair) => secretOf({ 'tls.crt': cert, 'tls.key': key });
  const secrets = new Map([
    ['n/a-tls', tlsSecret(await issue('a.test'))],
    ['n/b-tls', tlsSecret(await issue('b.test'))],
    ['n/users', secretOf({ auth: passwords })],
    ['n/map', secretOf({ ann: '{PLAIN}secret' })],
    ['other/users', secretOf({ auth: passwords })],
  ]);
  const pods = {
    blue: [createServer(echo('blue'))],
    green: [createServer(echo('green'))],
    pair: [createServer(echo('pair-1')), createServer(echo('pair-2'))],
    secure: [createTlsServer(await issue('pod'), echo('secure'))],
    login: [createServer(login)],
    grpc: [
      createHttp2Server((request, response) => {
        if (request.url === '/silent') return;
        response.addTrailers({ 'grpc-status': '0' });
        request.pipe(response.writeHead(200, { 'got-authority': request.authority }));
      }),
    ],
    flaky: [createServer(echo('flaky')), createServer(({ socket }) => socket.destroy())],
    none: [],
  };
  const servers = Object.values(pods).flat();
  await Promise.all(servers.map((each) => once(each.listen(0, '127.0.0.1'), 'listening')));

  const podsOf = (key: string) =>
    pods[key.replace('n/', '') as keyof typeof pods] as typeof servers | undefined;
  const sliceOf = (server: (typeof servers)[number]) => {
    const ports = [{ port: (server.address() as AddressInfo).port }];
    return { addressType: 'IPv4', ports, endpoints: [{ addresses: ['127.0.0.1'] }] } as EndpointSlice;
  };
  const sources = {
    classes: [{ metadata: { name: 'kubelab' }, spec: { controller: CONTROLLER } } as IngressClass],
    service: (key: string) =>
      podsOf(key) && ({ spec: { ports: [{ port: 80, targetPort: 8080 }] } } as Service),
    slices: (key: string) => podsOf(key)?.map(sliceOf) ?? [],
    secret: (key: string) => secrets.get(key),
    configMap: (key: string) =>
      ({
        'n/headers': { data: { 'X-Team': 'shop' } },
        'n/lines': { data: { 'X-Team': 'shop\n' } },
        'n/bad': { data: { 'X.Team': 'shop' } },
      })[key] as ConfigMap | undefined,
  };

  let table: RouteTable;
  const certificates = new Certificates(silentLogger);
  const server = new IngressServer({
    flags: { 'node-ip': '127.0.0.1', 'http-port': 0, 'https-port': 0 },
    table: () => table,
    certificate: (host) => certificates.find(host, sources.secret),
    defaultCertificate: await issue('default'),
    random: seededRandom(1),
    log: silentLogger,
  });
  await server.start();

  return {
    server,
    sources,
    serve(ingresses: readonly Ingress[]): void {
      table = compileRoutes({ ...sources, ingresses: inOrder(ingresses) });
      certificates.followIngresses(inOrder(ingresses));
    },

    /**
     * Sends `[METHOD ][https://]HOST/PATH`. Returns the status, the body, the certificate's name and the
     * headers.
     */
    async ask(line: string, headers: Record<string, string> = {}): Promise<Record<string, unknown>> {
      const [, method = 'GET', tls, host = '', path] =
        /^(?:([A-Z]+) )?(https:\/\/)?([^/]+)(.*)$/.exec(line) ?? [];
      const port = tls ? server.ports.https : server.ports.http;
      const options = { host: '127.0.0.1', port, method, path, headers: { host, ...headers }, agent: false };
      const call = tls
        ? httpsRequest({ ...options, servername: host, rejectUnauthorized: false })
        : httpRequest(options);
      call.end(Buffer.alloc(Number(headers['content-length'] ?? 0)));

      const [response] = (await once(call, 'response')) as [IncomingMessage];
      const certificate = tls && (response.socket as TLSSocket).getPeerCertificate().subject.CN;
      const cookie = response.headers['set-cookie']?.join(', ');
      return {
        ...response.headers,
        cookie,
        certificate,
        status: response.statusCode,
        body: await textOf(response),
        ...response.trailers,
      };
    },

    async stop(): Promise<void> {
      await server.stop();
      for (const each of servers) {
        each.close();
        if ('closeAllConnections' in each) each.closeAllConnections();
      }
    },
  };
}
