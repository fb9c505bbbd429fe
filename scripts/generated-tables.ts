/** Tables that `npm run weave` generates from the sources. A document shows one between `<!-- table: NAME -->` and `<!-- /table -->`. */
import { conditionText, GAPS } from '../packages/apiserver/src/unimplemented/gaps.ts';

/** The first row is the header. */
type Rows = readonly (readonly string[])[];

const codes = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

const TABLES: Readonly<Record<string, () => Rows>> = {
  'unimplemented-fields': () => [
    ['Type', 'Field', 'What happens instead', 'Reported by'],
    ...GAPS.map((gap) => [
      gap.types.join(', '),
      codes(gap.fields) + conditionText(gap),
      gap.instead,
      [...(gap.isEventOnly ? [] : ['warning']), ...(gap.event ? [`\`${gap.event}\` event`] : [])].join(', '),
    ]),
  ],
};

/** Returns the document with the current rows in each of its generated tables. */
export function withTables(document: string): string {
  return document.replaceAll(/<!-- table: (\S+) -->\n[\s\S]*?<!-- \/table -->/g, (_, name: string) => {
    const [header, ...rows] = TABLES[name]?.() ?? [];
    if (header === undefined) throw new Error(`there is no generated table "${name}"`);
    const lines = [header, header.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);
    return [`<!-- table: ${name} -->`, '', ...lines, '', '<!-- /table -->'].join('\n');
  });
}
