/**
 * Builds the environment variables that describe Services, such as `WEB_SERVICE_HOST` and Docker-style link
 * variables. This way of finding Services is older than cluster DNS.
 */
import type { Service } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { hostPort } from '@kubelab/component-base/ip';
import type { ContainerSpec } from './types.ts';

type ServiceObject = DeepReadonly<Service>;

/**
 * Returns the variables for the `kubernetes` Service of the default namespace. If service links are enabled,
 * also returns those for the Services in the pod's namespace.
 */
export function serviceEnv(
  services: readonly ServiceObject[],
  namespace: string,
  enableServiceLinks: boolean,
): Map<string, string> {
  const byName = new Map<string, readonly [ServiceObject, string]>();
  for (const service of services) {
    const { clusterIP } = service.spec;
    if (clusterIP === undefined || clusterIP === '' || clusterIP === 'None') continue;
    const isMaster = service.metadata.namespace === 'default' && service.metadata.name === 'kubernetes';
    const isLinked = enableServiceLinks && service.metadata.namespace === namespace;
    // A Service named `kubernetes` in the pod's own namespace takes precedence.
    if (isLinked || (isMaster && !byName.has('kubernetes')))
      byName.set(service.metadata.name, [service, clusterIP]);
  }
  const env = new Map<string, string>();
  for (const [service, ip] of byName.values()) addService(env, service, ip);
  return env;
}

/** Reports whether the container's spec may refer to a Service's variable as `$(NAME)`. */
export function refersToServices({ command, args, env = [], volumeMounts = [] }: ContainerSpec): boolean {
  const texts = [
    command,
    args,
    env.map(({ value }) => value),
    volumeMounts.map(({ subPathExpr }) => subPathExpr),
  ];
  return texts.flat().some((text) => /\$\(\w+_(SERVICE_HOST|PORT)/.test(text ?? ''));
}

function addService(env: Map<string, string>, service: ServiceObject, ip: string): void {
  const prefix = variableName(service.metadata.name);
  const ports = service.spec.ports ?? [];
  const first = ports[0];
  env.set(`${prefix}_SERVICE_HOST`, ip);
  if (first === undefined) return;
  env.set(`${prefix}_SERVICE_PORT`, String(first.port));
  for (const port of ports) {
    if (port.name !== undefined && port.name !== '') {
      env.set(`${prefix}_SERVICE_PORT_${variableName(port.name)}`, String(port.port));
    }
  }
  env.set(`${prefix}_PORT`, `${protocolOf(first)}://${hostPort(ip, first.port)}`);
  for (const port of ports) {
    const protocol = protocolOf(port);
    const link = `${prefix}_PORT_${port.port}_${protocol.toUpperCase()}`;
    env.set(link, `${protocol}://${hostPort(ip, port.port)}`);
    env.set(`${link}_PROTO`, protocol);
    env.set(`${link}_PORT`, String(port.port));
    env.set(`${link}_ADDR`, ip);
  }
}

function protocolOf(port: { readonly protocol?: string | undefined }): string {
  return (port.protocol ?? 'TCP').toLowerCase();
}

function variableName(name: string): string {
  return name.toUpperCase().replaceAll('-', '_');
}
