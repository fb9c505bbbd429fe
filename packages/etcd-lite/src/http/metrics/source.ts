import type { Member } from '../../shell/member.ts';
import type { HealthCounts } from '../health.ts';
import type { RpcTable } from '../rpc-table.ts';

/** The member and its counters. */
export interface MetricsSource {
  readonly member: Member;
  readonly rpcs: RpcTable;
  readonly health: HealthCounts;
}
