/**
 * Starts and stops one etcd member. The numbered steps in `start` find the member's cluster, open its data,
 * start Raft, and serve the other members and the clients.
 *
 * In etcd: `StartEtcd` in server/embed/etcd.go.
 */
import { once } from 'node:events';
import { type ComponentOptions, realDisk, stepBack } from '@kubelab/component-base';
import { GrpcServer, hostPort } from '@kubelab/rpc';
import { authOptions } from './auth/index.ts';
import { clientListeners } from './client-listeners.ts';
import { checkBootstrap } from './flags/bootstrap.ts';
import { authFlagsOf, memberOptionsOf } from './flags/derived.ts';
import { loggerOf, readEtcdArguments, SUMMARY } from './flags/index.ts';
import { etcdFlags } from './flags.ts';
import { RpcTable } from './http/rpc-table.ts';
import { bindServices } from './services/bind.ts';
import { snapshotService } from './services/snapshot.ts';
import { startAutoCompaction } from './shell/auto-compaction.ts';
import { convertRestored } from './shell/convert-restored.ts';
import { startCorruptionCheck } from './shell/corruption-check.ts';
import { takeDataFolder } from './shell/data-folder.ts';
import { Member } from './shell/member.ts';
import { parseInitialCluster } from './shell/membership/initial-cluster.ts';
import { makeJoin } from './shell/membership/join.ts';
import { listenerSecurity } from './tls/listener-security.ts';
import { peerCalls } from './transport/peer-calls.ts';
import { PeerListener } from './transport/peer-listener.ts';
import { addPeerService } from './transport/peer-service.ts';
import { PeerStreams } from './transport/peer-streams.ts';

/**
 * How long shutdown waits for active calls before it closes them. A limit is needed because watch streams
 * never end by themselves.
 */
const STOP_GRACE_MS = 200;

export const etcdLite: ComponentOptions<typeof etcdFlags> = {
  name: 'etcd-lite',
  summary: SUMMARY,
  flags: etcdFlags,
  readArguments: readEtcdArguments,
  logger: loggerOf,
  async start({ flags, log, clock, random, metrics, signal, onStop, stop, fatal, hasOwnProcess }) {
    // 1. Determine this member and its cluster from the flags.
    const cluster = parseInitialCluster(flags['initial-cluster'], flags.name, flags['initial-cluster-token']);
    const dataDir = flags['data-dir'] ?? `${flags.name}.etcd`;
    onStop(await takeDataFolder(dataDir));
    await convertRestored({ disk: realDisk, log, random, dataDir, cluster });
    const clientSecurity = await listenerSecurity('client', flags, { dataDir, nowMs: clock.now(), log });
    const peerSecurity = await listenerSecurity('peer', flags, { dataDir, nowMs: clock.now(), log });
    // 2. The peer listener, which members use to find each other at their first start.
    const peerListener = new PeerListener();
    const peerServer = new GrpcServer({
      onUpgrade: new PeerStreams(peerListener, metrics).onUpgrade,
      onRejected: (address, err) =>
        log.warn('rejected connection on peer endpoint', { 'remote-addr': address, err }),
    });
    addPeerService(peerServer, peerListener);
    // This stop hook only matters if startup fails. After a successful startup, the hook registered in step 5
    // below runs first and stops `peerServer`.
    onStop(() => peerServer.stop(0));
    for (const url of flags['listen-peer-urls']) await peerServer.listen(hostPort(url), peerSecurity.at(url));
    // 3. Open the data on disk, and start Raft on it.
    const leave = (): void => void setImmediate(stop);
    const isNew = flags['initial-cluster-state'] !== 'existing';
    const join = makeJoin({
      isNew,
      cluster,
      call: peerCalls(peerSecurity.outgoing),
      clock,
      log,
      onFresh: () => peerListener.isFresh(cluster.id),
      hasAsked: (raftId) => peerListener.hasAsked(raftId),
      onRemoved: leave,
    });
    const member = await Member.start({
      cluster,
      dataDir,
      ...memberOptionsOf(flags),
      peerTls: peerSecurity.outgoing,
      join: async () => {
        if (isNew) await checkBootstrap(flags, cluster);
        // `join` never resolves if this member has been removed from the cluster, so also stop waiting when
        // the signal is aborted.
        return Promise.race([join(), once(signal, 'abort').then(() => Promise.reject(signal.reason))]);
      },
      onRemoved: leave,
      auth: authOptions({ clock, random, ...authFlagsOf(flags) }),
      clock,
      random,
      disk: realDisk,
      log,
      metrics,
      fatal,
    });
    onStop(() => member.stop());
    onStop(startAutoCompaction(member, flags));
    // 4. Start serving the other members, then clients (over gRPC and HTTP).
    const { hashKv } = snapshotService(member);
    const rpcs = new RpcTable({ clock, timings: flags.metrics === 'extensive' ? metrics : undefined });
    const lease = bindServices(rpcs, member, {
      progressIntervalMs: flags['experimental-watch-progress-notify-interval'],
    });
    const answers = { leaseRenew: lease.renew, leaseTimeToLive: lease.askTimeToLive, hashKv };
    peerListener.open(member.peerServiceOptions(answers));
    onStop(await startCorruptionCheck(member, hashKv, flags));
    const isOneOfSeveral = (): boolean => member.clusterView.others().size > 0;
    member.leadership.findLeader(!isOneOfSeveral());
    const clients = clientListeners(member, rpcs, flags, clientSecurity);
    // 5. Shutdown, in reverse order: transfer leadership, yield the CPU to the other members, then close
    //    clients, peers and disk.
    onStop(() => peerServer.stop(STOP_GRACE_MS));
    onStop(() => clients.close(STOP_GRACE_MS));
    await clients.open();
    onStop(() => (hasOwnProcess && isOneOfSeveral() ? stepBack() : undefined));
    onStop(() => member.membershipManager.handover.toTransferee());
    log.info('serving clients', { urls: flags['listen-client-urls'], member: member.clusterView.raftId });
  },
};
