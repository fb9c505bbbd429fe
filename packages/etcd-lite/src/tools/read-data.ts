import { join } from 'node:path';
import { realDisk, silentLogger } from '@kubelab/component-base';
import type { MvccStore } from '../core/mvcc/mvcc-store.ts';
import { StateMachine } from '../core/state-machine.ts';
import { firstState, readFounding } from '../shell/membership/founding.ts';
import { Checkpointer } from '../shell/replication/checkpointer.ts';
import { initialState } from '../shell/start-up.ts';
import { readWal } from '../wal/recovery.ts';
import { internalRequestCodec } from '../wire.ts';

/**
 * Reads the keys and their history from `<data-dir>/member`, without starting an etcd member. The data comes
 * from the checkpoint and from the log entries that are known to be committed. This function deletes
 * unfinished checkpoints, so run it on a copy if the member may still be running.
 */
export async function readData(folder: string): Promise<MvccStore> {
  const founding = await readFounding(realDisk, folder);
  if (founding === undefined) throw new Error('this is not an etcd-lite data directory');
  const restored = await new Checkpointer(
    realDisk,
    join(folder, 'snap'),
    founding.clusterId,
    silentLogger,
  ).load();
  const log = await readWal(realDisk, join(folder, 'wal'), 0, restored?.metadata.index);
  const { initial } = initialState(log?.contents, restored, firstState(founding).metadata);
  const machine = new StateMachine();
  machine.state = restored?.state ?? machine.state;
  // The commit index on disk may be outdated. In a cluster with a single voter it can be ignored, because
  // every written entry gets committed.
  const last = initial.conf.voters.length === 1 ? Infinity : initial.hardState.commit;
  for (const { type, data, term, index } of initial.log.entries)
    if (type === 'normal' && data.length > 0 && index <= last)
      machine.apply(internalRequestCodec.decode(data), term, index);
  return machine.store;
}
