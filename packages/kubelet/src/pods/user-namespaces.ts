import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFileSync } from '@kubelab/component-base/durable-files';
import type { IdRange } from '../core/runtime.ts';
import { textOrEmpty } from '../files.ts';
import { mappedIds } from '../machine/user-namespace.ts';

const IDS_PER_POD = 65_536;
/** All IDs above the node's own, except for the last block, which contains the invalid ID 2^32 - 1. */
const DEFAULT_POOL: IdRange = { first: IDS_PER_POD, count: 2 ** 32 - 2 * IDS_PER_POD };

/**
 * Assigns a range of the node's user and group IDs to each pod with `hostUsers: false`. The range is recorded
 * in `pods/<uid>/userns`, so it is released together with the pod's folder.
 * Invariants
 *   USERNS-1  a pod keeps its range, and no other pod on the node has it, even across kubelet restarts
 */
export class UserNamespaces {
  readonly #podsDir: string;
  readonly #read: typeof textOrEmpty;

  constructor(rootDir: string, read = textOrEmpty) {
    this.#podsDir = join(rootDir, 'pods');
    this.#read = read;
  }

  /** Returns the pod's range, and assigns one if necessary. */
  async idsOf(uid: string): Promise<IdRange> {
    const known = this.#recorded(uid);
    if (known !== undefined) return known;
    const blocks = await this.#blocks();
    // USERNS-1: the rest is synchronous, so that two pods cannot pick the same block.
    const file = join(this.#podsDir, uid, 'userns');
    mkdirSync(dirname(file), { recursive: true });
    const taken = new Set(readdirSync(this.#podsDir).map((other) => this.#recorded(other)?.first));
    const first = blocks.find((block) => !taken.has(block));
    if (first === undefined)
      throw new Error(
        `could not find an empty slot to allocate a user namespace: each pod with hostUsers: false needs ${IDS_PER_POD} more IDs. ` +
          "Remove hostUsers, or enlarge the range of the user kubelet (or of a rootless node's user) in /etc/subuid and /etc/subgid",
      );
    const mappings = [{ hostId: first, containerId: 0, length: IDS_PER_POD }];
    replaceFileSync(file, JSON.stringify({ uidMappings: mappings, gidMappings: mappings }));
    return { first, count: IDS_PER_POD };
  }

  #recorded(uid: string): IdRange | undefined {
    try {
      const text = readFileSync(join(this.#podsDir, uid, 'userns'), 'utf8');
      const { uidMappings } = JSON.parse(text) as { uidMappings: [{ hostId: number; length: number }] };
      return { first: uidMappings[0].hostId, count: uidMappings[0].length };
    } catch (error) {
      if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
      throw error;
    }
  }

  /**
   * Returns the first ID of each block that pods may use. As upstream, the subordinate IDs of the user
   * `kubelet` replace the default pool. A node that is itself in a user namespace can only hand out the IDs
   * that it has.
   */
  async #blocks(): Promise<IteratorObject<number>> {
    const [pool, groups] = await Promise.all([this.#pool('/etc/subuid'), this.#pool('/etc/subgid')]);
    if (pool.first !== groups.first || pool.count !== groups.count)
      throw new Error('mismatched subuids and subgids for user "kubelet"');
    if (pool.first < IDS_PER_POD || pool.first % IDS_PER_POD !== 0)
      throw new Error(
        `the subordinate IDs of user "kubelet" must start at a positive multiple of ${IDS_PER_POD}`,
      );
    const mapped = await Promise.all([mappedIds('uid', this.#read), mappedIds('gid', this.#read)]);
    const exists = (block: number) =>
      mapped.every(
        (ranges) => ranges?.some(({ first, end }) => block >= first && block + IDS_PER_POD <= end) ?? true,
      );
    return blocksOf(pool).filter(exists);
  }

  async #pool(file: string): Promise<IdRange> {
    const [, first, count] = /^kubelet:(\d+):(\d+)$/m.exec(await this.#read(file)) ?? [];
    return first === undefined ? DEFAULT_POOL : { first: Number(first), count: Number(count) };
  }
}

function* blocksOf({ first, count }: IdRange): Generator<number> {
  for (let block = first; block + IDS_PER_POD <= first + count; block += IDS_PER_POD) yield block;
}
