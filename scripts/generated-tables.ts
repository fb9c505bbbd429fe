/** Tables that `npm run weave` generates from the sources. A document shows one between `<!-- table: NAME -->` and `<!-- /table -->`. */
import { resources } from '@kubelab/api/server';
import { type Feature, KNOWN_FEATURES } from '@kubelab/component-base/feature-gates';
import { parse } from 'yaml';
import { conditionText, GAPS } from '../packages/apiserver/src/unimplemented/gaps.ts';
import { POD_FIELDS } from '../packages/apiserver/src/versions/gated-rules.ts';
import { read } from './excerpts.ts';
import { featureGapRows } from './feature-gap-table.ts';

/** The first row is the header. */
type Rows = readonly (readonly string[])[];

const codes = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

/** Space-separated field names, keyed by component or class and then by type. */
export function listedFields(): Record<string, Record<string, string>> {
  return parse(read('scripts/api-fields.yaml')) as Record<string, Record<string, string>>;
}

function listedAs(key: string): Rows {
  const types = Object.entries(listedFields()[key] ?? {});
  return [['Type', 'Field'], ...types.map(([type, names]) => [type, codes(names.split(' '))])];
}

function droppedFields(): Rows {
  const kinds = resources.map(({ kind, rules }) => [kind, rules.gatedFields ?? {}] as const);
  const rows = [['PodSpec', POD_FIELDS] as const, ...kinds].flatMap(([type, gated]) =>
    Object.entries<readonly string[]>(gated)
      .filter(([gate]) => !KNOWN_FEATURES[gate as Feature].isDefault)
      .map(([gate, paths]) => [type, codes(paths), codes([gate])]),
  );
  return [['Type', 'Field', 'Feature gate'], ...rows];
}

const TABLES: Readonly<Record<string, () => Rows>> = {
  'dropped-fields': droppedFields,
  'fields-stored-for-others': () => listedAs('stored-for-others'),
  'fields-unused-upstream': () => listedAs('unused-upstream'),
  'unimplemented-feature-gates': featureGapRows,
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
