import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { dirname, join } from 'node:path';
import { attempt, oncePer } from '@kubelab/component-base';
import { isBlank, replaceFileSync, syncFiles } from '@kubelab/component-base/durable-files';
import { decodeText } from '@kubelab/component-base/text';
import {
  type CertificateRequest,
  CLOCK_SKEW_MS,
  createAuthority,
  createServiceAccountKeys,
  issueCertificate,
  type KeyPair,
} from './authority.ts';
import { adminKubeconfigText, kubeconfigText, withRenewedCredentials } from './kubeconfig.ts';
import { DASHBOARD_USER } from './names.ts';

/** The properties of a lab's members that their certificates depend on. */
export interface PkiPlan {
  readonly lab: string;
  /**
   * The context in the administrator's kubeconfig. `USER@CLUSTER` names those two, and any other name is used
   * for both.
   */
  readonly context?: string | undefined;
  readonly members: readonly PkiMember[];
  /** A hollow node is only a kubelet, and fetches no images. */
  readonly areNodesHollow?: boolean | undefined;
  /** The server URL in the administrator's kubeconfig, which points to the load balancer on loopback. */
  readonly publicServer: string;
  /** The server URL in the members' kubeconfigs. Components may override it with `--master`. */
  readonly internalServer: string;
  /** First address of the service range, at which pods reach the API. */
  readonly apiServiceIp: string;
  readonly clusterDomain: string;
  /** More DNS names and IP addresses for the certificates of the API servers. */
  readonly apiNames?: readonly string[] | undefined;
  /** The type of the key that signs service account tokens. The default is RSA. */
  readonly tokenKey?: 'rsa' | 'ec' | undefined;
  /**
   * Whether to create kubeadm's `admin.conf` and `super-admin.conf` in `pki/`, for the control-plane nodes
   * and for kind's users.
   */
  readonly hasKubeadmAdmins?: boolean | undefined;
}

export interface PkiMember {
  readonly name: string;
  readonly kind:
    | 'etcd'
    | 'apiserver'
    | 'lb'
    | 'scheduler'
    | 'controller-manager'
    | 'addons'
    | 'images'
    | 'node'
    | 'dashboard';
  /** Fixed addresses of the member, if its driver gives it any. */
  readonly addresses: readonly string[];
  /** The node that runs the member as a static pod. */
  readonly host?: string | undefined;
  /**
   * True for upstream's scheduler and controller manager. They need a serving certificate, because the lab
   * queries them to find out which instance is the leader.
   */
  readonly isUpstream?: boolean | undefined;
}

/** The earliest expiry times of a lab's certificates. They are infinite if there are no certificates. */
export interface PkiExpiry {
  readonly leavesMs: number;
  readonly authoritiesMs: number;
  /** The path of a damaged certificate, if there is one. It counts as expired. */
  readonly damaged?: string;
}

/**
 * The groups of kubeadm's two administrators. The first gets its permissions from RBAC, and the second
 * bypasses authorization.
 */
const KUBEADM_ADMINS = { admin: 'kubeadm:cluster-admins', 'super-admin': 'system:masters' };

const SERVER_URL = /https:\/\/[\w.:[\]-]+:\d+/g;

/** A leaf certificate is renewed when it has less than this time left. */
export const RENEW_BEFORE_MS = 90 * 86_400_000;

/**
 * Creates the missing files of a lab's PKI in `folder`, and renews leaf certificates that expire soon.
 * Returns true if it renewed any.
 *
 * `pki/` holds the CAs, with upstream's file names. `members/<member>/` holds only what that member needs.
 * `kubeconfig` is for the user, who may edit it.
 *
 * PKI-1: a private key is readable only by its owner (0600). PKI-2: CA keys stay in `pki/`, except the one
 * that the controller manager signs with.
 *
 * PKI-3: `pki/` and `kubeconfig` are durable when this returns. The many files in `members/` are not synced,
 * because each start issues a new certificate in place of one that is empty or damaged.
 */
export async function ensureLabPki(folder: string, plan: PkiPlan, nowMs: number): Promise<boolean> {
  const store = new PkiFolder(folder, nowMs, 'renew');
  await visitLabPki(store, plan);
  return store.expiry.leavesMs - nowMs < RENEW_BEFORE_MS;
}

