/** Interprets `--nodeport-addresses`, which selects the node's addresses on which node ports are open. */
import { hostNetwork, isWithin } from '@kubelab/api/service-ports';
import { type IpFamily, ipFamilyOf, parseNetwork, splitList } from '@kubelab/component-base/ip';

const KEYWORDS: Readonly<Record<string, readonly string[]>> = {
  all: ['0.0.0.0/0', '::/0'],
  localhost: ['127.0.0.0/8', '::1/128'],
};

export interface NodePortAddresses {
  /** CIDRs of one family. Undefined means all of the node's addresses. */
  readonly nodePortRanges?: readonly string[] | undefined;
  /** Whether `::1` was asked for. The kernel cannot forward its connections, so this process has to. */
  readonly relaysLocalhost?: boolean;
}

export function nodePortAddressesProblem(words: readonly string[]): string | undefined {
  const isValid = (word: string) =>
    word === 'primary' || Object.hasOwn(KEYWORDS, word) || (word.includes('/') && parseNetwork(word));
  return words.every(isValid) ? undefined : 'expected CIDRs, or the keywords primary, localhost and all';
}

export function nodePortAddresses(
  words: readonly string[],
  nodeIp: string | undefined,
  family: IpFamily,
): NodePortAddresses {
  if (words.includes('primary') && nodeIp === undefined)
    throw new Error('--nodeport-addresses=primary needs --node-ip');

  const ranges = words
    .flatMap((word) =>
      word === 'primary' ? splitList(nodeIp ?? '').map(hostNetwork) : (KEYWORDS[word] ?? word),
    )
    .filter((range) => ipFamilyOf(range) === family);
  const specific = ranges.filter((range) => !range.endsWith('/0'));
  return {
    nodePortRanges: ranges.length === 0 || specific.length < ranges.length ? undefined : ranges,
    relaysLocalhost: isWithin(specific, '::1'),
  };
}
