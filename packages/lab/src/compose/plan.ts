import type { LabIpFamily } from '../core/settings.ts';
import { COMPOSE_LAB, EXTRA_NODES, type LabPlan } from '../core/plan.ts';
import { planLab } from '../core/planning.ts';

export { COMPOSE_LAB, EXTRA_NODES };

/**
 * The default host ports of the Compose lab. They are constants, because a Compose file cannot search for
 * free ports. An environment variable can override the API port.
 */
const API_PORT = 6443;
export const API_PORT_VARIABLE = `\${KUBELAB_PORT:-${API_PORT}}`;
/** The dashboard's port. */
const PAGE_PORT = 6480;
export const PAGE_PORT_VARIABLE = `\${KUBELAB_DASHBOARD_PORT:-${PAGE_PORT}}`;
/** The port of the lab's registry. Port 5000 is taken on every Mac. */
export const REGISTRY_PORT = 5001;
export const REGISTRY_PORT_VARIABLE = `\${KUBELAB_REGISTRY_PORT:-${REGISTRY_PORT}}`;
/** The ports on which Ingresses are served. */
const WEB_PORTS = { web: 6080, webTls: 6043 };
export const WEB_PORTS_WORD = `${WEB_PORTS.web}:${WEB_PORTS.webTls}`;
export const WEB_PORT_VARIABLE = `\${KUBELAB_WEB_PORT:-${WEB_PORTS.web}}`;
export const WEB_TLS_PORT_VARIABLE = `\${KUBELAB_WEB_TLS_PORT:-${WEB_PORTS.webTls}}`;
const FIRST_STORE_PORT = 12_379;

/** All host ports of the Compose lab, with the environment variables that override them. */
export const COMPOSE_PORTS: readonly { readonly port: number; readonly variable?: string }[] = [
  ...[API_PORT_VARIABLE, PAGE_PORT_VARIABLE, REGISTRY_PORT_VARIABLE, WEB_PORT_VARIABLE, WEB_TLS_PORT_VARIABLE]
    .map((text) => text.slice(2, -1).split(':-'))
    .map(([variable = '', port]) => ({ port: Number(port), variable })),
  ...[0, 1, 2].map((index) => ({ port: FIRST_STORE_PORT + index })),
];

/**
 * Returns the plan of the lab that `docker-compose.yml` describes: the default lab and these extra nodes,
 * with members that address each other by host name.
 */
export function composePlan(
  apiPort = API_PORT,
  ipFamily: LabIpFamily = 'ipv4',
  extraNodes: readonly string[] = [],
): LabPlan {
  const ports = [FIRST_STORE_PORT, FIRST_STORE_PORT + 1, FIRST_STORE_PORT + 2].values();
  const allocate = {
    port: () => ports.next().value ?? 0,
    apiPort: () => apiPort,
    pagePort: () => PAGE_PORT,
    registryPort: () => REGISTRY_PORT,
    webPorts: () => WEB_PORTS,
    subnet: () => 0,
  };
  const request = {
    name: COMPOSE_LAB,
    driver: 'docker',
    timings: 'lab',
    nodes: 3 + EXTRA_NODES.length,
    etcd: 3,
    apiservers: 2,
    nodeCpu: '4',
    nodeMemory: '4Gi',
    ipFamily,
  } as const;
  const plan = planLab(request, allocate);
  const members = plan.members.filter(({ name }) => !EXTRA_NODES.includes(name) || extraNodes.includes(name));
  return { ...plan, members };
}