/**
 * Like `ensureLabPki`, but renews nothing, so members may be running. Returns the earliest expiry times.
 */
export async function completeLabPki(folder: string, plan: PkiPlan, nowMs: number): Promise<PkiExpiry> {
  const store = new PkiFolder(folder, nowMs, 'complete');
  await visitLabPki(store, plan);
  return store.expiry;
}

/**
 * Issues a new certificate in place of each one that lacks a name or address of `plan`, with the same
 * validity period. Changes no other file, so members may be running. Returns true if it replaced any.
 */
export async function addMissingAddresses(folder: string, plan: PkiPlan): Promise<boolean> {
  const store = new PkiFolder(folder, 0, 'addresses');
  await visitLabPki(store, plan);
  return store.hasAddedAddresses;
}

/** Reads the expiry times of the certificates that `ensureLabPki` manages, without changing anything. */
export async function labPkiExpiry(folder: string, plan: PkiPlan): Promise<PkiExpiry> {
  const store = new PkiFolder(folder, 0, 'read');
  await visitLabPki(store, plan);
  return store.expiry;
}

async function visitLabPki(store: PkiFolder, plan: PkiPlan): Promise<void> {
  const ca = await store.authority('pki/ca', 'kubernetes');
  const etcdCa = await store.authority('pki/etcd/ca', 'etcd-ca');
  const frontProxyCa = await store.authority('pki/front-proxy-ca', 'front-proxy-ca');
  const serviceAccount = await store.serviceAccountKeys(plan.tokenKey);
  // The CAs must be on disk before anything that they have signed.
  await store.sync();

  const admin = await store.pair('pki/admin', ca, asClient('kubernetes-admin', 'system:masters'));
  // The lab's supervisor uses this certificate to publish the lab's components as pods in the API.
  const members = await store.pair('pki/members', ca, asClient('kubelab:members'));
  await store.pair('pki/etcd/admin', etcdCa, asClient('kubelab-admin'));
  const kubeconfig = (path: string, user: string, client: KeyPair) =>
    store.file(
      path,
      kubeconfigText({ cluster: plan.lab, ca: ca.cert, server: plan.internalServer, user, client }),
    );
  await store.userKubeconfig(adminKubeconfigText(plan, ca.cert, admin), plan.publicServer);
  for (const [name, group] of plan.hasKubeadmAdmins === true ? Object.entries(KUBEADM_ADMINS) : []) {
    const user = `kubernetes-${name}`;
    const client = await store.pair(`pki/kubeadm-${name}`, ca, asClient(user, group));
    await kubeconfig(`pki/${name}.conf`, user, client);
  }

  // `at` is the folder for the member's certificates and keys.
  const forMember: Readonly<Record<PkiMember['kind'], (member: PkiMember, at: string) => Promise<void>>> = {
    etcd: async (member, at) => {
      const request = { ...asServer(member), usages: ['server', 'client'] } as const;
      await store.file(`${at}/ca.crt`, etcdCa.cert);
      await store.pair(`${at}/server`, etcdCa, request);
      await store.pair(`${at}/peer`, etcdCa, request);
    },
    apiserver: async (member, at) => {
      const service = [
        'kubernetes',
        'kubernetes.default',
        'kubernetes.default.svc',
        `kubernetes.default.svc.${plan.clusterDomain}`,
      ];
      // Include the load balancer's addresses in the certificate, because nodes connect through the load
      // balancer, which does not terminate TLS.
      const balancers = plan.members.flatMap(({ kind, addresses }) => (kind === 'lb' ? addresses : []));
      const more = Object.groupBy(plan.apiNames ?? [], (name) => (isIP(name) === 0 ? 'names' : 'ips'));
      const dnsNames = [...service, 'lb-1', 'host.docker.internal', ...(more.names ?? [])];
      const request = asServer(member, dnsNames, [...balancers, plan.apiServiceIp, ...(more.ips ?? [])]);
      await store.file(`${at}/ca.crt`, ca.cert);
      await store.file(`${at}/etcd-ca.crt`, etcdCa.cert);
      await store.pair(`${at}/apiserver`, ca, { ...request, commonName: 'kube-apiserver' });
      await store.pair(`${at}/apiserver-etcd-client`, etcdCa, asClient('kube-apiserver-etcd-client'));
      // Aggregated API servers trust the user headers of requests that come with this certificate.
      await store.file(`${at}/front-proxy-ca.crt`, frontProxyCa.cert);
      await store.pair(`${at}/front-proxy-client`, frontProxyCa, asClient('front-proxy-client'));
      const toKubelets = asClient('kube-apiserver-kubelet-client', 'kubeadm:cluster-admins');
      await store.pair(`${at}/apiserver-kubelet-client`, ca, toKubelets);
      await store.file(`${at}/sa.key`, serviceAccount.privateKey);
      await store.file(`${at}/sa.pub`, serviceAccount.publicKey);
    },
    lb: async (member, at) => {
      await store.file(`${at}/ca.crt`, ca.cert);
      await store.pair(`${at}/server`, ca, asServer(member));
    },
    scheduler: (member) => clientMember(member, 'scheduler.conf', 'system:kube-scheduler'),
    'controller-manager': async (member, at) => {
      await clientMember(member, 'controller-manager.conf', 'system:kube-controller-manager');
      await store.file(`${at}/ca.key`, ca.key);
      await store.file(`${at}/sa.key`, serviceAccount.privateKey);
    },
    addons: (member) => clientMember(member, 'controller-manager.conf', 'system:kube-controller-manager'),
    images: async (member, at) => {
      await store.file(`${at}/ca.crt`, ca.cert);
      await store.pair(`${at}/server`, ca, asServer(member));
      // In labs that run in containers, the image server uses this certificate to create the Pod objects that
      // represent the other components.
      await store.file(`${at}/members.crt`, members.cert);
      await store.file(`${at}/members.key`, members.key);
    },
    dashboard: async (member, at) => {
      await store.file(`${at}/ca.crt`, ca.cert);
      // The dashboard has the administrator's permissions but its own user name, so that the control service
      // and the audit log can distinguish it from the administrator.
      await store.pair(`${at}/dashboard`, ca, asClient(DASHBOARD_USER, 'system:masters'));
      await store.pair(`${at}/server`, ca, asServer(member));
      const control = { name: 'control', kind: member.kind, addresses: [] };
      await store.pair('pki/control', ca, asServer(control));
    },
    node: async (member, at) => {
      const user = `system:node:${member.name}`;
      await store.pair(`${at}/kubelet`, ca, { ...asServer(member), organizations: ['system:nodes'] });
      await clientMember(member, 'kubelet.conf', user, 'system:nodes');
      if (plan.areNodesHollow === true) return;
      await store.pair(`${at}/kubelet-client`, ca, asClient(user, 'system:nodes'));
      await clientMember(member, 'kube-proxy.conf', 'system:kube-proxy');
      await clientMember(member, 'dns.conf', 'system:kube-dns');
      await clientMember(member, 'ingress.conf', 'kubelab:ingress');
      await store.pair(`${at}/ingress`, ca, {
        commonName: 'kubelab-ingress',
        dnsNames: ['localhost', '*.kubelab.localhost'],
        usages: ['server'],
      });
    },
  };

  async function clientMember(
    member: PkiMember,
    file: string,
    user: string,
    ...groups: string[]
  ): Promise<void> {
    const at = `members/${member.name}`;
    const name = file.replace(/\.conf$/, '');
    await store.file(`${at}/pki/ca.crt`, ca.cert);
    if (member.isUpstream === true) await store.pair(`${at}/pki/server`, ca, asServer(member));
    const client = await store.pair(`${at}/pki/${name}-identity`, ca, asClient(user, ...groups));
    await kubeconfig(`${at}/${file}`, user, client);
  }

  const visits = plan.members.map((member) => forMember[member.kind](member, `members/${member.name}/pki`));
  // Wait for all members before throwing, so that nothing is still writing when the caller tries again.
  await Promise.allSettled(visits);
  await Promise.all(visits);
  await store.sync();
}

