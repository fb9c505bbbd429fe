import { isInDomain } from '@kubelab/api/corefile';
import { bufferBytes, encodeReply, OPCODE } from '../core/fit.ts';
import { classOf, codeName, ednsOf, printable, type Query, type Reply } from '../core/query.ts';
import { domainsOr, optionsOf } from '../core/server-blocks.ts';
import type { Plugin } from './plugin.ts';

const COMMON =
  '{remote}:{port} - {>id} "{type} {class} {name} {proto} {size} {>do} {>bufsize}" {rcode} {>rflags} {rsize} {duration}';
/** The bit of each flag in a message's header. */
const FLAGS = Object.entries({ qr: 15, aa: 10, tc: 9, rd: 8, ra: 7, ad: 5, cd: 4 });

/** Logs each query: `log [NAMES…] [FORMAT] { class CLASSES… }`. */
export const log: Plugin = {
  name: 'log',
  setUp(lines, { log: logger, clock }) {
    const rules = lines.map((line) => {
      const names = line.words.slice(1);
      const format = (names.at(-1)?.includes('{') === true ? names.pop() : undefined) ?? COMMON;
      const classes = optionsOf(line, 'class').flat();
      const wrong = classes.find((each) => !['all', 'success', 'denial', 'error'].includes(each));
      if (wrong !== undefined) throw new Error(`invalid Class: ${wrong}`);
      return {
        domains: domainsOr(names, ['.']),
        format: format.replace('{combined}', '{common} "{>opcode}"').replace('{common}', COMMON),
        classes: classes.includes('all') ? [] : classes,
      };
    });
    return async (query, next) => {
      const rule = rules.find(({ domains }) => domains.some((domain) => isInDomain(query.name, domain)));
      const startMs = clock.monotonic();
      const reply = await next(query);
      if (rule === undefined || (rule.classes.length > 0 && !rule.classes.includes(classOf(reply))))
        return reply;
      const values = new Map(Object.entries(valuesOf(query, reply, clock.monotonic() - startMs)));
      logger.info(
        rule.format.replaceAll(/\{([^{}]+)\}/g, (_, key: string) => String(values.get(key) ?? '-')),
      );
      return reply;
    };
  },
};

function valuesOf(query: Query, reply: Reply, elapsedMs: number) {
  const { packet, client } = query;
  const message = Buffer.from(encodeReply(query, reply));
  return {
    remote: client.address.includes(':') ? `[${client.address}]` : client.address,
    port: client.port,
    type: query.type,
    class: packet.questions?.[0]?.class ?? 'IN',
    name: printable(query.name),
    proto: query.transport,
    size: query.bytes,
    rcode: codeName(reply.code),
    rsize: message.length,
    duration: `${(elapsedMs / 1000).toFixed(9)}s`,
    '>id': packet.id,
    '>opcode': ((packet.flags ?? 0) & OPCODE) >> 11,
    '>do': ednsOf(packet)?.flag_do ?? false,
    '>bufsize': bufferBytes(query),
    '>rflags': FLAGS.flatMap(([flag, bit]) => ((message.readUInt16BE(2) >> bit) & 1 ? flag : [])).join(),
  };
}
