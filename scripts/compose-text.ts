/** Writes the Compose files. Settings that services share are written once, as YAML anchors. */
import { isDeepStrictEqual } from 'node:util';
import { Document, isScalar, type Pair, type YAMLMap, type YAMLSeq } from 'yaml';
import { composeFile, composeMtuOverlay, composeOverlay } from '../packages/lab/src/compose/file.ts';

const HEADER = `# A lab as containers: docker compose up, then docker compose run --rm kubectl get nodes
# Written by scripts/generate-compose.ts from the same plan and the same commands as the docker driver.
# If port 6443 is in use: KUBELAB_PORT=16443 docker compose up
# docker push localhost:5001/web:1 makes an image available to all nodes; KUBELAB_REGISTRY_PORT changes the port.
# Before the first push: docker login localhost:5001 -u kubelab --password-stdin <lab/images/registry-password
# On Linux, node ports respond on localhost. For Docker Desktop, see docs/networking.md.
# If Docker rejects a capability such as CAP_SYSLOG: KUBELAB_CAP_SYSLOG=CHOWN docker compose up (docs/reference/nodes.md).
# After editing the source: docker compose up --build. After an update: docs/upgrading.md.
# Behind a proxy, or without a registry: docs/image.md.
#
# The "x-" blocks contain shared settings. "&name" names a block, and "<<: *name" copies it into a service.

`;

const overlayHeader = (family: string, what: string) => `# The same lab with ${what}:
# docker compose -f docker-compose.yml -f docker-compose.${family}.yml up
# Written by scripts/generate-compose.ts.

`;

type Settings = Readonly<Record<string, unknown>>;

interface Block {
  readonly name: string;
  readonly comment: string;
  /** The services that have all these settings use the block. */
  readonly markers: readonly string[];
}

/** A block comes after the blocks that it extends. */
const BLOCKS: readonly Block[] = [
  { name: 'image', markers: ['image'], comment: 'All services run from one image, which "init" builds.' },
  { name: 'daemon', markers: ['restart'], comment: 'A service that keeps running. It starts after "init".' },
  { name: 'component', markers: ['hostname'], comment: 'A component of the cluster.' },
  {
    name: 'internal-component',
    markers: ['dns_opt'],
    comment: 'A component that only looks up the names of other components.',
  },
  {
    name: 'node',
    markers: ['device_cgroup_rules'],
    comment: 'A node runs containers itself, so it needs more privileges.',
  },
  { name: 'ipv6-node', markers: ['sysctls'], comment: "Enables IPv6 in a node's container." },
  { name: 'tool', markers: ['working_dir'], comment: 'A command for "docker compose run".' },
  {
    name: 'lab-tool',
    markers: ['working_dir', 'network_mode'],
    comment: "A command that uses the host's network and Docker, as ./kubelab does.",
  },
];

const SERVICE_COMMENTS: Readonly<Record<string, string>> = {
  init: 'Creates the certificates and kubeconfigs in ./lab, and then exits.',
  'etcd-1': "etcd stores the cluster's objects. etcd-lite is kubelab's implementation of it.",
  'apiserver-1': 'The API servers are the only components that connect to etcd.',
  'lb-1': 'The load balancer in front of the API servers and the Ingress ports of the nodes.',
  'images-1': "The lab's registry and image cache. It also stops and starts containers for the dashboard.",
  'node-1': 'Each node runs a container runtime, the kubelet and kube-proxy.',
  'node-4': 'node-4 and node-5 only run if you name them: docker compose up -d node-4',
  'controller-manager-1': 'The controller managers elect a leader, which runs the controllers.',
  'scheduler-1': 'The schedulers elect a leader, which assigns pods to nodes.',
  'dashboard-1': 'The dashboard. To get its URL: docker compose run --rm kubelab open',
  publisher: "Forwards node ports from the host's loopback address.",
  kubectl: 'The tools, as in: docker compose run --rm kubectl get nodes',
};

/** Returns the settings that all these services have, and most of them with the first one's value. */
function sharedBy(services: readonly Settings[]): Settings {
  const isShared = ([key, value]: [string, unknown]) =>
    services.every((service) => key in service) &&
    services.filter((service) => isDeepStrictEqual(service[key], value)).length > services.length / 2;
  return Object.fromEntries(Object.entries(services[0] ?? {}).filter(isShared));
}

function yaml({ services = {}, ...rest }: Settings): string {
  const document = new Document({}, { merge: true, aliasDuplicateObjects: false });
  const blocks: (Block & { settings: Settings; users: readonly Settings[]; node: YAMLMap })[] = [];
  const entry = (name: string, value: unknown, comment?: string): Pair => {
    const key = Object.assign(document.createNode(name), { commentBefore: comment && ` ${comment}` });
    return document.createPair(key, value);
  };
  const spaced = (pairs: readonly Pair[]) => {
    for (const { key } of pairs.slice(1)) if (isScalar(key)) key.spaceBefore = true;
    return Object.assign(document.createNode({}), { items: pairs });
  };
  /** Writes a reference to the most specific block, the command, and the settings that the block lacks. */
  const write = (settings: Settings, users = [settings]) => {
    const base = blocks.findLast((block) => users.every((user) => block.users.includes(user)));
    const own = Object.entries({ command: undefined, ...settings }).filter(
      ([key, value]) => !isDeepStrictEqual(value, base?.settings[key]),
    );
    const merge = base && { '<<': document.createAlias(base.node, base.name) };
    return document.createNode({ ...merge, ...Object.fromEntries(own) }) as YAMLMap;
  };

  const named = Object.entries(services as Readonly<Record<string, Settings>>);
  for (const block of BLOCKS) {
    const users = named
      .map(([, service]) => service)
      .filter((service) => block.markers.every((key) => key in service));
    if (users.length === 0) continue;
    const settings = sharedBy(users);
    blocks.push({ ...block, settings, users, node: write(settings, users) });
  }

  const commands = new Map<string, YAMLSeq>();
  const written = named.map(([name, service]) => {
    const node = write(service);
    const words = service['command'] as readonly string[] | undefined;
    if (words !== undefined) {
      // Replicas with the same command refer to the first one's.
      const command = node.get('command') as YAMLSeq;
      const first = commands.getOrInsert(words.join('\n'), command);
      if (first !== command) node.set('command', document.createAlias(first, `${words[0]}-command`));
    }
    return entry(name, node, 'image' in service ? SERVICE_COMMENTS[name] : undefined);
  });

  document.contents = spaced([
    ...blocks.map(({ name, node, comment }) => entry(`x-${name}`, node, comment)),
    ...(written.length === 0 ? [] : [entry('services', spaced(written))]),
    ...Object.entries(rest).map(([name, value]) => entry(name, value)),
  ]);
  return document.toString({ lineWidth: 0 });
}

/** Generates the Compose files for the repository root, keyed by file name. */
export function composeTexts(): Readonly<Record<string, string>> {
  return {
    'docker-compose.yml': `${HEADER}${yaml(composeFile())}`,
    'docker-compose.dual.yml': `${overlayHeader('dual', 'IPv4 and IPv6')}${yaml(composeOverlay('dual'))}`,
    'docker-compose.ipv6.yml': `${overlayHeader('ipv6', 'IPv6 for pods and Services')}${yaml(composeOverlay('ipv6'))}`,
    'docker-compose.mtu.yml': `${overlayHeader('mtu', 'smaller packets, for a VPN (KUBELAB_MTU, 1280 unless set)')}${yaml(composeMtuOverlay())}`,
  };
}
