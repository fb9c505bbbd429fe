import { printable } from '../core/query.ts';
import type { Plugin } from './plugin.ts';

/** Logs why a query failed. */
export const errors: Plugin = {
  name: 'errors',
  setUp:
    (_lines, { log }) =>
    async (query, next) => {
      const reply = await next(query);
      if (reply.error !== undefined)
        log.error(`plugin/errors: ${reply.code} ${printable(query.name)} ${query.type}: ${reply.error}`);
      return reply;
    },
};
