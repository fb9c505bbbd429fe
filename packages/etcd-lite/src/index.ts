export { EtcdError } from './core/errors.ts';
export {
  isAnotherIncarnation,
  /** Deprecated: the former name of `isAnotherIncarnation`. */
  isAnotherIncarnation as isAnotherLife,
  type MemberRecord,
} from './core/members/replicated-members.ts';
export type { KeyVersion } from './core/mvcc/key-version.ts';
export { MvccStore } from './core/mvcc/mvcc-store.ts';
export { WatchHub } from './core/mvcc/watch-hub.ts';
export { StateMachine } from './core/state-machine.ts';
export { authService } from './services/auth.ts';
export { bindServices } from './services/bind.ts';
export { clusterService } from './services/cluster.ts';
export { kvService } from './services/kv.ts';
export { learnerGuard } from './released.ts';
export { leaseService } from './services/lease.ts';
export { ETCD_VERSION, maintenanceService } from './services/maintenance.ts';
export { snapshotService } from './services/snapshot.ts';
export { WatchSession } from './services/watch.ts';
export { Member, type MemberOptions } from './shell/member.ts';
export {
  parseInitialCluster,
  /** Deprecated: the former name of `parseInitialCluster`. */
  parseInitialCluster as parseCluster,
} from './shell/membership/initial-cluster.ts';
export {
  makeJoin,
  /** Deprecated: the former name of `makeJoin`. */
  makeJoin as admission,
} from './shell/membership/join.ts';
export { messageFromWire, messageToWire } from './transport/message-codec.ts';
export type { PeerCall } from './transport/peer-calls.ts';
export {
  PeerListener,
  /** Deprecated: the former name of `PeerListener`. */
  PeerListener as PeerDoor,
} from './transport/peer-listener.ts';
export { receiveSnapshot } from './transport/peer-service.ts';
export type { PeerServiceOptions } from './transport/peer-types.ts';
export type { PeersOptions, PeerTransport } from './transport/peers.ts';
export { Wal } from './wal/wal.ts';
export { type JoinRequest, raftMessageCodec, type SnapshotChunk } from './wire.ts';
