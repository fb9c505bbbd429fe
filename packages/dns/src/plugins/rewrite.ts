import { rewriteRule } from '@kubelab/api/corefile-check';
import { isDomainName } from '../core/names.ts';
import {
  absolute,
  failure,
  mapSections,
  printable,
  relative,
  type ResourceRecord,
  SERVFAIL,
} from '../core/query.ts';
import { targetOf, withTarget } from '../core/records.ts';
import { goRegExp } from '../core/server-blocks.ts';
import type { Plugin } from './plugin.ts';

/** Maps an absolute name to another, or to undefined if it does not match. */
type Rename = (name: string) => string | undefined;

/** A change to the records of a reply: to their own names, or to the names in their data. */
interface AnswerRule {
  readonly part: 'name' | 'value';
  readonly rename: Rename;
}

/** Changes the name in a query: `rewrite [stop|continue] name [MATCH] FROM TO [answer …]`. */
export const rewrite: Plugin = {
  name: 'rewrite',
  setUp(lines) {
    const rules = lines.map(rewriteRule).flatMap(({ field, args, isLast }) => {
      if (field === 'name') return [{ ...nameRule(args), isLast }];
      // `checkCorefile` has reported that these rules have no effect.
      if (/^(type|class|edns0|ttl|cname|rcode)$/.test(field)) return [];
      throw new Error(`invalid rule type "${field}"`);
    });
    return async (query, next) => {
      let name = absolute(query.name);
      const answerRules: AnswerRule[] = [];
      for (const { rename, answersFor, isLast } of rules) {
        const renamed = rename(name);
        if (renamed === undefined) continue;
        if (!isDomainName(relative(renamed)))
          return failure(SERVFAIL, `invalid name after rewrite: ${printable(renamed)}`);
        answerRules.unshift(...answersFor(name, renamed));
        name = renamed;
        if (isLast) break;
      }
      const reply = await next(name === absolute(query.name) ? query : { ...query, name: relative(name) });
      return mapSections(reply, (records) => records.map((record) => answerRules.reduce(rewritten, record)));
    };
  },
};

function nameRule(args: readonly string[]) {
  if (args.length < 2) throw new Error('too few arguments for a name rule');
  const [match = '', from = '', to = '', ...rest] = args.length === 2 ? ['exact', ...args] : args;
  const kind = match.toLowerCase();
  const explicit: AnswerRule[] = [];
  // Resolvers discard records whose name is not the one that they asked for. Only exact rules restore it by
  // default.
  let isAuto = kind === 'exact';
  if (rest.length > 0 && rest[0] !== 'answer') throw new Error(`too many arguments for a ${kind} rule`);
  while (rest.length > 0) {
    const part = rest.shift();
    if (part === 'auto') isAuto = true;
    else if ((part === 'name' || part === 'value') && rest.length >= 2)
      explicit.push({ part, rename: renamer('regex', rest.shift() ?? '', rest.shift() ?? '') });
    else if (part !== 'answer' || rest.length === 0)
      throw new Error(`invalid answer rule for a ${kind} rule`);
  }
  const answersFor = (asked: string, renamed: string): AnswerRule[] => {
    if (!isAuto) return explicit;
    const rename: Rename =
      kind === 'suffix'
        ? renamer(kind, to, from)
        : (name) => (`.${name}`.endsWith(`.${renamed}`) ? name.slice(0, -renamed.length) + asked : undefined);
    return [{ part: 'name', rename }, { part: 'value', rename }, ...explicit];
  };
  return { rename: renamer(kind, from, to), answersFor };
}

function renamer(kind: string, pattern: string, replacement: string): Rename {
  const [from, to] = [absolute(pattern), absolute(replacement)];
  switch (kind) {
    case 'exact':
      return (name) => (name === from ? to : undefined);
    case 'prefix':
      return (name) => (name.startsWith(from) ? to + name.slice(from.length) : undefined);
    case 'suffix':
      return (name) => (name.endsWith(from) ? name.slice(0, -from.length) + to : undefined);
    case 'substring':
      return (name) => (name.includes(from) ? name.split(from).join(to) : undefined);
    case 'regex': {
      const regExp = goRegExp(pattern);
      return (name) => {
        const groups = regExp.exec(name);
        return groups === null ? undefined : to.replaceAll(/\{(\d+)\}/g, (_, at) => groups[Number(at)] ?? '');
      };
    }
    default:
      throw new Error(
        `name rule supports only exact, prefix, suffix, substring, and regex name matching, received: ${kind}`,
      );
  }
}

function rewritten(record: ResourceRecord, { part, rename }: AnswerRule): ResourceRecord {
  const change = (name: string) => {
    const changed = relative(rename(absolute(name)) ?? name);
    return isDomainName(changed) ? changed : name;
  };
  if (part === 'name') return { ...record, name: change(record.name) };
  const target = targetOf(record);
  return target === undefined ? record : withTarget(record, change(target));
}
