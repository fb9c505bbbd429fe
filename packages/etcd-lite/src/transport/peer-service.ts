import { type CallInfo, type GrpcServer, RpcError, type ServerStream, StatusCode } from '@kubelab/rpc';
import type { HashKVRequest, LeaseId, LeaseTimeToLiveRequest } from '@kubelab/rpc/etcd';
import type { Message } from 'raft-consensus';
import { CheckpointWriter } from '../checkpoint/checkpoint-file.ts';
import { type JoinRequest, peerService, type SnapshotChunk } from '../wire.ts';
import { callerOf } from './caller.ts';
import { messageFromWire } from './message-codec.ts';
import type { PeerListener } from './peer-listener.ts';
import type { PeerServiceOptions } from './peer-types.ts';

/** Serves the other members' calls. Calls wait until this member has started. */
export function addPeerService(server: GrpcServer, peerListener: PeerListener): void {
  let incoming = 0;

  async function snapshot(stream: ServerStream<SnapshotChunk, object>): Promise<void> {
    const options = await peerListener.member;
    const from = callerOf(stream, options);
    await receiveSnapshot(stream, `incoming-${incoming++}.tmp`, options);
    options.log.info('received a snapshot', { peer: from });
    stream.write({});
  }

  /** Wraps RPCs that only members may call. */
  const asked =
    <Req, Res>(answer: (options: PeerServiceOptions, request: Req) => Promise<Res> | Res) =>
    async (request: Req, call: CallInfo): Promise<Res> => {
      const options = await peerListener.member;
      callerOf(call, options);
      return answer(options, request);
    };

  server.addService(peerService, {
    unary: {
      LeaseRenew: asked(async ({ leaseRenew }, { ID }: { ID: LeaseId }) => ({ TTL: await leaseRenew(ID) })),
      LeaseTimeToLive: asked((options, request: LeaseTimeToLiveRequest) => options.leaseTimeToLive(request)),
      HashKV: asked((options, request: HashKVRequest) => options.hashKv(request)),
      ChangeMembers: asked((options, { change }: { change: string }) => options.changeMembers(change)),
      // These RPCs are open to members that do not know their own id yet.
      Describe: ({ raftId }: { raftId: string }) => peerListener.describe(raftId),
      Join: async (request: JoinRequest) => (await peerListener.member).join(request),
    },
    bidi: { Snapshot: snapshot },
  });
}

/**
 * Receives a checkpoint and stores it in `snapshotFolder`. Once it is complete, passes the accompanying
 * `snapshot` message to Raft.
 */
export async function receiveSnapshot(
  chunks: AsyncIterable<SnapshotChunk>,
  temporaryName: string,
  options: Pick<PeerServiceOptions, 'disk' | 'snapshotFolder' | 'onMessages'>,
): Promise<void> {
  const writer = await CheckpointWriter.create(options.disk, options.snapshotFolder, temporaryName);
  let message: Message | undefined;
  let isWhole = false;
  let isGood = false;
  try {
    for await (const chunk of chunks) {
      if (chunk.message !== null) message = messageFromWire(chunk.message);
      if (chunk.data.length > 0) await writer.addRaw(chunk.data);
      isWhole = chunk.isLast;
    }
    if (!isWhole || message?.type !== 'snapshot')
      throw new RpcError(StatusCode.ABORTED, 'the snapshot is incomplete');
    await writer.verify();
    await writer.publish(message.snapshot.metadata);
    isGood = true;
  } finally {
    if (!isGood) await writer.discard();
  }
  options.onMessages([message]);
}
