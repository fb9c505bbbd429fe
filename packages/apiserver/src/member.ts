/**
 * Starts and stops the API server. The numbered steps in `startApiServer` connect to etcd, open the ports,
 * load the watch cache, and create the objects that every cluster has.
 *
 * In Kubernetes: `Run` in cmd/kube-apiserver/app/server.go.
 */
import {
  attempt,
  type ComponentContext,
  type ComponentOptions,
  isTuned,
  keepHeapSmall,
  type Metrics,
} from '@kubelab/component-base';
import { withoutOtherReleasesGates } from '@kubelab/component-base/feature-gates';
import { splitList } from '@kubelab/component-base/ip';
import type { ClientTls } from '@kubelab/rpc';
import { readIfGiven } from './flag-files.ts';
import { type ApiServerFlags, FLAGS } from './flags.ts';
import { GrpcListener } from './grpc/listener.ts';
import { RestListener } from './http/listener.ts';
import { upgradeHandler } from './http/upgrade.ts';
import { OTHER_FLAGS } from './other-flags.ts';
import { ApiServer } from './server.ts';
import { ensureServingFiles, followTls, readTls, type TlsFiles } from './serving-tls.ts';
import { createEtcdStore } from './store/etcd-store.ts';
import { waitForStore } from './store/wait-for-store.ts';

export { servingFiles } from './serving-tls.ts';

/** If etcd accepts no writes, the bootstrap does not finish. After this time, components may still read. */
const BOOTSTRAP_WAIT_MS = 3000;

export const apiserver: ComponentOptions<typeof FLAGS> = {
  name: 'apiserver',
  summary: 'Serves the Kubernetes API over REST and gRPC, and stores all objects in etcd.',
  flags: { ...OTHER_FLAGS, ...FLAGS },
  survivesErrors: true,
  readArguments: async (argv) => (argv.includes('--envtest') ? withoutOtherReleasesGates(argv) : undefined),
  async start(context) {
    await startApiServer(context);
    if (isTuned && context.hasOwnProcess) keepHeapSmall();
  },
};

/**
 * Components that run inside the API server's process. They are the only clients of the server's gRPC port,
 * which listens on loopback.
 */
export interface Guests {
  readonly tls: TlsFiles;
  /** The server is not ready until this has resolved. */
  start(grpcUrl: string): Promise<void>;
}

export async function startApiServer(context: ComponentContext<typeof FLAGS>, guests?: Guests) {
  const { flags, clock, log, random, metrics, signal, onStop } = context;
  await ensureServingFiles(flags, clock.now());
  const tls = readTls(flags);
  // 1. The store, and everything that does not need an open port.
  const connect = (endpoints: readonly string[], registry?: Metrics) => {
    const etcd = createEtcdStore(
      { endpoints, ...etcdTls(flags), clock, log, metrics: registry },
      flags['etcd-prefix'],
    );
    onStop(() => etcd.close());
    return etcd;
  };
  const { 'etcd-servers': endpoints, 'etcd-startup-timeout': timeoutMs } = flags;
  if (timeoutMs > 0) {
    const first = connect(endpoints);
    await waitForStore(first, { endpoints, timeoutMs }, context);
    first.close();
  }
  const store = connect([...endpoints, ...flags['etcd-fallback-servers']], metrics);
  const server = await ApiServer.create(flags, { store, clock, random, log, metrics, signal });
  onStop(() => server.stop());

  // 2. Start the listeners. They answer health checks immediately, and other requests once the cache is
  //    loaded.
  const serving = { pipeline: server.pipeline, upgrade: upgradeHandler(server), tls, clock, log };
  const hsts = flags['strict-transport-security-directives'];
  const grpc = new GrpcListener({ ...serving, tls: guests?.tls ?? tls });
  const listeners: (GrpcListener | RestListener)[] = [grpc];
  onStop(async () => void (await Promise.all(listeners.map((listener) => listener.close()))));
  const [firstAddress = '', ...otherAddresses] = splitList(flags['bind-address']);
  let port = flags['secure-port'];
  for (const address of [firstAddress, ...otherAddresses]) {
    const rest = new RestListener({ ...serving, hsts });
    listeners.push(rest);
    port = await rest.listen(address, port);
  }
  // Components wait for the gRPC port to open, so it opens last, unless the system has to choose its number.
  let listening: Promise<number> | undefined;
  const openGrpc = () =>
    (listening ??= grpc.listen(guests === undefined ? firstAddress : '127.0.0.1', flags['grpc-port']));
  const grpcPort = flags['grpc-port'] || (await openGrpc());
  // `onStop` callbacks run in reverse order of registration. So `/readyz` fails first, then watches end, and
  // then the listeners close.
  onStop(() => server.objects.cache.closeWatchers());
  onStop(() => server.beginStop());
  const reloadTls = followTls(tls.paths, context, (changed) => {
    for (const listener of listeners) if (listener !== grpc || guests === undefined) listener.useTls(changed);
    return server.publishAuthorities(changed);
  });
  log.info('serving', { port, grpcPort, address: server.address });

  // 3. Load the cache, and then create the objects that every cluster has.
  await server.load();
  const bootstrap = server.bootstrap(async () => {
    await openGrpc();
    await guests?.start(`grpcs://127.0.0.1:${grpcPort}`);
  });
  await Promise.race([bootstrap, clock.sleep(BOOTSTRAP_WAIT_MS, signal)]);
  await Promise.all([openGrpc(), bootstrap]);
  // The certificate may have been replaced after it was read, but before its file was watched.
  if (attempt(() => readTls(flags).cert) !== tls.cert) reloadTls();
}

function etcdTls(flags: ApiServerFlags): { readonly tls?: ClientTls } {
  const ca = readIfGiven(flags['etcd-cafile']);
  const cert = readIfGiven(flags['etcd-certfile']);
  const key = readIfGiven(flags['etcd-keyfile']);
  if (ca === undefined) return {};
  return { tls: { ca, ...(cert && { cert }), ...(key && { key }) } };
}
