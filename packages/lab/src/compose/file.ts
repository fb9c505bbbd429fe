import { hash } from 'node:crypto';
import { memberCidrIpv6 } from '../core/ip-family.ts';
import { memberCommand } from '../core/member-command.ts';
import { balancerOf, inside, type LabPlan, type MemberPlan, membersOf } from '../core/plan.ts';
import { PROXY_VARIABLES } from '../core/proxies.ts';
import { COMPOSE_PUBLISHER } from '../core/publishing.ts';
import { POD_CAPABILITIES } from '../drivers/docker/capabilities.ts';
import {
  CONTAINER_PATHS,
  CPU_SHARES,
  DNS_OPTION,
  IMAGE_CACHE,
  IMAGE_CACHE_VARIABLES,
  IPV6_SYSCTLS,
  LOG_LIMITS,
  NODE_ENTRY,
  NODE_PRIVILEGES,
  nodeLimits,
  SHARED_VOLUMES,
  WITHOUT_SELINUX_LABEL,
} from '../drivers/docker/containers.ts';
import { ANY_ENGINE } from '../drivers/docker/core/engine.ts';
import { PUBLIC_BASE } from '../drivers/docker/image.ts';
import { KEPT_FOLDERS, keptVolumeName } from '../drivers/docker/kept-folders.ts';
import { MTU_OPTION } from '../drivers/docker/network.ts';
import { LABELS } from '../drivers/docker/objects.ts';
import { KUBELAB_VERSION } from '../version.ts';
import {
  API_PORT_VARIABLE,
  composePlan,
  EXTRA_NODES,
  PAGE_PORT_VARIABLE,
  REGISTRY_PORT,
  REGISTRY_PORT_VARIABLE,
  WEB_PORT_VARIABLE,
  WEB_PORTS_WORD,
  WEB_TLS_PORT_VARIABLE,
} from './plan.ts';

/** `composeFile` adds the tag. */
const IMAGE = 'kubelab';
/** Where containers see the folder of `docker-compose.yml`. */
const PROJECT = '/project';
const ENGINE_SOCKET = `\${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock`;
/**
 * Users can override each of these capabilities with a `KUBELAB_CAP_<name>` variable, because Compose fails
 * if the engine lacks a requested capability. Only pods need them.
 */
const OPTIONAL_CAPABILITIES = POD_CAPABILITIES.map((name) => `\${KUBELAB_CAP_${name}:-${name}}`);

type Service = Readonly<Record<string, unknown>>;

/** Returns the contents of `docker-compose.yml` as an object. */
export function composeFile(): Readonly<Record<string, unknown>> {
  const { services, volumes } = untaggedFile();
  const own = { image: composeImage(), labels: { [LABELS.version]: KUBELAB_VERSION } };
  const tagged = Object.entries(services).map(([name, service]) => [name, { ...service, ...own }]);
  return { services: Object.fromEntries(tagged), volumes };
}

/**
 * Returns the name of Compose's image. Compose builds an image only if it is missing, so the tag changes with
 * each release and with each change of the Compose files.
 */
export function composeImage(): string {
  const files = JSON.stringify([untaggedFile(), composeOverlay('dual'), composeOverlay('ipv6')]);
  return `${IMAGE}:${KUBELAB_VERSION}-${hash('sha256', files).slice(0, 8)}`;
}

/** Each process is a service with the same command as under the docker driver. */
function untaggedFile() {
  const plan = composePlan(undefined, 'ipv4', EXTRA_NODES);
  const members = Object.fromEntries(plan.members.map((member) => [member.name, serviceOf(plan, member)]));
  const volumes = plan.members
    .filter(({ kind }) => kind === 'etcd' || kind === 'node')
    .flatMap(({ kind, name }) => [name, ...(kind === 'node' ? keptVolumes(name).keys() : [])])
    .map((name) => [name, {}] as const);
  return {
    services: {
      init: initService(),
      ...members,
      [COMPOSE_PUBLISHER]: publisherService(),
      kubectl: kubectlService(plan),
      kubelab: labToolService('kubelab'),
      shell: labToolService('shell'),
    },
    volumes: { ...Object.fromEntries(volumes), shared: {} },
  };
}

/** Returns the overlay file that Compose merges into `docker-compose.yml` for a lab with IPv6. */
export function composeOverlay(family: 'dual' | 'ipv6'): Readonly<Record<string, unknown>> {
  const plan = composePlan(undefined, family, EXTRA_NODES);
  const base = composePlan(undefined, 'ipv4', EXTRA_NODES);
  const usual = new Set(base.members.map((member) => commandOf(base, member).join('\n')));
  const members = plan.members.flatMap((member) => {
    const command = commandOf(plan, member);
    if (member.kind === 'node') return [[member.name, { command, sysctls: IPV6_SYSCTLS }] as const];
    return usual.has(command.join('\n')) ? [] : [[member.name, { command }] as const];
  });
  return {
    services: {
      init: { command: [...initService().command, `--ip-family=${family}`] },
      ...Object.fromEntries(members),
    },
    // The engine chooses the IPv4 network itself.
    networks: { default: { enable_ipv6: true, ipam: { config: [{ subnet: memberCidrIpv6(plan) }] } } },
  };
}

