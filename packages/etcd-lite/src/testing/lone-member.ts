import assert from 'node:assert/strict';
import { realClock, seededRandom, silentLogger } from '@kubelab/component-base';
import { Member, type MemberOptions } from '../shell/member.ts';
import { parseInitialCluster } from '../shell/membership/initial-cluster.ts';
import { MemoryDisk } from './memory-disk.ts';

/**
 * Starts a single-member cluster in this process, with an in-memory disk. `options` override the defaults.
 */
export function loneMember(options: Partial<MemberOptions> = {}): Promise<Member> {
  return Member.start({
    cluster: parseInitialCluster(['one=http://127.0.0.1:1'], 'one', 't'),
    dataDir: '/data',
    clientUrls: ['http://127.0.0.1:2'],
    peerTls: undefined,
    heartbeatMs: 20,
    electionMs: 100,
    snapshotCount: 5000,
    quotaBytes: 1_000_000_000,
    clock: realClock,
    random: seededRandom(1),
    disk: new MemoryDisk(),
    log: silentLogger,
    fatal: (msg, error) => assert.fail(`${msg}: ${String(error)}`),
    ...options,
  });
}
