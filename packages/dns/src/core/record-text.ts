/** Parses a resource record in the syntax of zone files (RFC 1035 §5.1). Pure. */
import { ipFamilyOf, parseIp } from '@kubelab/component-base/ip';
import { isDomainName } from './names.ts';
import { relative, type ResourceRecord } from './query.ts';

const DEFAULT_TTL = 3600;

/** Parses `NAME [TTL] [IN] TYPE DATA…`. Throws if the record is invalid or its type is not supported. */
export function parseRecord(text: string): ResourceRecord {
  const words: string[] = text.match(/"[^"]*"|[^\s()]+/g) ?? [];
  const invalid = () => new Error(`invalid record ${JSON.stringify(text)}`);
  const take = (isValid: (word: string) => boolean) => {
    const word = words.shift();
    if (word === undefined || !isValid(word)) throw invalid();
    return word;
  };
  const host = () => relative(take((word) => isDomainName(relative(word))));
  const number = (bits: number) => Number(take((word) => /^\d+$/.test(word) && Number(word) < 2 ** bits));
  const head = { name: host(), ttl: DEFAULT_TTL };
  while (/^(\d+|IN|ANY)$/i.test(words[0] ?? '')) {
    if (/\d/.test(words[0] ?? '')) head.ttl = number(31);
    else words.shift();
  }
  const type = take(() => true).toUpperCase();
  switch (type) {
    case 'A':
    case 'AAAA': {
      const family = type === 'A' ? 'IPv4' : 'IPv6';
      return { ...head, type, data: take((ip) => parseIp(ip) !== undefined && ipFamilyOf(ip) === family) };
    }
    case 'CNAME':
    case 'NS':
    case 'PTR':
      return { ...head, type, data: host() };
    case 'MX':
      return { ...head, type, data: { preference: number(16), exchange: host() } };
    case 'SRV':
      return {
        ...head,
        type,
        data: { priority: number(16), weight: number(16), port: number(16), target: host() },
      };
    case 'TXT': {
      const data = words.map((word) => word.replace(/^"(.*)"$/, '$1'));
      if (data.some((part) => Buffer.byteLength(part) > 255)) throw invalid();
      return { ...head, type, data };
    }
    case 'SOA': {
      const names = { mname: host(), rname: host() };
      const [serial = 0, refresh = 0, retry = 0, expire = 0, minimum = 0] = Array.from({ length: 5 }, () =>
        number(32),
      );
      return { ...head, type, data: { ...names, serial, refresh, retry, expire, minimum } };
    }
    default:
      throw new Error(`the record type of ${JSON.stringify(text)} is not supported`);
  }
}