function asClient(commonName: string, ...organizations: string[]): CertificateRequest {
  return { commonName, organizations, usages: ['client'] };
}

/**
 * Returns the request for a serving certificate that covers the component's name, its node's name, loopback
 * (for published ports), and any fixed addresses.
 */
function asServer(
  member: PkiMember,
  dnsNames: string[] = [],
  ipAddresses: string[] = [],
): CertificateRequest {
  return {
    commonName: member.kind === 'node' ? `system:node:${member.name}` : member.name,
    dnsNames: [...new Set([member.name, 'localhost', member.host ?? member.name, ...dnsNames])],
    ipAddresses: [...new Set(['127.0.0.1', ...member.addresses, ...ipAddresses])],
    usages: ['server'],
  };
}

/** Returns the parsed certificate, unless it or the key is damaged, or they do not belong together. */
function certificateOf({ cert, key }: KeyPair): X509Certificate | undefined {
  return attempt(() => {
    const certificate = new X509Certificate(cert);
    return certificate.checkPrivateKey(createPrivateKey(key)) ? certificate : undefined;
  });
}

const issuerOf = oncePer(certificateOf);

type Mode = 'read' | 'complete' | 'renew' | 'addresses';

/**
 * Creates the missing PKI files in a folder. It uses synchronous I/O, so that a large lab does not open
 * thousands of files at once.
 */
