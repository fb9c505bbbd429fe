/**
 * Starts kubelab's API server and Kubernetes' side by side, each with its own etcd, and without controllers
 * or admission plugins.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { freePorts, Member, serverArgs, startLab } from '../../packages/apiserver/src/testing/lab.ts';
import type { Server } from '../../packages/apiserver/src/testing/writes/sequence.ts';
import { Connection } from '../beside/connection.ts';
import { UPSTREAM_DIR } from '../support/upstream.ts';

/**
 * Generated webhooks, quotas and limit ranges would otherwise act on the objects of other sequences, at
 * unpredictable times.
 */
const PLUGINS = `CertificateApproval CertificateSigning CertificateSubjectRestriction ClusterTrustBundleAttest DefaultIngressClass
  DefaultStorageClass LimitRanger MutatingAdmissionPolicy MutatingAdmissionWebhook PodSecurity PodTopologyLabels Priority ResourceQuota
  RuntimeClass ServiceAccount ValidatingAdmissionPolicy ValidatingAdmissionWebhook`;
const SHARED_FLAGS = [
  '--allow-privileged=true',
  '--service-cluster-ip-range=10.96.0.0/16',
  `--disable-admission-plugins=${PLUGINS.split(/\s+/).join()}`,
];

export interface Servers {
  readonly kubelab: Server;
  readonly upstream: Server;
  stop(): Promise<void>;
}

export async function startServers(): Promise<Servers> {
  const lab = await startLab({ flags: SHARED_FLAGS });
  const [port = 0, clientPort, peerPort] = await freePorts(3);
  const [etcdUrl, peerUrl] = [`http://127.0.0.1:${clientPort}`, `http://127.0.0.1:${peerPort}`];
  const run = (program: string, args: readonly string[]) =>
    new Member(() => spawn(join(UPSTREAM_DIR, program), args, { stdio: 'ignore' }));
  const etcd = run('etcd', [
    `--data-dir=${join(lab.folder, 'upstream-etcd')}`,
    '--unsafe-no-fsync',
    `--listen-client-urls=${etcdUrl}`,
    `--advertise-client-urls=${etcdUrl}`,
    `--listen-peer-urls=${peerUrl}`,
  ]);
  const apiserver = run('kube-apiserver', [
    ...serverArgs(lab.folder, etcdUrl, { port, grpcPort: 0 }).filter(
      (flag) => !flag.startsWith('--grpc-port'),
    ),
    ...SHARED_FLAGS,
    '--endpoint-reconciler-type=none',
    '--service-account-issuer=https://kubernetes.default.svc',
  ]);
  const identity = { ca: lab.ca, ...lab.admin };
  const connections = [
    new Connection(lab.url, identity),
    new Connection(`https://127.0.0.1:${port}`, identity),
  ] as const;
  const [kubelab, upstream] = [serverOf(connections[0]), survivingPanics(serverOf(connections[1]))];
  const stop = async () => {
    for (const connection of connections) connection.close();
    await Promise.all([apiserver.kill(), etcd.kill()]);
    await lab.stop();
  };
  try {
    const isReady = async () => (await upstream({ method: 'GET', path: '/readyz' })).code === 200;
    await eventually("Kubernetes' API server is ready", isReady, 180_000, 500);
  } catch (error) {
    await stop();
    throw error;
  }
  return { kubelab, upstream, stop };
}

/** If one of Kubernetes' handlers panics, the connection is closed. That counts as an internal error. */
function survivingPanics(server: Server): Server {
  return (request) =>
    server(request).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== 'ECONNRESET') throw error;
      return { code: 500, body: { message: 'the connection was closed' } };
    });
}

function serverOf(connection: Connection): Server {
  return ({ type, ...call }) =>
    connection.ask({ ...call, headers: type === undefined ? {} : { 'content-type': type } });
}
