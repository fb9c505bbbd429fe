import type { ClusterDescription } from '../wire.ts';
import type { PeerServiceOptions } from './peer-types.ts';

/**
 * Serves requests from other members. The listener is created before the member starts, so that members
 * without data can discover each other. Calls that need the running member block until it has started.
 */
export class PeerListener {
  readonly #fresh = Promise.withResolvers<ClusterDescription>();
  readonly #member = Promise.withResolvers<PeerServiceOptions>();
  readonly #askers = new Set<string>();
  #opened: PeerServiceOptions | undefined;

  get member(): Promise<PeerServiceOptions> {
    return this.#member.promise;
  }

  /**
   * Records that this member has no data, so that Describe requests can be answered before the member has
   * started.
   */
  isFresh(clusterId: number): void {
    const nobody = { raftId: '', leader: '', members: [], removedMembers: [] };
    this.#fresh.resolve({ ...nobody, clusterId, isFresh: true, term: 0 });
  }

  /** Called when the member has started. */
  open(member: PeerServiceOptions): void {
    this.#opened = member;
    this.#member.resolve(member);
  }

  /**
   * Reports whether the given member has sent a Describe request. Only members without data send Describe
   * requests.
   */
  hasAsked(raftId: string): boolean {
    return this.#askers.has(raftId);
  }

  /**
   * Answers a Describe request. If the caller is one of the cluster's initial members and has no data,
   * `asker` is its id. Otherwise `asker` is empty.
   */
  async describe(asker: string): Promise<ClusterDescription> {
    if (asker !== '' && this.#opened === undefined) this.#askers.add(asker);
    if (this.#opened !== undefined) return this.#opened.describe();
    return Promise.race([this.#fresh.promise, this.#member.promise.then((member) => member.describe())]);
  }
}
