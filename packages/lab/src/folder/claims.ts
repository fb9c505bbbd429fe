import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { chmod, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { attempt, expecting, harmless, ifMissing, naming } from '@kubelab/component-base';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { describeLab } from '../core/description.ts';
import { type LabPlan, machineName } from '../core/plan.ts';
import { hasCode } from '../files.ts';

/**
 * A record of the loopback ports, network and name that one lab uses. Claims are shared by all users and home
 * folders on this machine.
 *
 * CLAIM-1: no two labs hold the same port, network or name. A lab writes its own claim before it reads those
 * of other labs. If two labs start at the same time, at least one sees the other's claim, withdraws its own
 * and chooses again.
 */
export interface Claim {
  /** The lab's folder. The claim is valid as long as this folder holds a lab. */
  readonly folder: string;
  readonly ports: readonly number[];
  /** N in the lab's subnet `10.89.N.0/24`, or 0 if the lab has no subnet. */
  readonly subnet: number;
  /**
   * The lab's name on this machine. Claims written by earlier versions omit it, and the folder's name is used
   * instead.
   */
  readonly name?: string | undefined;
  /** The names of the nodes that are not called `node-N`, if there are any. */
  readonly nodes?: readonly string[] | undefined;
  /** The network namespace in which the lab was last started, if it is known. */
  readonly namespace?: Namespace | undefined;
}

/** Identifies a network namespace. Its `id` is only meaningful until the next boot. */
interface Namespace {
  readonly boot: string;
  readonly id: string;
}

function ownNamespace(): Namespace | undefined {
  // macOS has no /proc. Without a namespace, the ports of all other labs count as taken.
  return attempt(() => ({
    boot: readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim(),
    id: readlinkSync('/proc/self/ns/net'),
  }));
}

/**
 * All users and labs must share this folder, so its path is not based on `$TMPDIR`, which may differ between
 * labs.
 */
const CLAIMS_FOLDER = process.env.KUBELAB_CLAIMS ?? '/tmp/kubelab-claims';
/**
 * How long a lab's claim on its ports and subnet stays valid if the lab has no state file. This covers a new
 * lab, which writes the claim before the state file.
 */
const PENDING_MS = 60_000;

export function claimOf(folder: string, plan: LabPlan): Claim {
  const published = plan.members.flatMap((member) => [
    ...Object.values(member.published),
    ...(member.node?.ports ?? []).map(({ hostPort }) => hostPort),
  ]);
  const ports = plan.insecurePort === undefined ? published : [...published, plan.insecurePort];
  // A joined node uses the network of the lab that it joined, so it claims no subnet.
  const subnet = describeLab(plan).hasControlPlane ? Number(plan.memberCidr.split('.')[2]) : 0;
  const nodes = plan.members.flatMap(({ node }) => node?.name ?? []);
  return { folder, ports, subnet, name: machineName(plan), ...(nodes.length > 0 && { nodes }) };
}

export function overlap(a: Claim, b: Claim): boolean {
  return (
    (a.subnet !== 0 && a.subnet === b.subnet) ||
    a.ports.some((port) => b.ports.includes(port)) ||
    isNameTaken(nameOf(a), [b], a.nodes)
  );
}

/** Returns the lab's name on this machine. */
export function nameOf({ name, folder }: Claim): string {
  return name ?? basename(folder);
}

/**
 * Reports whether the name collides with another lab's name. Network namespaces are named `<lab>-<node>`, so
 * a lab named `a-node-1` also collides with a lab named `a`.
 */
export function isNameTaken(name: string, others: readonly Claim[], nodes?: readonly string[]): boolean {
  const own = new Set(namespacesOf(name, nodes));
  const isNodeOf = (node: string, lab: string) =>
    node.startsWith(`${lab}-node-`) && /^\d+$/.test(node.slice(lab.length + '-node-'.length));
  return others.some((claim) => {
    const other = nameOf(claim);
    return (
      namespacesOf(other, claim.nodes).some((each) => own.has(each)) ||
      isNodeOf(other, name) ||
      isNodeOf(name, other)
    );
  });
}

function namespacesOf(lab: string, nodes: readonly string[] | undefined): string[] {
  // Any user can write a claim file.
  return [lab, ...[nodes ?? []].flat().map((node) => `${lab}-${node}`)];
}

/**
 * Gives a new lab a unique `nameOnMachine`, by appending a number, if its name is already taken by a lab in
 * another home folder.
 */
export function withOwnName(plan: LabPlan, others: readonly Claim[]): LabPlan {
  const { nodes } = claimOf('', plan);
  const isFree = (name: string) => !isNameTaken(name, others, nodes);
  if (isFree(plan.name)) return plan;
  let number = 2;
  while (!isFree(`${plan.name}-${number}`)) number++;
  return { ...plan, nameOnMachine: `${plan.name}-${number}` };
}

/** Creates the claims folder, and returns the path of a lab's claim file without its extension. */
export async function claimsPathOf(folder: string): Promise<string> {
  await mkdir(CLAIMS_FOLDER, { recursive: true });
  // Make the folder writable by all users, like /tmp. This fails if another user created the folder, but then
  // it already has these permissions.
  await chmod(CLAIMS_FOLDER, 0o1777).catch(expecting('EPERM', 'ENOTSUP'));
  return fileOf(folder).replace(/\.json$/, '');
}

export async function writeClaim(claim: Claim): Promise<void> {
  await replaceFile(
    `${await claimsPathOf(claim.folder)}.json`,
    JSON.stringify({ namespace: ownNamespace(), ...claim }),
    { isDurable: false },
  );
}

export async function withdrawClaim(folder: string): Promise<void> {
  await rm(fileOf(folder), { force: true });
}

/**
 * Returns the claims of all other labs on this machine, and deletes the claims of removed labs. The ports of
 * a lab in another network namespace are left out, because each namespace has its own loopback interface.
 */
export async function otherClaims(folder: string): Promise<Claim[]> {
  const files = (await readdir(CLAIMS_FOLDER).catch(ifMissing)) ?? [];
  const claims = await Promise.all(
    files
      .filter((file) => file.endsWith('.json') && join(CLAIMS_FOLDER, file) !== fileOf(folder))
      .map((file) => readClaim(join(CLAIMS_FOLDER, file))),
  );
  const own = ownNamespace();
  const isElsewhere = ({ namespace }: Claim) => namespace?.boot === own?.boot && namespace?.id !== own?.id;
  return claims
    .filter((claim) => claim !== undefined)
    .map((claim) => (isElsewhere(claim) ? { ...claim, ports: [] } : claim));
}

async function readClaim(path: string): Promise<Claim | undefined> {
  // Every user can write to the folder, so another user's unreadable entry must not block this lab.
  const text = await readFile(path, 'utf8')
    .catch(naming(path))
    .catch(expecting('ENOENT', 'EACCES', 'EISDIR', 'ELOOP'));
  if (text === undefined) return undefined;
  const claim = parseClaim(text);
  if (claim !== undefined && (await isKept(claim.folder, path))) return claim;
  await rm(path, { force: true }).catch(harmless('an expired claim has no effect'));
  return undefined;
}

function parseClaim(text: string): Claim | undefined {
  // The file may be truncated or contain no claim.
  const claim = attempt(() => JSON.parse(text) as Partial<Claim> | null);
  return typeof claim?.folder === 'string' && Array.isArray(claim.ports) && typeof claim.subnet === 'number'
    ? (claim as Claim)
    : undefined;
}

async function isKept(folder: string, claimFile: string): Promise<boolean> {
  const isGone = await stat(join(folder, 'lab.json')).then(
    () => false,
    // Only ENOENT means that the lab is gone. A permission error means that the folder belongs to another
    // user's lab.
    (error: unknown) => hasCode(error, 'ENOENT'),
  );
  if (!isGone) return true;
  const writtenMs = (await stat(claimFile).catch(ifMissing))?.mtimeMs ?? 0;
  return Date.now() - writtenMs < PENDING_MS;
}

function fileOf(folder: string): string {
  return join(CLAIMS_FOLDER, `${createHash('sha256').update(folder).digest('hex').slice(0, 16)}.json`);
}