/**
 * Lowers the MTU of the lab's network. It is a separate file, because Compose rejects an existing network
 * whose options differ.
 */
export function composeMtuOverlay(): Readonly<Record<string, unknown>> {
  const mtu = `\${KUBELAB_MTU:-1280}`;
  return {
    services: { init: { environment: { KUBELAB_MTU: mtu } } },
    networks: { default: { driver_opts: { [MTU_OPTION]: mtu } } },
  };
}

/**
 * Maps the names of a node's volumes to their folders. Compose replaces containers on its own, so only
 * volumes can keep a node's files.
 */
function keptVolumes(node: string): Map<string, string> {
  return new Map(KEPT_FOLDERS.map((folder) => [keptVolumeName(node, folder), folder]));
}

function initService() {
  return {
    image: IMAGE,
    pull_policy: 'never',
    build: {
      context: '.',
      dockerfile: 'images/Dockerfile',
      args: {
        // If no registry is reachable, `npm run images` builds a base image locally and writes its name to
        // .env
        NODE_BASE: `\${NODE_BASE:-${PUBLIC_BASE}}`,
        ...fromShell([...PROXY_VARIABLES, 'NPM_CONFIG_REGISTRY', 'npm_config_registry']),
      },
    },
    security_opt: [WITHOUT_SELINUX_LABEL],
    environment: fromShell([ANY_ENGINE]),
    command: ['compose-init', `--project=${PROJECT}`, `--api-port=${API_PORT_VARIABLE}`],
    volumes: ['./lab:/lab', `.:${PROJECT}`, ENGINE_SOCKET],
  };
}

/**
 * Compose cannot publish a port that is chosen later, so this service listens on the host's loopback itself.
 */
function publisherService(): Service {
  return {
    image: IMAGE,
    pull_policy: 'never',
    network_mode: 'host',
    // An engine that remaps users would otherwise reject the service before `init` can explain that it is
    // unsupported.
    userns_mode: 'host',
    restart: 'unless-stopped',
    cap_drop: ['ALL'],
    // Needed to read the private key, which the host's user owns.
    cap_add: ['DAC_OVERRIDE'],
    security_opt: [WITHOUT_SELINUX_LABEL],
    logging: { driver: 'json-file', options: { ...LOG_LIMITS } },
    depends_on: { init: { condition: 'service_completed_successfully' } },
    command: ['publisher', `--server=https://127.0.0.1:${API_PORT_VARIABLE}`],
    volumes: [`./lab/members/images-1:${CONTAINER_PATHS.config}:ro`],
  };
}

/**
 * Returns a service for `docker compose run`, which runs in the project folder. The `tools` profile keeps
 * `docker compose up` from starting it. It has no `depends_on`, because Compose would then restart components
 * that were killed on purpose.
 */
function toolService(...words: readonly string[]) {
  return {
    image: IMAGE,
    pull_policy: 'never',
    profiles: ['tools'],
    entrypoint: ['sh', '/kubelab/images/tools.sh', ...words],
    // Without an init process, the tool would be process 1, which Ctrl+C does not end.
    init: true,
    // The second variable makes the init process send signals to the tool too, not only to its parent shell.
    environment: { KUBELAB_COMPOSE_FOLDER: PROJECT, TINI_KILL_PROCESS_GROUP: '1' },
    working_dir: PROJECT,
    volumes: [`.:${PROJECT}`],
    // Disable SELinux labels, because the only alternative would be to relabel the whole project folder.
    security_opt: [WITHOUT_SELINUX_LABEL],
  };
}

function kubectlService(plan: LabPlan): Service {
  const balancer = balancerOf(plan);
  const service = toolService('kubectl', `--server=https://${inside(balancer, 'rest')}`);
  // Compose passes the host's HTTP proxy settings to containers, but requests to the lab must bypass the
  // proxy.
  return { ...service, environment: { ...service.environment, NO_PROXY: balancer.name } };
}

/** These tools reach the lab as `./kubelab` does: through its published ports and the engine's socket. */
function labToolService(tool: 'kubelab' | 'shell'): Service {
  const service = toolService(tool);
  const variables = fromShell([...PROXY_VARIABLES, 'KUBELAB_HELM_MIRROR', 'KUBELAB_DEBUG', 'NO_COLOR']);
  return {
    ...service,
    network_mode: 'host',
    environment: { ...service.environment, ...variables },
    volumes: [...service.volumes, ENGINE_SOCKET],
  };
}

/**
 * Declares variables without values. Compose takes each value from the user's shell or `.env`, and omits the
 * variable if neither sets it.
 */
function fromShell(names: readonly string[]): Record<string, null> {
  return Object.fromEntries(names.map((name) => [name, null]));
}

/**
 * Returns a component's command, with the default host ports replaced by Compose variables. This way, the
 * nodes and the host use the same registry address even if the user overrides the registry's port.
 */
