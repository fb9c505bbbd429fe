import { createServer } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { harmless, UsageError } from '@kubelab/component-base';
import { canConnect } from '../connect.ts';
import { describeDriver } from '../core/description.ts';
import { type DriverName, type LabPlan, MEMBER_KINDS } from '../core/plan.ts';
import type { Allocator, LabRequest } from '../core/planning.ts';
import {
  type Claim,
  claimOf,
  isNameTaken,
  nameOf,
  otherClaims,
  overlap,
  withdrawClaim,
  withOwnName,
  writeClaim,
} from './claims.ts';
import { LabFolder, labNames } from './folder.ts';
import { hostSubnets } from './subnets.ts';

/** The default ports, which are used if they are free. */
const API_PORT = 6443;
const PAGE_PORT = 6480;
const REGISTRY_PORT = 5000;
const WEB_PORTS = { web: 6080, webTls: 6043 };
/**
 * The range to search for free ports. It ends below the NodePort range, which starts at 30000. It also avoids
 * the ports above 32768, which the kernel uses for outgoing connections: a client could take such a port
 * before a member listens on it.
 */
const PORT_MIN = 20_000;
const PORT_MAX = 29_999;
const SUBNETS_MAX = 250;
const TRIES_MAX = 50;
/** A firewall may drop connections to a closed loopback port instead of refusing them. */
const CONNECT_MS = 200;

/**
 * Plans a lab with free ports and networks of this machine, and claims them so that no other lab uses them.
 * `held` are ports that the lab itself is listening on, although it has not claimed them.
 */
export async function claimPlan(
  folder: LabFolder,
  current: LabPlan | undefined,
  request: LabRequest,
  make: (allocate: Allocator) => LabPlan,
  held: readonly number[] = [],
): Promise<LabPlan> {
  const had = current === undefined ? undefined : claimOf(folder.path, current);
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const claims = await otherClaims(folder.path);
    const unclaimed = (await neighbours(folder)).filter(
      (lab) => !claims.some((each) => each.folder === lab.folder),
    );
    const others = [...claims, ...unclaimed];
    for (const port of fixedPorts(request))
      await requireFree(port, had, others, { ...request, isHeld: held.includes(port) });
    const made = make(await allocator(others, had, request));
    const plan = current === undefined ? withOwnName(made, others) : made;
    const claim = claimOf(folder.path, plan);
    if (had !== undefined) requireOwnNodeNames(claim, had, others);
    await writeClaim(claim);
    // Check only the newly claimed ports for conflicts. The lab keeps its existing ports, because its clients
    // already use them.
    const added: Claim = {
      ...claim,
      ports: claim.ports.filter((port) => had?.ports.includes(port) !== true),
      subnet: had === undefined ? claim.subnet : 0,
      name: had === undefined ? claim.name : '',
      nodes: had === undefined ? claim.nodes : [],
    };
    if (!(await otherClaims(folder.path)).some((other) => overlap(added, other))) return plan;
    await withdrawClaim(folder.path);
    // A random delay breaks the tie between two colliding labs.
    await delay(Math.random() * 100);
  }
  throw new Error('could not reserve free ports, because other labs are starting at the same time');
}

/**
 * Throws if the namespace of an added node would have the same name as that of another lab or of its node.
 */
function requireOwnNodeNames(claim: Claim, had: Claim, others: readonly Claim[]): void {
  const added = claim.nodes?.filter((node) => had.nodes?.includes(node) !== true);
  const taken = added?.find((node) => isNameTaken(`${nameOf(claim)}-${node}`, others));
  if (taken !== undefined)
    throw new UsageError(
      `another lab already uses the name "${nameOf(claim)}-${taken}"`,
      `choose another name for node "${taken}"`,
    );
}

/** Returns the ports that the user requested explicitly. */
function fixedPorts(request: LabRequest): number[] {
  const { insecurePort = 0, apiPort = 0 } = request;
  return [insecurePort, apiPort, ...hostPorts(request)].filter((port) => port !== 0);
}

/** Returns the host ports of the request's nodes. 0 stands for any free port. */
export function hostPorts({ controlPlaneSettings = [], nodeSettings = [] }: LabRequest): number[] {
  const ports = [...controlPlaneSettings, ...nodeSettings].flatMap((node) => node.ports ?? []);
  return ports.map(({ hostPort }) => hostPort);
}

/**
 * Throws if a port that the user has requested explicitly is not free, because kubelab cannot choose another
 * one instead.
 */