class PkiFolder {
  /** The earliest expiry among the existing certificates, before any renewal. */
  readonly expiry: { -readonly [K in keyof PkiExpiry]: PkiExpiry[K] } = {
    leavesMs: Infinity,
    authoritiesMs: Infinity,
  };
  hasAddedAddresses = false;
  readonly #folder: string;
  readonly #nowMs: number;
  readonly #mode: Mode;
  readonly #createsFiles: boolean;
  readonly #unsynced = new Set<string>();
  #hasNewClusterCa = false;

  constructor(folder: string, nowMs: number, mode: Mode) {
    this.#mode = mode;
    this.#createsFiles = mode === 'complete' || mode === 'renew';
    this.#folder = folder;
    this.#nowMs = nowMs;
  }

  async authority(path: string, commonName: string): Promise<KeyPair> {
    const found = this.#readPair(path);
    if (found === undefined) {
      this.#hasNewClusterCa ||= path === 'pki/ca';
      return this.#create(path, () => createAuthority(commonName, this.#nowMs));
    }

    const certificate = certificateOf(found) ?? this.#rejectDamaged(`${path}.crt`, `${path}.key`);
    this.expiry.authoritiesMs = Math.min(this.expiry.authoritiesMs, certificate.validToDate.getTime());
    return found;
  }

  async pair(path: string, authority: KeyPair, request: CertificateRequest): Promise<KeyPair> {
    const pair =
      this.#keptLeaf(path, authority) ??
      (await this.#create(path, () => issueCertificate(authority, request, this.#nowMs)));
    const old = this.#mode === 'addresses' ? attempt(() => new X509Certificate(pair.cert)) : undefined;
    if (old === undefined) return pair;
    const names = old.subjectAltName?.split(', ') ?? [];
    const hasAddresses = (request.ipAddresses ?? []).every((address) => old.checkIP(address) !== undefined);
    if (hasAddresses && (request.dnsNames ?? []).every((name) => names.includes(`DNS:${name}`))) return pair;
    this.hasAddedAddresses = true;
    return this.#store(
      path,
      await issueCertificate(authority, request, old.validFromDate.getTime() + CLOCK_SKEW_MS),
    );
  }