function commandOf(plan: LabPlan, member: MemberPlan): string[] {
  // The load balancer leaves the extra nodes out, because it would keep asking the host's DNS server for
  // their names.
  const members = plan.members.filter(({ name }) => member.kind !== 'lb' || !EXTRA_NODES.includes(name));
  return memberCommand({ ...plan, members }, member, CONTAINER_PATHS).map((word) =>
    word
      .replace(`=127.0.0.1:${REGISTRY_PORT}=`, `=127.0.0.1:${REGISTRY_PORT_VARIABLE}=`)
      .replace(
        `--published-web-ports=${WEB_PORTS_WORD}`,
        `--published-web-ports=${WEB_PORT_VARIABLE}:${WEB_TLS_PORT_VARIABLE}`,
      ),
  );
}

function serviceOf(plan: LabPlan, member: MemberPlan): Service {
  const command = commandOf(plan, member);
  const common = {
    image: IMAGE,
    // Never pull the image: the `init` service builds it, and it is not in any registry.
    pull_policy: 'never',
    // This is the name that Compose would choose. Setting it makes Compose refuse `--scale`, which would run
    // a second copy of the member on the same data.
    container_name: `\${COMPOSE_PROJECT_NAME:-kubelab}-${member.name}-1`,
    ...(EXTRA_NODES.includes(member.name) && { profiles: [member.name] }),
    hostname: member.name,
    // Nodes, API servers and the image cache look up outside names, which the option can break. Compose
    // cannot check the engine's version.
    ...(['node', 'apiserver', 'images'].includes(member.kind) ? {} : { dns_opt: [DNS_OPTION] }),
    restart: 'unless-stopped',
    security_opt: [WITHOUT_SELINUX_LABEL],
    stop_grace_period: '20s',
    cpu_shares: CPU_SHARES,
    logging: { driver: 'json-file', options: { ...LOG_LIMITS } },
    depends_on: dependencies(plan, member),
    ...ports(member),
  };
  const config = `./lab/members/${member.name}:${CONTAINER_PATHS.config}:ro`;
  switch (member.kind) {
    case 'etcd':
      return { ...common, command, volumes: [config, `${member.name}:${CONTAINER_PATHS.data}`] };
    case 'images':
      return {
        ...common,
        command,
        environment: { ...fromShell(PROXY_VARIABLES), ...IMAGE_CACHE_VARIABLES },
        volumes: [
          config,
          `./lab/images:${CONTAINER_PATHS.data}`,
          `./lab/image-cache:${IMAGE_CACHE}`,
          ENGINE_SOCKET,
        ],
      };
    case 'dashboard':
      // The dashboard logs its URL with the access key, because under Compose no kubelab command prints it.
      return {
        ...common,
        command: [...command, `--print-url=http://127.0.0.1:${PAGE_PORT_VARIABLE}`],
        volumes: [config],
      };
    case 'node': {
      const { cpuPeriodUs, cpuQuotaUs, memoryBytes } = nodeLimits(plan);
      return {
        ...common,
        entrypoint: [...NODE_ENTRY],
        environment: fromShell(PROXY_VARIABLES),
        command,
        cap_add: [...NODE_PRIVILEGES.capabilities, ...OPTIONAL_CAPABILITIES],
        security_opt: [...common.security_opt, ...NODE_PRIVILEGES.securityOptions],
        device_cgroup_rules: ['a *:* rwm'],
        cpu_period: cpuPeriodUs,
        cpu_quota: cpuQuotaUs,
        mem_limit: memoryBytes,
        tmpfs: ['/run:mode=755,exec'],
        volumes: [
          config,
          `${member.name}:${CONTAINER_PATHS.data}`,
          `shared:${SHARED_VOLUMES}`,
          ...[...keptVolumes(member.name)].map((pair) => pair.join(':')),
        ],
      };
    }
    default:
      return { ...common, command, volumes: [config] };
  }
}

/**
 * Returns a service's `depends_on`. All services wait for `init`, which creates the certificates. API servers
 * start after etcd, and therefore stop before it.
 */
function dependencies(plan: LabPlan, member: MemberPlan): Service {
  const stores = member.kind === 'apiserver' ? membersOf(plan, 'etcd') : [];
  return {
    init: { condition: 'service_completed_successfully' },
    ...Object.fromEntries(stores.map(({ name }) => [name, { condition: 'service_started' }])),
  };
}

function ports(member: MemberPlan): Service {
  const variables: Readonly<Record<string, string>> = {
    rest: API_PORT_VARIABLE,
    http: PAGE_PORT_VARIABLE,
    registry: REGISTRY_PORT_VARIABLE,
    web: WEB_PORT_VARIABLE,
    webTls: WEB_TLS_PORT_VARIABLE,
  };
  const list = Object.entries(member.published).map(
    ([port, host]) => `127.0.0.1:${variables[port] ?? host}:${member.ports[port]}`,
  );
  return list.length === 0 ? {} : { ports: list };
}
