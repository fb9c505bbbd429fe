import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { createSecureContext } from 'node:tls';
import { AS_KUBECONFIG, readConfigFile } from '@kubelab/api/config-file';
import { attempt, realClock } from '@kubelab/component-base';
import { credentialOfProgram, type ExecConfig, type ExecCredential, tokenOfFile } from './fresh-token.ts';
import type { ClientConfig } from './types.ts';

interface Cluster {
  readonly server?: string;
  readonly 'certificate-authority'?: string;
  readonly 'certificate-authority-data'?: string;
  readonly 'tls-server-name'?: string;
  readonly 'insecure-skip-tls-verify'?: boolean;
}
interface User {
  readonly 'client-certificate'?: string;
  readonly 'client-certificate-data'?: string;
  readonly 'client-key'?: string;
  readonly 'client-key-data'?: string;
  readonly token?: string;
  readonly tokenFile?: string;
  readonly exec?: ExecConfig;
  readonly 'auth-provider'?: { readonly name: string; readonly config?: Readonly<Record<string, string>> };
  readonly as?: string;
  readonly 'as-uid'?: string;
  readonly 'as-groups'?: readonly string[];
  readonly 'as-user-extra'?: Readonly<Record<string, readonly string[]>>;
}
interface Kubeconfig {
  readonly 'current-context'?: string;
  readonly contexts?: readonly { name: string; context: { cluster: string; user: string } }[];
  readonly clusters?: readonly { name: string; cluster: Cluster }[];
  readonly users?: readonly { name: string; user: User }[];
}

export interface KubeconfigOptions {
  /** Overrides the server in the kubeconfig, like `--master`. */
  readonly servers?: readonly string[] | undefined;
  readonly userAgent: string;
}

/**
 * Reads a kubeconfig (YAML or JSON, with inline data or references to files) and uses its current context.
 */
