import { realDisk, realRandom, silentLogger } from '@kubelab/component-base';
import { keyText } from '../core/mvcc/keys.ts';
import { MvccStore } from '../core/mvcc/mvcc-store.ts';
import { StateMachine } from '../core/state-machine.ts';
import { parseInitialCluster } from '../shell/membership/initial-cluster.ts';
import { writeMember } from './restore-snapshot.ts';

export interface StoreOfKeys {
  readonly keys: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[];
  /**
   * The keys get consecutive revisions, starting at `afterRevision + 1`. All of those revisions are marked as
   * compacted.
   */
  readonly afterRevision: number;
  /** The values of `--name`, `--initial-cluster` and `--initial-cluster-token`. */
  readonly name: string;
  readonly initialCluster: readonly string[];
  readonly token: string;
}

/**
 * Creates a member's data directory for a new cluster. The store in it contains the given keys and no
 * history.
 */
export async function writeStoreOfKeys(dataDir: string, wanted: StoreOfKeys): Promise<void> {
  const versions = wanted.keys.map((each, index) => {
    const modRevision = wanted.afterRevision + index + 1;
    return { ...each, createRevision: modRevision, modRevision, version: 1, lease: 0, sub: 0 };
  });
  const revision = wanted.afterRevision + versions.length + 1;
  const store = MvccStore.restore(revision, revision, versions, keyText);
  const cluster = parseInitialCluster(wanted.initialCluster, wanted.name, wanted.token);
  const options = { disk: realDisk, log: silentLogger, random: realRandom, dataDir, cluster };
  await writeMember(options, { ...new StateMachine().state, store }, String(revision));
}
