import type { Line } from '@kubelab/api/corefile-syntax';
import { errorMessage } from '@kubelab/component-base';
import { absolute, answer, CODES, failure, type Reply, SERVFAIL } from '../core/query.ts';
import { parseRecord } from '../core/record-text.ts';
import { domainOf, domainsOr, fallthroughOf, goRegExp, optionOf, optionsOf } from '../core/server-blocks.ts';
import { followAlias, type Plugin } from './plugin.ts';

type Fields = Readonly<Record<'Name' | 'Zone' | 'Class' | 'Type' | 'Remote', string>>;
type Render = (fields: Fields, match: RegExpExecArray) => string;

/** Builds replies from patterns: `template CLASS TYPE [ZONES…] { match REGEX; answer RECORD; … }`. */
export const template: Plugin = {
  name: 'template',
  setUp(lines, { domains, resolve }) {
    const templates = lines.map((line) => templateOf(line, domains));
    return (query, next) => {
      const [name, askedClass = 'IN'] = [absolute(query.name), query.packet.questions?.[0]?.class];
      const covers = (own: string, asked: string) => own === 'ANY' || asked === 'ANY' || own === asked;
      for (const each of templates) {
        const zone = domainOf(name, each.domains);
        if (zone === undefined || !covers(each.class, askedClass) || !covers(each.type, query.type)) continue;
        const match = each.patterns.map((pattern) => pattern.exec(name)).find((found) => found !== null);
        if (match === undefined) {
          if (domainOf(name, each.fallthrough) === undefined) return failure(SERVFAIL);
          continue;
        }
        const fields = {
          Name: name,
          Zone: absolute(zone),
          Class: askedClass,
          Type: query.type === 'ANY' ? each.type : query.type,
          Remote: query.client.address,
        };
        let reply: Reply;
        try {
          const [answers = [], authorities = [], additionals = []] = each.sections.map((section) =>
            section.map((render) => parseRecord(render(fields, match))),
          );
          reply = answer(answers, { code: each.code, authorities, additionals });
        } catch (error) {
          return failure(SERVFAIL, errorMessage(error));
        }
        return followAlias(query, reply, resolve);
      }
      return next(query);
    };
  },
};

function templateOf(line: Line, domains: readonly string[]) {
  const [, recordClass = '', type = '', ...zones] = line.words;
  if (!/^(IN|CH|HS|ANY)$/.test(recordClass)) throw new Error(`invalid query class ${recordClass}`);
  if (!/^[A-Z][A-Z\d]*$/.test(type)) throw new Error(`invalid RR class ${type}`);
  const [codeText = 'NOERROR'] = optionOf(line, 'rcode') ?? [];
  const code = CODES.findIndex((name) => name === codeText);
  if (code < 0) throw new Error(`unknown rcode ${codeText}`);
  const patterns = optionsOf(line, 'match').flat();
  return {
    class: recordClass,
    type,
    code,
    domains: domainsOr(zones, domains),
    fallthrough: fallthroughOf(line),
    patterns: patterns.length === 0 ? [/.*/] : patterns.map(goRegExp),
    sections: ['answer', 'authority', 'additional'].map((name) => optionsOf(line, name).flat().map(compile)),
  };
}

/** Compiles the part of Go's template language that inserts fields and groups of the match. */
function compile(text: string): Render {
  const parts = text.split(/\{\{(.*?)\}\}/).map((part, at): Render => {
    if (at % 2 === 0) return () => part;
    const action = part.trim();
    const field = /^\.(Name|Zone|Class|Type|Remote)$/.exec(action)?.[1];
    if (field !== undefined) return (fields) => fields[field as keyof Fields];
    const group = /^(?:\.Group\.|index \.(?:Match|Group) +"?)(\w+)"?$/.exec(action)?.[1];
    if (group === undefined) throw new Error(`kubelab does not support the action {{${part}}}`);
    return (_, match) => match.groups?.[group] ?? match[Number(group)] ?? '';
  });
  return (fields, match) => parts.map((part) => part(fields, match)).join('');
}
