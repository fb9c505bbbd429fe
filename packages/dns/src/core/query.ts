/**
 * A query and its reply, as the plugins see them. Names have no trailing dot, the root is `.`, and `names.ts`
 * has their escapes.
 */
import { type Answer, AUTHORITATIVE_ANSWER, type OptAnswer, type Packet } from 'dns-packet';
import { escaped } from './names.ts';

export interface Query {
  /** The message as the client sent it. */
  readonly packet: Packet;
  readonly bytes: number;
  /** The name to look up, in the client's letter case. It differs from the packet's after a rewrite. */
  readonly name: string;
  readonly type: string;
  readonly transport: 'udp' | 'tcp';
  readonly client: { readonly address: string; readonly port: number };
  /** The port of the server blocks that answer. */
  readonly port: number;
  /** The number of CNAMEs and forwards that led to this query; 0 for a client's own. */
  readonly depth: number;
}

export type ResourceRecord = Exclude<Answer, OptAnswer>;

export interface Reply {
  readonly code: number;
  /** The header's flags AA, TC, RA and AD. */
  readonly flags: number;
  readonly answers: readonly ResourceRecord[];
  readonly authorities: readonly ResourceRecord[];
  readonly additionals: readonly ResourceRecord[];
  /** The plugin that answered. */
  readonly plugin?: string;
  /** Why the query failed, for the `errors` plugin. */
  readonly error?: string;
}

export type Resolve = (query: Query) => Promise<Reply>;

/** The response codes of RFC 1035 §4.1.1, in the order of their numbers. */
export const CODES = ['NOERROR', 'FORMERR', 'SERVFAIL', 'NXDOMAIN', 'NOTIMP', 'REFUSED'] as const;
export const [NOERROR, FORMERR, SERVFAIL, NXDOMAIN, NOTIMP, REFUSED] = [0, 1, 2, 3, 4, 5];

export const codeName = (code: number): string => CODES[code] ?? `RCODE${code}`;

/** Returns an authoritative reply. */
export function answer(answers: readonly ResourceRecord[], more: Partial<Reply> = {}): Reply {
  return { code: NOERROR, flags: AUTHORITATIVE_ANSWER, answers, authorities: [], additionals: [], ...more };
}

export function failure(code: number, error?: string): Reply {
  return answer([], { code, flags: 0, ...(error === undefined ? {} : { error }) });
}

/** Applies `change` to the records of each section. */
export function mapSections(
  reply: Reply,
  change: (records: readonly ResourceRecord[]) => readonly ResourceRecord[],
): Reply {
  const { answers, authorities, additionals } = reply;
  return {
    ...reply,
    answers: change(answers),
    authorities: change(authorities),
    additionals: change(additionals),
  };
}

/**
 * Classifies a reply for the plugins `cache` and `log`. A denial says that the name or the type does not
 * exist.
 */
export function classOf({ code, answers, authorities }: Reply): 'success' | 'denial' | 'error' {
  const hasSoa = authorities.some(({ type }) => type === 'SOA');
  if (code === NOERROR) return answers.length === 0 && hasSoa ? 'denial' : 'success';
  return code === NXDOMAIN && hasSoa ? 'denial' : 'error';
}

export function ednsOf({ additionals }: Packet): OptAnswer | undefined {
  return additionals?.find((record) => record.type === 'OPT');
}

/** Returns a name in the form that CoreDNS prints and matches: in lower case, with a trailing dot. */
export const absolute = (name: string): string => name.toLowerCase().replace(/\.?$/, '.');
export const relative = (name: string): string => name.replace(/(?<=.)\.$/, '');

/** Escapes a name for the log, because it may contain any byte, including a line break. */
export function printable(name: string): string {
  return absolute(name).replaceAll(/[^!-~]/g, escaped);
}
