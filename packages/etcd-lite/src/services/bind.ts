import { isUtf8 } from 'node:buffer';
import type { CallInfo, GrpcServer, Init, ServerStream, UnaryHandler } from '@kubelab/rpc';
import {
  type DowngradeRequest,
  etcdServices,
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type WatchRequest,
  type WatchResponse,
} from '@kubelab/rpc/etcd';
import { EtcdError } from '../core/errors.ts';
import type { Member } from '../shell/member.ts';
import { authGuard, authService } from './auth.ts';
import { clusterService } from './cluster.ts';
import { downgrade } from './downgrade.ts';
import { checkHealth, watchHealth } from './health.ts';
import { kvService } from './kv.ts';
import { learnerGuard } from './learner.ts';
import { leaseService } from './lease.ts';
import { maintenanceService } from './maintenance.ts';
import { electionService } from './recipes/election.ts';
import { lockService } from './recipes/lock.ts';
import { addRoutes, bidi, type Guard, type Routes, serverStream, unary } from './routes.ts';
import { snapshotService } from './snapshot.ts';
import { WatchSession } from './watch.ts';

export interface BindOptions {
  readonly progressIntervalMs: number;
}

/** Binds each RPC to its handler and to the guards that run before the handler. */
export function bindServices(
  server: Pick<GrpcServer, 'addService'>,
  member: Member,
  options: BindOptions,
): ReturnType<typeof leaseService> {
  const kv = kvService(member);
  const lease = leaseService(member);
  const maintenance = maintenanceService(member);
  const cluster = clusterService(member);
  const store = snapshotService(member);
  const locks = lockService({ member, kv, lease });
  const elections = electionService({ member, kv, lease });
  const auth: Readonly<Record<string, UnaryHandler<never, unknown>>> = authService(member);

  /** Guards that run for every call. */
  const always: Guard[] = [apiVersionGuard, learnerGuard(member), authGuard(member)];
  /** Fails a call immediately if the client set the `hasleader` metadata and there is no leader. */
  const leaderGuard: Guard = (_request, call) => {
    if (needsLeader(call) && member.leadership.leader === undefined) throw new EtcdError('noLeader');
  };

  const routes: Readonly<Record<keyof typeof etcdServices, Routes>> = {
    KV: {
      Range: unary(kv.range, leaderGuard),
      RangeStream: serverStream(kv.rangeStream, leaderGuard),
      Put: unary(kv.put, leaderGuard),
      DeleteRange: unary(kv.deleteRange, leaderGuard),
      Txn: unary(kv.txn, leaderGuard),
      Compact: unary(kv.compact, leaderGuard),
    },
    Lease: {
      LeaseGrant: unary(lease.grant, leaderGuard),
      LeaseRevoke: unary(lease.revoke, leaderGuard),
      LeaseTimeToLive: unary(lease.timeToLive, leaderGuard),
      LeaseLeases: unary(lease.leases, leaderGuard),
      LeaseKeepAlive: bidi((stream: KeepAliveStream) => keepAlive(lease, stream), leaderGuard),
    },
    Watch: {
      Watch: bidi((stream: WatchStream) => watch(member, stream, options.progressIntervalMs), leaderGuard),
    },
    Maintenance: {
      Status: unary(maintenance.status),
      Alarm: unary(maintenance.alarm, leaderGuard),
      Defragment: unary(maintenance.defragment),
      Hash: unary(store.hash),
      HashKV: unary(store.hashKv),
      Snapshot: serverStream(store.snapshot, leaderGuard),
      Downgrade: unary((request: DowngradeRequest) => downgrade(member, request)),
      MoveLeader: unary(maintenance.moveLeader),
    },
    Cluster: {
      MemberList: unary(cluster.list, leaderGuard),
      MemberAdd: unary(cluster.add, leaderGuard),
      MemberRemove: unary(cluster.remove, leaderGuard),
      MemberUpdate: unary(cluster.update, leaderGuard),
      MemberPromote: unary(cluster.promote, leaderGuard),
    },
    Auth: Object.fromEntries(
      Object.entries(auth).map(([name, handler]) => [name, unary(handler, leaderGuard)]),
    ),
    Lock: { Lock: unary(locks.lock, leaderGuard), Unlock: unary(locks.unlock, leaderGuard) },
    Election: {
      Campaign: unary(elections.campaign, leaderGuard),
      Proclaim: unary(elections.proclaim, leaderGuard),
      Leader: unary(elections.leader, leaderGuard),
      Observe: serverStream(elections.observe, leaderGuard),
      Resign: unary(elections.resign, leaderGuard),
    },
    Health: { Check: unary(checkHealth), Watch: serverStream(watchHealth) },
  };

  for (const service of Object.keys(etcdServices) as (keyof typeof etcdServices)[]) {
    addRoutes(server, etcdServices[service], routes[service], always);
  }
  return lease;
}

type KeepAliveStream = ServerStream<LeaseKeepAliveRequest, Init<LeaseKeepAliveResponse>>;
type WatchStream = ServerStream<WatchRequest, Init<WatchResponse>>;

async function keepAlive(lease: ReturnType<typeof leaseService>, stream: KeepAliveStream): Promise<void> {
  for await (const { ID } of stream)
    if (!stream.write(await lease.keepAlive(ID, stream))) await stream.drained();
}

/**
 * Runs a watch stream until the client ends it. If the client requires a leader, the stream also ends when
 * the cluster has had no leader for too long.
 */
async function watch(member: Member, stream: WatchStream, progressIntervalMs: number): Promise<void> {
  const send = (response: Init<WatchResponse>): boolean => {
    const hasRoom = stream.write(response);
    if (!hasRoom) void stream.drained().then(() => session.drained());
    return hasRoom;
  };
  const session = new WatchSession(member, { send }, progressIntervalMs, stream);
  try {
    stream.onMessage((request) => session.request(request));
    await (needsLeader(stream) ? Promise.race([stream.ended, leaderLost(member, stream)]) : stream.ended);
  } finally {
    session.close();
  }
}

/** Rejects when there has been no leader for too long. */
function leaderLost(member: Member, { ended }: WatchStream): Promise<never> {
  const { lost } = member.leadership;
  return new Promise((_resolve, reject) => {
    const onLost = (): void => reject(new EtcdError('noLeader'));
    if (lost.aborted) return onLost();
    lost.addEventListener('abort', onLost, { once: true });
    void ended.then(() => lost.removeEventListener('abort', onLost));
  });
}

function needsLeader(call: CallInfo): boolean {
  return call.header('hasleader') === 'true';
}

/**
 * Rejects a `client-api-version` header that is not valid UTF-8. etcd does this because it counts its clients
 * by this value. Node.js decodes header values as latin1, so the value is converted back to bytes first.
 */
const apiVersionGuard: Guard = (_request, call) => {
  const version = call.header('client-api-version');
  if (version !== undefined && !isUtf8(Buffer.from(version, 'latin1')))
    throw new EtcdError('invalidClientApiVersion');
};
