import type { OpenLab } from '@kubelab/lab';
import { gatewayAccess } from '@kubelab/lab/folder';
import { fromHost, membersOf } from '@kubelab/lab/plan';
import { StoreGateway } from '@kubelab/lab/saves';

/** A member's status from etcd's JSON gateway, which encodes numbers as strings and omits zero values. */
export interface EtcdStatus {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
  readonly raftTerm?: string;
  readonly raftIndex?: string;
  readonly isLearner?: boolean;
  readonly dbSize?: string;
  readonly errors?: readonly string[];
}

/** Asks each etcd member for its status. Members that do not respond in time are left out. */
export async function etcdStatuses(lab: OpenLab, timeoutMs: number): Promise<Map<string, EtcdStatus>> {
  using client = new StoreGateway(await gatewayAccess(lab));
  const answers = await Promise.allSettled(
    membersOf(lab.plan, 'etcd').map(async (member) => {
      const url = `https://${fromHost(lab.plan, member, 'client')}`;
      return [
        member.name,
        await client.askMember<EtcdStatus>(url, 'maintenance/status', {}, timeoutMs),
      ] as const;
    }),
  );
  return new Map(answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : [])));
}
