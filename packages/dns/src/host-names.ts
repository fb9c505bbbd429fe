/** Resolves the names under which pods reach the machine that runs the lab. */
import { addressRecords } from '@kubelab/api/dns-zone';
import type { Clock } from '@kubelab/component-base';
import { DOCKER_ANSWER_MS, DOCKER_NAME } from '@kubelab/component-base/host-address';
import { type IpFamily, ipFamilyOf } from '@kubelab/component-base/ip';
import { answer, type Query, type Reply } from './core/query.ts';
import { recordBytes } from './core/records.ts';

const TTL = 5;

export type GatewayLookup = (family: IpFamily) => Promise<string | undefined>;

/**
 * Answers with the node's default gateway, which is the host. In a virtual machine, the gateway is only that
 * machine, so the address that the upstream server has for Docker's name takes precedence.
 */
export async function answerHostName(
  query: Query,
  askUpstream: (query: Query) => Reply | Promise<Reply>,
  gateway: GatewayLookup,
  clock: Clock,
): Promise<Reply> {
  const reply = await Promise.race([
    askUpstream({ ...query, name: DOCKER_NAME, type: 'A' }),
    clock.sleep(DOCKER_ANSWER_MS),
  ]);
  // Some users map the name to loopback in the host's /etc/hosts. In a pod, that would be the pod itself.
  const known = (reply?.answers ?? [])
    .filter(({ type }) => type === 'A')
    .map((record) => recordBytes(record).subarray(-4).join('.'))
    .filter((address) => !address.startsWith('127.'));

  // Dual-stack pods get only their primary family, because few servers on the host listen on both.
  const addresses =
    known.length > 0 ? known : [(await gateway(ipFamilyOf(query.client.address))) ?? []].flat();
  if (addresses.length === 0) return askUpstream(query);
  return answer(addressRecords(addresses, query.name, query.type, TTL));
}