async function requireFree(
  port: number,
  had: Claim | undefined,
  others: readonly Claim[],
  { driver, isHeld }: { readonly driver: DriverName; readonly isHeld: boolean },
): Promise<void> {
  if (had?.ports.includes(port) === true) return;
  const owner = others.find((other) => other.ports.includes(port));
  const code = isHeld ? undefined : await listenError(port);
  // Accept EACCES if the container engine publishes the port. The engine can bind privileged ports such as
  // 80, even if the user cannot.
  if (
    owner === undefined &&
    (code === undefined || (code === 'EACCES' && describeDriver(driver).publishesPorts))
  )
    return;
  throw new UsageError(
    `port ${port} on 127.0.0.1 is in use${owner === undefined ? '' : ` by the lab in ${owner.folder}`}`,
    'choose another port',
  );
}

async function allocator(
  others: readonly Claim[],
  had: Claim | undefined,
  request: LabRequest,
): Promise<Allocator> {
  const taken = new Set([...others, ...(had === undefined ? [] : [had])].flatMap((claim) => claim.ports));
  for (const port of fixedPorts(request)) taken.add(port);
  const ports = await freePorts(
    // Reserve extra ports for each API server, because it may come with a scheduler and a controller manager.
    // A lab has at most two schedulers and two controller managers.
    request.nodes +
      2 * request.etcd +
      4 * request.apiservers +
      MEMBER_KINDS.length +
      Object.keys(WEB_PORTS).length +
      hostPorts(request).length,
    taken,
  );
  // For a kind cluster, treat the default ports as taken. kind itself uses no well-known ports, and scripts
  // for kind often start their own registry on port 5000. A test's lab leaves them to the user's own labs.
  const isFree = async (port: number) =>
    request.kindCluster === undefined &&
    request.isForTests !== true &&
    !taken.has(port) &&
    (await isUnused(port));
  const [isApiPortFree, isPagePortFree, isRegistryPortFree] = await Promise.all(
    [API_PORT, PAGE_PORT, REGISTRY_PORT].map(isFree),
  );
  const areWebPortsFree = (await isFree(WEB_PORTS.web)) && (await isFree(WEB_PORTS.webTls));
  const subnets = new Set([...(await hostSubnets()), ...others.map(({ subnet }) => subnet)]);
  const port = () => {
    const free = ports.shift();
    if (free === undefined) throw new Error('no free ports are left on this machine');
    return free;
  };
  return {
    port,
    apiPort: () => request.apiPort ?? (isApiPortFree ? API_PORT : port()),
    pagePort: () => (isPagePortFree ? PAGE_PORT : port()),
    registryPort: () => (isRegistryPortFree ? REGISTRY_PORT : port()),
    webPorts: () => (areWebPortsFree ? WEB_PORTS : { web: port(), webTls: port() }),
    subnet() {
      for (let octet = 1; octet < SUBNETS_MAX; octet++) {
        if (!subnets.has(octet)) return octet;
      }
      throw new Error(
        'all 10.89.N.0/24 networks are in use: run "kubelab down" for labs that you no longer need',
      );
    },
  };
}

/** Returns a free port for a process that is not part of a plan. */
export async function freePort(): Promise<number> {
  const others = await otherClaims('');
  const [port] = await freePorts(1, new Set(others.flatMap((claim) => claim.ports)));
  if (port === undefined) throw new Error('no free ports are left on this machine');
  return port;
}

async function freePorts(count: number, taken: ReadonlySet<number>): Promise<number[]> {
  const size = PORT_MAX - PORT_MIN + 1;
  const start = Math.floor(Math.random() * size);
  const free: number[] = [];
  for (let step = 0; step < size && free.length < count; step++) {
    const port = PORT_MIN + ((start + step) % size);
    if (!taken.has(port) && (await canListen(port))) free.push(port);
  }
  return free;
}

/** Reports whether this loopback port is currently available for listening. */
export async function canListen(port: number): Promise<boolean> {
  return (await listenError(port)) === undefined;
}

/**
 * Reports whether `localhost:PORT` would reach only the lab. Listening does not prove that: another program
 * may have the port on ::1, and macOS allows listening beside a wildcard listener, such as AirPlay on 5000.
 */
export async function isUnused(port: number): Promise<boolean> {
  if (!(await canListen(port))) return false;
  const answers = ['127.0.0.1', '::1'].map((host) => canConnect({ host, port, timeout: CONNECT_MS }));
  return !(await Promise.all(answers)).includes(true);
}

function listenError(port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(undefined)));
  });
}

/**
 * Returns the ports and networks of the other labs in the same home folder. They are read from the labs'
 * state files, so that a stopped lab keeps them even if its claim file in /tmp was deleted.
 */
async function neighbours(own: LabFolder): Promise<Claim[]> {
  const names = (await labNames()).filter((name) => name !== own.name);
  const folders = names.map((name) => new LabFolder(name));
  const states = await Promise.all(
    folders.map((folder) =>
      folder
        .read()
        .catch(harmless("another lab's damage must not block this one, and its claim file still counts")),
    ),
  );
  return states.flatMap((state, i) =>
    state === undefined ? [] : [claimOf(folders[i]?.path ?? '', state.plan)],
  );
}