  async serviceAccountKeys(
    type: PkiPlan['tokenKey'],
  ): Promise<{ readonly privateKey: string; readonly publicKey: string }> {
    const [privateKey, publicKey] = [this.#read('pki/sa.key'), this.#read('pki/sa.pub')];
    if (privateKey !== undefined && publicKey !== undefined) {
      const isValid = attempt(() => createPrivateKey(privateKey) && createPublicKey(publicKey)) !== undefined;
      return isValid ? { privateKey, publicKey } : this.#rejectDamaged('pki/sa.key', 'pki/sa.pub');
    }

    const made = await createServiceAccountKeys(type);
    await this.file('pki/sa.key', made.privateKey);
    await this.file('pki/sa.pub', made.publicKey);
    return made;
  }

  async file(path: string, text: string): Promise<void> {
    // An unchanged file is left alone, because a failed write would truncate it while the lab uses it.
    if (this.#createsFiles && this.#read(path) !== text) this.#write(path, text);
  }

  /**
   * The user may have edited this file, so only its credentials and the lab's address are kept up to date.
   */
  async userKubeconfig(fresh: string, server: string): Promise<void> {
    if (!this.#createsFiles) return;
    const bytes = this.#readBytes('kubeconfig') ?? Buffer.alloc(0);
    const text = attempt(() => decodeText(bytes, 'kubeconfig')) ?? bytes.toString();
    // A kubeconfig that trusts a lost CA is of no use either.
    const isKubeconfig = /\b(clusters|contexts|users)\b/.test(text) && !this.#hasNewClusterCa;
    if (!isKubeconfig && !isBlank(text)) this.#write(`pki/kubeconfig.damaged-${this.#nowMs}`, bytes);

    // Earlier versions did not record the address. If their file has only one, that is the lab's.
    const addresses: readonly string[] = text.match(SERVER_URL) ?? [];
    const former = this.#read('pki/server-url') ?? (addresses.length === 1 ? addresses[0] : server);
    const moved = text.replaceAll(SERVER_URL, (url) => (url === former ? server : url));
    const updated = isKubeconfig ? withRenewedCredentials(moved, fresh) : fresh;
    if (updated !== text) this.#write('kubeconfig', updated);
    await this.file('pki/server-url', server);
  }

  /** Makes the new files durable. Syncing them together is much faster than one by one. */
  async sync(): Promise<void> {
    await syncFiles(this.#unsynced);
    this.#unsynced.clear();
  }

  #write(path: string, text: string | Buffer): void {
    const target = join(this.#folder, path);
    mkdirSync(dirname(target), { recursive: true, mode: 0o700 });
    // The files in `members/` are written in place, because they may be mounted, and the next start repairs
    // them.
    if (path.startsWith('members/')) return writeFileSync(target, text, { mode: 0o600 });
    // An existing file is replaced atomically, because the user's edits could not be restored.
    if (this.#read(path) !== undefined) return replaceFileSync(target, text, { mode: 0o600 });

    writeFileSync(target, text, { mode: 0o600 });
    this.#unsynced.add(target).add(dirname(target));
  }

  /** Returns the existing certificate and key, unless they have to be replaced. */
  #keptLeaf(path: string, authority: KeyPair): KeyPair | undefined {
    const found = this.#readPair(path);
    if (found === undefined) return undefined;

    // A certificate that is damaged, or is from a lost CA, counts as expired.
    const [certificate, issuer] = [certificateOf(found), issuerOf(authority)];
    const endMs = issuer && certificate?.checkIssued(issuer) ? certificate.validToDate.getTime() : 0;
    this.expiry.leavesMs = Math.min(this.expiry.leavesMs, endMs);
    if (endMs === 0) this.expiry.damaged ??= join(this.#folder, `${path}.crt`);

    const isKept = this.#mode === 'renew' ? endMs - this.#nowMs >= RENEW_BEFORE_MS : endMs > 0;
    return isKept ? found : undefined;
  }

  /**
   * A new CA or signing key would invalidate the credentials that users have, so that is left to the user.
   */
  #rejectDamaged(...paths: readonly string[]): never {
    throw new Error(
      `${paths.map((path) => join(this.#folder, path)).join(' or ')} is damaged: restore both files, or delete ` +
        'them and run "kubelab start", which then replaces all credentials of the lab',
    );
  }

  async #create(path: string, make: () => Promise<KeyPair>): Promise<KeyPair> {
    return this.#createsFiles ? this.#store(path, await make()) : { cert: '', key: '' };
  }

  #store(path: string, made: KeyPair): KeyPair {
    this.#write(`${path}.key`, made.key);
    this.#write(`${path}.crt`, made.cert);
    return made;
  }

  #readPair(path: string): KeyPair | undefined {
    const [cert, key] = [this.#read(`${path}.crt`), this.#read(`${path}.key`)];
    return cert === undefined || key === undefined ? undefined : { cert, key };
  }

  /** A file that a power failure has left empty counts as missing. */
  #read(path: string): string | undefined {
    const text = this.#readBytes(path)?.toString() ?? '';
    return isBlank(text) ? undefined : text;
  }

  #readBytes(path: string): Buffer | undefined {
    try {
      return readFileSync(join(this.#folder, path));
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
      throw error;
    }
  }
}
