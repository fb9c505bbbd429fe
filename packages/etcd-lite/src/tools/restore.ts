import { createLogger, realDisk, realRandom, UsageError } from '@kubelab/component-base';
import { etcdFlags } from '../flags.ts';
import { advertisingProblem } from '../flags/bootstrap.ts';
import { parseInitialCluster } from '../shell/membership/initial-cluster.ts';
import { toolArguments } from './arguments.ts';
import { restoreSnapshot } from './restore-snapshot.ts';

/** The flags and help text of the restore tool, which corresponds to `etcdutl snapshot restore`. */
const USAGE = {
  usage: 'restore <filename> --data-dir {output dir} [options]',
  summary: 'Restores a snapshot of etcd or etcd-lite as the data directory of a member of a new cluster',
  flags: {
    'data-dir': { type: 'string', description: 'the data directory to create; default <name>.etcd' },
    'initial-cluster': {
      ...etcdFlags['initial-cluster'],
      description: 'all members of the new cluster, as name=peer-url,…',
    },
    'initial-cluster-token': {
      ...etcdFlags['initial-cluster-token'],
      description: 'a name that distinguishes the new cluster from others with the same addresses',
    },
    'initial-advertise-peer-urls': {
      ...etcdFlags['initial-advertise-peer-urls'],
      description: 'URLs at which the other members can reach this one',
    },
    name: etcdFlags.name,
    'skip-hash-check': {
      type: 'boolean',
      default: false,
      description: 'accept a snapshot without a checksum, such as a file copied from a data directory',
    },
    'bump-revision': {
      type: 'number',
      default: 0,
      description: 'raise the revision of the restored store by this much',
    },
    'mark-compacted': {
      type: 'boolean',
      default: false,
      description: 'treat all earlier revisions as compacted; use with --bump-revision',
    },
    'wal-dir': {
      type: 'string',
      description: 'not supported: the write-ahead log is put into the data directory',
    },
  },
} as const;

export async function restore(argv: readonly string[]): Promise<void> {
  const given = toolArguments(USAGE, argv);
  if (given === undefined) return;
  const { words, flags } = given;
  const [snapshot] = words;
  if (snapshot === undefined || words.length > 1)
    throw new UsageError('snapshot restore requires exactly one argument');
  const bumpRevision = flags['bump-revision'];
  if (!Number.isSafeInteger(bumpRevision) || bumpRevision < 0)
    throw new UsageError(
      `invalid argument "${bumpRevision}" for "--bump-revision" flag: not a number of revisions`,
    );
  if (flags['mark-compacted'] !== bumpRevision > 0)
    throw new UsageError('--mark-compacted required if --revision-bump > 0');
  if (flags['wal-dir'] !== undefined)
    throw new UsageError(
      '--wal-dir is not supported',
      'the write-ahead log is always kept in the data directory',
    );
  const cluster = parseInitialCluster(flags['initial-cluster'], flags.name, flags['initial-cluster-token']);
  const problem = advertisingProblem(flags.name, cluster.self.peerUrls, flags['initial-advertise-peer-urls']);
  if (problem !== undefined) throw new UsageError(problem);
  await restoreSnapshot({
    disk: realDisk,
    log: createLogger('etcd-lite'),
    random: realRandom,
    snapshot,
    dataDir: flags['data-dir'] ?? `${flags.name}.etcd`,
    cluster,
    skipHashCheck: flags['skip-hash-check'],
    bumpRevision,
  });
}
