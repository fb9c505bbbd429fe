import { mapSections, type ResourceRecord } from '../core/query.ts';
import type { Plugin } from './plugin.ts';

const isShuffled = ({ type }: ResourceRecord) => type === 'A' || type === 'AAAA' || type === 'MX';

/**
 * Shuffles the A, AAAA and MX records, because most clients use only the first. CNAMEs stay in front of them.
 */
export const loadbalance: Plugin = {
  name: 'loadbalance',
  setUp:
    (_lines, { random }) =>
    async (query, next) =>
      mapSections(await next(query), (records) => {
        const shuffled: ResourceRecord[] = [];
        for (const record of records.filter(isShuffled))
          shuffled.splice(random.int(shuffled.length + 1), 0, record);
        return [...records.filter((record) => !isShuffled(record)), ...shuffled];
      }),
};
