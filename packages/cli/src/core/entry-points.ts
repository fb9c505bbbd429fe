/** Describes the ports of Gateways and Ingresses, and how to request the host names that they serve. Pure. */
import type { Ingress } from '@kubelab/api';
import { selectsListener } from '@kubelab/api/gateway-rules';
import type { DeepReadonly } from '@kubelab/client';
import { UsageError } from '@kubelab/component-base';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { type Gateway, refersTo, type Route, sharedHosts } from '@kubelab/inspect/why';

/** A listener of a Gateway, or the HTTP or HTTPS port of an Ingress. */
export interface EntryPoint {
  readonly name: string;
  readonly port: number;
  readonly protocol: string;
  /** The host names that have routes. An empty name stands for all hosts. */
  readonly hosts: readonly string[];
}

const HOSTS_MAX = 10;
const USUAL_PORTS: Readonly<Record<string, number>> = { HTTP: 80, HTTPS: 443 };

export function gatewayEntryPoints(gateway: Gateway, routes: readonly Route[]): EntryPoint[] {
  return gateway.spec.listeners.map((listener) => {
    const { name, port, protocol } = listener;
    const hosts = routes
      .filter((route) =>
        route.spec.parentRefs?.some((one) => refersTo(route, one, gateway) && selectsListener(one, listener)),
      )
      .flatMap((route) => sharedHosts(route, listener));
    return { name, port, protocol, hosts };
  });
}

/** HTTPS comes first if the Ingress has certificates, because HTTP then redirects to it. */
export function ingressEntryPoints({ spec }: DeepReadonly<Ingress>): EntryPoint[] {
  const hosts = [...(spec.rules ?? []).map(({ host = '' }) => host), ...(spec.defaultBackend ? [''] : [])];
  const both = Object.entries(USUAL_PORTS).map(([protocol, port]) => ({
    name: protocol.toLowerCase(),
    port,
    protocol,
    hosts,
  }));
  return (spec.tls ?? []).length > 0 ? both.toReversed() : both;
}

/**
 * Chooses by name or port number. The default is the first port. Listeners that share the chosen port are
 * merged.
 */
export function chooseEntryPoint(
  title: string,
  all: readonly EntryPoint[],
  wanted = String(all[0]?.port),
): EntryPoint {
  const matching = all.filter(({ name, port }) => name === wanted || String(port) === wanted);
  const first = matching.find(({ protocol }) => protocol !== 'UDP') ?? matching[0];
  if (first === undefined)
    throw new UsageError(
      `${title} has no port "${wanted}"`,
      `ports: ${all.map(({ name, port }) => `${name} (${port})`).join(', ')}`,
    );
  return { ...first, hosts: [...new Set(matching.flatMap(({ hosts }) => hosts))] };
}

export interface Access {
  /** A URL, or a host and port if the protocol is not HTTP. */
  readonly address: string;
  /** For each host name that the routes require, a URL or a curl command that sends that name. */
  readonly requests: readonly string[];
  /** A URL that matches a route when a browser opens it. */
  readonly page: string | undefined;
}

/** Describes how to use an entry point that is reachable at `ip` and `port`. */
export function accessTo({ protocol, port: ownPort, hosts }: EntryPoint, ip: string, port: number): Access {
  const host = ip.includes(':') ? `[${ip}]` : ip;
  const usual = USUAL_PORTS[protocol];
  if (usual === undefined)
    return { address: `${host}:${port}${protocol === 'UDP' ? '/udp' : ''}`, requests: [], page: undefined };
  const url = (name: string, number: number) =>
    `${protocol.toLowerCase()}://${name}${number === usual ? '' : `:${number}`}`;
  const requests = hosts
    .filter((name) => name !== '')
    .slice(0, HOSTS_MAX)
    .map((name) => name.replace('*', 'www'))
    .map((name) =>
      // Browsers and curl resolve these names to the loopback address.
      ip === '127.0.0.1' && /(^|\.)localhost$/.test(name)
        ? url(name, port)
        : `curl --connect-to ${shellQuote(`::${host}:${port}`)} ${url(name, ownPort)}`,
    );
  const address = url(host, port);
  const page =
    requests.find((request) => request.startsWith('http')) ?? (hosts.includes('') ? address : undefined);
  return { address, requests, page };
}
