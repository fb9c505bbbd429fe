import { once } from 'node:events';
import type { IncomingMessage, RequestOptions } from 'node:http';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { errors, Service } from '@kubelab/api';
import type { Random } from '@kubelab/component-base';
import type { KubeletClient } from '../kubelet/client.ts';
import { kubeletOf, podOf } from '../kubelet/locate.ts';
import type { Lookup } from '../objects/lookup.ts';
import { dialAddress } from '../outbound/dial-address.ts';
import type { Call } from '../registry/call.ts';
import { randomEndpoint } from './dial-service.ts';
import { podDialer } from './dial-pod.ts';

/** The destination of a proxied request. */
export interface Backend {
  /** Opens a separate connection for HTTP/1.1. */
  connect(signal: AbortSignal): Promise<Duplex>;
  /** Sends a GET request without a body on a shared connection, if the backend has those. */
  get?(options: RequestOptions): Promise<IncomingMessage>;
}

export interface BackendDeps {
  readonly lookup: Lookup;
  readonly kubelets: KubeletClient;
  readonly random: Random;
}

interface Target {
  readonly scheme: 'http' | 'https';
  readonly name: string;
  readonly port: string;
}

/** Parses `web`, `web:8080` or `https:web:8443`. Throws 400 if the target is invalid. */
export function parseTarget(text: string, kind: string): Target {
  const parts = text.split(':');
  const [scheme = '', name = '', port = ''] = parts.length === 3 ? parts : ['', ...parts];
  const isValid = parts.length <= 3 && name !== '' && ['', 'http', 'https'].includes(scheme);
  if (!isValid) throw errors.badRequest(`invalid ${kind} request ${JSON.stringify(text)}`);
  return { scheme: scheme === 'https' ? 'https' : 'http', name, port };
}

/**
 * Returns the backend for a `…/proxy` request to a pod, Service or node. Throws an ApiError if there is no
 * backend.
 */
export function backendOf({ info }: Call, deps: BackendDeps): Promise<Backend> {
  const target = parseTarget(info.name, info.resource.replace(/s$/, ''));
  if (info.resource === 'pods') return podBackend(info.namespace, target, deps);
  if (info.resource === 'services') return serviceBackend(info.namespace, target, deps);
  return Promise.resolve(nodeBackend(target, info.name, deps));
}

async function podBackend(
  namespace: string,
  { scheme, name, port }: Target,
  deps: BackendDeps,
): Promise<Backend> {
  const pod = await podOf(deps.lookup, { namespace, name });
  const first = pod.spec.containers.flatMap(({ ports }) => ports ?? [])[0]?.containerPort;
  const number = port === '' ? (first ?? (scheme === 'https' ? 443 : 80)) : portNumber(port);
  return throughTls(scheme, (signal) => podDialer(deps)(pod, number, signal));
}

/** Picks one of the Service's ready endpoints at random. The port may be given by name or by number. */
async function serviceBackend(namespace: string, target: Target, deps: BackendDeps): Promise<Backend> {
  const { scheme, name, port } = target;
  const { lookup } = deps;
  const service = await lookup.fresh(Service, `${namespace}/${name}`);
  if (service === undefined) throw errors.notFound(Service, name);
  let portName = port;
  if (/^\d+$/.test(port)) {
    const found = service.spec.ports?.find((one) => one.port === Number(port));
    if (found === undefined)
      throw errors.serviceUnavailable(`no service port ${port} found for service ${JSON.stringify(name)}`);
    portName = found.name ?? '';
  }
  const picked = randomEndpoint({ namespace, name, portName }, deps);
  if (picked === undefined)
    throw errors.serviceUnavailable(`no endpoints available for service ${JSON.stringify(name)}`);
  const { host: ip, pod } = picked;
  return throughTls(scheme, (signal) =>
    pod === undefined ? dialAddress(ip, picked.port, signal) : podDialer(deps)(pod, picked.port, signal, ip),
  );
}

/**
 * Returns the backend for a node. The API server presents its client certificate to the kubelet port, but not
 * to other ports.
 */
function nodeBackend(
  { scheme, name, port }: Target,
  asked: string,
  { lookup, kubelets }: BackendDeps,
): Backend {
  const kubelet = kubeletOf(name, lookup);
  if (asked === name || Number(port) === kubelet.port) {
    return {
      connect: (signal) => kubelets.connect(kubelet, signal),
      get: (options) => kubelets.send(kubelet, options),
    };
  }
  const number = port === '' ? (scheme === 'https' ? 443 : 80) : portNumber(port);
  return throughTls(scheme, (signal) => dialAddress(kubelet.host, number, signal));
}

/**
 * Wraps `dial` in TLS if the scheme is https. Pod and Service certificates are not verified, because the API
 * server does not know which certificates to trust.
 */
function throughTls(scheme: 'http' | 'https', dial: Backend['connect']): Backend {
  if (scheme === 'http') return { connect: dial };
  return {
    connect: async (signal) => {
      const socket = connectTls({ socket: await dial(signal), rejectUnauthorized: false });
      await once(socket, 'secureConnect');
      return socket;
    },
  };
}

function portNumber(text: string): number {
  const port = Number(text);
  if (!/^\d{1,5}$/.test(text) || port < 1 || port > 65_535)
    throw errors.badRequest(`invalid port ${JSON.stringify(text)}`);
  return port;
}