export async function loadKubeconfig(file: string, options: KubeconfigOptions): Promise<ClientConfig> {
  const config = (await readConfigFile(file, AS_KUBECONFIG)) as Kubeconfig;
  const wrong = (why: string) => new Error(`invalid kubeconfig ${file}: ${why}`);

  const current = config['current-context'] ?? '';
  const context = config.contexts?.find(({ name }) => name === current)?.context;
  if (context === undefined) throw wrong(`context "${current}" does not exist`);
  const cluster = config.clusters?.find(({ name }) => name === context.cluster)?.cluster;
  if (cluster === undefined) throw wrong(`cluster "${context.cluster}" does not exist`);
  const user = config.users?.find(({ name }) => name === context.user)?.user ?? {};
  if (cluster['insecure-skip-tls-verify'] === true) throw wrong('insecure-skip-tls-verify is not supported');

  // Kubernetes' own clients no longer support any auth provider other than `oidc`.
  const provider = user['auth-provider'];
  if (provider !== undefined && provider.name !== 'oidc')
    throw wrong(`no Auth Provider found for name "${provider.name}"`);
  const idToken = provider?.config?.['id-token'];
  if (provider !== undefined && !idToken)
    throw wrong('the auth-provider oidc has no id-token; run kubectl to obtain one, or use an exec plugin');

  const given = options.servers ?? [];
  const servers = given.length > 0 ? given : [cluster.server].filter((server) => server !== undefined);
  if (servers.length === 0) throw wrong(`cluster "${context.cluster}" has no server`);
  for (const server of servers) {
    if (!/^(https?|grpcs?):\/\//.test(server)) throw wrong(`"${server}" is not an https:// or grpcs:// URL`);
  }

  const dataOrFile = (data: string | undefined, name: string | undefined) => {
    if (data !== undefined) return Buffer.from(data, 'base64');
    return name === undefined ? undefined : readFile(path.resolve(path.dirname(file), name));
  };
  const folder = path.dirname(file);
  const ca = await dataOrFile(cluster['certificate-authority-data'], cluster['certificate-authority']);
  const caFile =
    cluster['certificate-authority-data'] === undefined ? cluster['certificate-authority'] : undefined;
  const execCluster = {
    server: servers[0],
    'tls-server-name': cluster['tls-server-name'],
    'certificate-authority-data': ca?.toString('base64'),
  };
  const credentialOf =
    user.exec === undefined
      ? undefined
      : credentialOfProgram(user.exec, { folder, cluster: execCluster, clock: realClock });
  const first = await credentialOf?.();
  const tokenFile = user.tokenFile === undefined ? undefined : path.resolve(folder, user.tokenFile);
  const ofFile =
    user.token !== undefined || tokenFile === undefined ? undefined : tokenOfFile(tokenFile, realClock);
  const freshToken =
    ofFile ?? (credentialOf === undefined ? undefined : async () => (await credentialOf()).token);
  const headers = impersonation(user);
  if (headers !== undefined && servers.some((server) => !server.startsWith('https:')))
    throw wrong('impersonation ("as") requires an https:// server');

  const readIdentity = async (credential: ExecCredential | undefined) => ({
    cert:
      (await dataOrFile(user['client-certificate-data'], user['client-certificate'])) ??
      credential?.clientCertificateData,
    key: (await dataOrFile(user['client-key-data'], user['client-key'])) ?? credential?.clientKeyData,
  });
  const freshCertificate = async () => {
    const identity = await readIdentity(await credentialOf?.());
    // This throws while only one of the two files has been replaced.
    createSecureContext(identity);
    return identity;
  };
  const canRotate = user['client-certificate'] !== undefined || first?.clientCertificateData !== undefined;
  const onUnauthorized = (ofFile ?? credentialOf)?.expire;

  return {
    servers,
    ca,
    ...(ca && caFile !== undefined && { currentCa: caOfFile(path.resolve(folder, caFile), ca) }),
    ...(await readIdentity(first)),
    ...(canRotate && { freshCertificate }),
    ...(onUnauthorized && { onUnauthorized }),
    token: user.token ?? idToken ?? first?.token ?? (await ofFile?.()),
    ...(freshToken === undefined ? {} : { freshToken }),
    ...(headers === undefined ? {} : { headers }),
    serverName: cluster['tls-server-name'],
    userAgent: options.userAgent,
  };
}

/** Rereads a CA file, and keeps the last certificates while the file is missing or being replaced. */
function caOfFile(file: string, first: Buffer): () => Buffer {
  let ca = first;
  return () => {
    // A failed read is safe, because the connection is then verified with the last certificates.
    const read = attempt(() => readFileSync(file));
    if (read?.includes('-----END CERTIFICATE-----') === true && !read.equals(ca)) ca = read;
    return ca;
  };
}

const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

/**
 * Returns the configuration for a program in a pod, which reaches the Service `kubernetes` as the pod's
 * service account.
 */
export async function inClusterConfig(
  {
    KUBERNETES_SERVICE_HOST: host,
    KUBERNETES_SERVICE_PORT: port,
  }: Readonly<Record<string, string | undefined>>,
  { userAgent }: KubeconfigOptions,
): Promise<ClientConfig> {
  if (!host || !port)
    throw new Error(
      'unable to load in-cluster configuration, KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be defined',
    );
  const freshToken = tokenOfFile(`${SERVICE_ACCOUNT}/token`, realClock);
  const ca = await readFile(`${SERVICE_ACCOUNT}/ca.crt`);
  return {
    servers: [`https://${host.includes(':') ? `[${host}]` : host}:${port}`],
    token: await freshToken(),
    freshToken,
    onUnauthorized: freshToken.expire,
    ca,
    currentCa: caOfFile(`${SERVICE_ACCOUNT}/ca.crt`, ca),
    userAgent,
  };
}

/**
 * Returns the `Impersonate-*` headers for the kubeconfig's `as` and related fields, as kubectl sends them.
 */
function impersonation(user: User): Record<string, string | string[]> | undefined {
  const { as, 'as-uid': uid, 'as-groups': groups = [], 'as-user-extra': extra = {} } = user;
  if (as === undefined) return undefined;
  const extras = Object.entries(extra).map(([key, values]) => [
    `Impersonate-Extra-${encodeURIComponent(key.toLowerCase())}`,
    [...values],
  ]);
  return {
    'Impersonate-User': as,
    ...(uid === undefined ? {} : { 'Impersonate-Uid': uid }),
    ...(groups.length === 0 ? {} : { 'Impersonate-Group': [...groups] }),
    ...(Object.fromEntries(extras) as Record<string, string[]>),
  };
}
